//! Says before an experiment starts if its budget cannot tell the arms apart, and what budget could.

use super::design::Shares;
use super::probe::Resolved;
use crate::experiment::row::AT_ONCE;
use crate::experiment::{Budget, Cell, Experiment};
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

/// An arm whose campaigns end too early.
struct TooShort<'a> {
    cell: Cell<'a>,
    start: Start,
    suggested: Budget,
}

/// One sentence for each reason. `shares` is there if `--time` has set the budget.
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
            "{} campaigns cannot tell the arms apart, because no difference could be significant; set \
             `campaigns` to at least {least}",
            experiment.campaigns
        )
    });
    let of_bugs = cells.chunk_by(|one, next| one.cell.bug.name == next.cell.bug.name);
    let too_short = of_bugs.filter_map(|cells| {
        let all = cells.iter().filter_map(|cell| too_short(session, cell, scratch));
        all.max_by(|one, other| one.suggested.horizon().total_cmp(&other.suggested.horizon()))
    });
    too_few.into_iter().chain(too_short.map(|it| it.in_words(shares))).collect()
}

fn too_short<'a>(session: &Session<'_>, resolved: &Resolved<'a>, scratch: &Path) -> Option<TooShort<'a>> {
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
    Some(TooShort { cell, start, suggested })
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

impl TooShort<'_> {
    fn in_words(&self, shares: Option<Shares>) -> String {
        let Cell { bug, arm } = self.cell;
        let remedy = match shares.zip(self.suggested.time()) {
            Some((shares, time)) => format!("--time {}s", shares.time_for(time).as_secs() + 1),
            None => format!("each campaign of `{}` {}", bug.name, self.suggested.shown()),
        };
        format!(
            "campaigns of {} cannot tell the arms apart: `{}` is hardly guided in its first {} {}, and those \
             take over half of that budget; give {remedy}",
            bug.budget.shown(),
            arm.name,
            grouped(self.start.count()),
            self.start.unit()
        )
    }
}
