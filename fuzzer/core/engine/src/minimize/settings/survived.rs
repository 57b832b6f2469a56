//! Lowers numbers to values that the target promises to [survive](Target::survives).

use super::{Change, PATIENCE_DIVISOR, Shrinker, Trust};
use misrule_history::sort::sort_by_number;
use misrule_world::{Settings, Target};

/// A search that has not ended after this many steps tries lower values first. With 500 entries between
/// snapshots, no failure of a snapshot is short, and deleting would take all the time.
pub(super) const LOWER_AFTER_STEPS: u64 = 1_000_000;

/// The promised values below those of `settings`, the lowest first.
pub(super) fn lower_values(target: &Target, settings: &Settings) -> Vec<Change> {
    let mut lower = Vec::new();
    for (name, values) in &target.survives {
        let Ok(now) = settings.word(name).parse::<u64>() else { continue };
        let numbers = values.iter().filter_map(|value| value.parse::<u64>().ok());
        lower.extend(numbers.filter(|value| *value < now).map(|value| (*name, value)));
    }
    sort_by_number(&mut lower, |(_, value)| *value);
    lower.into_iter().map(|(name, value)| (name, value.to_string())).collect()
}

impl Shrinker<'_, '_> {
    /// Lowers a number to the next value that makes the schedule shorter. Small moves keep the shape of the
    /// failure, and each gives the search another chance.
    pub(super) fn lower_survived(&mut self) -> bool {
        lower_values(self.target, &self.now.settings)
            .into_iter()
            .rev()
            .any(|change| self.lower(change, PATIENCE_DIVISOR))
    }

    /// Lowers numbers as far as possible, for a schedule that is not minimal yet. Only the end of the
    /// schedule carries over to new settings, and a low value reaches that end soonest.
    ///
    /// Any further search saves a few steps, whatever the setting. So each attempt is short, and attempts
    /// continue until one halves the schedule.
    pub(super) fn lower_early(&mut self) -> bool {
        let whole = self.search.budget;
        for change in lower_values(self.target, &self.now.settings) {
            if !lower_values(self.target, &self.now.settings).contains(&change) {
                continue;
            }
            let steps = self.items.len();
            self.search.budget.stop_after_steps =
                whole.stop_after_steps.min(self.search.steps + LOWER_AFTER_STEPS);
            self.lower(change, 1);
            self.search.budget = whole;
            if 2 * self.items.len() <= steps {
                break;
            }
        }
        self.now.settings != self.setup.settings
    }

    fn lower(&mut self, change: Change, patience_divisor: u64) -> bool {
        self.with(&[change])
            .is_some_and(|variant| self.carry_over(variant, patience_divisor, Trust::Survived))
    }
}
