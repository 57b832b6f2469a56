//! Says before an experiment starts if its budget is too small, and what budget would do.
//!
//! A small budget can still show a clear lead, so no warning predicts the verdict.

use super::design::Shares;
use super::probe::Resolved;
use crate::experiment::row::AT_ONCE;
use crate::experiment::{Budget, Bug, Cell, Experiment};
use crate::report::campaigns_min;
use misrule_campaign::{Options, plan::preview};
use misrule_host::session::Session;
use misrule_report::terminal::grouped;
use misrule_search::Campaign;
use serde_json::Value;
use std::path::Path;
use std::time::Duration;

/// A campaign must be this many times as long as its unguided start, so that half of it is guided.
const LEAST: u32 = 2;
/// The budget to suggest, as a multiple of that start. It leaves room for the error of an estimated pace.
const SUGGESTED: u32 = 4;
/// A pilot campaign ends after this time. The pace so far then stands for the rest.
const PILOT_TIME: &str = "2s";

/// How long a guided arm searches like an unguided one.
#[derive(Clone, Copy)]
enum Start {
    Steps(u64),
    Executions(u64),
}

/// A reason why the campaigns of a bug end too early.
struct TooShort {
    why: String,
    suggested: Budget,
}

/// At most one warning on the number of campaigns, and one on each bug's budget. `shares` is there if
/// the plan was made from a target, whose budget `--time` sets.
pub(super) fn warnings(
    session: &Session<'_>,
    experiment: &Experiment,
    cells: &[Resolved<'_>],
    shares: Option<Shares>,
    scratch: &Path,
) -> Vec<String> {
    if experiment.arms.len() < 2 {
        return Vec::new();
    }
    let least = campaigns_min(experiment);
    let too_few = (experiment.campaigns < least).then(|| {
        format!(
            "with {} campaigns, even an arm that wins them all may lack a significant lead; set `campaigns` \
             to at least {least}",
            experiment.campaigns
        )
    });
    let of_bugs = cells.chunk_by(|one, next| one.cell.bug.name == next.cell.bug.name);
    let too_short = of_bugs.filter_map(|cells| {
        on_budget(
            cells[0].cell.bug,
            shares,
            cells.iter().filter_map(|it| hardly_guided(session, it, scratch)),
        )
    });
    too_few.into_iter().chain(too_short).collect()
}

/// The warning names only the largest of the suggested budgets, which settles the other reasons too.
fn on_budget(bug: &Bug, shares: Option<Shares>, of_arms: impl Iterator<Item = TooShort>) -> Option<String> {
    let useful = shares.and_then(|shares| shares.useful).filter(|useful| bug.budget.time() < Some(*useful));
    let of_servers = useful.map(|time| TooShort {
        why: "an execution of servers takes about a second".to_owned(),
        suggested: Budget::CpuMilliseconds(time.as_millis() as u64),
    });
    let TooShort { why, suggested } = of_arms
        .chain(of_servers)
        .max_by(|one, other| one.suggested.horizon().total_cmp(&other.suggested.horizon()))?;
    let time = shares.zip(suggested.time()).map(|(shares, budget)| shares.time_for(budget));
    let remedy = match time.map(|time| time.as_millis().div_ceil(1_000)) {
        Some(seconds @ ..120) => format!("at least --time {seconds}s"),
        Some(seconds) => format!("at least --time {}m", seconds.div_ceil(60)),
        None => format!("each campaign of `{}` {}", bug.name, suggested.shown()),
    };
    let budget = bug.budget.shown();
    Some(format!("a result for campaigns of {budget} may not hold for longer ones: {why}; give {remedy}"))
}

fn hardly_guided(session: &Session<'_>, resolved: &Resolved<'_>, scratch: &Path) -> Option<TooShort> {
    if resolved.lens.is_empty() {
        return None;
    }
    let cell = resolved.cell;
    let budget = cell.bug.budget;
    let start = match (unguided_start(session, cell), budget) {
        (Some(count @ 1..), Budget::Executions(_)) => Start::Executions(count),
        (Some(count @ 1..), _) => Start::Steps(count),
        _ => Start::Executions(AT_ONCE),
    };
    let suggested = if let Budget::Executions(executions) = budget {
        let times = |factor: u32| start.count() * u64::from(factor);
        (executions < times(LEAST)).then(|| Budget::Executions(times(SUGGESTED)))?
    } else {
        let is_short = |start: &Duration| Some(start.saturating_mul(LEAST)) > budget.time();
        // The probe's one execution includes the startup, so its estimate is too high, and only a doubt.
        let mut time = start.time_in(&resolved.summary).filter(is_short)?;
        // The pilot of another program may not end, and one of processes would take many seconds.
        if cell.program().is_none() && cell.bug.scripts.is_empty() {
            let count = (start.count() * u64::from(LEAST)).to_string();
            let flag = format!("--{}", start.unit());
            let summary = resolved.pilot(&[&flag, &count, "--time", PILOT_TIME], scratch);
            // A campaign that finds its bug this early needs no more time.
            if cell.bug.measure.is_empty() && summary["failures"][0].is_object() {
                return None;
            }
            time = start.time_in(&summary).filter(is_short)?;
        }
        Budget::CpuMilliseconds((time.saturating_mul(SUGGESTED).as_millis() as u64).next_multiple_of(100))
    };
    let why = format!(
        "`{}` is hardly guided in its first {} {}, and those take over half of that budget",
        cell.arm.name,
        grouped(start.count()),
        start.unit()
    );
    Some(TooShort { why, suggested })
}

/// See [`Campaign::unguided_start`]. `None` also if only the cell's own process can open the target.
fn unguided_start(session: &Session<'_>, cell: Cell<'_>) -> Option<u64> {
    let Cell { bug, arm } = cell;
    let target = session.target(&bug.target).ok()?;
    if cell.program().is_some() || target.capabilities().starts_programs {
        return None;
    }
    let asked = Options {
        strategy: Some(arm.guidance.clone()),
        set: Vec::from_iter(bug.set.clone()),
        vary: cell.vary().to_vec(),
        contract: arm.contract.clone().or_else(|| bug.contract.clone()),
        executions: if let Budget::Executions(count) = bug.budget { Some(count) } else { None },
        ..Options::default()
    };
    let plan = preview::plan(session, target, &asked).ok()?;
    Campaign { target, setup: &plan.setup, options: &plan.search, corpus: &[] }.unguided_start().ok()?
}

impl Start {
    fn count(self) -> u64 {
        let (Self::Steps(count) | Self::Executions(count)) = self;
        count
    }

    /// Also the name of the flag of `fuzz`, and of the field of its summary.
    fn unit(self) -> &'static str {
        match self {
            Self::Steps(_) => "steps",
            Self::Executions(_) => "executions",
        }
    }

    /// Its CPU time at the pace of the campaign with this summary.
    #[expect(clippy::cast_precision_loss, reason = "far below 2^52 steps")]
    fn time_in(self, summary: &Value) -> Option<Duration> {
        let pace = summary["cpu_seconds"].as_f64()? / summary[self.unit()].as_f64()?;
        Duration::try_from_secs_f64(pace * self.count() as f64).ok()
    }
}

#[cfg(test)]
mod tests {
    use super::{Budget, Shares, TooShort, on_budget};
    use crate::experiment::file::File;
    use misrule_world::Capabilities;

    /// The warning on seven arms of servers, one of which may need this many milliseconds.
    fn warning(budget: &str, needed: Option<u64>) -> Option<String> {
        let plan = "question = 'q'\nseed = 1\ncampaigns = 10\nbug = [{ target = 't' }]\n\
                    arm = [{ strategy = 'a' }]";
        let experiment = File::read("x.toml", format!("{plan}\nbudget = '{budget}'")).unwrap().experiment;
        let mut servers = Capabilities::IN_PROCESS;
        servers.starts_programs = true;
        servers.is_of_servers = true;
        let of_arm =
            needed.map(|time| TooShort { why: "slow".to_owned(), suggested: Budget::CpuMilliseconds(time) });
        on_budget(&experiment.bugs[0], Some(Shares::of(&servers, 7)), of_arm.into_iter())
    }

    #[test]
    fn two_reasons_give_one_budget() {
        for (needed, end) in [
            (None, "about a second; give at least --time 35m"),
            (Some(4_000), "about a second; give at least --time 35m"),
            (Some(44_400), "slow; give at least --time 52m"),
        ] {
            let text = warning("285ms", needed).unwrap();
            assert!(text.ends_with(end) && text.matches("--time").count() == 1, "{text}");
        }
        assert_eq!(warning("30s", None), None);
    }

    #[test]
    fn a_warning_limits_the_result_and_does_not_predict_it() {
        let text = warning("400ms", None).unwrap();
        assert!(
            text.starts_with("a result for campaigns of 400 ms may not hold for longer ones: "),
            "{text}"
        );
    }
}
