//! Minimizing in this process: tells on the terminal how far it is, and says when its best schedule is worth
//! a file.

use misrule_engine::{Attempts, Budget, Failure};
use misrule_files::failures::{Saved, Saver};
use misrule_files::folder::{AS_FOUND, MINIMIZED, Name};
use misrule_host::brake::{Brake, MINIMIZE_FOR};
use misrule_host::clock::Stopwatch;
use misrule_host::exit::Error;
use misrule_host::interrupt;
use misrule_host::session::Session;
use misrule_report::terminal::grouped;
use misrule_world::{Choice, Run, Violation};
use std::time::Duration;

/// Between two progress lines on a terminal, where the line is rewritten, and between two files.
const EVERY: Duration = Duration::from_millis(500);
/// Between two progress lines elsewhere.
const LINE_EVERY: Duration = Duration::from_secs(10);

/// A minimization that goes on.
pub struct Minimizing {
    property: String,
    steps_found: usize,
    /// The length of the schedule that was returned last.
    steps_kept: usize,
    stopwatch: Stopwatch,
    next: Duration,
    next_line: Duration,
    quiet: bool,
}

impl Minimizing {
    /// A minimization that begins now, of a failure with so many steps.
    pub fn new(violation: &Violation, steps: usize, quiet: bool) -> Self {
        Self {
            property: violation.property.clone(),
            steps_found: steps,
            steps_kept: steps,
            stopwatch: Stopwatch::start(),
            next: EVERY,
            next_line: LINE_EVERY,
            quiet,
        }
    }

    /// Tells of an attempt now and then. Returns the best schedule when it is shorter than the one before.
    pub fn tell(&mut self, session: &mut Session<'_>, attempts: &Attempts<'_>) -> Option<Vec<Choice>> {
        let elapsed = self.stopwatch.elapsed();
        if elapsed < self.next {
            return None;
        }
        self.next = elapsed + EVERY;
        let line = format!(
            "minimizing {}: {} -> {} steps, {} executions, {} s; Ctrl-C keeps the best so far",
            self.property,
            grouped(self.steps_found as u64),
            grouped(attempts.steps() as u64),
            grouped(attempts.executions),
            elapsed.as_secs()
        );
        // Progress is a service: that nobody can read it is no reason to stop.
        if session.rewrite && !self.quiet {
            let _ = session.err.rewrite(&line);
        } else if !self.quiet && elapsed >= self.next_line {
            self.next_line = elapsed + LINE_EVERY;
            let _ = writeln!(session.err, "{line}");
        }
        (attempts.steps() < self.steps_kept).then(|| {
            self.steps_kept = attempts.steps();
            attempts.choices()
        })
    }

    /// Removes the progress line.
    pub fn end(self, session: &mut Session<'_>) {
        if session.rewrite && !self.quiet {
            let _ = session.err.rewrite("");
        }
    }
}

/// Minimizes a failure in this process, and saves it with this number. Ctrl-C ends the minimizing.
pub fn examine(
    saver: &Saver<'_>,
    session: &mut Session<'_>,
    quiet: bool,
    run: &mut dyn Run,
    number: usize,
    violation: &Violation,
    choices: &[Choice],
) -> Result<Saved, Error> {
    // The process may be killed while it minimizes.
    saver.keep(violation, choices, AS_FOUND)?;
    let mut minimizing = Minimizing::new(violation, choices.len(), quiet);
    let mut trouble = None;
    let brake = Brake::for_processes(saver.target, MINIMIZE_FOR);
    let mut goes_on = |attempts: &Attempts<'_>| {
        if let Some(better) = minimizing.tell(session, attempts) {
            trouble = saver.keep(violation, &better, MINIMIZED).err();
        }
        trouble.is_none() && !interrupt::requested() && !brake.is_pulled()
    };
    let found = choices.to_vec();
    let failure =
        Failure::examine(run, saver.seed, violation.clone(), found, Budget::default(), &mut goes_on);
    minimizing.end(session);

    let brake = Brake::for_processes(saver.target, Duration::MAX);
    let slot = saver.slot(&Name::new(number, violation));
    let mut saved = saver.save(&failure, slot, &brake)?;
    if let Some(error) = trouble.or(saved.problem.take().map(Error::Write)) {
        return Err(error);
    }
    saver.discard(violation);
    Ok(saved)
}
