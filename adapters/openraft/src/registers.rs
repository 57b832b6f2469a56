//! The data of the state machine: keys with values, and the last answer to each client.

use crate::command::{Action, Command};
use misrule_checks::Applied;
use misrule_world::{Answer, Call, Keyed};
use serde::{Deserialize, Serialize};

/// Keys and clients that there is room for.
pub(crate) const KEYS_MAX: usize = 16;
pub(crate) const CLIENTS_MAX: usize = 8;

/// The state after some commands. A snapshot is its encoding.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Registers {
    keys: [u16; KEYS_MAX],
    /// For each client the number of its last call, and whether that had an effect.
    clients: [(u32, bool); CLIENTS_MAX],
}

impl Registers {
    /// Executes a command, unless it is a call that was executed before.
    pub(crate) fn apply(&mut self, command: Command) {
        let client = command.call.map(|call| usize::from(call.client()) % CLIENTS_MAX);
        let number = command.call.map_or(0, Call::number);
        if client.is_some_and(|client| number <= self.clients[client].0) {
            return;
        }
        let Keyed { key, from, value } = Keyed::of(command.argument);
        let place = &mut self.keys[usize::from(key) % KEYS_MAX];
        let takes = command.action == Action::Put || *place == from;
        if takes {
            *place = value;
        }
        if let Some(client) = client {
            self.clients[client] = (number, takes);
        }
    }

    /// The answer to a command that has taken effect here, if its call is the last one of its client.
    pub(crate) fn answered(&self, command: Command) -> Option<Answer> {
        let call = command.call?;
        let (number, took) = self.clients[usize::from(call.client()) % CLIENTS_MAX];
        (number == call.number()).then(|| command.answer(took))
    }

    /// Whether this is the last call of its client that was executed.
    pub(crate) fn has_applied(&self, call: Call) -> bool {
        self.clients[usize::from(call.client()) % CLIENTS_MAX].0 == call.number()
    }

    /// The registers after `entries` entries, in the form that `misrule_checks` compares.
    pub(crate) fn applied(&self, entries: u64) -> Applied {
        Applied::new(entries, &self.keys).sessions(&self.clients)
    }

    /// The value of a key.
    pub(crate) fn get(&self, key: u8) -> Answer {
        match self.keys[usize::from(key) % KEYS_MAX] {
            0 => Answer::Nothing,
            value => Answer::Number(u32::from(value)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Registers;
    use crate::command::{Action, Command};
    use misrule_world::{Answer, Call, Keyed};

    #[test]
    fn a_call_takes_effect_once_and_copies_keep_that() {
        let (one, two, three) = (Call::new(0, 1), Call::new(1, 2), Call::new(1, 3));
        let mut registers = Registers::default();
        let rows = [
            (Action::Put, 0, 7, one, Some(Answer::Nothing), 7),
            (Action::Cas, 7, 8, two, Some(Answer::Bool(true)), 8),
            (Action::Put, 0, 7, one, Some(Answer::Nothing), 8),
            (Action::Cas, 7, 8, two, Some(Answer::Bool(true)), 8),
            (Action::Cas, 7, 9, three, Some(Answer::Bool(false)), 8),
            (Action::Cas, 7, 8, two, None, 8),
            (Action::Put, 0, 5, None, None, 5),
        ];
        for (action, from, value, call, answer, now) in rows {
            let command = Command { action, argument: Keyed { key: 1, from, value }.argument(), call };
            registers.apply(command);
            assert_eq!(registers.answered(command), answer, "{command:?}");
            assert_eq!(registers.get(1), Answer::Number(now), "{command:?}");
            let bytes = postcard::to_vec(&registers).unwrap();
            assert_eq!(postcard::from_bytes(&bytes), Ok(registers));
        }
        assert_eq!(registers.get(0), Answer::Nothing);
    }
}
