//! Shrinks the settings of a minimized schedule.
//!
//! The engine does not know what a setting means, and a smaller quorum or timeout may fail with the same
//! fingerprint for another reason. So only four kinds of changes may change the steps:
//! - the usual value in place of one that the campaign drew;
//! - fewer nodes;
//! - a lower number that the target promises to [survive](Target::survives);
//! - a move of all settings, or all but one, to the target's defaults.
//!
//! The result must have the same class, and need the same kinds of faults (or fewer, after such a promise).
//! Any other change must leave all steps the same, and the failure must still need each of them.

mod drawn;
mod survived;

use super::item::{Item, choices_of, faults};
use super::nodes::{busiest, renumbered};
use super::simpler::smaller_numbers;
use super::{Budget, Executor, Minimized, Minimizer, ShouldContinue, Wanted};
use crate::classify::{Class, classify};
use crate::replay::{Replay, Step, replay};
use crate::target::settings_with;
use crate::varied::Drawn;
use crate::watch::PLAIN;
use misrule_history::sort::sort_by_number;
use misrule_world::{
    Choice, Contract, FaultProfile, Run, Schedule, Setting, SettingKind, Settings, Setup, Tail, Target,
    Vocabulary, whole_core,
};
use std::panic::{AssertUnwindSafe, catch_unwind};

/// The setting that plants a bug.
const BUG: &str = "bug";
const OFF: &str = "off";

/// While settings change, the local search divides its patience by this.
const PATIENCE_DIVISOR: u64 = 8;

/// The length of the walk that shows whether a setting changes what nodes do.
const PROBE_STEPS: u32 = 200;

/// A setting and its new value.
type Change = (&'static str, String);

/// An integer setting that may shrink.
#[derive(Clone, Copy)]
struct Integer {
    min: u64,
    default: u64,
    value: u64,
}

/// The evidence that a correct system passes under the new settings.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Trust {
    /// A correct system might fail under them.
    None,
    /// The target promises to survive them.
    Survived,
    /// The campaign could have drawn them itself.
    Drawn,
}

/// A target that is open with some settings.
pub(crate) struct Variant {
    pub(crate) settings: Settings,
    pub(crate) contract: Contract,
    pub(crate) run: Box<dyn Run>,
}

/// The result of shrinking a setup.
pub(crate) struct ShrunkSetup {
    pub(crate) variant: Variant,
    /// As in [`Failure`](crate::Failure::settings_needed).
    pub(crate) settings_needed: Option<Vec<String>>,
}

/// Like [`minimize`](super::minimize), where `run` is `target` with `setup`. Also returns the target with
/// the settings that the choices are for. `should_continue` sees only choices for `setup`.
pub(crate) fn minimize_with_settings(
    run: &mut dyn Run,
    (target, setup, drawn): (&Target, &Setup, Option<Drawn<'_>>),
    wanted: Wanted,
    choices: &[Choice],
    budget: Budget,
    should_continue: &mut ShouldContinue<'_>,
) -> Option<(Minimized, Option<ShrunkSetup>)> {
    let mut search = Minimizer::new(run, Executor::InProcess(wanted), choices, budget, should_continue);
    // The constants of a specification may repeat any setting.
    if target.has_observer() || (target.settings.is_empty() && drawn.is_none()) {
        return Some((search.minimize()?, None));
    }
    let may_lower = !survived::lower_values(target, &setup.settings).is_empty();
    let first_steps = if may_lower { survived::LOWER_AFTER_STEPS } else { u64::MAX };
    let mut minimized = search.minimize_within(first_steps)?;
    if !minimized.minimal && !search.exhausted() {
        if let Some(mut shrinker) = Shrinker::new(&mut search, target, setup, wanted)
            && shrinker.lower_early()
        {
            return Some(shrinker.finish(drawn));
        }
        if !search.exhausted() {
            minimized = search.minimize().unwrap_or(minimized);
        }
    }
    if !minimized.minimal {
        return Some((Minimized { executions: search.executions, ..minimized }, None));
    }
    Some(
        Shrinker::new(&mut search, target, setup, wanted)
            .map_or((minimized, None), |shrinker| shrinker.finish(drawn)),
    )
}

struct Shrinker<'s, 'a> {
    /// The search under the original settings. Its budget also covers the shrinking.
    search: &'s mut Minimizer<'a>,
    target: &'s Target,
    setup: &'s Setup,
    wanted: Wanted,
    now: Variant,
    /// The best schedule for `now`. `replayed` is its replay.
    items: Vec<Item>,
    replayed: Replay,
    class: Class,
    /// The trust in the last accepted change.
    trust: Trust,
}

impl<'s, 'a> Shrinker<'s, 'a> {
    fn new(
        search: &'s mut Minimizer<'a>,
        target: &'s Target,
        setup: &'s Setup,
        wanted: Wanted,
    ) -> Option<Self> {
        let mut now = open(target, setup.contract, &setup.settings, &[])?;
        let items = search.best.clone();
        let replayed = replay_variant(search, &mut now, wanted, &items);
        let (class, _) =
            classify(&mut *now.run, wanted.seed, replayed.violation.as_ref()?, &replayed.choices);
        Some(Self { search, target, setup, wanted, now, items, replayed, class, trust: Trust::None })
    }

    /// Shrinks the settings of a minimal schedule, and returns both.
    fn finish(mut self, drawn: Option<Drawn<'_>>) -> (Minimized, Option<ShrunkSetup>) {
        let needed = drawn.and_then(|drawn| self.reset_drawn(drawn));
        let steps = self.items.len();
        self.shrink();
        let settings_needed = needed.map(|needed| self.still_needed(needed));
        let Self { search, now, items, .. } = self;
        assert!(items.len() <= steps, "smaller settings never cost steps");
        let choices = choices_of(&items);
        let minimized = Minimized {
            choices,
            executions: search.executions,
            minimal: !search.exhausted(),
            captured: None,
        };
        (minimized, Some(ShrunkSetup { variant: now, settings_needed }))
    }

    /// Shrinks settings until no change helps. Each change lowers a number or resets a word, so this
    /// terminates.
    fn shrink(&mut self) {
        while self.drop_nodes() || self.approach_defaults() || self.lower_survived() {}
        // Those searches had reduced patience, so the final settings get one with full patience.
        if self.now.settings != self.setup.settings
            && let Some(same) = self.with(&[])
        {
            self.carry_over(same, 1, self.trust);
            while self.lower_survived() {}
        }
        for setting in &self.target.settings {
            while self.trim(setting) {}
        }
    }

    /// The target with these changes; none if it refuses them, or the search must end.
    fn with(&self, changes: &[Change]) -> Option<Variant> {
        if self.search.exhausted() {
            return None;
        }
        open(self.target, self.now.contract, &self.now.settings, changes)
    }

    fn nodes(&self) -> u8 {
        self.now.run.enabled().nodes
    }

    /// The core of the recovery, if the failure is a stall.
    fn core(&self) -> Option<u32> {
        let Choice::Recover { core } = self.items.last()?.choice else { return None };
        Some(core)
    }

    /// Lowers a number that counts nodes, if one can go lower.
    fn drop_nodes(&mut self) -> bool {
        // A smaller cluster tolerates fewer nodes that stay down, so it could stall without any bug.
        if self.core().is_some_and(|core| core != whole_core(self.nodes())) {
            return false;
        }
        let is_stall = self.core().is_some();
        for setting in &self.target.settings {
            let Some(Integer { min, default, value }) = self.integer(setting) else { continue };
            // A correct system also stalls with fewer nodes than its quorum. So for a stall, a number only
            // moves toward its default, and only if all other numbers have theirs.
            let is_also_changed = |other: &Setting| {
                other.name != setting.name && self.integer(other).is_some_and(|it| it.value != it.default)
            };
            if is_stall && (value <= default || self.target.settings.iter().any(is_also_changed)) {
                continue;
            }
            let lowest = if is_stall { default } else { min };
            for lower in between(lowest, value) {
                let Some(variant) = self.with(&[(setting.name, lower.to_string())]) else { continue };
                // This number does not count nodes.
                if variant.run.enabled().nodes >= self.nodes() {
                    break;
                }
                if self.carry_over(variant, PATIENCE_DIVISOR, Trust::None) {
                    return true;
                }
            }
        }
        false
    }

    /// Resets the settings that change how nodes behave: all of them, or all but one, which may get smaller.
    fn approach_defaults(&mut self) -> bool {
        // A timeout that is too short for the other settings stalls even a correct system.
        if self.core().is_some() {
            return false;
        }
        let mut non_default: Vec<&Setting> =
            self.target.settings.iter().filter(|it| self.is_non_default(it)).collect();
        non_default.retain(|it| self.changes_behavior(it));
        // A reset would raise such a number, and a change must only lower numbers.
        let is_below = |setting: &&Setting| self.integer(setting).is_some_and(|it| it.value < it.default);
        // The default of a threshold fits the default number of nodes, and may be too low for more.
        let usual = Settings::resolve(&self.target.settings, &[]).ok();
        let usual = usual.and_then(|usual| open(self.target, self.now.contract, &usual, &[]));
        if non_default.is_empty()
            || non_default.iter().any(is_below)
            || usual.is_none_or(|usual| usual.run.enabled().nodes < self.nodes())
        {
            return false;
        }
        let reset: Vec<Change> = non_default.iter().map(|it| (it.name, it.default_value())).collect();
        let mut candidates = vec![reset.clone()];
        for (at, setting) in non_default.iter().enumerate() {
            // The first number is the default, which `reset` has already.
            let lower =
                self.integer(setting).into_iter().flat_map(|it| between(it.default, it.value).skip(1));
            // If only one setting differs from its default, keeping its value would change nothing.
            let same = (non_default.len() > 1).then(|| self.now.settings.word(setting.name).to_owned());
            for value in lower.map(|lower| lower.to_string()).chain(same) {
                let mut changes = reset.clone();
                changes[at].1 = value;
                candidates.push(changes);
            }
        }
        candidates.iter().any(|changes| {
            self.with(changes).is_some_and(|variant| self.carry_over(variant, PATIENCE_DIVISOR, Trust::None))
        })
    }

    /// Shrinks a setting, if all steps then stay the same.
    fn trim(&mut self, setting: &Setting) -> bool {
        for value in self.smaller_values(setting) {
            let Some(mut variant) = self.with(&[(setting.name, value.clone())]) else { continue };
            if variant.run.enabled().nodes != self.nodes() || !self.means_the_same(&variant, &self.items) {
                continue;
            }
            let replayed = replay_variant(self.search, &mut variant, self.wanted, &self.items);
            if is_alike(&replayed, &self.replayed)
                && self.is_gain(setting, &value, &mut variant, &replayed)
                && self.class_of(&mut variant, &replayed) == Some(self.class)
                && self.stays_minimal(&mut variant)
            {
                self.now = variant;
                self.replayed = replayed;
                return true;
            }
        }
        false
    }

    /// The values that [`trim`](Self::trim) tries for a setting, simplest first.
    fn smaller_values(&self, setting: &Setting) -> Vec<String> {
        if let Some(Integer { min, default, value }) = self.integer(setting) {
            let mut lower: Vec<u64> = between(min, value).collect();
            lower.extend((default < value).then_some(default));
            sort_by_number(&mut lower, |value| *value);
            lower.dedup();
            return lower.iter().map(u64::to_string).collect();
        }
        let SettingKind::Words { words, default } = &setting.kind else { return Vec::new() };
        let current = self.now.settings.word(setting.name);
        // The planted bug must stay, and nothing is simpler than `off`.
        if setting.name == BUG || current == OFF {
            return Vec::new();
        }
        let simpler = std::iter::once(OFF).chain((*default != OFF).then_some(*default));
        simpler.filter(|word| words.contains(word) && *word != current).map(str::to_owned).collect()
    }

    /// Whether a value that leaves all steps the same tells the reader something. A switch that the nodes do
    /// not notice belongs to a checker, and says nothing about the bug.
    fn is_gain(&mut self, setting: &Setting, value: &str, variant: &mut Variant, replayed: &Replay) -> bool {
        // Fewer clients, keys or operations are a gain in themselves.
        if variant.run.vocabulary() != self.now.run.vocabulary() {
            return true;
        }
        let is_default = value == setting.default_value();
        match self.integer(setting) {
            Some(Integer { default, .. }) if value.parse().is_ok_and(|value: u64| value >= default) => true,
            // A value below the default counts only if it affects the nodes, and never for a stall, which the
            // value itself could cause.
            Some(_) => differ(replayed, &self.replayed) && self.core().is_none(),
            None => is_default && (differ(replayed, &self.replayed) || self.walks_differ(variant)),
        }
    }

    /// The setting, if it is a number that may shrink.
    fn integer(&self, setting: &Setting) -> Option<Integer> {
        let SettingKind::Integer { min, default, .. } = setting.kind else { return None };
        Some(Integer { min, default, value: self.now.settings.integer(setting.name) })
    }

    /// Whether a setting may be changed, and is neither at its default nor off.
    fn is_non_default(&self, setting: &Setting) -> bool {
        let value = self.now.settings.word(setting.name);
        let is_word =
            matches!(setting.kind, SettingKind::Words { .. }) && setting.name != BUG && value != OFF;
        (is_word || self.integer(setting).is_some()) && value != setting.default_value()
    }

    /// Whether the default of a setting changes more than a checker or the number of nodes, clients or keys.
    fn changes_behavior(&mut self, setting: &Setting) -> bool {
        let Some(mut usual) = self.with(&[(setting.name, setting.default_value())]) else { return true };
        if usual.run.vocabulary() != self.now.run.vocabulary() {
            return self.integer(setting).is_none();
        }
        differ(&replay_variant(self.search, &mut usual, self.wanted, &self.items), &self.replayed)
    }

    /// Whether the nodes of `variant` behave differently in a random walk.
    fn walks_differ(&mut self, variant: &mut Variant) -> bool {
        let tail = Tail { seed: self.wanted.seed, steps: PROBE_STEPS, faults: FaultProfile::None };
        let schedule = Schedule { choices: Vec::new(), tail: Some(tail) };
        let mut walk = |variant: &mut Variant| {
            self.search.spend(PROBE_STEPS.into());
            replay(&mut *variant.run, self.wanted.seed, &schedule, PLAIN, true, &mut |_, _| {})
        };
        let one = walk(&mut self.now);
        let other = walk(variant);
        differ(&one, &other)
    }

    /// Whether the numbers in choices name the same things in `variant`, and its clients can still make the
    /// requests in `items`.
    fn means_the_same(&self, variant: &Variant, items: &[Item]) -> bool {
        let one = self.now.run.vocabulary();
        let other = variant.run.vocabulary();
        let is_asked = |item: &Item| {
            let Choice::Request { operation, .. } = item.choice else { return true };
            let name = |of: &Vocabulary| {
                of.operations.get(usize::from(operation)).map(|it| (it.name, it.weight > 0))
            };
            name(one) == name(other)
        };
        let has_same_names =
            one.kinds == other.kinds && one.timers == other.timers && one.locals == other.locals;
        has_same_names && items.iter().all(is_asked)
    }

    /// `None` unless the replay shows the wanted failure.
    fn class_of(&self, variant: &mut Variant, replayed: &Replay) -> Option<Class> {
        let class = |violation| classify(&mut *variant.run, self.wanted.seed, violation, &replayed.choices).0;
        replayed
            .violation
            .as_ref()
            .filter(|_| replayed.fingerprint() == Some(self.wanted.fingerprint))
            .map(class)
    }

    /// Whether the failure still needs each of its steps under `variant`. If not, it may be another bug.
    fn stays_minimal(&mut self, variant: &mut Variant) -> bool {
        self.search.nested(&mut *variant.run, self.wanted, |other| {
            other.current.clone_from(&self.items);
            other.best.clone_from(&self.items);
            other.drop_kinds();
            other.delete_singly() && other.best.len() == self.items.len()
        })
    }

    /// Moves to `variant` if the schedule can be repaired for it, and then minimizes to the same failure.
    fn carry_over(&mut self, mut variant: Variant, patience_divisor: u64, trust: Trust) -> bool {
        let enabled = self.now.run.enabled();
        let numbers = busiest(&self.items, enabled.nodes, variant.run.enabled().nodes);
        let mut items: Vec<Item> =
            self.items.iter().filter_map(|item| renumbered(item, &numbers, enabled)).collect();
        if trust == Trust::Drawn {
            drawn::rename(&mut items, self.now.run.vocabulary(), variant.run.vocabulary());
        } else if variant.run.enabled().nodes > enabled.nodes || !self.means_the_same(&variant, &items) {
            return false;
        }
        let reduced = self.search.nested(&mut *variant.run, self.wanted, |other| {
            other.patience_divisor = patience_divisor;
            let is_found = other.reproduce_near(&items, self.items.len());
            // Without a promise, only a minimal schedule shows that the failure needs the same faults.
            (is_found && (other.reduce_fully() || trust == Trust::Survived)).then(|| other.best.clone())
        });
        let Some(items) = reduced else { return false };
        let needed = faults(choices_of(&items));
        let needed_before = faults(choices_of(&self.items));
        let is_gain = match trust {
            // Other kinds of faults point to another bug.
            Trust::None => items.len() <= self.items.len() && needed == needed_before,
            // A value below the default is harder to believe, so it must save steps.
            Trust::Survived => items.len() < self.items.len() && needed & !needed_before == 0,
            // A few more steps are a fair price for one setting less to think about.
            Trust::Drawn => items.len() <= self.items.len() * 3 / 2 + 2,
        };
        if !is_gain {
            return false;
        }
        let replayed = replay_variant(self.search, &mut variant, self.wanted, &items);
        let Some(class) = self.class_of(&mut variant, &replayed) else { return false };
        // The model may support only one of two drawn values, so the same failure can get another class.
        let is_same = class == self.class || trust == Trust::Drawn;
        if is_same {
            self.class = class;
            self.now = variant;
            self.items = items;
            self.trust = trust;
            self.replayed = replayed;
        }
        is_same
    }
}

/// The target with `changes` over `settings`, unless it refuses them.
fn open(target: &Target, contract: Contract, settings: &Settings, changes: &[Change]) -> Option<Variant> {
    let settings =
        settings_with(target, settings, changes.iter().map(|(name, value)| (*name, &**value))).ok()?;
    let setup = Setup { settings, contract, lenses: Vec::new() };
    // Nobody may have tried these settings before, and an adapter may refuse them with an assertion.
    let run = catch_unwind(AssertUnwindSafe(|| target.open(&setup))).ok()?.ok()?;
    Some(Variant { run, contract, settings: setup.settings })
}

/// Replays items on a variant, at the cost of the search's budget.
fn replay_variant(
    search: &mut Minimizer<'_>,
    variant: &mut Variant,
    wanted: Wanted,
    items: &[Item],
) -> Replay {
    let schedule = Schedule { choices: choices_of(items), tail: None };
    let replayed = replay(&mut *variant.run, wanted.seed, &schedule, wanted.watch, true, &mut |_, _| {});
    search.spend(replayed.trace.steps.len() as u64);
    replayed
}

/// Whether the nodes behave differently in two replays. Steps after the end of the shorter one are ignored.
fn differ(one: &Replay, other: &Replay) -> bool {
    let mut steps = one.trace.steps.iter().zip(&other.trace.steps);
    steps.any(|(one, other)| {
        one.details.effects != other.details.effects || one.details.changes != other.details.changes
    })
}

/// Whether two replays fail alike, and each step sends the same messages and changes the same fields.
fn is_alike(one: &Replay, other: &Replay) -> bool {
    fn shape(step: &Step) -> impl PartialEq {
        let fields: Vec<&str> = step.details.changes.iter().map(|change| change.field.as_str()).collect();
        (step.choice, &step.sent, fields, &step.details.clients)
    }
    one.fingerprint() == other.fingerprint()
        && one.choices == other.choices
        && one.trace.steps.iter().map(shape).eq(other.trace.steps.iter().map(shape))
}

/// Some numbers from `low` up to below `high`, for a binary search.
fn between(low: u64, high: u64) -> impl Iterator<Item = u64> {
    smaller_numbers(high - low).map(move |step| low + step)
}
