//! Two traces side by side, from the step where they diverge.

use crate::contrast::window;
use crate::events::{Event, EventKind};
use crate::terminal::{DIM, RED, Style, clean};
use crate::values::{Field, Step};
use crate::words::wrap;
use std::fmt::Write;

/// Columns of one trace; two of them and a mark between them fit a terminal of 80.
const HALF: usize = 37;
/// Columns of a field's name, and of a value.
const NAME: usize = 20;
const VALUE: usize = 17;
/// At most this many steps of each trace are shown after they diverge.
const STEPS_MAX: usize = 200;
/// At most this many disk operations of a wait are shown for each trace.
const OPERATIONS_MAX: usize = 10;

/// How many steps from the start are the same in both, the start included.
pub fn common(a: &[Step], b: &[Step]) -> usize {
    a.iter().zip(b).take_while(|(a, b)| a.choice == b.choice && does_same(a, b)).count()
}

/// The first step that differs, field by field, then the rest of both traces side by side.
pub fn compare(a: &[Step], b: &[Step], style: Style) -> String {
    let mut out = String::new();
    let at = common(a, b);
    let a = &a[at..];
    let b = &b[at..];
    if let (Some(last), false) = (at.checked_sub(1), a.is_empty() && b.is_empty()) {
        let _ = writeln!(out, "The same up to step {last}. Then:\n");
    }
    match (a.first(), b.first()) {
        (None, None) => return "All steps are the same.\n".to_owned(),
        (Some(a), Some(b)) => difference(a, b, style, &mut out),
        (Some(_), None) => out.push_str("b ends here, a continues.\n"),
        (None, Some(_)) => out.push_str("a ends here, b continues.\n"),
    }
    let _ = writeln!(out, "\n{:<HALF$}   b", "a");
    for (left, right) in align(&a[..a.len().min(STEPS_MAX)], &b[..b.len().min(STEPS_MAX)]) {
        let mark = match (left, right) {
            (Some(a), Some(b)) if does_same(a, b) => " ",
            (Some(_), Some(_)) => "|",
            (Some(_), None) => "<",
            (None, _) => ">",
        };
        let cell = |step: Option<&Step>| step.map_or_default(row);
        let line = format!("{:<HALF$} {} {}", cell(left), style.paint(RED, mark), cell(right));
        let _ = writeln!(out, "{}", line.trim_end());
    }
    let hidden = a.len().max(b.len()).saturating_sub(STEPS_MAX);
    if hidden > 0 {
        let _ = writeln!(out, "... up to {hidden} more steps; `show --full` has them ...");
    }
    out
}

fn does_same(a: &Step, b: &Step) -> bool {
    a.effects == b.effects
        && a.changes == b.changes
        && a.model == b.model
        && differing_operations(a, b).iter().all(Vec::is_empty)
}

/// The disk operations inside a wait of servers, without their times. An old `trace.jsonl` does not know
/// them. Those of the startup do not count: most changes affect them, which would hide the later steps.
fn operations(step: &Step) -> Option<Vec<String>> {
    let describe = |event: &Event| match &event.kind {
        EventKind::Disk(operation) => Some(format!("n{} disk {operation}", event.node + 1)),
        _ => None,
    };
    let events = step.events.as_ref().filter(|_| !step.is_start())?;
    Some(events.list.iter().filter_map(describe).collect())
}

/// The [`operations`] of two steps, from the first that differs.
fn differing_operations(a: &Step, b: &Step) -> [Vec<String>; 2] {
    let (mut a, mut b) = operations(a).zip(operations(b)).unwrap_or_default();
    let same = a.iter().zip(&b).take_while(|(a, b)| a == b).count();
    [a.split_off(same), b.split_off(same)]
}

/// A step in half a line.
fn row(step: &Step) -> String {
    let node = step.place();
    cut(&format!("{:>3} {node:<3} {}", step.number, clean(&step.shown_choice())), 0, HALF)
}

/// What two steps did differently, from the same state.
fn difference(a: &Step, b: &Step, style: Style, out: &mut String) {
    let mut line = |word: &str, text: &str| {
        for (at, part) in wrap(&clean(text), 68).iter().enumerate() {
            let word = if at == 0 { style.paint(DIM, word) } else { " ".repeat(word.len()) };
            let _ = writeln!(out, "{word} {part}");
        }
    };
    if a.choice == b.choice {
        line("both", &a.shown_choice());
    } else {
        line("a   ", &a.shown_choice());
        line("b   ", &b.shown_choice());
    }
    for (word, own, other) in [("  only a", a, b), ("  only b", b, a)] {
        for effect in own.effects.iter().filter(|effect| !other.effects.contains(effect)) {
            line(word, effect);
        }
    }
    for (word, rest) in ["  then a", "  then b"].into_iter().zip(differing_operations(a, b)) {
        for operation in rest.iter().take(OPERATIONS_MAX) {
            line(word, operation);
        }
        if rest.len() > OPERATIONS_MAX {
            line(word, &format!("... and {} more", rest.len() - OPERATIONS_MAX));
        }
    }
    let fields: Vec<[String; 4]> =
        fields("", &a.changes, &b.changes).chain(fields("model.", &a.model, &b.model)).collect();
    if !fields.is_empty() {
        let _ = writeln!(out, "\n{:<NAME$}  {:<VALUE$}  {:<VALUE$}  b", "field", "before", "a");
    }
    for [name, before, a, b] in fields {
        // For long values, show the part where the two differ.
        let from = a.chars().zip(b.chars()).take_while(|(a, b)| a == b).count().saturating_sub(VALUE / 2);
        let from = if a.chars().count().max(b.chars().count()) > VALUE { from } else { 0 };
        let [before, a, b] = [before, a, b].map(|value| cut(&value, from, VALUE));
        let _ = writeln!(out, "{:<NAME$}  {before:<VALUE$}  {a:<VALUE$}  {b}", cut(&name, 0, NAME));
    }
}

/// The fields that differ after the two steps: name, value before, and the two values after.
fn fields<'a>(prefix: &'a str, a: &'a [Field], b: &'a [Field]) -> impl Iterator<Item = [String; 4]> + 'a {
    let of = |fields: &'a [Field], name: &str| fields.iter().find(|field| field.name == name);
    let only_b = b.iter().filter(move |field| of(a, &field.name).is_none());
    a.iter().chain(only_b).filter_map(move |field| {
        // Where one step left a field alone, it has the value from before.
        let after = |fields| of(fields, &field.name).map_or(&field.before, |field| &field.after);
        let shown = |text: &str| if text.is_empty() { "-".to_owned() } else { clean(text) };
        (after(a) != after(b)).then(|| {
            [
                format!("{prefix}{}", clean(&field.name)),
                shown(&field.before),
                shown(after(a)),
                shown(after(b)),
            ]
        })
    })
}

/// `text` from that character on, in at most `width` columns.
fn cut(text: &str, from: usize, width: usize) -> String {
    window(text, from.min(text.chars().count().saturating_sub(width)), width)
}

/// Puts steps with the same choice side by side, as many as possible in order (the longest common
/// subsequence).
fn align<'a>(a: &'a [Step], b: &'a [Step]) -> Vec<(Option<&'a Step>, Option<&'a Step>)> {
    // A message's name has the number of the step that sent it, which differs between traces, so that part is
    // ignored. Choices are compared as text, because a `trace.jsonl` has nothing else.
    let name = |step: &'a Step| step.choice.rsplit_once('@').map_or(&step.choice[..], |(name, _)| name);
    let same = |i: usize, j: usize| name(&a[i]) == name(&b[j]);
    // `pairs[i][j]` is the length of the longest common subsequence of `a[i..]` and `b[j..]`.
    let mut pairs = vec![vec![0_u32; b.len() + 1]; a.len() + 1];
    for i in (0..a.len()).rev() {
        for j in (0..b.len()).rev() {
            let skip = pairs[i + 1][j].max(pairs[i][j + 1]);
            pairs[i][j] = if same(i, j) { pairs[i + 1][j + 1] + 1 } else { skip };
        }
    }
    let mut i = 0;
    let mut j = 0;
    let mut rows = Vec::new();
    while i < a.len() || j < b.len() {
        if i < a.len() && j < b.len() && same(i, j) {
            rows.push((Some(&a[i]), Some(&b[j])));
            i += 1;
            j += 1;
        } else if j == b.len() || (i < a.len() && pairs[i + 1][j] >= pairs[i][j + 1]) {
            rows.push((Some(&a[i]), None));
            i += 1;
        } else {
            rows.push((None, Some(&b[j])));
            j += 1;
        }
    }
    rows
}

#[cfg(test)]
mod tests {
    use super::{common, compare, cut};
    use crate::terminal::Style;
    use crate::values::{Field, Step};

    fn step(number: usize, choice: &str, log: [&str; 2]) -> Step {
        Step {
            number,
            node: Some(1),
            choice: choice.to_owned(),
            changes: vec![Field::new("n2.log", log[0], log[1])],
            ..Step::default()
        }
    }

    #[test]
    fn traces_diverge_where_a_field_differs() {
        let first = step(0, "start", ["", "0"]);
        let mut a = vec![first.clone(), step(1, "deliver 1->2 Append@0", ["0", "1"])];
        let mut b = vec![first, step(1, "deliver 1->2 Append@0", ["0", "2"])];
        b[1].effects = vec!["disk sync".to_owned()];
        b[1].model = vec![Field::new("term", "1", "2")];
        a.push(step(2, "crash 2", ["1", "0"]));
        b.extend([step(2, "timer 2 tick", ["2", "3"]), step(3, "crash 2", ["1", "0"])]);
        assert_eq!(common(&a, &b), 1);
        let expected = "\
The same up to step 0. Then:

both deliver 1->2 Append@0
  only b disk sync

field                 before             a                  b
n2.log                0                  1                  2
model.term            1                  1                  2

a                                       b
  1 n2  deliver 1->2 Append@0         |   1 n2  deliver 1->2 Append@0
                                      >   2 n2  timer 2 tick
  2 n2  crash 2                           3 n2  crash 2
";
        assert_eq!(compare(&a, &b, Style::Plain), expected);
        assert_eq!(compare(&a, &a, Style::Plain), "All steps are the same.\n");
        assert!(compare(&a, &a[..2], Style::Plain).contains("\nb ends here, a continues.\n"));
    }

    #[test]
    fn lines_fit_a_terminal_and_show_what_differs() {
        let value = |end: &str| format!("{}{end}{}", "x".repeat(90), "y".repeat(90));
        let a = step(1, &"deliver ".repeat(20), ["", &value("1")]);
        let b = Step { changes: vec![Field::new("n2.log", "", value("2"))], ..a.clone() };
        let text = compare(&[a], &[b], Style::Plain);
        let table = text.lines().skip(1);
        assert!(table.clone().all(|line| line.chars().count() <= 80), "{text}");
        assert!(text.contains("xxx1yyy") && text.contains("xxx2yyy"), "{text}");
        assert_eq!(
            (cut("abcdef", 0, 4), cut("abcdef", 9, 4), cut("ab", 1, 4)),
            ("abc…".into(), "…def".into(), "ab".into())
        );
    }
}
