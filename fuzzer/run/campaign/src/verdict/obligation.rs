//! One thing that a campaign is to check, with a count of how often it did.

use misrule_host::exit::Error;
use serde_json::{Value, json};

/// The words with which the name of an obligation can begin. A colon and a subject may follow.
const KINDS: &str = "app app-connections assertions availability base batches beyond-known checker \
    commits confirmation counterexample errors excuse executions fatal-execution fault goal guards \
    input last-step liveness messages model overlap pattern request requests results \
    serving skips spec spec-liveness steady steps tasks tests until vary";

/// Refuses a name that no obligation can have.
pub(crate) fn check_name(name: &str) -> Result<(), Error> {
    let kind = name.split_once(':').map_or(name, |(kind, _)| kind);
    if KINDS.split(' ').any(|known| known == kind) {
        return Ok(());
    }
    Err(Error::unknown("obligation", kind, KINDS.split(' ')))
}

/// How often something must have been checked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Demand {
    Nothing,
    Once,
    /// In at least this share of its chances.
    Percent(u8),
}

impl Demand {
    pub(crate) const ALWAYS: Self = Self::Percent(100);

    fn holds(self, count: u64, of: u64) -> bool {
        match self {
            Self::Nothing => true,
            Self::Once => count > 0,
            Self::Percent(share) => u128::from(count) * 100 >= u128::from(of) * u128::from(share),
        }
    }
}

/// What the counts of an obligation mean for the verdict.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Standing {
    /// It was checked often enough.
    Met,
    /// It had too few chances for its count to say anything.
    Untried,
    /// It allows a pass, with a warning.
    Weak,
    /// The campaign cannot pass.
    Unmet,
    /// It would be weak or unmet, but the user has waived it.
    Waived,
}

impl Standing {
    /// Its word in JSON.
    pub const fn word(self) -> &'static str {
        match self {
            Self::Met => "met",
            Self::Untried => "untried",
            Self::Weak => "weak",
            Self::Unmet => "unmet",
            Self::Waived => "waived",
        }
    }
}

/// One thing that a campaign is to check, such as a kind of request or a model.
#[derive(Clone, Debug)]
pub struct Obligation {
    /// The name by which the user can waive it, such as `request:read`.
    pub name: String,
    /// How often it was checked.
    pub count: u64,
    /// How often it could have been.
    pub of: u64,
    /// What is wrong if the count is too low, and what to change.
    pub lack: String,
    /// What a pass needs.
    need: Demand,
    /// What a pass without a warning needs.
    wish: Demand,
    chances_min: u64,
}

impl Obligation {
    /// Something that the user has asked for. A pass needs it once.
    pub(crate) fn new(name: impl Into<String>, count: u64, of: u64, lack: impl Into<String>) -> Self {
        let name = name.into();
        debug_assert!(check_name(&name).is_ok(), "nobody could waive `{name}`");
        Self { name, count, of, lack: lack.into(), need: Demand::Once, wish: Demand::Nothing, chances_min: 0 }
    }

    /// Something that the user has asked for, and that is known not to have been checked.
    pub(crate) fn unmet(name: impl Into<String>, lack: impl Into<String>) -> Self {
        Self::new(name, 0, 1, lack)
    }

    pub(crate) fn needs(self, need: Demand) -> Self {
        Self { need, ..self }
    }

    pub(crate) fn warns_below(self, wish: Demand) -> Self {
        Self { wish, ..self }
    }

    /// The same for something that the user has not asked for, which is only worth a warning.
    pub(crate) fn unasked(self) -> Self {
        Self { need: Demand::Nothing, wish: self.need, ..self }
    }

    /// Accepts any count while there were fewer chances than this.
    pub(crate) fn after(self, chances_min: u64) -> Self {
        Self { chances_min, ..self }
    }

    /// Whether a pass rests on it.
    pub fn is_needed(&self) -> bool {
        self.need != Demand::Nothing
    }

    pub(crate) fn standing(&self, is_waived: bool, is_strict: bool) -> Standing {
        let [has_need, has_wish] = [self.need, self.wish].map(|demand| demand.holds(self.count, self.of));
        match () {
            () if has_need && has_wish => Standing::Met,
            () if self.of < self.chances_min => Standing::Untried,
            () if is_waived => Standing::Waived,
            () if has_need && !is_strict => Standing::Weak,
            () => Standing::Unmet,
        }
    }

    pub(super) fn json(&self, standing: Standing) -> Value {
        let message = (!matches!(standing, Standing::Met | Standing::Untried)).then_some(&self.lack);
        json!({
            "name": self.name,
            "count": self.count,
            "of": self.of,
            "state": standing.word(),
            "message": message,
        })
    }
}
