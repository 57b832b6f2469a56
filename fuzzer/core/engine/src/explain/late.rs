//! Messages that were overtaken by newer ones.

use crate::replay::{Step, Trace};
use misrule_world::{Choice, MessageId};

/// A message that was delivered after a newer one on its link. The newer one is of the same kind if possible.
/// Steps are positions in the trace.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Late {
    /// The step that sent it.
    pub sent: usize,
    /// The step that delivered it.
    pub taken: usize,
    /// The step that sent the newer message.
    pub newer_sent: usize,
    /// The step that delivered the newer message.
    pub newer_taken: usize,
    /// The parts in which the two differ: name, value in the late one, value in the newer one.
    pub differs: Vec<[String; 3]>,
}

/// The message that step `taken` delivered, if a newer one had overtaken it.
pub(super) fn overtaken(trace: &Trace, taken: usize) -> Option<Late> {
    let (late, sent) = delivered(&trace.steps[taken])?;
    let newer = |of_kind: Option<u8>| {
        (1..taken).rev().find_map(|at| {
            let (id, newer_sent) = delivered(&trace.steps[at])?;
            let is_alike =
                (id.from, id.to) == (late.from, late.to) && of_kind.is_none_or(|kind| kind == id.kind);
            (is_alike && newer_sent > sent).then_some((at, newer_sent))
        })
    };
    let alike = newer(Some(late.kind));
    let (newer_taken, newer_sent) = alike.or_else(|| newer(None))?;
    let body = |at: usize| trace.steps[at].details.effects.iter().find_map(|line| line.strip_prefix("got "));
    // Only messages of one kind have fields that can be compared.
    let bodies = body(taken).zip(body(newer_taken)).filter(|_| alike.is_some());
    let differs = bodies.map_or_else(Vec::new, |(old, new)| difference(old, new));
    assert!(sent < newer_sent && newer_taken < taken, "the newer message was sent later and taken earlier");
    Some(Late { sent, taken, newer_sent, newer_taken, differs })
}

fn delivered(step: &Step) -> Option<(MessageId, usize)> {
    let Some(Choice::Deliver(id)) = step.choice else { return None };
    Some((id, step.sent_at? as usize))
}

/// The fields in which the `Debug` texts of two values differ.
fn difference(old: &str, new: &str) -> Vec<[String; 3]> {
    let old = parts(old);
    let new = parts(new);
    let value = |of: &[(String, String)], name: &str| {
        of.iter().find(|(known, _)| known == name).map_or_default(|(_, value)| value.clone())
    };
    let mut names: Vec<&String> = old.iter().chain(&new).map(|(name, _)| name).collect();
    let mut seen = std::collections::BTreeSet::new();
    names.retain(|name| seen.insert(name.as_str()));
    let both = names.into_iter().map(|name| [name.clone(), value(&old, name), value(&new, name)]);
    both.filter(|[_, old, new]| old != new).collect()
}

/// The fields of a value as `Debug` prints it, with their innermost names. Lists stay whole; where a name
/// comes twice, the outer one is put before it.
fn parts(text: &str) -> Vec<(String, String)> {
    let mut found: Vec<(String, String)> = Vec::new();
    // The field name at each level of nesting; empty until its colon has been read.
    let mut path: Vec<&str> = Vec::new();
    // Where the current name or value begins, and how many lists are open.
    let mut start = 0;
    let mut depth = 0_u32;
    let mut put = |path: &[&str], value: &str| {
        let value = value.trim();
        let innermost = path.iter().rev().find(|name| !name.is_empty());
        if !value.is_empty()
            && let Some(name) = innermost
        {
            let is_known = found.iter().any(|(known, _)| known == name);
            let name = if is_known { path.join(".") } else { (*name).to_owned() };
            found.push((name, value.to_owned()));
        }
    };
    for (at, letter) in text.char_indices() {
        match letter {
            '[' => depth += 1,
            ']' => depth = depth.saturating_sub(1),
            _ if depth > 0 => {}
            '{' | '(' => {
                start = at + 1;
                path.push("");
            }
            ':' if path.last() == Some(&"") => {
                path.pop();
                path.push(text[start..at].trim());
                start = at + 1;
            }
            ',' | '}' | ')' => {
                put(&path, &text[start..at]);
                start = at + 1;
                path.pop();
                if letter == ',' {
                    path.push("");
                }
            }
            _ => {}
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use super::{difference, parts};

    #[test]
    fn values_are_taken_apart() {
        let text = "2->1 Sync(Sync { n: Ballot { id: 1, n: 2 }, log: [Entry { a: 1 }, b], at: None })";
        let found = parts(text);
        let found: Vec<String> = found.iter().map(|(name, value)| format!("{name}={value}")).collect();
        assert_eq!(found, ["id=1", "n=2", "log=[Entry { a: 1 }, b]", "at=None"]);
        assert_eq!(parts("no fields at all"), []);
    }

    #[test]
    fn only_what_differs_is_told() {
        let text = |session: u8, suffix: &str| {
            format!("A(A {{ s: S {{ session: {session}, c: 1 }}, suffix: {suffix} }})")
        };
        let found = difference(&text(1, "[]"), &text(2, "[1]"));
        assert_eq!(found, [["session", "1", "2"], ["suffix", "[]", "[1]"]].map(|row| row.map(str::to_owned)));
        assert_eq!(difference("a", "b"), Vec::<[String; 3]>::new());
    }
}
