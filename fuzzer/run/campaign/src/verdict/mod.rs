//! The verdict of a campaign. A pass is not what remains if nothing fails: each [`Obligation`] must be met
//! too.

mod obligation;

pub(crate) use obligation::{Demand, check_name};
pub use obligation::{Obligation, Standing};

use misrule_files::failures::Saved;
use misrule_host::exit;
use misrule_search::Outcome;

/// The verdict of a campaign.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// Each obligation is met, and nothing was found, or only known failures that the campaign allows.
    Pass,
    /// Something was found.
    Fail,
    /// Nothing was found, but the recorded failure of a kept schedule is gone.
    Changed,
    /// Nothing was found, but an obligation is not met.
    Unknown,
    /// A signal ended it.
    Interrupted,
}

impl Verdict {
    /// Its word in output, and its exit code.
    pub const fn word_and_code(self) -> (&'static str, u8) {
        match self {
            Self::Pass => ("pass", exit::OK),
            Self::Fail => ("fail", exit::FOUND),
            Self::Changed => ("changed", exit::DIVERGED),
            Self::Unknown => ("unknown", exit::UNKNOWN),
            Self::Interrupted => ("interrupted", exit::INTERRUPTED),
        }
    }
}

/// All that a verdict follows from.
#[derive(Clone, Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts, which `verdict` ranks")]
pub struct Account {
    pub(crate) is_interrupted: bool,
    pub(crate) has_failed: bool,
    /// Whether a kept schedule passes, although it records a failure.
    pub(crate) has_changed: bool,
    pub(crate) obligations: Vec<Obligation>,
    /// The names of the obligations that the user has waived.
    pub(crate) waived: Vec<String>,
    /// Whether what a campaign only warns of counts as unmet.
    pub(crate) is_strict: bool,
}

impl Account {
    /// That of a command that has replayed schedules, with the exit code for each. It must have decided them
    /// all, and at least one.
    pub fn of_replays(codes: &[u8]) -> Self {
        let passed = codes.iter().map(|code| u64::from(*code == exit::OK)).sum();
        let decided = Obligation::new("guards", passed, codes.len().max(1) as u64, "a replay has no verdict");
        Self {
            has_failed: codes.contains(&exit::FOUND),
            has_changed: codes.contains(&exit::DIVERGED),
            obligations: vec![decided.needs(Demand::ALWAYS)],
            ..Self::default()
        }
    }

    /// The verdict.
    pub fn verdict(&self) -> Verdict {
        if self.is_interrupted {
            Verdict::Interrupted
        } else if self.has_failed {
            Verdict::Fail
        } else if self.has_changed {
            Verdict::Changed
        } else if self.with(Standing::Unmet).next().is_some() {
            Verdict::Unknown
        } else {
            Verdict::Pass
        }
    }

    /// Each obligation, and how it stands.
    pub fn all(&self) -> impl Iterator<Item = (&Obligation, Standing)> {
        self.obligations.iter().map(|it| (it, it.standing(self.waived.contains(&it.name), self.is_strict)))
    }

    /// The obligations that stand like this.
    pub fn with(&self, wanted: Standing) -> impl Iterator<Item = &Obligation> {
        self.all().filter(move |(_, standing)| *standing == wanted).map(|(obligation, _)| obligation)
    }

    /// The obligations, for `--json` and the manifest.
    pub fn json(&self) -> serde_json::Value {
        self.all().map(|(obligation, standing)| obligation.json(standing)).collect()
    }
}

/// The number of failures that the corpus does not have. Either list may lack some: a write can fail, and a
/// resumed campaign can end before a failure that it saved earlier.
pub(crate) fn new_failures(outcome: &Outcome, saved: &[Saved]) -> usize {
    let found = outcome.failures.iter().filter(|failure| !failure.known).count();
    found.max(saved.iter().filter(|saved| !saved.record.known).count())
}

#[cfg(test)]
mod tests {
    use super::Demand::{Nothing, Once, Percent};
    use super::Verdict::{Changed, Fail, Interrupted, Pass, Unknown};
    use super::{Account, Obligation};

    fn read(count: u64, of: u64) -> Obligation {
        Obligation::new("request:read", count, of, "no read succeeded")
    }

    #[test]
    fn replays_pass_only_if_each_does_and_there_is_one() {
        use misrule_host::exit::{DIVERGED, FOUND, OK, UNKNOWN};
        for (codes, verdict) in [
            (&[OK, OK][..], Pass),
            (&[], Unknown),
            (&[OK, UNKNOWN], Unknown),
            (&[UNKNOWN, DIVERGED], Changed),
            (&[DIVERGED, FOUND, OK], Fail),
        ] {
            assert_eq!(Account::of_replays(codes).verdict(), verdict, "{codes:?}");
        }
    }

    fn account(obligation: Obligation) -> Account {
        Account { obligations: vec![read(1, 1), obligation], ..Account::default() }
    }

    #[test]
    fn counts_decide_between_a_pass_and_no_verdict() {
        for (obligation, usual, strict) in [
            (read(1, 100), Pass, Pass),
            (read(0, 100), Unknown, Unknown),
            (read(0, 0), Unknown, Unknown),
            (read(0, 9).after(10), Pass, Pass),
            (read(0, 10).after(10), Unknown, Unknown),
            (read(50, 100).needs(Percent(50)), Pass, Pass),
            (read(49, 100).needs(Percent(50)), Unknown, Unknown),
            (read(99, 100).needs(Percent(100)), Unknown, Unknown),
            (read(0, 0).needs(Percent(100)), Pass, Pass),
            (read(99, 100).warns_below(Percent(100)), Pass, Unknown),
            (read(100, 100).warns_below(Percent(100)), Pass, Pass),
            (read(0, 100).needs(Nothing).warns_below(Once), Pass, Unknown),
        ] {
            let mut account = account(obligation);
            assert_eq!(account.verdict(), usual, "{account:?}");
            account.is_strict = true;
            assert_eq!(account.verdict(), strict, "{account:?}");
            account.waived = vec!["request".to_owned(), "request:write".to_owned()];
            assert_eq!(account.verdict(), strict, "a waiver names one obligation: {account:?}");
            account.waived.push("request:read".to_owned());
            assert_eq!(account.verdict(), Pass, "{account:?}");
        }
    }

    #[test]
    fn a_signal_a_failure_and_a_change_come_before_obligations() {
        for (is_interrupted, has_failed, has_changed, verdict) in
            [(true, true, true, Interrupted), (false, true, true, Fail), (false, false, true, Changed)]
        {
            for waived in [Vec::new(), vec!["request:read".to_owned()]] {
                let account =
                    Account { is_interrupted, has_failed, has_changed, waived, ..account(read(0, 1)) };
                assert_eq!(account.verdict(), verdict);
            }
        }
    }
}
