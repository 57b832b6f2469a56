//! Converts the simulator's choices into those of reports, which have names in place of numbers.

use misrule_report::{Choice as Named, Link, Sent, ServerFault as NamedFault, Span};
use misrule_world::failpoint::{Failpoint, Then};
use misrule_world::{
    Argument, Capabilities, Choice, Keep, Keyed, KeyedValues, MessageId, NO_CLIENT, Vocabulary,
};

/// The choice with the target's names. `sent_at` is the step that sent its message, if it has one.
pub fn named(
    choice: Choice,
    sent_at: Option<u32>,
    capabilities: &Capabilities,
    vocabulary: &Vocabulary,
) -> Named {
    let sent = |id: MessageId| Sent {
        link: Link { from: id.from, to: id.to },
        kind: or_number(vocabulary.kind_name(id.kind), id.kind),
        step: sent_at.map(|step| step as usize),
        place: None,
    };
    let among = |names: &[&str], at: u8| or_number(names.get(usize::from(at)).copied(), at);
    match choice {
        Choice::Deliver(id) => Named::Deliver(sent(id)),
        Choice::Drop(id) => Named::Drop(sent(id)),
        Choice::Duplicate(id) => Named::Duplicate(sent(id)),
        Choice::Timer { timer, .. } if capabilities.has_waits => {
            Named::Wait { time: (timer > 0).then(|| among(&vocabulary.timers, timer)) }
        }
        Choice::Timer { node, timer } => Named::Timer { node, name: among(&vocabulary.timers, timer) },
        Choice::Local { node, step } => Named::Local { node, name: among(&vocabulary.locals, step) },
        Choice::Request { node, operation: at, client, argument } => Named::Request {
            node,
            operation: operation(vocabulary, at, argument),
            client: (client != NO_CLIENT).then_some(client),
        },
        Choice::Retry { node, client } => Named::Retry { node, client },
        Choice::Abandon { client } => Named::Abandon { client },
        Choice::Crash { node, keep } => {
            Named::Crash { node, keep: (keep != Keep::NONE).then(|| keep.to_string()) }
        }
        Choice::CrashAt { node, at, keep } => Named::CrashAt { node, at, is_late: keep == Keep::SENT },
        Choice::Restart { node } => Named::Restart { node },
        Choice::Cut { from, to } => Named::Cut(Link { from, to }),
        Choice::Heal { from, to } => Named::Heal(Link { from, to }),
        Choice::Clog { from, to } => Named::Clog(Link { from, to }),
        Choice::Unclog { from, to } => Named::Unclog(Link { from, to }),
        Choice::Disk { node, outcome, at } => Named::Disk { node, outcome: outcome.word().to_owned(), at },
        Choice::Draw { node, name, value } => {
            let draw = vocabulary.draws.get(usize::from(name));
            Named::Draw { node, name: or_number(draw.map(|draw| draw.name), name), value }
        }
        Choice::Jump { node, ticks } => Named::Jump { node, ticks },
        Choice::Recover { core } => {
            let beyond = misrule_world::CORE_NODES_MAX..vocabulary.nodes;
            Named::Recover { core: misrule_world::bits(core).chain(beyond).collect() }
        }
        _ => Named::Server { node: choice.about().0, fault: server_fault(choice) },
    }
}

/// How reports describe a fault, and how long their timeline shows it.
fn server_fault(fault: Choice) -> NamedFault {
    let kind = fault.server_fault().expect("`named` has an arm for each other choice");
    let (part, what, span) = match fault {
        Choice::Pause { .. } => (None, "is paused".to_owned(), Span::Pause),
        Choice::Resume { .. } => (None, "runs again".to_owned(), Span::EndOfPause),
        Choice::Stall { milliseconds, .. } => {
            (Some("syncs"), format!("hang for {milliseconds}ms"), Span::Milliseconds(milliseconds.into()))
        }
        Choice::Disorder { .. } => (Some("threads"), "race".to_owned(), Span::NextWait),
        Choice::Kill { .. } => (None, "is killed and restarts".to_owned(), Span::Instant),
        Choice::Stop { .. } => (None, "gets SIGTERM".to_owned(), Span::UntilStart),
        Choice::ClockJump { seconds, .. } => (Some("clock"), format!("jumps by {seconds:+}s"), Span::Instant),
        Choice::Wipe { .. } => (None, "restarts on an empty disk".to_owned(), Span::Instant),
        Choice::Damage { .. } => (None, "restarts with a damaged file".to_owned(), Span::Instant),
        _ if let Some(point) = fault.failpoint() => (None, failpoint(point), Span::Later),
        _ => (None, format!("has the fault `{}`", kind.word()), Span::Instant),
    };
    NamedFault { word: kind.word(), part, what, span, restarts: kind.restarts() }
}

fn failpoint(failpoint @ Failpoint { call, hold, then, .. }: Failpoint) -> String {
    let then = if then == Then::Continue { String::new() } else { format!(", then a {}", then.word()) };
    format!("gets a failpoint at call {call} of {}: a hold of {hold}ms{then}", failpoint.name())
}

fn or_number(name: Option<&str>, number: u8) -> String {
    name.map_or_else(|| format!("?{number}"), str::to_owned)
}

/// An operation with its argument, as schedules write it: `put k0=7`.
fn operation(vocabulary: &Vocabulary, at: u8, argument: u32) -> String {
    let Some(operation) = vocabulary.operations.get(usize::from(at)) else {
        return format!("?{at} {argument}");
    };
    let name = operation.name;
    let Keyed { key, from, value } = Keyed::of(argument);
    match operation.argument {
        Argument::Fields(shape) => {
            format!("{name}{}", shape.print(argument))
        }
        Argument::None => name.to_owned(),
        Argument::Fresh | Argument::Below(_) => format!("{name} {argument}"),
        Argument::Peer => format!("{name} {}", u64::from(argument) + 1),
        Argument::Keyed { values: KeyedValues::None, .. } => format!("{name} k{key}"),
        Argument::Keyed { values: KeyedValues::Fresh, .. } => format!("{name} k{key}={value}"),
        Argument::Keyed { values: KeyedValues::FromTo, .. } => format!("{name} k{key}={from}->{value}"),
    }
}

#[cfg(test)]
mod tests {
    use super::{named, operation};
    use misrule_report::{Step, words};
    use misrule_world::text::choice_line;
    use misrule_world::{
        Argument, Choice, ChoiceKind, DiskOutcome, Keep, KeyedValues, MessageId, NO_CLIENT, Operation,
        Vocabulary,
    };
    use std::collections::BTreeSet;

    fn vocabulary() -> Vocabulary {
        let keyed = |values| Argument::Keyed { keys: 3, values };
        let arguments = [
            Argument::None,
            Argument::Fresh,
            Argument::Below(9),
            Argument::Peer,
            keyed(KeyedValues::None),
            keyed(KeyedValues::Fresh),
            keyed(KeyedValues::FromTo),
        ];
        let operations = arguments.map(|argument| Operation { name: "put", argument, weight: 1 }).into();
        Vocabulary {
            kinds: vec!["Vote"],
            timers: vec!["tick"],
            locals: vec!["apply"],
            operations,
            ..Vocabulary::default()
        }
    }

    #[test]
    fn every_kind_of_choice_has_words() {
        let id = MessageId::new(0, 1, 0, 1);
        let node = 1;
        let from = 0;
        let to = 1;
        let keep = Keep::NONE;
        let rows = [
            (Choice::Deliver(id), "gets Vote@8 from n1", "n2 gets Vote@8 from n1"),
            (Choice::Drop(id), "Vote@8 from n1 to n2 is lost", "Vote@8 from n1 to n2 is lost"),
            (Choice::Duplicate(id), "Vote@8 from n1 to n2 is copied", "Vote@8 from n1 to n2 is copied"),
            (Choice::Timer { node, timer: 0 }, "tick (timer)", "Timer `tick` fires at n2"),
            (Choice::Local { node, step: 0 }, "apply", "n2 does `apply`"),
            (
                Choice::Request { node, operation: 1, client: 2, argument: 7 },
                "c3 asks: put 7",
                "c3 asks n2: `put 7`",
            ),
            (Choice::Retry { node, client: 2 }, "c3 asks again", "c3 asks n2 again"),
            (Choice::Abandon { client: 2 }, "c3 gives up", "c3 gives up"),
            (Choice::Crash { node, keep: Keep::ALL }, "crashes, keep=all", "n2 crashes"),
            (
                Choice::CrashAt { node, at: 2, keep },
                "will crash after 2 disk operations",
                "n2 will crash in its next call",
            ),
            (Choice::Restart { node }, "starts again", "n2 restarts"),
            (Choice::Cut { from, to }, "link n1->n2 is cut", "The link from n1 to n2 is cut"),
            (Choice::Heal { from, to }, "link n1->n2 works again", "The link from n1 to n2 works again"),
            (
                Choice::Clog { from, to },
                "link n1->n2 stands still",
                "The link from n1 to n2 holds its messages back",
            ),
            (Choice::Unclog { from, to }, "link n1->n2 moves again", "The link from n1 to n2 delivers again"),
            (
                Choice::Disk { node, outcome: DiskOutcome::NoSpace, at: 2 },
                "disk: no-space at=2",
                "Disk fault at n2: `no-space at=2`",
            ),
            (Choice::Draw { node, name: 4, value: 5 }, "will draw ?4 5", "n2 will draw `?4 = 5`"),
            (Choice::Jump { node, ticks: 3 }, "clock jumps by +3", "The clock of n2 jumps by +3 ticks"),
            (
                Choice::Recover { core: 0b101 },
                "faults stop, n1, n3 must make progress",
                "Faults stop. n1, n3 must make progress",
            ),
        ];
        for (choice, event, sentence) in rows {
            let step = Step {
                typed: Some(named(choice, Some(8), &misrule_world::Capabilities::IN_PROCESS, &vocabulary())),
                ..Step::default()
            };
            assert_eq!([words::event(&step), words::sentence(&step)], [event, sentence]);
        }
        assert_eq!(rows.iter().map(|row| row.0.kind()).collect::<BTreeSet<_>>().len(), ChoiceKind::COUNT);
    }

    #[test]
    fn operations_are_written_as_in_schedules() {
        let vocabulary = vocabulary();
        let argument = 0x0102_0304;
        for at in 0..=vocabulary.operations.len() as u8 {
            let line = choice_line(
                &vocabulary,
                Choice::Request { node: 0, operation: at, client: NO_CLIENT, argument },
            );
            assert_eq!(line, format!("request 1 {}", operation(&vocabulary, at, argument)));
        }
    }
}
