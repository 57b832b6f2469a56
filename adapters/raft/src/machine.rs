//! A node's state machine, with its keys and client sessions, and the commands in the log that change it.

use misrule_checks::Applied;
use misrule_world::{Answer, Call, Keyed, mix};
use raft::eraftpb::{Entry, EntryType};
use std::fmt;

/// Keys and clients that a machine has room for.
pub(crate) const KEYS_MAX: usize = 16;
pub(crate) const CLIENTS_MAX: usize = 8;

/// A command of a client.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Command {
    /// Whether the command is a compare-and-set.
    pub(crate) compares: bool,
    /// Its argument, a [`Keyed`].
    pub(crate) argument: u32,
    pub(crate) call: Call,
}

impl Command {
    /// The command of an entry; `None` for an entry of the crate's own and for a change of the configuration.
    pub(crate) fn of(entry: &Entry) -> Option<Self> {
        let [compares, a, b, c, d, call @ ..] = *<&[u8; 9]>::try_from(&entry.data[..]).ok()?;
        let argument = u32::from_le_bytes([a, b, c, d]);
        let call = u32::from_le_bytes(call);
        let call = Call::new((call >> 24) as u8, call & Call::NUMBER_MAX)?;
        let is_ours = entry.entry_type == EntryType::EntryNormal;
        is_ours.then_some(Self { compares: compares != 0, argument, call })
    }

    /// The bytes of the command.
    pub(crate) fn bytes(self) -> Vec<u8> {
        let mut bytes = vec![u8::from(self.compares)];
        bytes.extend([self.argument, number(self.call)].into_iter().flat_map(u32::to_le_bytes));
        bytes
    }
}

/// A call as one number: client and number.
pub(crate) fn number(call: Call) -> u32 {
    u32::from(call.client()) << 24 | call.number()
}

impl fmt::Display for Command {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Keyed { key, from, value } = Keyed::of(self.argument);
        let from = if self.compares { format!("{from}->") } else { String::new() };
        write!(f, "k{key}={from}{value}({})", self.call)
    }
}

/// The hash of a log that ends with `entry`, from that of the log before it.
pub(crate) fn chain(before: u64, entry: &Entry) -> u64 {
    let hash = mix(before.rotate_left(7) ^ entry.term);
    entry.data.iter().fold(mix(hash ^ entry.entry_type as u64), |hash, byte| {
        (hash ^ u64::from(*byte)).wrapping_mul(0x0000_0100_0000_01b3)
    })
}

/// The state that results from applying the log up to an index.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Machine {
    /// The index of the last applied entry, and the hash of all applied entries.
    pub(crate) index: u64,
    pub(crate) hash: u64,
    pub(crate) keys: [u16; KEYS_MAX],
    /// For each client the number of its last call, and the answer: 0 for nothing, 1 for no, 2 for yes.
    clients: [(u32, u8); CLIENTS_MAX],
}

impl Machine {
    /// Applies the next entry. A call that comes twice takes effect once.
    pub(crate) fn apply(&mut self, entry: &Entry) {
        self.index = entry.index;
        self.hash = chain(self.hash, entry);
        let Some(Command { compares, argument, call }) = Command::of(entry) else { return };
        let last = &mut self.clients[usize::from(call.client()) % CLIENTS_MAX];
        if call.number() <= last.0 {
            return;
        }
        let Keyed { key, from, value } = Keyed::of(argument);
        let place = &mut self.keys[usize::from(key) % KEYS_MAX];
        let sets = !compares || *place == from;
        *place = if sets { value } else { *place };
        *last = (call.number(), u8::from(compares) + u8::from(compares && sets));
    }

    /// The state in the form that `misrule_checks` compares between nodes.
    pub(crate) fn applied(&self) -> Applied {
        Applied::new(self.index, &(self.hash, self.keys)).sessions(&self.clients)
    }

    /// The answer to a call that has taken effect here.
    pub(crate) fn answer(&self, call: Call) -> Option<Answer> {
        let (number, answer) = self.clients[usize::from(call.client()) % CLIENTS_MAX];
        let answer = if answer == 0 { Answer::Nothing } else { Answer::Bool(answer == 2) };
        (number == call.number()).then_some(answer)
    }

    /// The value of a key.
    pub(crate) fn get(&self, key: u8) -> Answer {
        match self.keys[usize::from(key) % KEYS_MAX] {
            0 => Answer::Nothing,
            value => Answer::Number(u32::from(value)),
        }
    }

    /// The machine as bytes, for a snapshot.
    pub(crate) fn bytes(&self) -> Vec<u8> {
        let clients =
            self.clients.iter().map(|(number, answer)| u64::from(*number) << 8 | u64::from(*answer));
        let numbers = [self.index, self.hash].into_iter().chain(self.keys.map(u64::from)).chain(clients);
        numbers.flat_map(u64::to_le_bytes).collect()
    }

    /// The machine of a snapshot; `None` where the bytes are not one.
    pub(crate) fn read(bytes: &[u8]) -> Option<Self> {
        let mut numbers = bytes.as_chunks().0.iter().map(|number| u64::from_le_bytes(*number));
        let mut machine = Self { index: numbers.next()?, hash: numbers.next()?, ..Self::default() };
        for value in &mut machine.keys {
            *value = numbers.next()? as u16;
        }
        for client in &mut machine.clients {
            let packed = numbers.next()?;
            *client = ((packed >> 8) as u32, packed as u8);
        }
        Some(machine)
    }
}

#[cfg(test)]
mod tests {
    use super::{Command, Machine};
    use misrule_world::{Answer, Call, Keyed};
    use raft::eraftpb::Entry;

    fn entry(index: u64, from: Option<u16>, value: u16, call: Call) -> Entry {
        let argument = Keyed { key: 1, from: from.unwrap_or(0), value }.argument();
        let command = Command { compares: from.is_some(), argument, call };
        let entry = Entry { index, data: command.bytes().into(), ..Entry::default() };
        assert_eq!(Command::of(&entry), Some(command));
        entry
    }

    #[test]
    fn a_call_takes_effect_once_and_snapshots_keep_that() {
        let (put, cas) = (Call::new(0, 1).unwrap(), Call::new(1, 2).unwrap());
        let mut machine = Machine::default();
        machine.apply(&entry(1, None, 7, put));
        machine.apply(&entry(2, Some(7), 8, cas));
        machine.apply(&entry(3, None, 7, put));
        assert_eq!(machine.get(1), Answer::Number(8));
        let mut copy = Machine::read(&machine.bytes()).unwrap();
        assert_eq!(copy, machine);
        copy.apply(&entry(4, Some(7), 9, cas));
        assert_eq!((copy.get(1), copy.answer(cas)), (Answer::Number(8), Some(Answer::Bool(true))));
        assert_eq!(copy.answer(put), Some(Answer::Nothing));
        assert_eq!(Machine::read(&machine.bytes()[1..]), None);
        assert_eq!(Command::of(&Entry::default()), None);
    }
}
