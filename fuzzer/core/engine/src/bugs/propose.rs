//! Proposes the rules of a bug from one of its failures.

use super::case::{Bench, Case, weakenings};
use super::need::{Need, setup_with};
use super::rule::Rule;
use crate::execute::TailChooser;
use crate::execution::{Execution, Unwatched};
use crate::fingerprint::Fingerprint;
use crate::fit::Script;
use crate::minimize::Budget;
use crate::nearby::Nearby;
use crate::recover::missing_recovery;
use crate::tactics_of;
use crate::watch::{FULL, MODEL, PLAIN};
use misrule_world::{
    Choice, Contract, FaultProfile, Keep, LinkOrder, Rng, Setting, SettingKind, Settings, Tail, Vocabulary,
    Watch,
};
use std::collections::{BTreeMap, BTreeSet};

/// How many neighbors of a schedule run.
pub const NEIGHBORS: u32 = 300;

/// How many branches look for further symptoms.
const BRANCHES: usize = 3_000;

/// The neighbors of a schedule may take about this many steps, and so may its branches.
const EXPLORED_STEPS: u64 = 3_000_000;

/// The variations that are tried without each need.
const TRIES: u32 = 400;

/// How many failing neighbors are kept for each fingerprint.
const EXAMPLES: usize = 4;

/// Each shortening outside a campaign may take this much, since a user waits for it.
pub const BUDGET: Budget = Budget { stop_after_steps: 1_000_000, stop_after_executions: 50_000 };

/// The failures among the [`NEIGHBORS`] of a schedule.
#[derive(Default)]
pub struct Neighborhood {
    /// For each fingerprint, how many neighbors have it, and the first few of them.
    by_fingerprint: BTreeMap<Fingerprint, (u32, Vec<Case>)>,
}

impl Neighborhood {
    fn add(&mut self, execution: &Execution, watch: Watch) {
        let Some(violation) = &execution.violation else { return };
        let (count, cases) = self.by_fingerprint.entry(Fingerprint::of(violation)).or_default();
        *count += 1;
        if cases.len() < EXAMPLES {
            cases.push(Case { watch, ..Case::new(violation.clone(), execution.choices.clone()) });
        }
    }

    fn examples(&self) -> impl Iterator<Item = &Case> {
        self.by_fingerprint.values().flat_map(|(_, cases)| cases)
    }

    /// How many neighbors break a property that one of the rules names, and some of them.
    pub fn covered_by(&self, rules: &[Rule]) -> (u32, Vec<&Case>) {
        let is_covered = |case: &Case| rules.iter().any(|rule| rule.covers(&case.violation));
        let covered = self.by_fingerprint.values().filter(|(_, cases)| cases.iter().any(is_covered));
        let examples = covered.clone().flat_map(|(_, cases)| cases).collect();
        (covered.map(|(count, _)| count).sum(), examples)
    }
}

impl Rule {
    /// The rule for a failure that ends its process. No experiment will ever refute it, so it needs all the
    /// faults of its schedule, and its harsh disks.
    pub fn untested(case: &Case, contract: Contract, names: &Vocabulary) -> Self {
        let needs = case.choices.iter().filter_map(|choice| Need::of(*choice, names));
        let faults: BTreeSet<Need> = needs.filter(Need::is_fault).collect();
        let harsh = Need::of_contract(contract);
        let mut rule = Self { needs: faults.into_iter().chain(harsh).collect(), ..Self::default() };
        rule.cover(&case.violation);
        rule
    }
}

impl Bench<'_> {
    /// The rules for a [shortened](Self::shortened) case, for the violation that its steps show first, and
    /// for the other properties that the executions `near` it break with the same needs. `as_found` has the
    /// settings from before it was minimized.
    pub fn propose<'n>(
        &mut self,
        case: &Case,
        near: impl IntoIterator<Item = &'n Neighborhood>,
        as_found: &Settings,
    ) -> Vec<Rule> {
        let weaker = self.weakened(case);
        let case = weaker.as_ref().unwrap_or(case);
        let earlier = self.earlier_symptom(case).map(|it| self.shortened(&it, BUDGET, &mut |_| true));
        let mut rules: Vec<Rule> = Vec::new();
        let mut ends = Vec::new();
        for case in std::iter::once(case).chain(&earlier) {
            ends.extend(case.choices.last().and_then(|last| Need::of(*last, self.run.vocabulary())));
            let needs = self.needs(case, as_found);
            let same = rules.pop_if(|rule| rule.needs == needs);
            let mut rule = same.unwrap_or(Rule { needs, ..Rule::default() });
            rule.cover(&case.violation);
            // A bug that needs all this and more would be excused, but it mostly fails in one of the further
            // steps.
            let steps = case.choices.iter().filter_map(|choice| Need::of(*choice, self.run.vocabulary()));
            let steps: BTreeSet<Need> = steps.filter(Need::is_protocol_step).chain(rule.fails_in).collect();
            if self.is_slow() {
                rule.fails_in = Vec::new();
                // A failure in which a thread dies or a server keeps exiting is another bug.
                rule.details.extend(rule.details.is_empty().then(String::new));
                rule.unless = self.further(&rule.needs);
            } else {
                rule.fails_in = steps.into_iter().collect();
            }
            rules.push(rule);
        }
        for neighbor in near.into_iter().flat_map(Neighborhood::examples) {
            if rules.iter().any(|rule| rule.covers(&neighbor.violation)) {
                continue;
            }
            // The tail of a neighbor may have run into a shallower bug, which needs less, or into a bug of a
            // harsh disk, which has the same faults.
            let neighbor = self.shortened(neighbor, BUDGET, &mut |_| true);
            let describes = |rule: &&mut Rule| {
                let harsh = Need::of_contract(self.setup.contract).filter(|need| !rule.needs.contains(need));
                self.difference(&Rule { unless: harsh.collect(), ..Rule::clone(rule) }, &neighbor).is_none()
            };
            if let Some(rule) = rules.iter_mut().find(describes) {
                rule.cover(&neighbor.violation);
            }
        }
        // Most steps only lead to the bug, and another failure of it may take another way there. Faults,
        // settings and the failing step seldom have a substitute. A liveness phase has no failing step.
        let is_stall = matches!(case.choices.last(), Some(Choice::Recover { .. }));
        for rule in rules.iter_mut().filter(|_| !self.is_slow()) {
            rule.needs.retain(|need| is_stall || !matches!(need, Need::Step { .. }) || ends.contains(need));
        }
        rules
    }

    /// What the case has, and was not seen to fail without.
    fn needs(&mut self, case: &Case, as_found: &Settings) -> Vec<Need> {
        let names = self.run.vocabulary();
        let mut needs: BTreeSet<Need> = case.choices.iter().filter_map(|it| Need::of(*it, names)).collect();
        needs.extend(case.choices.iter().filter_map(|it| Need::of(it.ending()?, names)));
        needs.retain(|need| !need.may_be_unlisted(&case.choices));
        if self.is_slow() {
            // One try cannot tell whether another request would do as well. But a rule without any need would
            // excuse every failure of its property.
            needs.retain(|need| !need.is_protocol_step());
            let (faults, mut requests): (Vec<_>, Vec<_>) = needs.into_iter().partition(Need::is_fault);
            let faults = self.necessary(&self.with_recovery(case), &faults);
            requests.retain(|need| faults.is_empty() && !self.fails_without(case, need, 1));
            return [faults, requests].concat();
        }
        needs.extend((self.setup.contract.order == LinkOrder::Reorder).then_some(Need::Reorder));
        needs.extend(Need::of_contract(self.setup.contract));
        needs.extend(self.unusual_settings(as_found));
        needs.retain(|need| !self.fails_without(case, need, TRIES));
        needs.into_iter().map(|need| self.widened(case, need)).collect()
    }

    /// The case with a liveness phase at its end. Without one, a short schedule may need a fault only to
    /// bring a server back in time, as the restart of a proxy ends its wait to reconnect.
    fn with_recovery(&self, case: &Case) -> Case {
        let mut case = case.clone();
        case.choices.extend(missing_recovery(self.run, &case.choices));
        case
    }

    /// Those of the faults without which the case passes. If a kind strikes several roles and any of them
    /// will do, the need has no role.
    fn necessary(&mut self, case: &Case, faults: &[Need]) -> Vec<Need> {
        let mut needed = Vec::new();
        for kind in faults.chunk_by(|one, other| one.without_role() == other.without_role()) {
            let before = needed.len();
            needed.extend(kind.iter().filter(|need| !self.fails_without(case, need, 1)).cloned());
            let any = kind[0].without_role();
            if needed.len() == before && kind.len() > 1 && !self.fails_without(case, &any, 1) {
                needed.push(any);
            }
        }
        needed
    }

    /// The `unless` of a slow target: the kinds of restarts, if the bug needs no fault. Such a target has few
    /// kinds of steps, so a bug of recovery often has all the needs of one that is shallower. Requests would
    /// not do here, since one try seldom finds a substitute for them.
    fn further(&self, needs: &[Need]) -> Vec<Need> {
        if needs.iter().any(Need::is_fault) {
            return Vec::new();
        }
        let crash = Choice::Crash { node: 0, keep: Keep::NONE };
        let weaker = weakenings(tactics_of(self.run.enabled()), &[crash]).flatten();
        let restarts = std::iter::once(crash).chain(weaker);
        restarts.filter_map(|it| Need::of(it, &Vocabulary::default())).filter(Need::is_fault).collect()
    }

    /// The need for any value of a setting but its default, if the case fails with each of those.
    fn widened(&self, case: &Case, need: Need) -> Need {
        let Need::Setting { name, value: Some(own) } = &need else { return need };
        let kind = Setting::find(&self.target.settings, name).map(|setting| &setting.kind);
        let Some(SettingKind::Words { words, default }) = kind else { return need };
        let fails_too = |word: &&str| {
            let other = setup_with(self.target, self.setup, name, word);
            other.is_some_and(|other| self.fails_under(case, &need, &other, TRIES))
        };
        let is_any =
            words.len() > 2 && words.iter().filter(|word| *word != default && *word != own).all(fails_too);
        if is_any { Need::Setting { name: name.clone(), value: None } } else { need }
    }

    /// A value that only the minimizer has chosen makes the schedule short, and is no need of the bug.
    fn unusual_settings(&self, as_found: &Settings) -> Vec<Need> {
        let unusual = self.target.settings.iter().filter_map(|setting| {
            let value = self.setup.settings.word(setting.name);
            // A bug that needs five nodes will also show with seven.
            let is_number = matches!(setting.kind, SettingKind::Integer { .. });
            let need = Need::Setting {
                name: setting.name.to_owned(),
                value: (!is_number).then(|| value.to_owned()),
            };
            let found = as_found.word(setting.name);
            let default = setting.default_value();
            (value != default && found != default && (is_number || found == value)).then_some(need)
        });
        unusual.collect()
    }

    /// Runs the neighbors of a schedule, half of them without the model, which would hide later symptoms.
    /// A slow target has none, and neither has a very long execution.
    pub fn neighborhood(&mut self, choices: &[Choice]) -> Option<Neighborhood> {
        let cost = |run| u64::from(Execution::of(run, self.seed, PLAIN, choices).all_steps());
        if self.is_slow() || cost(&mut *self.run) * u64::from(NEIGHBORS) > EXPLORED_STEPS {
            return None;
        }
        let mut near = Neighborhood::default();
        let script = Script::new(choices.to_vec(), self.run.vocabulary(), self.run.vocabulary());
        for (half, watch) in (0..).zip([FULL, PLAIN]) {
            let nearby = Nearby { has_tails: true, ..Nearby::new(&script, choices, self.seed, watch) };
            let numbers = half * NEIGHBORS / 2..(half + 1) * NEIGHBORS / 2;
            nearby.neighbors(self.run, numbers, &mut |execution| near.add(execution, watch));
        }
        Some(near)
    }

    /// Runs branches with random faults from the second half of a schedule. Its bug is mostly under way
    /// there, and may end in another symptom.
    pub fn branches(&mut self, choices: &[Choice]) -> Neighborhood {
        let mut found = Neighborhood::default();
        let mut rng = Rng::new(self.seed);
        let affordable = EXPLORED_STEPS as usize / choices.len().max(1);
        for number in 0..if self.is_slow() { 0 } else { BRANCHES.min(affordable) } {
            let watch = [FULL, MODEL, PLAIN][number % 3];
            let kept = choices.len() / 2 + rng.below(choices.len().div_ceil(2).max(1) as u32) as usize;
            let tail = Tail { seed: rng.next(), steps: 16 << rng.below(4), faults: FaultProfile::Default };
            let tail = &mut TailChooser::new(tail);
            let execution = Execution::continued(
                self.run,
                self.seed,
                watch,
                &choices[..kept],
                Some(tail),
                &mut Unwatched,
            );
            found.add(&execution, watch);
        }
        found
    }
}
