//! Reads schedules that were written for another build, whose names and ranges may differ.

use super::choices::Reader;
use super::format_1::Dialect;
use super::scan::Words;
use crate::schedule::choice::{Choice, ChoiceKind, MessageId, NO_CLIENT};
use crate::schedule::vocabulary::{Argument, DrawName, KeyedValues, Operation, Vocabulary};
use crate::support::names::kept;

/// The most nodes and clients of any target.
pub(super) const WIDEST: u8 = 64;

/// The forms of arguments, each with its widest range.
const FORMS: [Argument; 5] = [
    Argument::Keyed { keys: u8::MAX, values: KeyedValues::None },
    Argument::Keyed { keys: u8::MAX, values: KeyedValues::Fresh },
    Argument::Keyed { keys: u8::MAX, values: KeyedValues::FromTo },
    Argument::Fresh,
    Argument::None,
];

/// Reads the arguments of a choice with a vocabulary made for its line, and enters its name in `wider`.
pub(super) fn choice(kind: ChoiceKind, words: &mut Words<'_>, wider: &mut Vocabulary) -> Option<Choice> {
    let mut ahead = *words;
    let name = ahead.next().and_then(|_| ahead.next()).map_or("", |word| word.text);
    // Interning leaks the string, so skip numbers and `key=value` words, which cannot be names.
    let name = kept(if name.starts_with(char::is_numeric) || name.contains('=') { "" } else { name });
    FORMS.into_iter().find_map(|argument| {
        let operation = Operation::new(name, argument);
        let own = Vocabulary {
            nodes: WIDEST,
            clients: WIDEST,
            kinds: if wider.open_kinds { wider.kinds.clone() } else { vec![name] },
            open_kinds: wider.open_kinds,
            timers: vec![name],
            locals: vec![name],
            operations: vec![operation],
            draws: vec![DrawName { name, below: u32::MAX }],
            ..Vocabulary::default()
        };
        let mut rest = *words;
        let dialect = &mut Dialect::Counts;
        let hint = &mut None;
        let mut reader = Reader { words: &mut rest, vocabulary: &own, dialect, hint, position: None };
        if kind == ChoiceKind::Request && wider.operations.iter().any(|it| it.argument.shape().is_some()) {
            let node = reader.node().ok()?;
            return typed_request(node, name, words, wider);
        }
        let read = reader.choice(kind).ok()?;
        rest.comment().ok()?;
        *words = rest;
        renumbered(read, operation, wider)
    })
}

/// A request whose fields have changed, or whose operation is gone. `words` begin with its node and its name.
fn typed_request(
    node: u8,
    name: &'static str,
    words: &mut Words<'_>,
    wider: &mut Vocabulary,
) -> Option<Choice> {
    let fields: Vec<&str> = std::iter::from_fn(|| words.next()).skip(2).map(|word| word.text).collect();
    let known = wider.operations.iter().find(|it| it.name == name).copied();
    // A renamed variant has the same fields.
    let reads_all =
        |kind: &Argument| kind.shape().is_some_and(|it| matches!(it.parse(&fields.join(" ")), Ok((_, ""))));
    let alike = || wider.operations.iter().map(|it| it.argument).find(reads_all).unwrap_or(Argument::None);
    let named = known.unwrap_or_else(|| Operation::new(name, alike()));
    let argument = named.argument.shape().map_or(0, |shape| shape.parse_foreign(&fields));
    let operation = find_or_insert(&mut wider.operations, named)?;
    Some(Choice::Request { node, operation, argument, client: NO_CLIENT })
}

/// The choice with the number that its name has in `wider`.
fn renumbered(mut choice: Choice, named: Operation, wider: &mut Vocabulary) -> Option<Choice> {
    let name = named.name;
    match &mut choice {
        Choice::Deliver(id) | Choice::Drop(id) | Choice::Duplicate(id) if !wider.open_kinds => {
            *id = MessageId::new(id.from, id.to, find_or_insert(&mut wider.kinds, name)?, id.count());
        }
        Choice::Timer { timer, .. } => *timer = find_or_insert(&mut wider.timers, name)?,
        Choice::Local { step, .. } => *step = find_or_insert(&mut wider.locals, name)?,
        Choice::Request { operation, .. } => *operation = find_or_insert(&mut wider.operations, named)?,
        Choice::Draw { name: draw, .. } => {
            *draw = find_or_insert(&mut wider.draws, DrawName { name, below: u32::MAX })?;
        }
        _ => {}
    }
    Some(choice)
}

/// The position of an item, which is added if it is new. `None` if the list is full.
fn find_or_insert<T: PartialEq>(list: &mut Vec<T>, item: T) -> Option<u8> {
    let at = list.iter().position(|known| *known == item).unwrap_or(list.len());
    let number = u8::try_from(at).ok()?;
    if at == list.len() {
        list.push(item);
    }
    Some(number)
}
