//! Fault profiles: which faults are drawn, and how often.

use crate::schedule::choice::server_fault::ServerFault;
use crate::schedule::choice::{Choice, ChoiceKind, Role};
use crate::support::rng::Rng;
use serde::{Deserialize, Serialize};
use std::fmt;

/// A kind of fault that has a weight in a profile.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FaultKind {
    /// A kind of choice that is a fault or ends one.
    One(ChoiceKind),
    /// All links of a node are cut.
    Isolate,
    /// A set of links is clogged one by one and restored in another order.
    Swizzle,
    /// A link is slow for the whole execution: its messages are drawn 16 times less often. The weight says
    /// how many links in 10,000 are slow.
    Slow,
}

impl FaultKind {
    /// How many there can be.
    const COUNT: usize = ChoiceKind::COUNT + 3;

    /// The kinds that are not a single choice.
    const COMPOUND: [Self; 3] = [Self::Isolate, Self::Swizzle, Self::Slow];

    /// All kinds of faults.
    pub fn all() -> impl Iterator<Item = Self> + Clone {
        let one = ChoiceKind::all().filter(|kind| kind.is_fault()).map(Self::One);
        one.chain(Self::COMPOUND)
    }

    /// Its name in profiles.
    pub fn name(self) -> &'static str {
        match self {
            Self::One(kind) => kind.word(),
            Self::Isolate => "isolate",
            Self::Swizzle => "swizzle",
            Self::Slow => "slow",
        }
    }

    /// Its weight in the default profile.
    fn weight(self) -> u16 {
        match self {
            Self::One(kind) => kind.row().weight,
            Self::Isolate => 20,
            Self::Swizzle => 5,
            Self::Slow => 0,
        }
    }

    /// The kind of choice that it is drawn as. `None` for slow links, which only change how messages are
    /// drawn.
    pub fn choice(self) -> Option<ChoiceKind> {
        match self {
            Self::One(kind) => Some(kind),
            Self::Isolate => Some(ChoiceKind::Cut),
            Self::Swizzle => Some(ChoiceKind::Clog),
            Self::Slow => None,
        }
    }

    /// Whether it ends a fault. No built-in profile changes the weight of these.
    fn is_repair(self) -> bool {
        matches!(self, Self::One(kind) if matches!(kind.row().role, Role::Undoes(_)))
    }

    fn place(self) -> usize {
        match self {
            Self::One(kind) => kind as usize,
            Self::Isolate => ChoiceKind::COUNT,
            Self::Swizzle => ChoiceKind::COUNT + 1,
            Self::Slow => ChoiceKind::COUNT + 2,
        }
    }
}

/// The weight of each kind of fault, on the same scale as the weights of other choices.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct FaultWeights([u16; FaultKind::COUNT + ServerFault::ALL.len()]);

/// The entry of a server's fault that the profile does not name.
const UNNAMED: u16 = u16::MAX;

/// The base weight of slow links in a swarm. Their default of 0 could not be scaled.
const SLOW_IN_SWARM: u16 = 1_000;

impl FaultWeights {
    /// The largest weight.
    pub const MAX: u16 = 10_000;

    /// The weight of a kind, at most [`FaultWeights::MAX`].
    pub fn of(&self, kind: FaultKind) -> u32 {
        u32::from(self.0[kind.place()])
    }

    /// The weight of all kinds of faults together that are drawn as this kind of choice.
    #[inline]
    pub fn of_choice(&self, kind: ChoiceKind) -> u32 {
        let faults = std::iter::once(FaultKind::One(kind)).chain(FaultKind::COMPOUND);
        faults.filter(|fault| fault.choice() == Some(kind)).map(|fault| self.of(fault)).sum()
    }

    /// Whether choices of that kind are drawn. Only faults with a weight of 0 are not. The faults of servers
    /// have a weight each, so ask [`draws_choice`](Self::draws_choice) about those.
    #[inline]
    pub fn draws(&self, kind: ChoiceKind) -> bool {
        !kind.is_fault() || kind == ChoiceKind::Server || self.of_choice(kind) > 0
    }

    /// These weights with the weight of one kind replaced. It is capped at [`FaultWeights::MAX`].
    #[must_use]
    pub fn with(mut self, kind: FaultKind, weight: u16) -> Self {
        self.0[kind.place()] = weight.min(Self::MAX);
        self
    }

    /// The weight of a server's fault.
    #[doc(hidden)]
    pub fn of_server_fault(&self, kind: ServerFault) -> u32 {
        let like = FaultKind::One(kind.row().scaled_by);
        let scaled = || (self.of(like) * u32::from(ServerFault::WEIGHT)).div_ceil(like.weight().into());
        self.of_named_fault(kind).map_or_else(scaled, u32::from)
    }

    /// Like [`draws`](Self::draws), and also right for a server's fault.
    #[doc(hidden)]
    pub fn draws_choice(&self, choice: Choice) -> bool {
        match choice.server_fault() {
            Some(kind) => {
                self.of_server_fault(kind) > 0 && choice.parts().all(|part| self.draws_choice(part))
            }
            None => self.draws(choice.kind()),
        }
    }

    /// The weight of a server's fault, if the profile names it.
    #[doc(hidden)]
    pub fn of_named_fault(&self, kind: ServerFault) -> Option<u16> {
        Some(self.0[FaultKind::COUNT + kind as usize]).filter(|weight| *weight != UNNAMED)
    }

    pub(crate) fn with_server_fault(mut self, kind: ServerFault, weight: u16) -> Self {
        self.0[FaultKind::COUNT + kind as usize] = weight.min(Self::MAX);
        self
    }

    /// The default with every fault scaled.
    fn scaled(part: u16, whole: u16) -> Self {
        FaultKind::all()
            .filter(|kind| !kind.is_repair())
            .fold(Self::default(), |weights, kind| weights.with(kind, kind.weight() * part / whole))
    }

    /// Weights of one execution of a swarm: each fault is off with probability 1/2, the others have an eighth
    /// to eight times their weight of the default. After Groce et al., "Swarm Testing" (2012), section 2.
    fn swarm(rng: &mut Rng) -> Self {
        let mut weights = Self::default();
        for kind in FaultKind::all().filter(|kind| !kind.is_repair()) {
            let weight = if kind == FaultKind::Slow { SLOW_IN_SWARM } else { kind.weight() };
            // Both are always drawn, so that one kind being off does not shift the draws of the next.
            let off = rng.chance(1, 2);
            let shift = rng.below(7);
            let drawn = if off { 0 } else { ((u32::from(weight) << shift) >> 3).max(1) };
            weights = weights.with(kind, drawn as u16);
        }
        weights
    }
}

impl Default for FaultWeights {
    /// The weights of the default profile.
    fn default() -> Self {
        let empty = Self(std::array::from_fn(|at| if at < FaultKind::COUNT { 0 } else { UNNAMED }));
        FaultKind::all().fold(empty, |weights, kind| weights.with(kind, kind.weight()))
    }
}

/// Which faults are drawn, and how often. Text form: a name, or what differs from the default:
/// `drop=0,crash=80`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum FaultProfile {
    /// No faults: messages, timers, local steps and requests only.
    None,
    /// A tenth of the faults of the default.
    Light,
    /// Sensible for most targets.
    #[default]
    Default,
    /// Four times the faults of the default.
    Heavy,
    /// In each execution some kinds of faults are off, and the others have very different weights.
    Swarm,
    /// Weights that differ from the default.
    Custom(FaultWeights),
}

impl FaultProfile {
    /// The built-in profiles with their names.
    pub const ALL: [(Self, &'static str); 5] = [
        (Self::None, "none"),
        (Self::Light, "light"),
        (Self::Default, "default"),
        (Self::Heavy, "heavy"),
        (Self::Swarm, "swarm"),
    ];

    /// The built-in profile of that name, in any case.
    pub fn named(name: &str) -> Option<Self> {
        let name = crate::support::spelling::plain(name);
        Self::ALL.iter().find(|(_, known)| *known == name).map(|(profile, _)| *profile)
    }

    /// The profile of these weights.
    pub fn of(weights: FaultWeights) -> Self {
        if weights == FaultWeights::default() { Self::Default } else { Self::Custom(weights) }
    }

    /// Whether choices of that kind are drawn in some execution.
    pub fn draws(self, kind: ChoiceKind) -> bool {
        self == Self::Swarm || self.weights(&mut Rng::new(0)).draws(kind)
    }

    /// Like [`draws`](Self::draws), and also right for a server's fault.
    #[doc(hidden)]
    pub fn draws_choice(self, choice: Choice) -> bool {
        self == Self::Swarm || self.weights(&mut Rng::new(0)).draws_choice(choice)
    }

    /// The same for a kind of fault of servers.
    pub fn draws_server_fault(self, kind: ServerFault) -> bool {
        self == Self::Swarm || self.weights(&mut Rng::new(0)).of_server_fault(kind) > 0
    }

    /// The weights for one execution. Only a swarm draws from `rng`.
    pub fn weights(self, rng: &mut Rng) -> FaultWeights {
        match self {
            Self::None => FaultWeights::scaled(0, 1),
            Self::Light => FaultWeights::scaled(1, 10),
            Self::Default => FaultWeights::default(),
            Self::Heavy => FaultWeights::scaled(4, 1),
            Self::Swarm => FaultWeights::swarm(rng),
            Self::Custom(weights) => weights,
        }
    }
}

impl fmt::Display for FaultProfile {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self::Custom(weights) = self else {
            let name = Self::ALL.iter().find(|(known, _)| known == self).map_or("default", |(_, name)| name);
            return f.write_str(name);
        };
        let mut between = "";
        for kind in FaultKind::all() {
            if weights.of(kind) != u32::from(kind.weight()) {
                write!(f, "{between}{}={}", kind.name(), weights.of(kind))?;
                between = ",";
            }
        }
        for kind in ServerFault::faults() {
            if let Some(weight) = weights.of_named_fault(kind) {
                write!(f, "{between}{}={weight}", kind.word())?;
                between = ",";
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::{FaultKind, FaultProfile, FaultWeights};
    use crate::schedule::choice::ChoiceKind;
    use crate::support::rng::Rng;

    #[test]
    fn built_in_profiles_scale_faults_and_leave_repairs() {
        let mut rng = Rng::new(1);
        for (profile, drop, swizzle) in [
            (FaultProfile::None, 0, 0),
            (FaultProfile::Light, 20, 0),
            (FaultProfile::Default, 200, 5),
            (FaultProfile::Heavy, 800, 20),
        ] {
            let weights = profile.weights(&mut rng);
            assert_eq!(
                (weights.of(FaultKind::One(ChoiceKind::Drop)), weights.of(FaultKind::Swizzle)),
                (drop, swizzle)
            );
            assert_eq!(
                (weights.of(FaultKind::One(ChoiceKind::Heal)), weights.of(FaultKind::Slow)),
                (150, 0),
                "{profile}"
            );
        }
        assert_eq!(rng, Rng::new(1), "nothing was drawn");
    }

    #[test]
    fn a_swarm_turns_half_of_the_faults_off_and_spreads_the_rest() {
        let mut rng = Rng::new(1);
        let mut seen = vec![Vec::new(); FaultKind::COUNT];
        for _ in 0..2_000 {
            let weights = FaultProfile::Swarm.weights(&mut rng);
            for kind in FaultKind::all() {
                seen[kind.place()].push(weights.of(kind));
            }
        }
        for kind in FaultKind::all() {
            let name = kind.name();
            let values = &mut seen[kind.place()];
            let off = values.iter().filter(|weight| **weight == 0).count();
            values.sort_unstable();
            values.dedup();
            if kind.is_repair() {
                assert_eq!(values[..], [u32::from(kind.weight())], "{name}");
            } else {
                assert!((900..1_100).contains(&off), "{name} is off in {off} of 2,000");
                assert!(
                    values.len() >= 6 && values[values.len() - 1] >= 16 * values[1],
                    "{name}: {values:?}"
                );
            }
        }
    }

    #[test]
    fn profiles_are_named_by_what_differs() {
        let weights = FaultWeights::default();
        assert_eq!(FaultProfile::of(weights).to_string(), "default");
        let own = FaultProfile::of(
            weights.with(FaultKind::One(ChoiceKind::Disk), 60_000).with(FaultKind::One(ChoiceKind::Drop), 0),
        );
        assert_eq!(own.to_string(), "drop=0,disk=10000");
        assert_eq!(FaultProfile::Swarm.to_string(), "swarm");
    }
}
