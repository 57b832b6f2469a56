//! Minimizes and saves a schedule that reaches a goal.

use misrule_engine::{Budget, Fingerprint, ShouldContinue, minimize, replay_recorded};
use misrule_files::failures::Saver;
use misrule_files::folder::write;
use misrule_files::schedules;
use misrule_host::exit::Error;
use misrule_search::times_reached;
use misrule_world::{
    Choice, Comment, CommentPlace, Effect, Expectation, Report, Run, Schedule, Snapshot, Violation, Watch,
    observe,
};
use serde::{Deserialize, Serialize};

/// The file in the run directory.
const FILE: &str = "goal.schedule";

/// A saved schedule that reaches the goal of a campaign.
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
}

impl Witness {
    /// Minimizes `choices` and writes them to the run directory. `None` if they do not reach the goal again.
    pub(crate) fn save(
        saver: &Saver<'_>,
        goal: &str,
        choices: &[Choice],
        budget: Budget,
        goes_on: &mut ShouldContinue<'_>,
    ) -> Result<Option<Self>, Error> {
        let mut origin = saver.own_origin(Expectation::None)?;
        let mut goal_run = GoalRun { run: origin.open()?, goal, before: 0, hides_failure: false };
        let fingerprint = Fingerprint::of(&reached(goal));
        // Prefer a schedule that passes. Run the model only if the goal is one of its own.
        let modes = [(false, false), (false, true), (true, false), (true, true)];
        let minimized = modes.into_iter().find_map(|(hides_failure, model)| {
            goal_run.hides_failure = hides_failure;
            let watch = Watch { model, ..Watch::default() };
            minimize(&mut goal_run, saver.seed, watch, choices, fingerprint, budget, goes_on)
        });
        let Some(minimized) = minimized else { return Ok(None) };
        let mut run = goal_run.run;
        let schedule = Schedule { choices: minimized.choices, tail: None };
        let replay = replay_recorded(&mut *run, saver.seed, &schedule, None, false, &mut |_, _| {});
        let failed = replay.violation.as_ref().filter(|violation| observe::error_of(violation).is_none());
        origin.header.expect = failed.map_or(Expectation::Pass, |violation| {
            schedules::expects(&violation.property, Fingerprint::of(violation))
        });
        origin.header.trace_hash = saver.target.recorded_of(&*run, &replay.trace_hash);
        let comment =
            Comment { after: 0, place: CommentPlace::OwnLine, text: format!("# reaches the goal `{goal}`") };
        let choices = schedule.choices;
        origin.comments.push(comment);
        let text = origin.text(&*run, &choices);
        write(&saver.folder.path.join(FILE), &text)?;
        let path = saver.folder.shown.join(FILE).display().to_string();
        Ok(Some(Self { path, steps: choices.len(), minimal: minimized.minimal, text }))
    }
}

fn reached(goal: &str) -> Violation {
    Violation::new("goal", goal, "")
}

/// A run that fails when it reaches a goal, since the minimizer shortens failures.
struct GoalRun<'a> {
    run: Box<dyn Run>,
    goal: &'a str,
    /// How many earlier executions reached it.
    before: u64,
    /// Whether the goal counts in a step that fails.
    hides_failure: bool,
}

impl GoalRun<'_> {
    fn check_goal(&self, report: &mut Report) {
        let counts = report.violation.is_none() || self.hides_failure;
        if counts && times_reached(&*self.run, self.goal) > self.before {
            report.violation = Some(reached(self.goal));
        }
    }
}

impl Run for GoalRun<'_> {
    misrule_world::forward_run!(run);

    fn reset(&mut self, seed: u64, watch: Watch, report: &mut Report) {
        self.before = times_reached(&*self.run, self.goal);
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
