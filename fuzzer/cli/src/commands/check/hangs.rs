//! Ends `check` if a step of the target never returns, and says which one.

use super::{Arguments, word};
use crate::exit::FOUND;
use crate::session::{Session, plain};
use misrule_world::cancel::{self, Check};
use misrule_world::text::choice_line;
use misrule_world::{Choice, Effect, Report, Run, Snapshot, Target, Vocabulary, Watch};
use serde_json::json;
use std::io::{self, Write};
use std::rc::Rc;
use std::sync::mpsc::{self, RecvTimeoutError, Sender};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

/// The watchdog counts its polls and reads no clock, so time in which the process is suspended does not
/// count.
const POLL_EVERY: Duration = Duration::from_millis(50);

/// How the fresh process marks its report on standard error.
const MARK: &str = "a step hangs:\n";

/// How many steps a report shows before the step that hangs.
const SHOWN: usize = 10;

/// The execution that runs.
#[derive(Default)]
struct Running {
    vocabulary: Vocabulary,
    /// Its choices, up to the one that runs.
    choices: Vec<Choice>,
    /// How many of the watchdog's polls fell into the current step; `None` between steps.
    polls: Option<u32>,
}

#[derive(Clone, Default)]
struct Shared(Arc<Mutex<Running>>);

impl Shared {
    fn lock(&self) -> MutexGuard<'_, Running> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// A watchdog for steps that never return. Dropping it ends its thread.
pub(super) struct HangWatchdog {
    running: Shared,
    _watching: Sender<()>,
}

impl HangWatchdog {
    /// Starts the watchdog, except in a test, whose process it must not end, and for nodes that are
    /// processes, which have their own time limit.
    pub(super) fn watch(arguments: &Arguments, session: &Session<'_>, target: &Target) -> Self {
        let (running, (watching, dropped)) = (Shared::default(), mpsc::channel());
        let shared = running.clone();
        let name = target.name;
        let Arguments { hang_after, json, fresh, .. } = *arguments;
        let watch = move || {
            while dropped.recv_timeout(POLL_EVERY) == Err(RecvTimeoutError::Timeout) {
                let mut running = shared.lock();
                running.polls = running.polls.map(|polls| polls + 1);
                if running.polls.is_some_and(|polls| POLL_EVERY * polls > hang_after) {
                    let report = running.report(name, hang_after, json);
                    if fresh.is_some() {
                        let _ = write!(io::stderr(), "{MARK}{report}");
                    }
                    exit(&report);
                }
            }
        };
        if session.program.is_some() && !target.capabilities().starts_programs {
            // Without the thread, the check still runs.
            let _ = std::thread::Builder::new().spawn(watch);
        }
        Self { running, _watching: watching }
    }

    /// Wraps the target, so that the watchdog sees its steps.
    pub(super) fn watched(&self, target: &Target) -> Target {
        let running = self.running.clone();
        target.wrapped(move |run| {
            running.lock().vocabulary.clone_from(run.vocabulary());
            let shared = running.clone();
            let heartbeat = Rc::new(move || {
                shared.lock().polls = Some(0);
                false
            });
            Ok(Box::new(Watched { run, running: running.clone(), heartbeat }))
        })
    }
}

/// Extracts the report of a hang from a fresh process's standard error.
pub(super) fn report_in(errors: &str) -> Option<&str> {
    errors.split_once(MARK).map(|(_, report)| report)
}

/// Prints the report, and ends the process as a failure does.
pub(super) fn exit(report: &str) -> ! {
    let _ = writeln!(io::stdout(), "{}", plain(report.trim_end()));
    std::process::exit(FOUND.into())
}

impl Running {
    fn report(&self, target: &str, hang_after: Duration, is_json: bool) -> String {
        let lines: Vec<String> = self.choices.iter().map(|it| choice_line(&self.vocabulary, *it)).collect();
        let step = lines.len();
        if is_json {
            let hang = json!({ "step": step, "choices": lines });
            return format!("{:#}", json!({ "target": target, "verdict": "fail", "hang": hang }));
        }
        let what =
            lines.last().map_or_else(|| "the start".to_owned(), |line| format!("step {step} (`{line}`)"));
        let seconds = hang_after.as_secs_f64();
        let mut out = vec![format!("FAILED  execution-ends: {what} has not ended after {seconds} s\n")];
        let numbered = (1..).zip(&lines).skip(step.saturating_sub(SHOWN + 1));
        out.extend(numbered.map(|(number, line): (u32, _)| format!("{number:>6}  {line}")));
        out.push(
            "\nA node loops or blocks. `fuzz` saves a schedule that hangs; for slow steps, raise \
             --hang-after."
                .to_owned(),
        );
        out.push(format!("target={} verdict=fail property=execution-ends step={step}", word(target)));
        out.join("\n")
    }
}

struct Watched {
    run: Box<dyn Run>,
    running: Shared,
    /// A checker calls this during a long search, so that the search does not count as a hang.
    heartbeat: Check,
}

impl Run for Watched {
    misrule_world::forward_run!(run);

    fn reset(&mut self, seed: u64, watch: Watch, report: &mut Report) {
        let mut running = self.running.lock();
        running.choices.clear();
        running.polls = Some(0);
        drop(running);
        self.run.reset(seed, watch, report);
        self.running.lock().polls = None;
    }

    fn step(&mut self, choice: Choice, report: &mut Report) {
        let mut running = self.running.lock();
        running.choices.push(choice);
        running.polls = Some(0);
        drop(running);
        cancel::during(&self.heartbeat, || self.run.step(choice, report));
        let mut running = self.running.lock();
        running.polls = None;
        if report.effect != Effect::Applied {
            running.choices.pop();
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
    }
}
