//! The lenses that a model declares, and the default one.

use crate::{Fields, Key, Lens, StableHasher, stable_hash};
use std::any::Any;
use std::fmt::{self, Write};
use std::hash::{Hash, Hasher};

/// Ends the full name of every lens that reads a model's state.
const SUFFIX: &str = "@model";

/// Strips `@model` from the full name of a lens. Returns `None` if the name lacks that suffix.
pub fn model_lens_name(full: &str) -> Option<&str> {
    full.strip_suffix(SUFFIX)
}

/// Whether any of these lens names ends in `@model`.
pub fn has_model_lens(lenses: &[impl AsRef<str>]) -> bool {
    lenses.iter().any(|lens| model_lens_name(lens.as_ref()).is_some())
}

/// The full name of a model's lens: `pairs` becomes `pairs@model`.
pub fn at_model(name: &str) -> String {
    format!("{name}{SUFFIX}")
}

/// A named lens over a model's state; see [`Model::lenses`](crate::Model::lenses).
pub struct ModelLens<State> {
    name: &'static str,
    lens: Box<dyn Lens<State>>,
}

impl<State: 'static> ModelLens<State> {
    /// A lens with one coverage point for each distinct result of `abstraction`. The name has no `@model`.
    pub fn new<T: Hash + 'static>(name: &'static str, abstraction: fn(&State) -> T) -> Self {
        Self::of(name, Hashed(abstraction))
    }

    /// Like [`new`](Self::new), over each action and the state in which the model takes it. `Action` must be
    /// the model's [type of actions](crate::Model::Action).
    pub fn of_action<Action: 'static, T: Hash + 'static>(
        name: &'static str,
        abstraction: fn(&State, &Action) -> T,
    ) -> Self {
        Self::of(name, HashedAction(abstraction))
    }

    /// Names a lens that makes its own keys, such as one for each pair of nodes.
    pub fn of(name: &'static str, lens: impl Lens<State> + 'static) -> Self {
        Self { name, lens: Box::new(lens) }
    }

    /// The name, without `@model`.
    pub fn name(&self) -> &'static str {
        self.name
    }

    /// The lens itself.
    pub fn into_lens(self) -> Box<dyn Lens<State>> {
        self.lens
    }
}

struct Hashed<State, T>(fn(&State) -> T);

impl<State, T: Hash> Lens<State> for Hashed<State, T> {
    fn keys(&self, state: &State, _touched: u64, out: &mut Vec<Key>) {
        out.push(Key { code: stable_hash(&self.0(state)), ..Key::default() });
    }
}

struct HashedAction<State, Action, T>(fn(&State, &Action) -> T);

impl<State, Action: 'static, T: Hash> Lens<State> for HashedAction<State, Action, T> {
    fn keys(&self, _: &State, _: u64, _: &mut Vec<Key>) {}

    fn action_keys(&self, state: &State, action: &dyn Any, out: &mut Vec<Key>) {
        let action = action.downcast_ref().expect("`of_action` takes the model's type of actions");
        out.push(Key { code: stable_hash(&self.0(state, action)), ..Key::default() });
    }
}

/// The default lens: all fields of the state as they are printed. Numbers below [`EXACT`] count by value,
/// larger ones only by how they compare with each other. A term or a counter that keeps growing therefore
/// stops adding coverage.
pub(crate) struct WholeState;

const EXACT: u64 = 4;
/// Large numbers after this many count as equal.
const RANKED_MAX: usize = 64;
const BUFFERED_MAX: usize = 256;

impl<State: Fields> Lens<State> for WholeState {
    fn keys(&self, state: &State, _touched: u64, out: &mut Vec<Key>) {
        let mut shape = Shape {
            text: StableHasher::default(),
            buffer: [0; BUFFERED_MAX],
            buffered: 0,
            number: None,
            large: [0; RANKED_MAX],
            count: 0,
        };
        state.fields(&mut |name, value| {
            // `Shape` never fails, and a value that fails to print has hashed what it printed.
            let _ = writeln!(shape, "{name}={value}");
        });
        shape.flush();
        let large = &shape.large[..shape.count];
        for number in large {
            shape.text.write_usize(large.iter().filter(|other| *other < number).count());
        }
        out.push(Key { code: shape.text.finish(), ..Key::default() });
    }
}

/// Hashes text and sets its large numbers aside.
struct Shape {
    text: StableHasher,
    /// A call of the hasher for each byte would cost as much as printing the state.
    buffer: [u8; BUFFERED_MAX],
    buffered: usize,
    /// The digits read so far.
    number: Option<u64>,
    large: [u64; RANKED_MAX],
    count: usize,
}

impl Shape {
    #[inline]
    fn push(&mut self, byte: u8) {
        if self.buffered == BUFFERED_MAX {
            self.flush();
        }
        self.buffer[self.buffered] = byte;
        self.buffered += 1;
    }

    fn flush(&mut self) {
        self.text.write(&self.buffer[..self.buffered]);
        self.buffered = 0;
    }
}

impl Write for Shape {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        for byte in text.bytes() {
            if byte.is_ascii_digit() {
                let tens = self.number.unwrap_or(0).saturating_mul(10);
                self.number = Some(tens.saturating_add(u64::from(byte - b'0')));
                continue;
            }
            if let Some(number) = self.number.take() {
                self.push(b'0' + number.min(EXACT) as u8);
                if number >= EXACT && self.count < RANKED_MAX {
                    self.large[self.count] = number;
                    self.count += 1;
                }
            }
            self.push(byte);
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::{ModelLens, WholeState};
    use crate::Lens;
    use std::collections::BTreeSet;

    struct Terms {
        leads: bool,
        terms: Vec<u64>,
    }
    crate::fields!(Terms { leads, terms });

    fn code(lens: &dyn Lens<Terms>, leads: bool, terms: &[u64]) -> u64 {
        let mut keys = Vec::new();
        lens.keys(&Terms { leads, terms: terms.to_vec() }, 1, &mut keys);
        assert_eq!(keys.len(), 1);
        keys[0].code
    }

    #[test]
    fn the_default_lens_tells_small_states_apart() {
        let states = (0..32).map(|at| code(&WholeState, at >= 16, &[at % 4, at / 4 % 4]));
        assert_eq!(states.collect::<BTreeSet<_>>().len(), 32);
    }

    #[test]
    fn the_default_lens_keeps_only_the_order_of_large_numbers() {
        let states = (0..10_000).map(|at| code(&WholeState, true, &[at % 100, at / 100]));
        // Both small, one small, and less, equal or greater.
        assert_eq!(states.collect::<BTreeSet<_>>().len(), 16 + 2 * 4 + 3);
        assert_eq!(code(&WholeState, true, &[9; 100]), code(&WholeState, true, &[u64::MAX; 100]));
    }

    #[test]
    fn the_default_lens_reads_all_of_a_long_state() {
        let with_one = |at| (0..200).map(|other| u64::from(other == at)).collect::<Vec<_>>();
        let states = (0..200).map(|at| code(&WholeState, true, &with_one(at)));
        assert_eq!(states.collect::<BTreeSet<_>>().len(), 200);
    }

    #[test]
    fn a_function_is_a_lens() {
        let lens = ModelLens::new("leads", |state: &Terms| state.leads).into_lens();
        assert_eq!(code(&*lens, true, &[1]), code(&*lens, true, &[2]));
        assert_ne!(code(&*lens, true, &[1]), code(&*lens, false, &[1]));
    }
}
