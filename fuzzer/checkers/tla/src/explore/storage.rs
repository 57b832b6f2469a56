//! How states wait for their turn.

use super::digests::too_large;
use crate::error::Fallible;
use crate::spec::Spec;
use crate::value::{Decoder, Digester, State, Value};
use std::rc::Rc;

pub(super) trait Storage: Default {
    type Item;
    fn store(&mut self, spec: &Spec, state: &State) -> Fallible<Self::Item>;
    fn load(&mut self, spec: &Spec, item: &Self::Item) -> State;
}

/// As they are. The states of a long trace share most of their values.
#[derive(Default)]
pub(super) struct Live;

impl Storage for Live {
    type Item = State;

    fn store(&mut self, _: &Spec, state: &State) -> Fallible<State> {
        Ok(Rc::clone(state))
    }

    fn load(&mut self, _: &Spec, item: &State) -> State {
        Rc::clone(item)
    }
}

/// As bytes, which any thread can take.
#[derive(Default)]
pub(super) struct Packed {
    digester: Digester,
    decoder: Decoder,
    /// Each variable of the state that was loaded last, with its bytes. Its successors and its neighbors share most.
    last: Vec<(Value, Vec<u8>)>,
    bytes: Vec<u8>,
}

impl Storage for Packed {
    type Item = Box<[u8]>;

    fn store(&mut self, spec: &Spec, state: &State) -> Fallible<Box<[u8]>> {
        self.bytes.clear();
        for (index, value) in state.iter().enumerate() {
            if let Some((_, bytes)) = self.last.get(index).filter(|(known, _)| known.is(value)) {
                self.bytes.extend_from_slice(bytes);
            } else {
                self.digester.digest([value]).map_err(|_| too_large(spec, &spec.variables()[index]))?;
                self.bytes.extend_from_slice(self.digester.bytes());
            }
        }
        Ok(self.bytes.as_slice().into())
    }

    fn load(&mut self, spec: &Spec, item: &Box<[u8]>) -> State {
        if self.last.is_empty() {
            let start = Value::Bool(false);
            self.digester.digest([&start]).expect("it is small");
            self.last = vec![(start, self.digester.bytes().to_vec()); spec.variables().len()];
        }
        let mut rest = &**item;
        let variable = |(value, bytes): &mut (Value, Vec<u8>)| {
            // No encoding is the start of another.
            if let Some(after) = rest.strip_prefix(bytes.as_slice()) {
                rest = after;
            } else {
                let start = rest;
                *value = self.decoder.value(&mut rest, &spec.program.words);
                bytes.clear();
                bytes.extend_from_slice(&start[..start.len() - rest.len()]);
            }
            value.clone()
        };
        self.last.iter_mut().map(variable).collect()
    }
}
