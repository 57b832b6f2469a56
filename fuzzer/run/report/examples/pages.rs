//! Writes pages of failures that are hard to show, for tests in a browser: `pages FOLDER`.

use misrule_report::{
    Choice, Explanation, Failure, Field, Late, Link, Message, MessageOutcome, Passing, Sent, Step, html_page,
    words,
};
use std::path::Path;

/// Text that would do harm if a browser took it for markup, or be drawn from right to left.
const HOSTILE: &str = "</script><script>document.title='taken'</script><img src=x \
    onerror=\"document.title='taken'\"><!-- \u{202e}txt";

/// A long message with semicolons both inside and outside quotes.
const QUOTED: &str = "n2 has lost the committed entry \"set a; set b\"; n1 still has \"set a; set b\" at \
    index 1; n3 crashed before it stored anything";

fn main() -> std::io::Result<()> {
    let folder = std::env::args().nth(1).unwrap_or_else(|| ".".to_owned());
    for (name, failure) in [
        ("late", late()),
        ("quoted", Failure { message: QUOTED.to_owned(), ..late() }),
        ("hostile", hostile()),
        ("long", busy(3, 100_000)),
        ("wide", busy(50, 3_000)),
        ("boot", Failure { steps: vec![step(0, 0, None, &[])], violates: Some(0), ..Failure::default() }),
    ] {
        std::fs::write(Path::new(&folder).join(name).with_extension("html"), html_page(&failure))?;
    }
    Ok(())
}

/// A step at a node, counted from 1.
fn step(number: usize, node: u8, typed: Option<Choice>, changes: &[(&str, &str, &str)]) -> Step {
    let changes = changes.iter().map(|(name, before, after)| Field::new(*name, *before, *after)).collect();
    let step = Step { number, node: node.checked_sub(1), typed, changes, ..Step::default() };
    Step { choice: words::event(&step), ..step }
}

/// A message between two nodes, counted from 1, arrives.
fn deliver(from: u8, to: u8, kind: &str, sent_at: usize) -> Choice {
    Choice::Deliver(Sent {
        link: Link { from: from - 1, to: to - 1 },
        kind: kind.to_owned(),
        step: Some(sent_at),
        place: None,
    })
}

/// A timer fires at a node, counted from 1.
fn timer(node: u8, name: &str) -> Choice {
    Choice::Timer { node: node - 1, name: name.to_owned() }
}

/// The first client asks the first node.
fn request(operation: &str) -> Choice {
    Choice::Request { node: 0, operation: operation.to_owned(), client: Some(0) }
}

/// The step sends a message to a node.
fn sends(mut step: Step, to: u8, number: u64, body: &str) -> Step {
    let from = step.node.unwrap_or_default();
    step.effects.push(format!("sent {}->{to} {body}", from + 1));
    step.sent.push(Message { from, to: to - 1, number });
    step
}

/// The step takes a message that a node sent.
fn takes(mut step: Step, from: u8, number: u64, fate: MessageOutcome, body: &str) -> Step {
    let to = step.node.unwrap_or_default();
    step.effects.push(format!("got {from}->{} {body}", to + 1));
    step.taken = Some((Message { from: from - 1, to, number }, fate));
    step
}

/// An older message that arrives after a newer one, a client, a fault, and all that can explain them.
fn late() -> Failure {
    let (old, new) = ("Append { entries: [] }", "Append { entries: [7] }");
    let mut ask = step(2, 1, Some(request("put k0=7")), &[("n1.log", "", "7")]);
    ask.effects.push("c1#1 asked".to_owned());
    let mut answer = step(4, 1, Some(deliver(2, 1, "Appended", 3)), &[("n1.commit", "0", "1")]);
    answer.effects.push("c1#1 answered ok".to_owned());
    let start = [("n1.log", "", ""), ("n1.commit", "", "0"), ("n2.log", "", ""), ("n2.commit", "", "0")];
    let mut last = step(7, 2, Some(deliver(1, 2, "Append", 1)), &[("n2.log", "7", "")]);
    last.model = vec![Field::new("2.log", "[7]", "[]")];
    last.log = vec!["entries cut".to_owned()];
    let steps = vec![
        step(0, 0, None, &start),
        sends(step(1, 1, Some(timer(1, "heartbeat")), &[]), 2, 1, old),
        sends(ask, 2, 2, new),
        sends(
            takes(
                step(3, 2, Some(deliver(1, 2, "Append", 2)), &[("n2.log", "", "7")]),
                1,
                2,
                MessageOutcome::Delivered,
                new,
            ),
            1,
            3,
            "Appended",
        ),
        takes(answer, 2, 3, MessageOutcome::Delivered, "Appended"),
        step(5, 3, Some(Choice::Crash { node: 2, keep: None }), &[]),
        sends(step(6, 1, Some(timer(1, "heartbeat")), &[]), 3, 4, new),
        takes(last, 1, 1, MessageOutcome::Delivered, old),
    ];
    let passing = vec![step(2, 2, Some(deliver(1, 2, "Append", 1)), &[])];
    Failure {
        property: "committed-entries-stay".to_owned(),
        message: "n2 has lost entry 1, which n1 has committed".to_owned(),
        meaning: "A committed entry stays in the log of a majority.".to_owned(),
        target: "example 1.0.0".to_owned(),
        seed: u64::MAX,
        nodes: 3,
        violates: Some(7),
        commands: vec![("replay".to_owned(), "misrule replay late.schedule".to_owned())],
        explanation: Explanation {
            steps: vec![1, 3, 4, 7],
            fields: vec!["n2.log".to_owned(), "n1.commit".to_owned()],
            requests: Vec::new(),
            late: Some(Late {
                sent: 1,
                taken: 7,
                newer_taken: 3,
                names: ["Append@1".to_owned(), "Append@2".to_owned()],
                differs: vec![["entries".to_owned(), "[]".to_owned(), "[7]".to_owned()]],
            }),
            passing: Some(Passing { change: "n2 gets Append@1 before step 2".to_owned(), steps: passing }),
            needs: vec!["a link that reorders (n1->n2)".to_owned()],
        },
        steps,
        ..Failure::default()
    }
}

/// [`late`] with hostile text in all places that a target can fill.
fn hostile() -> Failure {
    let mut failure = late();
    let text = || HOSTILE.to_owned();
    for step in &mut failure.steps {
        step.effects.push(text());
        step.log.push(text());
        step.changes.push(Field::new(format!("n1.{HOSTILE}"), text(), text()));
        step.model.push(Field::new(text(), text(), text()));
    }
    failure.steps[5].choice = text();
    failure.steps[5].typed = None;
    failure.steps[6].typed = Some(request(HOSTILE));
    failure.explanation.needs.push(text());
    failure.explanation.fields.push(format!("n1.{HOSTILE}"));
    failure.settings = vec![(text(), text())];
    failure.commands.push((text(), text()));
    Failure {
        message: text(),
        meaning: text(),
        property: text(),
        target: text(),
        class: text(),
        evidence: text(),
        contract: text(),
        ..failure
    }
}

/// A long trace of many nodes, in which each step takes a message and sends one to everybody. What explains
/// it is far from its end.
fn busy(nodes: u8, steps: usize) -> Failure {
    let body = "Gossip { known: [1, 2, 3, 4, 5, 6, 7, 8], from: \"a node\", round: 12 }";
    let mut sent = 0;
    let one = |number: usize| {
        let at = |number: usize| (number % usize::from(nodes)) as u8 + 1;
        let (node, from) = (at(number), at(number.saturating_sub(1)));
        let counted = [(format!("n{node}.count"), number.to_string(), (number + 1).to_string())];
        let counted: Vec<_> =
            counted.iter().map(|(name, before, after)| (&**name, &**before, &**after)).collect();
        let mut step = match number {
            0 => step(0, 0, None, &[]),
            1 => step(1, node, Some(timer(2, "tick")), &counted),
            _ => step(number, node, Some(deliver(from, node, "Gossip", number - 1)), &counted),
        };
        for to in (1..=nodes).filter(|to| number > 0 && *to != node) {
            sent += 1;
            step = sends(step, to, sent, body);
        }
        step
    };
    Failure {
        property: "counts-agree".to_owned(),
        message: "n1 counts more than n2".to_owned(),
        target: "example 1.0.0".to_owned(),
        nodes,
        steps: (0..steps).map(one).collect(),
        violates: Some(steps - 1),
        explanation: Explanation { steps: vec![steps / 2, steps - 1], ..Explanation::default() },
        ..Failure::default()
    }
}
