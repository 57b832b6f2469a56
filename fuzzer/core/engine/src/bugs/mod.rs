//! Open bugs, and whether one of them excuses a failure.
//!
//! An exit code rests on that answer, so it comes from a [`Rule`] that the user can read, and from executions
//! that try to get the failure without what the rule needs.

mod base;
mod case;
mod faults;
mod need;
mod propose;
mod rule;

pub use base::OnBase;
pub use case::{Bench, Case, weakenings};
pub use faults::{Faults, needed_faults};
pub use need::Need;
pub(crate) use need::name_of;
pub use propose::{BUDGET, NEIGHBORS, Neighborhood};
pub use rule::{Bug, Rule};

use crate::tactics_of;
use serde::{Deserialize, Serialize};

/// The variations that a campaign tries without each need. Proposing a rule tries far more, so that a
/// campaign seldom refutes a rule with the very failure that it was made for.
const TRIES: u32 = 24;

/// How a failure relates to the open bugs.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Excuse {
    /// No rule names its property.
    #[default]
    None,
    /// This bug excuses it.
    By(String),
    /// A rule of this bug fits it, but no experiment could run, or the failure did not show again.
    Untested(String),
    /// A rule of this bug names its property, but does not describe it.
    Refuted {
        /// The name of the bug.
        bug: String,
        /// How the failure differs, as a sentence without a subject.
        why: String,
    },
}

impl Excuse {
    /// The bug that excuses the failure.
    pub fn bug(&self) -> Option<&str> {
        match self {
            Self::By(bug) | Self::Untested(bug) => Some(bug),
            Self::None | Self::Refuted { .. } => None,
        }
    }
}

impl Bench<'_> {
    /// Looks for a bug that excuses a [shortened](Self::shortened) case, or the violation that its steps show
    /// first. The rule with the most needs is asked first.
    pub fn excuse(&mut self, bugs: &[Bug], case: &Case) -> Excuse {
        let is_named = bugs.iter().any(|bug| bug.covering(&case.violation).next().is_some());
        let weaker = is_named.then(|| self.weakened(case)).flatten();
        let case = weaker.as_ref().unwrap_or(case);
        let own = self.excuse_symptom(bugs, case);
        if own.bug().is_some() {
            return own;
        }
        // A failure that does not show again refutes no rule.
        if let Some(bug) = self.is_slow().then(|| self.having_needs(bugs, case)).flatten()
            && !self.fails_again(case)
        {
            return Excuse::Untested(bug.name.clone());
        }
        let earlier = self.earlier_symptom(case).map(|earlier| self.excuse_symptom(bugs, &earlier));
        earlier.filter(|excuse| excuse.bug().is_some()).unwrap_or(own)
    }

    /// The bugs with those of their rules that may excuse the case once it is minimized, because it differs
    /// from them at most in its kinds of steps. Minimizing must not excuse it by turning it into a case with
    /// a further fault. A slow target had only one try with weaker faults, on a long schedule, so all its
    /// bugs get another.
    pub fn worth_asking_again(&mut self, bugs: &[Bug], case: &Case) -> Vec<Bug> {
        let mut bugs = bugs.to_vec();
        if self.is_slow() {
            return bugs;
        }
        for bug in &mut bugs {
            bug.rules.retain(|rule| {
                let mut others = rule.needs.iter().filter(|need| !matches!(need, Need::Step { .. }));
                !others.any(|need| self.fails_without(case, need, TRIES))
            });
        }
        bugs.retain(|bug| !bug.rules.is_empty());
        bugs
    }

    /// A bug with a rule whose needs the case has, as it is or with weaker faults.
    fn having_needs<'b>(&self, bugs: &'b [Bug], case: &Case) -> Option<&'b Bug> {
        let mut all = vec![case.choices.clone()];
        all.extend(weakenings(tactics_of(self.run.enabled()), &case.choices));
        let names = self.run.vocabulary();
        let has_needs =
            |rule: &Rule| all.iter().any(|choices| rule.is_in(self.target, self.setup, names, choices));
        bugs.iter().find(|bug| bug.covering(&case.violation).any(has_needs))
    }

    fn excuse_symptom(&mut self, bugs: &[Bug], case: &Case) -> Excuse {
        let covering = bugs.iter().flat_map(|bug| bug.covering(&case.violation).map(move |rule| (bug, rule)));
        let mut rules: Vec<_> = covering.collect();
        rules.sort_by_key(|(_, rule)| std::cmp::Reverse(rule.needs.len()));
        let mut refuted = Excuse::None;
        for (bug, rule) in rules {
            match self.difference(rule, case) {
                Some(why) => refuted = Excuse::Refuted { bug: bug.name.clone(), why },
                None => return Excuse::By(bug.name.clone()),
            }
        }
        refuted
    }

    /// How the case differs from the rule's needs, if it does.
    fn difference(&mut self, rule: &Rule, case: &Case) -> Option<String> {
        let names = self.run.vocabulary();
        if let Some(last) = rule.other_end(names, &case.choices) {
            return Some(format!("fails in `{last}`"));
        }
        let absent =
            rule.needs.iter().find(|need| !need.is_in(self.target, self.setup, names, &case.choices));
        let mut weaker = weakenings(tactics_of(self.run.enabled()), &case.choices);
        if let Some(need) = absent
            && weaker.any(|choices| need.is_in(self.target, self.setup, names, &choices))
        {
            return Some(format!("needs a harsher fault than `{need}`"));
        }
        if let Some(need) =
            absent.or_else(|| rule.needs.iter().find(|it| self.fails_without(case, it, TRIES)))
        {
            return Some(format!("fails without `{need}`"));
        }
        let mut testable = rule.unless.iter().filter(|need| !need.may_be_unlisted(&case.choices));
        let further = testable.find(|need| !self.fails_without(case, need, TRIES))?;
        Some(format!("needs `{further}`"))
    }
}
