//! The checker: properties of the views, and the lenses at the implementation.

use crate::projection::{Each, Projection};
use crate::properties::Properties;
use crate::recovery::Liveness;
use crate::state::{LANES_MAX, NODES_MAX};
use crate::system::TwoPhaseCommit;
use misrule_models::LensSet;
use misrule_models::presets::{Delivery, Detail, Facets, Pairs, Waiting};
use misrule_world::{Checker, Choice, NodeId, Recovers, Report, Seen, SetupError};
use std::any::Any;

/// The lenses that the checker computes.
pub(crate) const LENSES: [&str; 6] =
    ["pairs@impl", "waiting@impl", "delivery@impl", "message@impl", "persistence@impl", "detailed@impl"];

/// Checks two-phase commit.
pub struct TwoPhaseChecker {
    checkers: Properties,
    projection: Projection,
    lenses: LensSet<Projection>,
    begun: Liveness,
}

/// What the checker remembers of an execution.
struct Saved {
    checkers: Properties,
    projection: Projection,
}

impl TwoPhaseChecker {
    /// A checker for `managers` and `transactions` at once, computing `lenses`; keys carry the position in
    /// it.
    ///
    /// # Errors
    /// Sizes out of range, or a lens that does not exist.
    pub fn new(managers: NodeId, transactions: u8, lenses: &[String]) -> Result<Self, SetupError> {
        if !(1..NODES_MAX).contains(&managers.into()) || usize::from(transactions) > LANES_MAX {
            return Err(SetupError(format!("no checker for {managers} managers and {transactions} at once")));
        }
        let mut at_impl = LensSet::default();
        let whole = |lens: &str| Detail::named(lens.strip_suffix("@impl")?);
        for (position, lens) in lenses.iter().enumerate() {
            let position = position as u8;
            match lens.as_str() {
                "pairs@impl" => at_impl.push(position, Box::new(Each::node(Pairs))),
                "waiting@impl" => at_impl.push(position, Box::new(Each::inbox(Waiting))),
                "delivery@impl" => at_impl.push(position, Box::new(Each::node(Delivery))),
                other => match (whole(other), Facets::at(other, "impl")) {
                    (Some(detail), _) => at_impl.push(position, Box::new(detail)),
                    (_, Some(facets)) => at_impl.push(position, Box::new(Each::node(facets))),
                    _ => return Err(SetupError(format!("two-phase-commit has no lens `{lens}`"))),
                },
            }
        }
        let reads = lenses.iter().any(|lens| lens == "waiting@impl" || whole(lens).is_some());
        Ok(Self {
            checkers: Properties::new(managers),
            projection: Projection::new(transactions, reads),
            lenses: at_impl,
            begun: Liveness::new(managers),
        })
    }

    /// Keys of the lenses at `@impl`.
    fn add_keys(&mut self, seen: &Seen<'_, TwoPhaseCommit>, report: &mut Report) {
        if !seen.watch.keys || seen.touched == 0 || self.lenses.is_empty() {
            return;
        }
        self.projection.refresh(seen, &report.sent);
        self.lenses.keys(&self.projection, seen.touched, &mut report.keys);
    }
}

impl Checker<TwoPhaseCommit> for TwoPhaseChecker {
    fn reset(&mut self, seen: &Seen<'_, TwoPhaseCommit>, report: &mut Report) {
        self.checkers.reset();
        self.add_keys(seen, report);
    }

    fn after(&mut self, seen: &Seen<'_, TwoPhaseCommit>, report: &mut Report) {
        if seen.died {
            self.checkers.count_votes(seen, &report.sent);
        }
        report.violation = self.checkers.check(seen);
        if let Choice::Recover { .. } = seen.choice {
            self.begun.take(seen.views);
        }
        self.add_keys(seen, report);
    }

    fn reads_io(&self) -> bool {
        false
    }

    fn save(&self) -> Option<Box<dyn Any>> {
        Some(Box::new(Saved { checkers: self.checkers.clone(), projection: self.projection }))
    }

    fn load(&mut self, saved: &dyn Any) {
        if let Some(saved) = saved.downcast_ref::<Saved>() {
            self.checkers.clone_from(&saved.checkers);
            self.projection = saved.projection;
        }
    }

    fn recovers(&self) -> Option<&dyn Recovers<TwoPhaseCommit>> {
        Some(&self.begun)
    }
}

#[cfg(test)]
mod tests {
    use super::{LENSES, TwoPhaseChecker};

    #[test]
    fn every_listed_lens_exists_and_no_other() {
        let lenses = LENSES.map(str::to_owned);
        assert!(TwoPhaseChecker::new(3, 2, &lenses).is_ok());
        let error = TwoPhaseChecker::new(3, 2, &["pairs@disk".to_owned()]).err().unwrap();
        assert_eq!(error.0, "two-phase-commit has no lens `pairs@disk`");
    }

    #[test]
    fn sizes_out_of_range_are_errors() {
        for (managers, transactions) in [(0, 1), (7, 1), (3, 5)] {
            assert!(TwoPhaseChecker::new(managers, transactions, &[]).is_err());
        }
    }
}
