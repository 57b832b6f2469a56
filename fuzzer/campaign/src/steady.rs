//! One execution at a steady pace and without faults, before a campaign on nodes that are processes. Messages per operation,
//! latencies and availability mean something only there.

mod figures;
mod timed;

use crate::failures::{Saved, Saver, Slot};
use crate::options::{Audience, Options, Start};
use crate::plan::Plan;
use crate::resolve;
use crate::run::{Finished, Purpose, Verdict, run_plan};
use crate::shown;
use misrule_engine::{Class, Failure, Fingerprint, Step, replay};
use misrule_host::clock::Stopwatch;
use misrule_host::exit::Error;
use misrule_host::files::quoted;
use misrule_host::interrupt;
use misrule_host::session::Session;
use misrule_report::terminal::clean;
use misrule_world::{Choice, Run, Schedule, Setup, Target, Traffic, Violation, Watch, mix, whole_core};
use std::time::Duration;
use timed::Timed;

/// A failure of a longer execution is saved without a report of its steps, which takes several replays.
const REPLAYED_MAX: Duration = Duration::from_millis(500);

/// What the steady execution is asked to do.
#[derive(Clone, Debug, PartialEq)]
pub struct Pace {
    /// How long clients send requests, on the nodes' clock.
    pub seconds: u64,
    /// Requests per second, above 0.
    pub rate: f64,
    /// The wall time after which it is stopped.
    pub patience: Duration,
    /// The share of requests that must succeed.
    pub availability: Option<f64>,
    /// What it prints to standard error.
    pub logs: Logs,
}

/// What is printed of each step.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Logs {
    /// The nodes' standard error.
    pub nodes: bool,
    /// Messages between nodes, when they are sent.
    pub sent: bool,
    /// The same, when they arrive.
    pub received: bool,
}

/// A steady execution that has ended.
pub struct Steady {
    pace: Pace,
    setup: Setup,
    schedule: Schedule,
    pub(crate) traffic: Traffic,
    took: Duration,
    /// Whether the wall time or a signal ended it.
    is_stopped: bool,
    violation: Option<Violation>,
    /// Why it is neither a pass nor a failure.
    inconclusive: Option<String>,
}

/// Runs the steady execution, then the campaign.
pub fn run<'a>(
    session: &mut Session<'_>,
    target: &'a Target,
    options: &Options,
    pace: Pace,
) -> Result<Finished<'a>, Error> {
    let mut plan = Plan::resolve(session, target, options)?;
    if let Start::Out(path) = &options.start
        && session.at(path).exists()
    {
        return Err(Error::Usage(format!(
            "output folder {}: it exists; name one that does not",
            path.display()
        )));
    }
    if session.program.is_some() {
        interrupt::install();
    }
    let steady = Steady::execute(session, &plan, pace)?;
    if options.audience == Audience::Terminal {
        writeln!(session.out, "{}", steady.in_words())?;
    }
    plan.steady = Some(steady);
    run_plan(session, plan, Purpose::Search)
}

impl Steady {
    fn execute(session: &mut Session<'_>, plan: &Plan<'_>, pace: Pace) -> Result<Self, Error> {
        let mut set = plan.options.set.clone();
        set.retain(|(name, _)| !["load", "interval"].contains(&name.as_str()));
        set.push(("load".to_owned(), pace.seconds.to_string()));
        set.push(("interval".to_owned(), format!("{:.0}", (1e6 / pace.rate).clamp(1.0, 3.6e9))));
        let settings = resolve::settings(plan.target, &set)?;
        let setup = Setup { settings, contract: plan.setup.contract, lenses: Vec::new() };
        let run = plan.attached.open(&setup).map_err(|error| Error::Usage(error.to_string()))?;
        let (nodes, numbering) = (run.about().vocabulary.nodes, run.about().vocabulary.numbering());
        let schedule = Schedule { choices: vec![Choice::Recover { core: whole_core(nodes) }], tail: None };
        let (watch, mut run) = (Stopwatch::start(), Timed::new(run, pace.patience));
        let mut print = |_, step: &Step| {
            let node = step.told.node.map_or_else(|| "-".to_owned(), |node| numbering.name(node));
            for line in pace.logs.lines(step) {
                let _ = writeln!(session.err, "{node:<3} {}", clean(line));
            }
        };
        let shown = replay(&mut run, mix(plan.search.seed), &schedule, Watch::default(), false, &mut print);
        let (traffic, is_stopped) = (Traffic::take(&mut run.about().tally), run.is_stopped());
        let inconclusive = shown.inconclusive();
        let violation = shown.violation.filter(|_| !is_stopped);
        Ok(Self {
            pace,
            setup,
            schedule,
            traffic,
            took: watch.elapsed(),
            is_stopped,
            violation,
            inconclusive,
        })
    }

    /// Whether fewer requests succeeded than must.
    fn is_unavailable(&self) -> bool {
        self.pace.availability.is_some_and(|least| self.violation.is_none() && self.share() < least)
    }

    /// What it says of the target. Too few successes in a part of the execution decide nothing.
    pub(crate) fn verdict(&self) -> Verdict {
        match (self.is_unavailable(), self.is_stopped) {
            _ if self.violation.is_some() => Verdict::Fail,
            (true, false) => Verdict::Fail,
            (true, true) => Verdict::Unknown,
            (false, _) => Verdict::Pass,
        }
    }

    /// What the summary of the campaign must repeat.
    pub(crate) fn problems(&self) -> impl Iterator<Item = String> {
        let unavailable = self.pace.availability.filter(|_| self.is_unavailable()).map(|least| {
            let part = if self.is_stopped { " before it was stopped" } else { "" };
            format!(
                "{:.4} of the requests succeeded{part}, and --availability asks for {least}",
                self.share()
            )
        });
        unavailable
            .into_iter()
            .chain(self.inconclusive.clone())
            .map(|text| format!("steady execution: {text}"))
    }

    /// Saves and shows its failure, unless the campaign has found the same in a schedule of its own.
    pub(crate) fn report(
        &self,
        session: &mut Session<'_>,
        saver: &Saver<'_>,
        audience: Audience,
        all: &mut Vec<Saved>,
    ) -> Result<(), Error> {
        let Some(mut saved) = self.save(session, saver, all)? else { return Ok(()) };
        let (text, problem) = (format!("{}\n", saved.text), saved.problem.take());
        all.push(saved);
        if audience == Audience::Terminal {
            session.out.styled(&text)?;
        }
        problem.map(Error::Write).map_or(Ok(()), Err)
    }

    fn save(
        &self,
        session: &mut Session<'_>,
        saver: &Saver<'_>,
        others: &[Saved],
    ) -> Result<Option<Saved>, Error> {
        let Some(violation) = &self.violation else { return Ok(None) };
        let fingerprint = Fingerprint::of(violation).to_string();
        if others.iter().any(|saved| saved.record.fingerprint == fingerprint) {
            return Ok(None);
        }
        let (saver, number) = (Saver { setup: &self.setup, ..*saver }, others.len() + 1);
        let choices = &self.schedule.choices;
        if self.took <= REPLAYED_MAX && !interrupt::requested() {
            let mut run = saver.target.open(&self.setup).map_err(|error| Error::Usage(error.to_string()))?;
            return saver.examine(session, true, &mut *run, number, violation, choices).map(Some);
        }
        let evidence = "the steady execution was not replayed";
        let failure = Failure::as_found(violation.clone(), choices.clone(), Class::Unsure, evidence);
        let mut saved = saver.save_at_once(&failure, Slot { number, is_first: true })?;
        let (program, path) = (&session.name, quoted(&saved.record.path));
        saved.text = format!("{}replay     {program} replay {path}\n", shown::violation(violation));
        Ok(Some(saved))
    }
}

impl Logs {
    fn lines(self, step: &Step) -> impl Iterator<Item = &String> {
        let is_wanted = move |line: &&String| {
            self.sent && line.starts_with("sent ") || self.received && line.starts_with("got ")
        };
        step.told.effects.iter().filter(is_wanted).chain(step.told.log.iter().filter(move |_| self.nodes))
    }
}
