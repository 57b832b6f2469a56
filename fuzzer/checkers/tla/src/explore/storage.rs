//! How states wait for their turn.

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

/// As they are. The states of a long trace share most of their values.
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

/// As bytes, which any thread can take.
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
