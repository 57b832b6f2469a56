//! Reads schedules that were written for another build, whose names and ranges may differ.

use super::choices::Reader;
use super::format_1::Dialect;
use super::scan::Words;
use crate::choice::{Choice, ChoiceKind, MessageId};
use crate::names::kept;
use crate::vocabulary::{Argument, DrawName, KeyedValues, Operation, Vocabulary};

/// The most nodes and clients of any target.
const WIDEST: u8 = 64;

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
        let read = reader.choice(kind).ok()?;
        rest.comment().ok()?;
        *words = rest;
        renumbered(read, operation, wider)
    })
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
