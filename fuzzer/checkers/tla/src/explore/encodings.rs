//! The bytes and the digest of each variable. A successor shares most variables with its parent, and only the
//! others are encoded.

use crate::error::{ErrorKind, Fallible, Problem};
use crate::spec::Spec;
use crate::value::{Decoder, Digester, MAX_DEPTH, State, Value};

pub(super) fn too_large(spec: &Spec, name: &str) -> Box<Problem> {
    let message = format!("{name} has millions of parts, or nests more than {MAX_DEPTH} deep");
    ErrorKind::Limit.at(spec.operators.get(name).map_or(spec.title, |operator| operator.call.span), message)
}

#[derive(Clone)]
struct Encoded {
    value: Value,
    digest: u128,
    digester: Digester,
}

impl Default for Encoded {
    fn default() -> Self {
        let value = Value::Bool(false);
        let mut digester = Digester::default();
        let digest = digester.digest([&value]).expect("it is small");
        Self { value, digest, digester }
    }
}

pub(super) struct Encodings<'a> {
    spec: &'a Spec,
    decoder: Decoder,
    /// The state whose successors are computed.
    parent: Vec<Encoded>,
    /// The last value of each variable that was not the parent's.
    last: Vec<Encoded>,
    bytes: Vec<u8>,
}

impl<'a> Encodings<'a> {
    pub(super) fn new(spec: &'a Spec) -> Self {
        let parent = vec![Encoded::default(); spec.variables().len()];
        Self { spec, decoder: Decoder::default(), last: parent.clone(), parent, bytes: Vec::new() }
    }

    #[inline]
    fn of(&mut self, index: usize, value: &Value) -> Fallible<&Encoded> {
        if self.parent[index].value.is(value) {
            return Ok(&self.parent[index]);
        }
        let last = &mut self.last[index];
        if !last.value.is(value) {
            let Ok(digest) = last.digester.digest([value]) else {
                *last = Encoded::default();
                return Err(too_large(self.spec, &self.spec.variables()[index]));
            };
            last.digest = digest;
            last.value = value.clone();
        }
        Ok(last)
    }

    pub(super) fn digest(&mut self, state: &State) -> Fallible<u128> {
        // The digests of the variables are uniform already, so an odd factor and a rotation mix them well
        // enough.
        state.iter().enumerate().try_fold(0_u128, |sum, (index, value)| {
            Ok(sum.wrapping_mul(0x2360_ed05_1fc6_5da4_4385_df64_9fcc_f645).rotate_left(61)
                ^ self.of(index, value)?.digest)
        })
    }

    pub(super) fn pack(&mut self, state: &State) -> Fallible<Box<[u8]>> {
        let mut bytes = std::mem::take(&mut self.bytes);
        bytes.clear();
        for (index, value) in state.iter().enumerate() {
            bytes.extend_from_slice(self.of(index, value)?.digester.bytes());
        }
        self.bytes = bytes;
        Ok(self.bytes.as_slice().into())
    }

    /// Makes a state the parent.
    pub(super) fn adopt(&mut self, state: &State) -> Fallible<()> {
        for (index, value) in state.iter().enumerate() {
            if !self.parent[index].value.is(value) {
                self.of(index, value)?;
                std::mem::swap(&mut self.parent[index], &mut self.last[index]);
            }
        }
        Ok(())
    }

    /// Makes a packed state the parent. Neighbors in the queue share many variables, which are not decoded
    /// again.
    pub(super) fn unpack(&mut self, mut rest: &[u8]) -> State {
        let variable = |known: &mut Encoded| {
            // The encoding is prefix-free.
            if let Some(after) = rest.strip_prefix(known.digester.bytes()) {
                rest = after;
            } else {
                let start = rest;
                known.value = self.decoder.value(&mut rest, &self.spec.program.words);
                known.digest = known.digester.digest_encoded(&start[..start.len() - rest.len()]);
            }
            known.value.clone()
        };
        self.parent.iter_mut().map(variable).collect()
    }
}
