//! `fuzz`: a campaign.

mod behavior;
mod counts;
mod junit;
mod summary;
mod varied;

use super::flags::{OUTPUT, TARGET};
use super::{SpecFlags, write_json};
use crate::exit::Error;
use crate::session::Session;
use clap::Args;
use misrule_campaign::{Audience, Finished, Named, Obligation, Options, Standing, Start, Verdict};
use misrule_host::files::{Report, quoted};
use misrule_report::junit::MARK;
use serde_json::Value;
use std::path::PathBuf;

/// Searches schedules for one that breaks the target, and minimizes what it finds
///
/// First replays the schedules in corpus/TARGET. Failures recorded there are marked as known; any other is
/// new, and one that is gone gives exit code 3. A guard that has drifted prevents a pass. Without a
/// budget the campaign runs until a failure or Ctrl-C.
#[derive(Debug, Args)]
// Each flag needs a heading. `help::COMMON_OF_FUZZ` names those that `-h` shows.
#[command(after_long_help = "Examples:\n  misrule fuzz omnipaxos\n  \
    misrule fuzz omnipaxos --contract fifo --set trim=off --time 10m --stop-after 0\n  \
    misrule fuzz broadcast --set node=\"python3 broadcast.py\" --set nodes=5\n  \
    misrule fuzz two-phase-commit --strategy random --seed $(git rev-parse HEAD) --steps 1e8 --json\n  \
    misrule fuzz two-phase-commit --spec TwoPhaseCommitMap.tla --view Progress\n  \
    misrule fuzz raft --vary all --corpus coverage-corpus/raft --time 8h --stop-after 0\n  \
    misrule fuzz --resume runs/omnipaxos/latest --time 16h\n  \
    misrule fuzz raft --time 60s --corpus coverage-corpus/raft --against ../base/misrule\n  \
    misrule fuzz nightly --time 1h\n\n\
    Named campaigns are tables in misrule.toml, beside corpus/. Keys are the \
    flags; the command line wins:\n  \
    [nightly]\n  target = \"omnipaxos\"\n  time = \"8h\"\n  \
    set = [\"trim=off\", \"nodes=5\"]")]
pub(super) struct Arguments {
    /// The target, or a campaign of misrule.toml; optional if only one target is registered
    #[arg(help_heading = TARGET)]
    target: Option<String>,
    #[command(flatten)]
    options: Options,
    #[command(flatten)]
    spec: SpecFlags,
    /// New directory for the results [default: runs/TARGET/UTC-ID]
    #[arg(long, value_name = "DIR", help_heading = OUTPUT)]
    out: Option<PathBuf>,
    /// Resume the campaign in DIR. Only budgets, workers, --snapshots, --corpus and the options for the
    /// verdict may change
    #[arg(long, value_name = "DIR", conflicts_with = "out", help_heading = OUTPUT)]
    resume: Option<PathBuf>,
    /// Also write the bugs and failures to FILE, as JUnit XML for CI systems
    #[arg(long, value_name = "FILE", help_heading = OUTPUT)]
    junit: Option<PathBuf>,
    /// Print one JSON object
    ///
    /// `verdict` is `pass`, `fail`, `changed` (a kept failure is gone), `unknown` or `interrupted`. Each of
    /// the `obligations` has a `name`, the `count` of its checks out `of` its chances, a `message` if
    /// something is wrong, and a `state`: `met`, `untried` (too few chances), `weak` (a warning), `unmet` or
    /// `waived`. `exits` counts how applications have ended.
    ///
    /// `coverage` has samples of executions, steps, seconds and coverage points. `mutators` has each one's
    /// `executions`, `steps`, `new_cells` and `failures`. `sometimes` counts executions per goal, `unreached`
    /// lists the goals that none reached, and `goal` is the result of --goal. `undecided` has the checkers
    /// that gave up, and in how many executions. `recovery` counts liveness phases by outcome; their `steps`
    /// are outside the budget.
    ///
    /// `scenario` has its `stages`, how many have `matched`, the first `missing` one, what happened
    /// `instead`, the `executions` that matched all, the `path` and the `nodes` of its schedule, events that
    /// have `never_happened`, and the first stage of --follow that was `skipped`.
    ///
    /// `calls` counts requests: `answered` includes `failed`, and `ignored` responses came too late. Several
    /// branches may end a request that was asked before them, so more can end than were `asked`.
    /// For processes, `requests` says how many of each kind were `asked` and `succeeded`, and `real_time`
    /// whether nodes fell back to real time. `simulated` has their time in `ms`, `ms_after_fault` and
    /// `succeeded_after_fault`. `inexact` has the `name` of each reason why replays may differ, and its
    /// `executions`; one that meets a worse reason counts again.
    ///
    /// With --corpus, `corpus` says how many `seeds` were read, `replayed` and `repaired`, how many files
    /// were `added`, and why others are `unused`. Its `diff` says how many were `compared` with their
    /// digests. Each of its `changes` has a kind of `step`, `what` differs, the `schedules` that differ first
    /// there, and the `file` and step `number` of one. With --spec, `spec` has the `executions` and `steps`
    /// followed, `inconclusive` executions by reason, and `notes` on skipped parts. Both are null otherwise.
    ///
    /// With --follow, `follow` has the file's `path`, `property` and `steps`, the `views` that are compared,
    /// the names that were `renamed`, and `notes`.
    ///
    /// With --vary, `varied` has the `executions` and `steps` of each of its `values`, and how many `pairs`
    /// of values ran, out of `pairs_all`. A failure has its unusual values in `settings_drawn`, and those
    /// that it needs in `settings_needed`, which is null if the minimizer has not tried them all.
    ///
    /// `bugs` has the `name`, `since`, `link` and `count` of each bug in the regression corpus. Its `state`
    /// is `ongoing`, `changed` (it no longer fails as recorded), `fixed` or `back`. A failure has its `id`,
    /// the known `bug` that it matches, and in `unlike` how it differs from a bug with its property.
    /// `first_seen` is the day on which an earlier run first had it. With --against, `on_base` says whether
    /// the base build has it, and `base` what that build did. `seconds_minimizing` adds up the time of all
    /// workers, and `pruned` counts the runs that --keep-runs deleted.
    ///
    /// In a failure, `execution_found` and `steps_found` say when the campaign found it. `replays` counts its
    /// replays, and `replayed` those that failed alike. `class`, `explanation` and `shrunk` are the cause and
    /// other lines of the report: `late` is the overtaken message, and `steps` and `fields` are the relevant
    /// ones. The `message` of a refusal is a summary line, and then the explanation.
    #[arg(long, help_heading = OUTPUT)]
    json: bool,
    /// Print all options as a campaign for misrule.toml, with the origin of each, and run nothing
    #[arg(long, help_heading = OUTPUT)]
    print_config: bool,
}

impl Arguments {
    pub(super) fn options(&self) -> Options {
        Options {
            minimize: self.options.minimize && !self.options.no_explain,
            spec: self.spec.given(),
            start: self.resume.clone().map_or_else(|| start(self.out.clone()), Start::Resume),
            audience: audience(self.json),
            ..self.options.clone()
        }
    }
}

pub(super) fn start(out: Option<PathBuf>) -> Start {
    out.map_or(Start::New, Start::Out)
}

pub(super) fn audience(json: bool) -> Audience {
    if json { Audience::Json } else { Audience::Terminal }
}

pub(super) fn run(
    arguments: &Arguments,
    session: &mut Session<'_>,
    named: Option<Named>,
) -> Result<u8, Error> {
    let target = session.target_or_only(arguments.target.as_deref())?;
    let junit_file =
        arguments.junit.as_deref().map(|file| Report::marked(session, file, MARK)).transpose()?;
    let finished = misrule_campaign::run(session, target, &Options { named, ..arguments.options() })?;
    let code = print(session, &finished)?;
    if let Some(file) = junit_file {
        file.write(&junit::junit(&finished, &session.name))?;
    }
    Ok(code)
}

/// Prints the summary of a campaign, and returns its exit code.
pub(super) fn print(session: &mut Session<'_>, finished: &Finished<'_>) -> Result<u8, Error> {
    print_with(session, finished, [])
}

/// Like [`print()`], with more fields in the object of `--json`.
pub(super) fn print_with<const N: usize>(
    session: &mut Session<'_>,
    finished: &Finished<'_>,
    more: [(&str, Value); N],
) -> Result<u8, Error> {
    finished.warnings.iter().try_for_each(|warning| session.warn(warning))?;
    for Obligation { name, lack, .. } in finished.account.with(Standing::Unmet) {
        if finished.verdict() == Verdict::Unknown {
            writeln!(session.err, "inconclusive: {lack} (to accept that: --waive {})", quoted(name))?;
        } else {
            session.warn(lack)?;
        }
    }
    let summary = summary::CampaignSummary(finished);
    if finished.plan.options.audience == Audience::Json {
        let mut object = summary.as_json();
        for (name, value) in more {
            object[name] = value;
        }
        write_json(session, &object)?;
    } else {
        write!(session.out, "{}", summary.in_words(&session.name))?;
    }
    Ok(finished.error.as_ref().map_or(finished.verdict().word_and_code().1, Error::code))
}
