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

/// The watcher counts its looks and reads no clock, so the time in which the process is suspended does not count.
const LOOK_EVERY: Duration = Duration::from_millis(50);

/// How the fresh process marks its report on standard error.
const MARK: &str = "a step hangs:\n";

/// Steps before the one that hangs that a report shows.
const SHOWN: usize = 10;

/// The execution that runs.
#[derive(Default)]
struct Running {
    vocabulary: Vocabulary,
    /// Its choices, up to the one that runs.
    choices: Vec<Choice>,
    /// How often the watcher has seen this step; `None` between steps.
    looks: Option<u32>,
}

#[derive(Clone, Default)]
struct Shared(Arc<Mutex<Running>>);

impl Shared {
    fn lock(&self) -> MutexGuard<'_, Running> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Watches until it is dropped.
pub(super) struct Hangs {
    running: Shared,
    _watching: Sender<()>,
}

impl Hangs {
    /// Starts to watch. A test shares its process, and nodes that are processes have a limit of their own: neither is watched.
    pub(super) fn watch(arguments: &Arguments, session: &Session<'_>, target: &Target) -> Self {
        let (running, (watching, dropped)) = (Shared::default(), mpsc::channel());
        let shared = running.clone();
        let name = target.name;
        let Arguments { hang_after, json, fresh, .. } = *arguments;
        let watch = move || {
            while dropped.recv_timeout(LOOK_EVERY) == Err(RecvTimeoutError::Timeout) {
                let mut running = shared.lock();
                running.looks = running.looks.map(|looks| looks + 1);
                if running.looks.is_some_and(|looks| LOOK_EVERY * looks > hang_after) {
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

    /// The target, whose steps are watched.
    pub(super) fn watched(&self, target: &Target) -> Target {
        let running = self.running.clone();
        target.wrapped(move |run| {
            running.lock().vocabulary.clone_from(run.vocabulary());
            let shared = running.clone();
            let pulse = Rc::new(move || {
                shared.lock().looks = Some(0);
                false
            });
            Ok(Box::new(Watched { run, running: running.clone(), pulse }))
        })
    }
}

/// The report of a hang in what a fresh process wrote to standard error.
pub(super) fn told_in(errors: &str) -> Option<&str> {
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
        out.push("\nA node loops or blocks. `fuzz` saves a schedule that hangs; for slow steps, raise --hang-after.".to_owned());
        out.push(format!("target={} verdict=fail property=execution-ends step={step}", word(target)));
        out.join("\n")
    }
}

struct Watched {
    run: Box<dyn Run>,
    running: Shared,
    /// A checker calls it during a long search, which is no hang.
    pulse: Check,
}

impl Run for Watched {
    misrule_world::forward_run!(run);

    fn reset(&mut self, seed: u64, watch: Watch, report: &mut Report) {
        let mut running = self.running.lock();
        running.choices.clear();
        running.looks = Some(0);
        drop(running);
        self.run.reset(seed, watch, report);
        self.running.lock().looks = None;
    }

    fn step(&mut self, choice: Choice, report: &mut Report) {
        let mut running = self.running.lock();
        running.choices.push(choice);
        running.looks = Some(0);
        drop(running);
        cancel::during(&self.pulse, || self.run.step(choice, report));
        let mut running = self.running.lock();
        running.looks = None;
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
