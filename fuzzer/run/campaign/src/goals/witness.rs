//! Minimizes and saves a schedule that reaches a goal, or that comes furthest in a scenario.

use super::instead::{Continued, Furthest, Instead};
use misrule_engine::{
    Budget, Execution, Fingerprint, IfDisabled, Minimized, Mode, ShouldContinue, Watcher, execute, minimize,
    replay_recorded,
};
use misrule_files::failures::{Origin, Saver};
use misrule_files::folder::write;
use misrule_files::schedules;
use misrule_host::exit::Error;
use misrule_search::times_reached;
use misrule_world::scenario::{Matcher, Scenario};
use misrule_world::{
    Choice, Comment, CommentPlace, Effect, Expectation, FaultProfile, Report, Run, Schedule, Snapshot,
    Violation, Watch, observe,
};
use serde::{Deserialize, Serialize};

/// The file in the run directory.
const FILE: &str = "goal.schedule";
/// The same, if not all stages of the scenario have matched.
const FURTHEST: &str = "furthest.schedule";
/// A continuation of that one which fails.
const FAILING: &str = "instead.schedule";
/// The comment that names the scenario of a schedule begins with this word.
pub(crate) const SCENARIO: &str = "tests-scenario";
/// So do the comments beside the steps that match its stages.
pub(crate) const STAGE: &str = "stage";

/// A saved schedule that reaches the goal of a campaign, or as much of its scenario as any.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Witness {
    /// Its file, as it is shown.
    pub path: String,
    /// Its length.
    pub steps: usize,
    /// Whether no single choice can be left out.
    pub minimal: bool,
    /// Its text.
    pub text: String,
    /// The scenario's names of nodes, each with the node that it stands for.
    pub nodes: Vec<(String, String)>,
    /// If a stage is missing, what happened in its place.
    pub instead: Vec<Instead>,
    /// How many random continuations `instead` comes from.
    pub continuations: u64,
    /// The file with one of them that has failed, as it is shown.
    pub failing: Option<String>,
}

/// What a schedule is to reach.
#[derive(Clone, Copy)]
pub(crate) enum Aim<'a> {
    Goal(&'a str),
    /// This [height](Matcher::height) of the world's scenario.
    Stages(usize),
}

/// An execution that reaches its aim, and how to shorten it.
pub(crate) struct Reaching<'a> {
    pub(crate) aim: Aim<'a>,
    pub(crate) seed: u64,
    pub(crate) choices: &'a [Choice],
    pub(crate) budget: Budget,
}

/// The result of [`Reaching::shorten`].
pub(crate) struct Shortened {
    pub(crate) run: Box<dyn Run>,
    pub(crate) minimized: Minimized,
    /// The watch under which it reaches the aim.
    watch: Watch,
}

impl Reaching<'_> {
    /// `None` if the choices do not reach the aim again.
    pub(crate) fn shorten(&self, run: Box<dyn Run>, goes_on: &mut ShouldContinue<'_>) -> Option<Shortened> {
        let mut goal_run = GoalRun { run, aim: self.aim, before: 0, hides_failure: false };
        let fingerprint = Fingerprint::of(&reached());
        let keys = matches!(self.aim, Aim::Stages(_));
        // Prefer a schedule that passes. Run the model only if the aim needs it.
        let modes = [(false, false), (false, true), (true, false), (true, true)];
        let (minimized, watch) = modes.into_iter().find_map(|(hides_failure, model)| {
            goal_run.hides_failure = hides_failure;
            let watch = Watch { model, keys, ..Watch::default() };
            let minimized =
                minimize(&mut goal_run, self.seed, watch, self.choices, fingerprint, self.budget, goes_on);
            Some((minimized?, watch))
        })?;
        Some(Shortened { run: goal_run.run, minimized, watch })
    }
}

impl Shortened {
    /// A comment beside each step that matches a stage, and the nodes that the scenario's names stand for.
    pub(crate) fn stages(&mut self, scenario: &Scenario, seed: u64) -> (Vec<Comment>, Vec<(String, String)>) {
        let mode = Mode { seed, watch: self.watch, if_disabled: IfDisabled::Skip };
        let mut history = History(Vec::new());
        let run = &mut *self.run;
        let choices = &self.minimized.choices;
        execute(run, mode, choices, None, &mut history, &mut Report::default(), &mut Execution::default());
        let comment = |(stage, step): (usize, usize)| {
            let place = if step == 0 { CommentPlace::OwnLine } else { CommentPlace::SameLine };
            let text = scenario.text(stage).replace(char::is_control, " ");
            Comment { after: step, place, text: format!("# {STAGE} {}: {text:.200}", stage + 1) }
        };
        let bindings = run.enabled().scenario().map_or_default(|matcher| matcher.bindings());
        let named = |(name, node): (&str, _)| (name.to_owned(), run.vocabulary().numbering.name(node));
        (
            Matcher::places(&history.0).into_iter().enumerate().map(comment).collect(),
            bindings.into_iter().map(named).collect(),
        )
    }
}

/// The matcher after each step, from the start of the nodes on.
struct History(Vec<Matcher>);

impl Watcher for History {
    fn on_step(&mut self, number: u32, run: &dyn Run, _: &Report) {
        if let Some(matcher) = run.enabled().scenario() {
            self.0.resize(number as usize + 1, matcher.clone());
        }
    }
}

impl Witness {
    /// Minimizes an execution and writes it to the run directory. `None` if it does not reach its aim again.
    /// `is_declared` says whether `regress` can look the scenario up by its name.
    pub(crate) fn save(
        saver: &Saver<'_>,
        reaching: &Reaching<'_>,
        faults: FaultProfile,
        is_declared: bool,
        goes_on: &mut dyn FnMut() -> bool,
    ) -> Result<Option<Self>, Error> {
        let mut origin = saver.own_origin(Expectation::None)?;
        let Some(mut shortened) = reaching.shorten(origin.open()?, &mut |_| goes_on()) else {
            return Ok(None);
        };
        let scenario = saver.target.watched();
        let is_short = match (reaching.aim, scenario) {
            (Aim::Stages(height), Some(it)) => it.matched_at(height) < it.stages(),
            _ => false,
        };
        let heading = match (reaching.aim, scenario) {
            (Aim::Goal(goal), _) => format!("# reaches the goal `{goal}`"),
            (_, Some(Scenario { name, .. })) if !is_short && is_declared => {
                format!("# {SCENARIO} {name}")
            }
            (Aim::Stages(height), _) => {
                let (count, name) = scenario.map_or((0, ""), |it| (it.matched_at(height), &it.name));
                format!("# matches {count} stages of `{name}`")
            }
        };
        origin.comments.push(Comment { after: 0, place: CommentPlace::OwnLine, text: heading });
        let (comments, nodes) = scenario.map_or_default(|it| shortened.stages(it, saver.seed));
        origin.comments.extend(comments);
        let Shortened { mut run, minimized: Minimized { choices, minimal, .. }, watch } = shortened;
        let text = recorded(origin, saver, &mut *run, &choices);
        let file = if is_short { FURTHEST } else { FILE };
        write(&saver.folder.path.join(file), &text)?;
        // A resumed campaign may have come further.
        if !is_short {
            let _ = std::fs::remove_file(saver.folder.path.join(FURTHEST));
        }
        let furthest = Furthest { seed: saver.seed, watch, choices: &choices, faults };
        let Continued { instead, continuations, failing } =
            if is_short { furthest.continued(&mut *run, goes_on) } else { Continued::default() };
        if let Some(choices) = &failing {
            let text = recorded(saver.own_origin(Expectation::None)?, saver, &mut *run, choices);
            write(&saver.folder.path.join(FAILING), &text)?;
        }
        let failing = failing.map(|_| saver.folder.shown.join(FAILING).display().to_string());
        let path = saver.folder.shown.join(file).display().to_string();
        Ok(Some(Self { path, steps: choices.len(), minimal, text, nodes, instead, continuations, failing }))
    }
}

/// The text of a schedule, whose header records what a replay shows.
fn recorded(mut origin: Origin<'_>, saver: &Saver<'_>, run: &mut dyn Run, choices: &[Choice]) -> String {
    let schedule = Schedule { choices: choices.to_vec(), tail: None };
    let replay = replay_recorded(run, saver.seed, &schedule, None, false, &mut |_, _| {});
    let failed = replay.violation.as_ref().filter(|violation| observe::error_of(violation).is_none());
    origin.header.expect = failed.map_or(Expectation::Pass, |violation| {
        schedules::expects(&violation.property, Fingerprint::of(violation))
    });
    origin.header.trace_hash = saver.target.recorded_of(run, &replay.trace_hash);
    origin.text(run, choices)
}

fn reached() -> Violation {
    Violation::new("goal", "reached", "")
}

/// A run that fails when it reaches its aim, since the minimizer shortens failures.
struct GoalRun<'a> {
    run: Box<dyn Run>,
    aim: Aim<'a>,
    /// How many earlier executions reached the goal.
    before: u64,
    /// Whether the aim counts in a step that fails.
    hides_failure: bool,
}

impl GoalRun<'_> {
    fn check_goal(&self, report: &mut Report) {
        let counts = report.violation.is_none() || self.hides_failure;
        let is_reached =
            || match self.aim {
                Aim::Goal(goal) => times_reached(&*self.run, goal) > self.before,
                Aim::Stages(height) => self.run.enabled().scenario().is_some_and(|it| {
                    it.height() >= height && it.matched() >= it.scenario().matched_at(height)
                }),
            };
        if counts && is_reached() {
            report.violation = Some(reached());
        }
    }
}

impl Run for GoalRun<'_> {
    misrule_world::forward_run!(run);

    fn reset(&mut self, seed: u64, watch: Watch, report: &mut Report) {
        if let Aim::Goal(goal) = self.aim {
            self.before = times_reached(&*self.run, goal);
        }
        self.run.reset(seed, watch, report);
        self.check_goal(report);
    }

    fn step(&mut self, choice: Choice, report: &mut Report) {
        self.run.step(choice, report);
        if report.effect == Effect::Applied {
            self.check_goal(report);
        }
    }

    fn save(&self) -> Option<Snapshot> {
        None
    }

    fn restore(&mut self, _snapshot: &Snapshot, _watch: Watch) -> bool {
        false
    }

    fn recover(&mut self, core: u32, report: &mut Report) {
        self.run.recover(core, report);
        self.check_goal(report);
    }
}
