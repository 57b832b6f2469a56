//! The faults that only servers have, because they act on a process or on its files.
//!
//! [`ROWS`] has all that the world, the engine and the search know about a fault.

use crate::schedule::choice::failpoint::{Failpoint, Then};
use crate::schedule::choice::keep::Keep;
use crate::schedule::choice::{Choice, ChoiceKind, Role};
use misrule_models::NodeId;
use serde::{Deserialize, Serialize};

/// A kind of fault of a server, or the end of one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[expect(missing_docs, reason = "the variants of `Choice`")]
#[non_exhaustive]
pub enum ServerFault {
    Pause,
    Resume,
    Stall,
    Disorder,
    Kill,
    Stop,
    ClockJump,
    Wipe,
    Damage,
    Failpoint,
}

/// The pattern of all those variants of [`Choice`], with a name for the node. Unlike `_`, it lets the
/// compiler find each match that lacks a new variant.
macro_rules! any_server_fault {
    () => {
        any_server_fault!(_node)
    };
    ($node:ident) => {
        Choice::Pause { node: $node, .. }
            | Choice::Resume { node: $node, .. }
            | Choice::Stall { node: $node, .. }
            | Choice::Disorder { node: $node, .. }
            | Choice::Kill { node: $node, .. }
            | Choice::Stop { node: $node, .. }
            | Choice::ClockJump { node: $node, .. }
            | Choice::Wipe { node: $node, .. }
            | Choice::Damage { node: $node, .. }
            | Choice::Failpoint { node: $node, .. }
    };
}
pub(crate) use any_server_fault;

/// What follows the node in a fault's line of a schedule.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Value {
    None,
    /// A number from 0 to `max`. An error calls it `what`.
    Number {
        max: u32,
        what: &'static str,
    },
    /// A distance in either direction.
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

/// A row for each variant, in the same order.
const ROWS: &[FaultRow] = &[
    FaultRow {
        kind: ServerFault::Pause,
        word: "pause",
        value: Value::None,
        impact: Impact::Timing,
        scaled_by: ChoiceKind::Clog,
        phrase: "a pause",
        in_contract: Some(("no-pause", "servers are never paused")),
    },
    FaultRow {
        kind: ServerFault::Resume,
        word: "resume",
        value: Value::None,
        impact: Impact::Timing,
        scaled_by: ChoiceKind::Unclog,
        phrase: "a pause",
        in_contract: None,
    },
    FaultRow {
        kind: ServerFault::Stall,
        word: "stall",
        value: Value::Number { max: 60_000, what: "milliseconds" },
        impact: Impact::Timing,
        scaled_by: ChoiceKind::Crash,
        phrase: "a slow sync",
        in_contract: Some(("no-stall", "the syncs of servers never hang")),
    },
    FaultRow {
        kind: ServerFault::Disorder,
        word: "disorder",
        value: Value::SEED,
        impact: Impact::Timing,
        scaled_by: ChoiceKind::Drop,
        phrase: "threads that race",
        in_contract: Some(("no-disorder", "servers get no races of threads, split reads or lost datagrams")),
    },
    FaultRow {
        kind: ServerFault::Kill,
        word: "kill",
        value: Value::None,
        impact: Impact::Restart,
        scaled_by: ChoiceKind::Crash,
        phrase: "a kill",
        in_contract: Some(("no-kill", "servers never get SIGKILL")),
    },
    FaultRow {
        kind: ServerFault::Stop,
        word: "stop",
        value: Value::None,
        impact: Impact::Restart,
        scaled_by: ChoiceKind::Crash,
        phrase: "a graceful stop",
        in_contract: Some(("no-stop", "servers never get SIGTERM")),
    },
    FaultRow {
        kind: ServerFault::ClockJump,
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

    /// The largest value, or 0 if the fault takes no single number. For a jump, it is the largest distance.
    pub fn value_max(self) -> u32 {
        match self.row().value {
            Value::None | Value::Failpoint => 0,
            Value::Number { max, .. } | Value::Seconds { max } => max,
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

    /// The choice that injects the fault. It is `None` if the fault does not take the value, and for a
    /// [failpoint](Failpoint::at), which needs more than a number.
    pub fn at(self, node: NodeId, value: i32) -> Option<Choice> {
        if value.unsigned_abs() > self.value_max() {
            return None;
        }
        let unsigned = u16::try_from(value).ok();
        Some(match self {
            Self::Pause => Choice::Pause { node },
            Self::Resume => Choice::Resume { node },
            Self::Stall => Choice::Stall { node, milliseconds: unsigned? },
            Self::Disorder => Choice::Disorder { node, seed: unsigned? },
            Self::Kill => Choice::Kill { node },
            Self::Stop => Choice::Stop { node },
            Self::ClockJump => Choice::ClockJump { node, seconds: value },
            Self::Wipe => Choice::Wipe { node },
            Self::Damage => Choice::Damage { node, seed: unsigned? },
            Self::Failpoint => return None,
        })
    }
}

impl Choice {
    /// How many values [`kind_number`](Self::kind_number) has.
    pub const KIND_NUMBERS: u8 = (ChoiceKind::COUNT + ServerFault::ALL.len()) as u8;

    /// The kind of the fault, if it is one of a server.
    #[inline]
    pub fn server_fault(&self) -> Option<ServerFault> {
        Some(match self {
            Self::Pause { .. } => ServerFault::Pause,
            Self::Resume { .. } => ServerFault::Resume,
            Self::Stall { .. } => ServerFault::Stall,
            Self::Disorder { .. } => ServerFault::Disorder,
            Self::Kill { .. } => ServerFault::Kill,
            Self::Stop { .. } => ServerFault::Stop,
            Self::ClockJump { .. } => ServerFault::ClockJump,
            Self::Wipe { .. } => ServerFault::Wipe,
            Self::Damage { .. } => ServerFault::Damage,
            Self::Failpoint { .. } => ServerFault::Failpoint,
            _ => return None,
        })
    }

    /// The one number that a fault of a server has beside its node, if it has one.
    pub fn fault_value(&self) -> Option<i32> {
        match *self {
            Self::Stall { milliseconds, .. } => Some(milliseconds.into()),
            Self::Disorder { seed, .. } | Self::Damage { seed, .. } => Some(seed.into()),
            Self::ClockJump { seconds, .. } => Some(seconds),
            _ => None,
        }
    }

    /// The failpoint, if it is one.
    pub fn failpoint(&self) -> Option<Failpoint> {
        let Self::Failpoint { function, call, hold, then, .. } = *self else { return None };
        Some(Failpoint { function, call, hold, then })
    }

    /// The same fault of a server with each simpler value, for the minimizer.
    pub fn simpler_faults(&self) -> Vec<Self> {
        let (node, _) = self.about();
        if let Some(failpoint) = self.failpoint() {
            return failpoint.simpler().map(|simpler| simpler.at(node)).collect();
        }
        let least = self.server_fault().and_then(|kind| kind.at(node, 0));
        least.into_iter().filter(|least| least != self).collect()
    }

    /// The faults that a failpoint amounts to. A system that need not survive them need not survive it.
    pub(crate) fn parts(&self) -> impl Iterator<Item = Self> {
        let pause = match *self {
            Self::Failpoint { node, hold: 1.., .. } => Some(Self::Pause { node }),
            _ => None,
        };
        pause.into_iter().chain(self.ending())
    }

    /// The stop, the kill or the crash that a failpoint ends with, as a fault between two steps.
    pub fn ending(&self) -> Option<Self> {
        match *self {
            Self::Failpoint { node, then: Then::Stop, .. } => Some(Self::Stop { node }),
            Self::Failpoint { node, then: Then::Kill, .. } => Some(Self::Kill { node }),
            Self::Failpoint { node, then: Then::Crash, .. } => Some(Self::Crash { node, keep: Keep::NONE }),
            _ => None,
        }
    }

    /// The word that begins its line in a schedule.
    pub fn word(&self) -> &'static str {
        self.server_fault().map_or(self.kind().word(), ServerFault::word)
    }

    /// The [words](Self::word) of all faults.
    pub fn fault_words() -> impl Iterator<Item = &'static str> {
        let general = ChoiceKind::all().filter(|kind| kind.row().role == Role::Fault).map(ChoiceKind::word);
        general.chain(ServerFault::faults().map(ServerFault::word))
    }

    /// Why it happens.
    #[inline]
    pub fn role(&self) -> Role {
        self.server_fault().map_or(self.kind(), |kind| kind.row().scaled_by).row().role
    }

    /// A number below [`KIND_NUMBERS`](Self::KIND_NUMBERS) that only choices with the same
    /// [word](Self::word) share.
    pub fn kind_number(&self) -> u8 {
        const _: () = assert!(Choice::KIND_NUMBERS as u32 <= u32::BITS, "sets of kinds are a `u32`");
        self.server_fault().map_or(self.kind() as u8, |kind| ChoiceKind::COUNT as u8 + kind as u8)
    }
}

#[cfg(test)]
mod tests {
    use super::ServerFault;
    use crate::schedule::choice::failpoint::{Failpoint, FunctionId, Then};
    use crate::schedule::text::{parse, parse_faults, print};
    use crate::{Contract, Rng, Role, Vocabulary};

    const HEADER: &str = "misrule schedule 7\ntarget server 0.1.0\ncontract tcp\nseed 1\n\n";

    #[test]
    fn each_fault_reads_back_under_its_own_word() {
        let names = Vocabulary { nodes: 2, ..Vocabulary::default() };
        let mut rng = Rng::new(1);
        for kind in ServerFault::ALL.repeat(20) {
            let size = rng.below(kind.value_max() + 1).cast_signed();
            let is_back = kind == ServerFault::ClockJump && rng.chance(1, 2);
            let choice = kind.at(1, if is_back { -size } else { size }).unwrap_or_else(|| {
                let function = FunctionId::register(&format!("<a::B as C>::f{}", rng.below(9))).unwrap();
                let call = 1 + rng.below(255) as u8;
                let hold = rng.below(Failpoint::HOLD_MAX + 1);
                Failpoint { function, call, hold, then: Then::ALL[rng.below(4) as usize] }.at(1)
            });
            assert_eq!(choice.server_fault(), Some(kind));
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
            "failpoint 1 call=0 f",
            "failpoint 1 call=256 f",
            "failpoint 1 hold=50 f",
            "failpoint 1 hold=3601s f",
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
            let drawn = ServerFault::faults().filter(|it| profile.draws_server_fault(*it));
            assert_eq!(drawn.collect::<Vec<_>>(), others);
            assert!(!parse_faults("none").unwrap().draws_server_fault(kind));

            // A disk preset resets only the disk.
            let contract = all.overridden(&format!("no-{},posix-min,media=no-space", kind.word())).unwrap();
            assert_eq!(Contract::default().overridden(&contract.to_string()), Ok(contract));
            let allowed = ServerFault::faults().filter(|it| contract.allows_server_fault(*it));
            assert_eq!(allowed.collect::<Vec<_>>(), others);
            assert_eq!(Contract::default().allows_server_fault(kind), !kind.destroys_data());
        }
    }
}
