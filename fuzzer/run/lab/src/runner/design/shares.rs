//! Divides the time of an experiment among its campaigns.

use misrule_host::exit::Error;
use misrule_world::Capabilities;
use std::time::Duration;

/// Fewer campaigns of an arm could hardly show a difference.
const CAMPAIGNS_MIN: u32 = 10;
const CAMPAIGNS_MAX: u32 = 30;
/// Once campaigns are this long, more time goes into more of them.
const BUDGET_ENOUGH: Duration = Duration::from_secs(3);
/// The same for programs. An execution of servers takes about a second, and guidance needs hundreds.
const BUDGET_ENOUGH_FOR_PROGRAMS: Duration = Duration::from_mins(5);
/// A shorter campaign of servers has too few executions for the scores of coverage.
const BUDGET_USEFUL_FOR_SERVERS: Duration = Duration::from_secs(30);
/// A shorter campaign would mostly measure the program's startup.
const BUDGET_MIN: Duration = Duration::from_millis(50);

/// How `--time` becomes campaigns.
#[derive(Clone, Copy, Debug)]
pub(in crate::runner) struct Shares {
    arms: u32,
    enough: Duration,
    /// If the nodes are servers, the least budget that is worth running.
    pub(in crate::runner) useful: Option<Duration>,
}

impl Shares {
    pub(in crate::runner) fn of(target: &Capabilities, arms: usize) -> Self {
        Self {
            arms: arms as u32,
            enough: if target.starts_programs { BUDGET_ENOUGH_FOR_PROGRAMS } else { BUDGET_ENOUGH },
            useful: target.is_of_servers.then_some(BUDGET_USEFUL_FOR_SERVERS),
        }
    }

    /// The number of campaigns of each arm, and the budget of each.
    pub(super) fn divide(self, time: Duration) -> Result<(u32, Duration), Error> {
        let share = time / self.arms;
        let fitting = share.as_secs() / self.enough.as_secs();
        let campaigns = fitting.clamp(CAMPAIGNS_MIN.into(), CAMPAIGNS_MAX.into()) as u32;
        if share / campaigns < BUDGET_MIN {
            let least = self.time_for(BUDGET_MIN).as_millis().div_ceil(1_000);
            return Err(Error::Usage(format!("--time: {} arms need at least {least}s", self.arms)));
        }
        Ok((campaigns, share / campaigns))
    }

    /// The least time that gives each campaign this budget.
    pub(in crate::runner) fn time_for(self, budget: Duration) -> Duration {
        budget.saturating_mul(self.arms * if budget <= self.enough { CAMPAIGNS_MIN } else { CAMPAIGNS_MAX })
    }
}

#[cfg(test)]
mod tests {
    use super::{BUDGET_ENOUGH, Duration, Shares};

    #[test]
    fn the_time_for_a_budget_gives_that_budget() {
        let shares = Shares { arms: 7, enough: BUDGET_ENOUGH, useful: None };
        for budget in [50, 800, 3_000, 3_001, 60_000].map(Duration::from_millis) {
            assert_eq!(shares.divide(shares.time_for(budget)).unwrap().1, budget);
        }
    }
}
