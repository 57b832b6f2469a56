//! The representations of states in the search's queue.

use super::encodings::Encodings;
use crate::error::Fallible;
use crate::value::State;
use std::rc::Rc;

pub(super) trait Storage {
    type Item;
    fn store(encodings: &mut Encodings<'_>, state: &State) -> Fallible<Self::Item>;
    /// The state becomes the parent of the `encodings`.
    fn load(encodings: &mut Encodings<'_>, item: &Self::Item) -> Fallible<State>;
}

/// Stores states as values, because the states of a long trace share most of theirs.
pub(super) struct Live;

impl Storage for Live {
    type Item = State;

    fn store(_: &mut Encodings<'_>, state: &State) -> Fallible<State> {
        Ok(Rc::clone(state))
    }

    fn load(encodings: &mut Encodings<'_>, item: &State) -> Fallible<State> {
        encodings.adopt(item).map(|()| Rc::clone(item))
    }
}

/// Stores states as bytes, which can be sent to other threads.
pub(super) struct Packed;

impl Storage for Packed {
    type Item = Box<[u8]>;

    fn store(encodings: &mut Encodings<'_>, state: &State) -> Fallible<Box<[u8]>> {
        encodings.pack(state)
    }

    fn load(encodings: &mut Encodings<'_>, item: &Box<[u8]>) -> Fallible<State> {
        Ok(encodings.unpack(item))
    }
}
