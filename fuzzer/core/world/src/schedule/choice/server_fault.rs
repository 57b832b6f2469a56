//! The faults that only servers have, because they act on a process or on its files.
//!
//! [`Choice`] and [`ChoiceKind`] are released, and a new variant would break each `match` on them. So these
//! faults travel in a corner of [`Choice::Draw`]: high names, with the largest values. A failpoint
//! needs more bits, and takes them from a range of names. [`Choice::decode`] unpacks them.
//!
//! [`ROWS`] has all that the world, the engine and the search know about a fault.

use crate::schedule::choice::draw_value::{FAILPOINT_MARK, is_marked};
use crate::schedule::choice::failpoint::{FUNCTION_BITS, Failpoint, Then};
use crate::schedule::choice::keep::Keep;
use crate::schedule::choice::{Choice, ChoiceKind, Role};
use misrule_models::NodeId;
use serde::{Deserialize, Serialize};
use std::ops::Range;

/// This many high bits of the draw's value are set. The others hold the fault's value, with its sign.
const MARK_BITS: u32 = 6;

/// A kind of fault of a server, or the end of one. For misrule's other crates; it may change in any release.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum ServerFault {
    /// The server stops running, as after `SIGSTOP`. Its kernel still takes packets and requests.
    Pause,
    /// A pause ends.
    Resume,
    /// The node's syncs hang. The value is the duration in milliseconds.
    Stall,
    /// Until the next wait ends, threads race, reads are split and datagrams get lost. The value is a seed.
    Disorder,
    /// The server gets `SIGKILL`, and restarts.
    Kill,
    /// The server gets `SIGTERM`, and restarts once it has ended.
    Stop,
    /// The node's time of day jumps. The value holds the seconds as an `i32`.
    ClockJump,
    /// The server is killed, and restarts on an empty disk.
    Wipe,
    /// The server is killed, and restarts with one wrong bit in a file. The value picks the bit.
    Damage,
    /// A later call of a function is held. The value is that of a [`Failpoint`].
    Failpoint,
}

/// What follows the node in a fault's line of a schedule.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Value {
    None,
    /// A number from 0 to `max`. An error calls it `what`.
    Number {
        max: u32,
        what: &'static str,
    },
    /// A distance in either direction, stored as an `i32`.
    Seconds {
        max: u32,
    },
    Failpoint,
}

impl Value {
    const SEED: Self = Self::Number { max: u16::MAX as u32, what: "a value" };
}

/// How much of a server a fault changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Impact {
    /// It only changes when things happen, so a specification does not see it.
    Timing,
    /// The server keeps running, and can observe the change.
    State,
    /// The server ends, and starts again. It counts as a node that is down.
    Restart,
    /// The server restarts without data that it had synced. The contract must allow that expressly.
    DataLoss,
}

/// The facts about a kind of fault.
pub(crate) struct FaultRow {
    kind: ServerFault,
    /// The name of the draw that carries it. Failpoints use 126 to 245, so a new fault takes 125 or below.
    number: u8,
    /// Its word in schedules, profiles and summaries.
    word: &'static str,
    pub(crate) value: Value,
    pub(crate) impact: Impact,
    /// The kind of choice whose weight scales this fault's, unless a profile names the fault itself.
    pub(crate) scaled_by: ChoiceKind,
    /// Its name in a report's list of what a failure needs.
    phrase: &'static str,
    /// Its word in the contract, with the help text. `None` for the end of a fault.
    pub(crate) in_contract: Option<(&'static str, &'static str)>,
}

/// A row for each variant, in the same order. Stored fault profiles list their weights in this order, so a
/// new fault goes at the end.
const ROWS: &[FaultRow] = &[
    FaultRow {
        kind: ServerFault::Pause,
        number: 246,
        word: "pause",
        value: Value::None,
        impact: Impact::Timing,
        scaled_by: ChoiceKind::Clog,
        phrase: "a pause",
        in_contract: Some(("no-pause", "servers are never paused")),
    },
    FaultRow {
        kind: ServerFault::Resume,
        number: 247,
        word: "resume",
        value: Value::None,
        impact: Impact::Timing,
        scaled_by: ChoiceKind::Unclog,
        phrase: "a pause",
        in_contract: None,
    },
    FaultRow {
        kind: ServerFault::Stall,
        number: 248,
        word: "stall",
        value: Value::Number { max: 60_000, what: "milliseconds" },
        impact: Impact::Timing,
        scaled_by: ChoiceKind::Crash,
        phrase: "a slow sync",
        in_contract: Some(("no-stall", "the syncs of servers never hang")),
    },
    FaultRow {
        kind: ServerFault::Disorder,
        number: 249,
        word: "disorder",
        value: Value::SEED,
        impact: Impact::Timing,
        scaled_by: ChoiceKind::Drop,
        phrase: "threads that race",
        in_contract: Some(("no-disorder", "servers get no races of threads, split reads or lost datagrams")),
    },
    FaultRow {
        kind: ServerFault::Kill,
        number: 250,
        word: "kill",
        value: Value::None,
        impact: Impact::Restart,
        scaled_by: ChoiceKind::Crash,
        phrase: "a kill",
        in_contract: Some(("no-kill", "servers never get SIGKILL")),
    },
    FaultRow {
        kind: ServerFault::Stop,
        number: 251,
        word: "stop",
        value: Value::None,
        impact: Impact::Restart,
        scaled_by: ChoiceKind::Crash,
        phrase: "a graceful stop",
        in_contract: Some(("no-stop", "servers never get SIGTERM")),
    },
    FaultRow {
        kind: ServerFault::ClockJump,
        number: 252,
        word: "clock-jump",
        value: Value::Seconds { max: 365 * 24 * 60 * 60 },
        impact: Impact::State,
        scaled_by: ChoiceKind::Jump,
        phrase: "a clock that jumps",
        in_contract: Some((
            "no-clock-jump",
            "the clocks of servers never jump, whatever the setting `jumps` says",
        )),
    },
    FaultRow {
        kind: ServerFault::Wipe,
        number: 253,
        word: "wipe",
        value: Value::None,
        impact: Impact::DataLoss,
        scaled_by: ChoiceKind::Disk,
        phrase: "a wiped disk",
        in_contract: Some((
            "wipe=0..16",
            "a server may lose its whole disk, while at most N nodes have lost data",
        )),
    },
    FaultRow {
        kind: ServerFault::Damage,
        number: 254,
        word: "damage",
        value: Value::SEED,
        impact: Impact::DataLoss,
        scaled_by: ChoiceKind::Disk,
        phrase: "a damaged file",
        in_contract: Some((
            "damage=0..16",
            "a bit may flip in a server's file, while at most N nodes have lost data",
        )),
    },
    FaultRow {
        kind: ServerFault::Failpoint,
        number: 255,
        word: "failpoint",
        value: Value::Failpoint,
        impact: Impact::Timing,
        scaled_by: ChoiceKind::Crash,
        phrase: "a failpoint",
        in_contract: Some((
            "no-failpoint",
            "servers get no faults inside their code, and their functions are not recorded",
        )),
    },
];

impl ServerFault {
    /// All kinds, in order.
    pub const ALL: [Self; ROWS.len()] = {
        let mut all = [Self::Pause; _];
        let mut at = 0;
        while at < all.len() {
            assert!(ROWS[at].kind as usize == at, "the rows have the order of the variants");
            all[at] = ROWS[at].kind;
            at += 1;
        }
        all
    };

    /// The weight of each kind in the default profile.
    pub const WEIGHT: u16 = 20;

    /// The names of the draws that carry failpoints, one for each variant.
    const VARIANTS: Range<u8> = 246 - Failpoint::VARIANTS..246;

    /// The kinds that begin a fault. Each has a weight, and a word in the contract.
    pub fn faults() -> impl Iterator<Item = Self> + Clone {
        Self::ALL.into_iter().filter(|kind| kind.row().in_contract.is_some())
    }

    pub(crate) fn row(self) -> &'static FaultRow {
        &ROWS[self as usize]
    }

    /// Its word in schedules, contracts, profiles and summaries.
    pub fn word(self) -> &'static str {
        self.row().word
    }

    /// Its name in a report's list of what a failure needs, such as "a slow sync".
    pub fn phrase(self) -> &'static str {
        self.row().phrase
    }

    /// The largest value, or 0 if the fault takes none. For a signed value, it is the largest distance.
    pub fn value_max(self) -> u32 {
        match self.row().value {
            Value::None => 0,
            Value::Number { max, .. } | Value::Seconds { max } => max,
            Value::Failpoint => (u32::from(Failpoint::VARIANTS) << FUNCTION_BITS) - 1,
        }
    }

    /// Whether the server ends, and starts again.
    pub fn restarts(self) -> bool {
        matches!(self.row().impact, Impact::Restart | Impact::DataLoss)
    }

    /// Whether the node loses data that it had synced.
    pub fn destroys_data(self) -> bool {
        self.row().impact == Impact::DataLoss
    }

    /// The choice that injects the fault.
    pub fn at(self, node: NodeId, value: u32) -> Choice {
        if self == Self::Failpoint {
            let name = Self::VARIANTS.start + (value >> FUNCTION_BITS) as u8;
            return Choice::Draw { node, name, value: FAILPOINT_MARK | (value % (1 << FUNCTION_BITS)) };
        }
        Choice::Draw { node, name: self.number(), value: value | !(u32::MAX >> MARK_BITS) }
    }

    pub(crate) fn number(self) -> u8 {
        self.row().number
    }

    /// The kind with this number. A server gets a fault as an [`Input::Request`](crate::Input::Request) whose
    /// operation is that number, and whose argument is the value.
    pub fn numbered(number: u8) -> Option<Self> {
        ROWS.iter().find(|row| row.number == number).map(|row| row.kind)
    }
}

/// A fault of a server, as a choice injects it. For misrule's other crates; it may change in any release.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct InjectedFault {
    /// What happens.
    pub kind: ServerFault,
    /// Where it happens.
    pub node: NodeId,
    /// The kind says what this means.
    pub value: u32,
}

impl InjectedFault {
    /// The choice that injects it.
    pub fn choice(self) -> Choice {
        self.kind.at(self.node, self.value)
    }

    /// The same fault with each simpler value, for the minimizer.
    pub fn simpler(self) -> Vec<Choice> {
        let values = self.failpoint().map_or(vec![0], |it| {
            let ends = Then::ALL.map(|then| Failpoint { then, ..it });
            let holds = Failpoint::HOLDS.map(|hold| Failpoint { hold, ..it });
            ends.into_iter().chain(holds).chain([Failpoint { call: 1, ..it }]).map(Failpoint::value).collect()
        });
        let lower = values.into_iter().filter(|value| *value < self.value);
        lower.map(|value| Self { value, ..self }.choice()).collect()
    }

    /// The failpoint, if it is one.
    pub fn failpoint(self) -> Option<Failpoint> {
        (self.kind == ServerFault::Failpoint).then(|| Failpoint::of(self.value))
    }

    /// The faults that a failpoint amounts to. A system that need not survive them need not survive it.
    pub(crate) fn parts(self) -> impl Iterator<Item = Choice> {
        let pause = self.failpoint().filter(|it| it.hold > 0).map(|_| ServerFault::Pause.at(self.node, 0));
        pause.into_iter().chain(self.ending())
    }

    /// The kill or the crash that a failpoint ends with, as a fault between two steps.
    pub fn ending(self) -> Option<Choice> {
        match self.failpoint()?.then {
            Then::Continue => None,
            Then::Kill => Some(ServerFault::Kill.at(self.node, 0)),
            Then::Crash => Some(Choice::Crash { node: self.node, keep: Keep::NONE }),
        }
    }
}

/// For misrule's other crates; these may change in any release.
#[doc(hidden)]
impl Choice {
    /// How many values [`kind_number`](Self::kind_number) has.
    pub const KIND_NUMBERS: u8 = (ChoiceKind::COUNT + ServerFault::ALL.len()) as u8;

    /// The fault of a server that the choice injects.
    #[inline]
    pub fn server_fault(&self) -> Option<InjectedFault> {
        let Self::Draw { node, name, value } = *self else { return None };
        if is_marked(value) && ServerFault::VARIANTS.contains(&name) {
            let value =
                u32::from(name - ServerFault::VARIANTS.start) << FUNCTION_BITS | value ^ FAILPOINT_MARK;
            return Some(InjectedFault { kind: ServerFault::Failpoint, node, value });
        }
        if value.leading_ones() < MARK_BITS {
            return None;
        }
        let kind = ServerFault::numbered(name).filter(|kind| *kind != ServerFault::Failpoint)?;
        let value = ((value << MARK_BITS).cast_signed() >> MARK_BITS).cast_unsigned();
        Some(InjectedFault { kind, node, value })
    }

    /// The fault that it ends in, if it only prepares one.
    pub fn ending(&self) -> Option<Self> {
        self.server_fault()?.ending()
    }

    /// The word that begins its line in a schedule.
    pub fn word(&self) -> &'static str {
        self.server_fault().map_or(self.kind().word(), |fault| fault.kind.word())
    }

    /// The [words](Self::word) of all faults.
    pub fn fault_words() -> impl Iterator<Item = &'static str> {
        let general = ChoiceKind::all().filter(|kind| kind.row().role == Role::Fault).map(ChoiceKind::word);
        general.chain(ServerFault::faults().map(ServerFault::word))
    }

    /// Why it happens.
    #[inline]
    pub fn role(&self) -> Role {
        self.server_fault().map_or(self.kind(), |fault| fault.kind.row().scaled_by).row().role
    }

    /// A number below [`KIND_NUMBERS`](Self::KIND_NUMBERS) that only choices with the same
    /// [word](Self::word) share.
    pub fn kind_number(&self) -> u8 {
        const _: () = assert!(Choice::KIND_NUMBERS as u32 <= u32::BITS, "sets of kinds are a `u32`");
        self.server_fault().map_or(self.kind() as u8, |fault| ChoiceKind::COUNT as u8 + fault.kind as u8)
    }
}

#[cfg(test)]
mod tests {
    use super::ServerFault;
    use crate::schedule::choice::failpoint::{Failpoint, FunctionId};
    use crate::schedule::text::{parse, parse_faults, print};
    use crate::{Contract, Rng, Role, Vocabulary};

    const HEADER: &str = "misrule schedule 6\ntarget server 0.1.0\ncontract tcp\nseed 1\n\n";

    #[test]
    fn each_fault_has_a_number_that_no_other_fault_and_no_operation_has() {
        for kind in ServerFault::ALL {
            assert_eq!(ServerFault::numbered(kind.number()), Some(kind));
            assert!(!ServerFault::VARIANTS.contains(&kind.number()));
            assert!(usize::from(kind.number()) >= crate::Exclusions::OPERATIONS_MAX);
        }
    }

    #[test]
    fn each_fault_reads_back_under_its_own_word() {
        let names = Vocabulary { nodes: 2, ..Vocabulary::default() };
        let mut rng = Rng::new(1);
        for kind in ServerFault::ALL.repeat(20) {
            let mut size = rng.below(kind.value_max() + 1);
            if kind == ServerFault::Failpoint {
                let function = FunctionId::register(&format!("<a::B as C>::f{size}")).unwrap();
                size = Failpoint { function, ..Failpoint::of(size) }.value();
            }
            let is_back = kind == ServerFault::ClockJump && rng.chance(1, 2);
            let choice = kind.at(1, if is_back { size.wrapping_neg() } else { size });
            let mut file = parse(HEADER, &names).unwrap();
            file.schedule.choices.push(choice);
            let text = print(&file, &names);
            assert!(text.starts_with(&format!("{HEADER}{} 2", kind.word())), "{text}");
            assert_eq!(parse(&text, &names).unwrap().schedule.choices, [choice]);
            assert_eq!(choice.role() == Role::Fault, kind != ServerFault::Resume);
        }
        for wrong in [
            "kill 3",
            "kill 1 1",
            "stall 1",
            "stall 1 60001",
            "clock-jump 1 5",
            "failpoint 1",
            "failpoint 1 call=7 f",
            "failpoint 1 then=kill",
            "failpoint 1 f then=kill",
            "failpoint 1 cal=1 f",
            "failpoint 1 call=1 call=2 f",
        ] {
            assert!(parse(&format!("{HEADER}{wrong}\n"), &names).is_err(), "{wrong}");
        }
    }

    #[test]
    fn each_fault_has_its_own_weight_and_its_own_word_in_the_fault_model() {
        let all = Contract::default().overridden("wipe=1,damage=2").unwrap();
        for kind in ServerFault::faults() {
            let others: Vec<_> = ServerFault::faults().filter(|other| *other != kind).collect();
            let text = format!("{}=0", kind.word());
            let profile = parse_faults(&text).unwrap();
            assert_eq!(profile.to_string(), text);
            let drawn = ServerFault::faults().filter(|it| profile.draws_choice(it.at(0, 0)));
            assert_eq!(drawn.collect::<Vec<_>>(), others);
            assert!(!parse_faults("none").unwrap().draws_choice(kind.at(0, 0)));

            // A disk preset resets only the disk.
            let contract = all.overridden(&format!("no-{},posix-min,media=no-space", kind.word())).unwrap();
            assert_eq!(Contract::default().overridden(&contract.to_string()), Ok(contract));
            let allowed = ServerFault::faults().filter(|it| contract.allows_server_fault(*it));
            assert_eq!(allowed.collect::<Vec<_>>(), others);
            assert_eq!(Contract::default().allows_server_fault(kind), !kind.destroys_data());
        }
    }
}
