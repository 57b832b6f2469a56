//! The state machine: keys with values, and for each client the last call that took effect.

use crate::bugs::Bug;
use crate::bytes::{Reader, Writer};
use crate::entry::{CLIENTS_MAX, Entry, KEYS_MAX, Op, Value};
use crate::log::Base;
use crate::packed;
use misrule_checks::Applied;
use misrule_history::cycle::rearranged;
use misrule_world::Call;
use std::cmp::Ordering;

/// The result of an operation.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Outcome {
    /// A value was put.
    #[default]
    Done,
    /// Whether a compare-and-set succeeded.
    Swapped(bool),
    /// The value that was read; `Value(0)` stands for none.
    Found(Value),
    /// The ring as a number: four bits for each element's successor, with element 0 in the lowest.
    Ring(u32),
    /// A transaction was aborted, because its read set had changed.
    Refused,
}

/// The last call of a client that took effect. A call that comes again is answered from here.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Client {
    /// Its number; 0 before the first.
    pub number: u32,
    /// Its result.
    pub outcome: Outcome,
}

/// The state after the entries up to an index: what a snapshot holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Machine {
    /// The last entry that was applied.
    pub at: Base,
    /// The keys.
    pub values: [Value; KEYS_MAX],
    /// The clients.
    pub clients: [Client; CLIENTS_MAX],
}

impl Default for Machine {
    fn default() -> Self {
        Self {
            at: Base::default(),
            values: [Value::default(); KEYS_MAX],
            clients: [Client::default(); CLIENTS_MAX],
        }
    }
}

impl Machine {
    /// The initial state in which the first `elements` keys form a ring: each holds the number of the next.
    pub(crate) fn ring(elements: u8) -> Self {
        let mut machine = Self::default();
        for (element, value) in (0..elements).zip(&mut machine.values) {
            *value = Value(u32::from((element + 1) % elements));
        }
        machine
    }

    /// Applies the next entry; `digest` is that of the log up to it. Returns the result, or `None` if no
    /// client waits for one. A call that is older than its client's last call has no effect.
    pub fn apply(&mut self, entry: &Entry, digest: u64, bug: Bug) -> Option<Outcome> {
        self.at = Base { index: self.at.index + 1, term: entry.term, digest };
        if let Some(call) = entry.call {
            let client = self.clients.get(usize::from(call.client()))?;
            match call.number().cmp(&client.number) {
                Ordering::Less => return None,
                Ordering::Equal => return Some(client.outcome),
                Ordering::Greater => {}
            }
        }
        let outcome = match entry.op {
            Op::Noop => return None,
            Op::Get(key) => Outcome::Found(*self.values.get(usize::from(key))?),
            Op::Put(key, value) => {
                *self.values.get_mut(usize::from(key))? = value;
                Outcome::Done
            }
            Op::Cas(key, from, to) => {
                let place = self.values.get_mut(usize::from(key))?;
                let fits = *place == from;
                if fits {
                    *place = to;
                }
                Outcome::Swapped(fits)
            }
            Op::Ring => Outcome::Ring(packed::pack(&self.values)),
            Op::Rotate(element, successors) => {
                let holds = self.successors(element) == Some(successors) || bug == Bug::ValidatedBeforeCommit;
                if holds && self.rotate(element, successors) { Outcome::Done } else { Outcome::Refused }
            }
        };
        if let Some(call) = entry.call {
            self.clients[usize::from(call.client())] = Client { number: call.number(), outcome };
        }
        Some(outcome)
    }

    /// The three elements that follow `element` in the ring; `None` if a value is not an element.
    pub(crate) fn successors(&self, element: u8) -> Option<[u8; 3]> {
        let next = |element: u8| {
            let value = self.values.get(usize::from(element))?.0;
            u8::try_from(value).ok().filter(|next| usize::from(*next) < KEYS_MAX)
        };
        let one = next(element)?;
        let two = next(one)?;
        Some([one, two, next(two)?])
    }

    /// Does the writes of a transaction that has read the three successors of `element`. Returns whether it
    /// had anything to write.
    fn rotate(&mut self, element: u8, successors: [u8; 3]) -> bool {
        let [one, two, three] = successors.map(u64::from);
        let read = [(u64::from(element), one), (one, two), (two, three)];
        let next = |element| read.iter().find(|(known, _)| *known == element).map(|(_, next)| *next);
        let Some(writes) = rearranged(next, u64::from(element)) else { return false };
        for (element, next) in writes {
            if let Some(value) = self.values.get_mut(element as usize) {
                *value = Value(next as u32);
            }
        }
        true
    }

    /// The result of a call, if it is the last call of its client that took effect.
    pub fn answered(&self, call: Call) -> Option<Outcome> {
        let client = self.clients.get(usize::from(call.client()))?;
        (client.number == call.number()).then_some(client.outcome)
    }

    /// The state in the form that `misrule_checks` compares between nodes.
    pub(crate) fn applied(&self) -> Applied {
        Applied::new(self.at.index, &self.values).sessions(&self.clients)
    }

    /// Encodes the state, without empty keys and unused client sessions.
    pub(crate) fn write(&self, out: &mut Writer<'_>, size: usize) {
        self.at.write(out);
        let values = || (0..).zip(self.values).filter(|(_, value)| *value != Value::default());
        out.u8(values().count() as u8);
        for (key, value) in values() {
            out.u8(key).repeated(value.0, size);
        }
        let clients = || (0..).zip(self.clients).filter(|(_, client)| client.number > 0);
        out.u8(clients().count() as u8);
        for (client, Client { number, outcome }) in clients() {
            out.u8(client).u32(number);
            match outcome {
                Outcome::Done => out.u8(0).u32(0),
                Outcome::Swapped(swapped) => out.u8(1).u32(u32::from(swapped)),
                Outcome::Found(value) => out.u8(2).u32(value.0),
                Outcome::Ring(pairs) => out.u8(3).u32(pairs),
                Outcome::Refused => out.u8(4).u32(0),
            };
        }
    }

    /// Decodes the output of [`write`](Self::write). Returns `None` if the bytes are malformed.
    pub(crate) fn read(bytes: &mut Reader<'_>, size: usize) -> Option<Self> {
        let mut machine = Self { at: Base::read(bytes)?, ..Self::default() };
        for _ in 0..bytes.u8()? {
            let key = usize::from(bytes.u8()?);
            *machine.values.get_mut(key)? = Value::of(bytes.take(size)?);
        }
        for _ in 0..bytes.u8()? {
            let client = machine.clients.get_mut(usize::from(bytes.u8()?))?;
            client.number = bytes.u32()?;
            client.outcome = match (bytes.u8()?, bytes.u32()?) {
                (0, _) => Outcome::Done,
                (1, swapped) => Outcome::Swapped(swapped != 0),
                (2, value) => Outcome::Found(Value(value)),
                (3, pairs) => Outcome::Ring(pairs),
                (4, _) => Outcome::Refused,
                _ => return None,
            };
        }
        Some(machine)
    }
}

#[cfg(test)]
mod tests {
    use super::{Machine, Outcome};
    use crate::bugs::Bug;
    use crate::bytes::{Reader, Writer};
    use crate::entry::{Entry, Op, Value};
    use crate::packed::{pack, pairs};
    use misrule_history::cycle::check_ring;
    use misrule_world::Call;

    fn apply(machine: &mut Machine, client: u8, number: u32, op: Op) -> Option<Outcome> {
        machine.apply(&Entry { term: 1, call: Call::new(client, number), op }, 7, Bug::None)
    }

    #[test]
    fn of_two_transactions_on_what_was_read_the_second_is_refused() {
        let mut machine = Machine::ring(4);
        assert_eq!(machine.successors(3), Some([0, 1, 2]));
        let [first, second] = [0, 1].map(|element| Op::Rotate(element, machine.successors(element).unwrap()));
        let mut careless = machine;
        for (number, op, outcome) in [
            (1, first, Outcome::Done),
            (1, second, Outcome::Done),
            (2, second, Outcome::Refused),
            (3, Op::Rotate(7, [0, 0, 0]), Outcome::Refused),
        ] {
            assert_eq!(apply(&mut machine, 0, number, op), Some(outcome), "{op:?}");
        }
        let whole = pack(&machine.values);
        assert_eq!(apply(&mut machine, 1, 4, Op::Ring), Some(Outcome::Ring(whole)));
        assert_eq!(pairs(whole, 4).map(|(_, next)| next).collect::<Vec<_>>(), [2, 3, 1, 0]);
        assert_eq!(check_ring(4, pairs(whole, 4)), Ok(()));

        for (number, op) in [(1, first), (2, second)] {
            let entry = Entry { term: 1, call: Call::new(0, number), op };
            let outcome = careless.apply(&entry, 7, Bug::ValidatedBeforeCommit);
            assert_eq!(outcome, Some(Outcome::Done));
        }
        assert!(check_ring(4, pairs(pack(&careless.values), 4)).is_err());
    }

    #[test]
    fn a_ring_that_is_no_ring_is_read_as_far_as_it_goes() {
        let mut machine = Machine::ring(3);
        machine.values[1] = Value(1 << 31);
        assert_eq!(machine.successors(0), None);
        assert!(check_ring(3, pairs(pack(&machine.values), 3)).is_err());
    }

    #[test]
    fn a_call_takes_effect_once() {
        let mut machine = Machine::default();
        let (one, two) = (Op::Put(1, Value(5)), Op::Cas(1, Value(5), Value(6)));
        assert_eq!(apply(&mut machine, 0, 1, one), Some(Outcome::Done));
        assert_eq!(apply(&mut machine, 1, 2, two), Some(Outcome::Swapped(true)));
        assert_eq!(apply(&mut machine, 1, 2, two), Some(Outcome::Swapped(true)), "as it was then");
        assert_eq!(apply(&mut machine, 0, 1, one), Some(Outcome::Done));
        assert_eq!(machine.values[1], Value(6), "the second time has no effect");
        assert_eq!(apply(&mut machine, 1, 3, two), Some(Outcome::Swapped(false)));
        assert_eq!(apply(&mut machine, 1, 2, Op::Put(1, Value(9))), None, "the client has gone on");
        assert_eq!(apply(&mut machine, 0, 4, Op::Get(1)), Some(Outcome::Found(Value(6))));
        assert_eq!(apply(&mut machine, 0, 0, Op::Noop), None);
        assert_eq!((machine.at.index, machine.at.term, machine.at.digest), (8, 1, 7));
    }

    #[test]
    fn snapshots_read_back() {
        let mut machine = Machine::default();
        for (number, op) in (1..).zip([
            Op::Put(7, Value(3)),
            Op::Get(7),
            Op::Cas(7, Value(3), Value(1)),
            Op::Ring,
            Op::Rotate(0, [1, 2, 3]),
        ]) {
            apply(&mut machine, number as u8, number, op);
        }
        let mut bytes = Vec::new();
        machine.write(&mut Writer(&mut bytes), 100);
        assert_eq!(Machine::read(&mut Reader(&bytes), 100), Some(machine));
        assert_eq!(Machine::read(&mut Reader(&bytes[..bytes.len() - 1]), 100), None);
    }
}
