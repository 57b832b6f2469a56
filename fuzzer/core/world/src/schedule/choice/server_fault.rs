//! The faults that only servers have, because they act on a process or on its files.
//!
//! [`Choice`] and [`ChoiceKind`] are released, and a new variant would break each `match` on them. So these
//! faults travel in a corner of [`Choice::Draw`]: the last names, with the largest values. A failpoint
//! needs more bits, and takes them from the names before those.

use crate::schedule::choice::draw_value::{FAILPOINT_MARK, is_marked};
use crate::schedule::choice::failpoint::{FUNCTION_BITS, Failpoint, Then};
use crate::schedule::choice::keep::Keep;
use crate::schedule::choice::{Choice, ChoiceKind, Role};
use misrule_models::NodeId;

/// This many high bits of the draw's value are set. The others hold the fault's value, with its sign.
const MARK_BITS: u32 = 6;

/// A kind of fault of a server, or the end of one. For misrule's other crates; it may change in any release.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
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

impl ServerFault {
    /// All kinds, in order.
    pub const ALL: [Self; 10] = [
        Self::Pause,
        Self::Resume,
        Self::Stall,
        Self::Disorder,
        Self::Kill,
        Self::Stop,
        Self::ClockJump,
        Self::Wipe,
        Self::Damage,
        Self::Failpoint,
    ];

    /// The weight of each kind in the default profile.
    pub const WEIGHT: u16 = 20;

    /// The number of the first kind.
    const FIRST: u8 = u8::MAX - (Self::ALL.len() as u8 - 1);

    /// The name of the draw for the first variant of a failpoint.
    const FIRST_VARIANT: u8 = Self::FIRST - Failpoint::VARIANTS;

    /// The kinds that begin a fault. Each has a weight, and a word in the fault model.
    pub fn faults() -> impl Iterator<Item = Self> + Clone {
        Self::ALL.into_iter().filter(|kind| *kind != Self::Resume)
    }

    /// Its word in schedules, fault models, profiles and summaries.
    pub fn word(self) -> &'static str {
        match self {
            Self::Pause => "pause",
            Self::Resume => "resume",
            Self::Stall => "stall",
            Self::Disorder => "disorder",
            Self::Kill => "kill",
            Self::Stop => "stop",
            Self::ClockJump => "clock-jump",
            Self::Wipe => "wipe",
            Self::Damage => "damage",
            Self::Failpoint => "failpoint",
        }
    }

    /// The kind of choice whose weight scales this fault's, unless a profile names the fault itself.
    pub(crate) fn scaled_by(self) -> ChoiceKind {
        match self {
            Self::Pause => ChoiceKind::Clog,
            Self::Resume => ChoiceKind::Unclog,
            Self::Disorder => ChoiceKind::Drop,
            Self::ClockJump => ChoiceKind::Jump,
            Self::Stall | Self::Kill | Self::Stop | Self::Failpoint => ChoiceKind::Crash,
            Self::Wipe | Self::Damage => ChoiceKind::Disk,
        }
    }

    /// The largest value, or 0 if the fault takes none. For a clock jump, it is the largest distance.
    pub fn value_max(self) -> u32 {
        match self {
            Self::Stall => 60_000,
            Self::Failpoint => (u32::from(Failpoint::VARIANTS) << FUNCTION_BITS) - 1,
            Self::Disorder | Self::Damage => u16::MAX.into(),
            Self::ClockJump => 365 * 24 * 60 * 60,
            Self::Pause | Self::Resume | Self::Kill | Self::Stop | Self::Wipe => 0,
        }
    }

    /// Whether the server ends, and starts again.
    pub fn restarts(self) -> bool {
        matches!(self, Self::Kill | Self::Stop | Self::Wipe | Self::Damage)
    }

    /// Whether the node loses data that it had synced.
    pub fn destroys_data(self) -> bool {
        matches!(self, Self::Wipe | Self::Damage)
    }

    /// The choice that injects the fault.
    pub fn at(self, node: NodeId, value: u32) -> Choice {
        if self == Self::Failpoint {
            let name = Self::FIRST_VARIANT + (value >> FUNCTION_BITS) as u8;
            return Choice::Draw { node, name, value: FAILPOINT_MARK | (value % (1 << FUNCTION_BITS)) };
        }
        Choice::Draw { node, name: self.number(), value: value | !(u32::MAX >> MARK_BITS) }
    }

    pub(crate) fn number(self) -> u8 {
        Self::FIRST + self as u8
    }

    /// The kind with this number. A server gets a fault as an [`Input::Request`](crate::Input::Request) whose
    /// operation is that number, and whose argument is the value.
    pub fn numbered(number: u8) -> Option<Self> {
        Some(Self::ALL[usize::from(number.checked_sub(Self::FIRST)?)])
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
    /// The fault of a server that the choice injects.
    #[inline]
    pub fn server_fault(&self) -> Option<InjectedFault> {
        let Self::Draw { node, name, value } = *self else { return None };
        if is_marked(value) && (ServerFault::FIRST_VARIANT..ServerFault::FIRST).contains(&name) {
            let value =
                u32::from(name - ServerFault::FIRST_VARIANT) << FUNCTION_BITS | value ^ FAILPOINT_MARK;
            return Some(InjectedFault { kind: ServerFault::Failpoint, node, value });
        }
        let kind = ServerFault::numbered(name)
            .filter(|kind| *kind != ServerFault::Failpoint && value.leading_ones() >= MARK_BITS)?;
        let value = ((value << MARK_BITS).cast_signed() >> MARK_BITS).cast_unsigned();
        Some(InjectedFault { kind, node, value })
    }

    /// The word that begins its line in a schedule.
    pub fn word(&self) -> &'static str {
        self.server_fault().map_or(self.kind().word(), |fault| fault.kind.word())
    }

    /// Why it happens.
    #[inline]
    pub fn role(&self) -> Role {
        self.server_fault().map_or(self.kind(), |fault| fault.kind.scaled_by()).row().role
    }

    /// A number below 32 that only choices with the same [word](Self::word) share.
    pub fn kind_number(&self) -> u8 {
        const _: () = assert!(ChoiceKind::COUNT + ServerFault::ALL.len() <= u32::BITS as usize);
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
