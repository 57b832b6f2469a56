//! Minimizes a schedule that ends its process. Each attempt runs in a worker, which records its choices in a
//! journal.

use crate::options::Limits;
use crate::workers::{Event, Order, Pool, read_journal};
use misrule_engine::{Attempts, Budget, Fingerprint, Minimized, minimize_with};
use misrule_files::schedules::Loaded;
use misrule_files::spec::Spec;
use misrule_host::exit::Error;
use misrule_host::interrupt;
use misrule_host::session::Session;
use misrule_world::{Choice, ScheduleFile, text};
use std::cell::Cell;
use std::path::Path;

/// Minimizes while `in_time` says so, and passes each better schedule to `save`. Returns `None` if the
/// schedule does not end its process as its header records.
pub fn minimize(
    session: &Session<'_>,
    loaded: &mut Loaded<'_>,
    save: &dyn Fn(&str) -> Result<(), Error>,
    in_time: &dyn Fn() -> bool,
) -> Result<Option<Minimized>, Error> {
    let Some(pool) = Pool::new(session, 1, Limits::default(), None) else { return Ok(None) };
    interrupt::install();
    let directory = tempfile::tempdir()?;
    let vocabulary = loaded.run.vocabulary().clone();
    let goes_on = || in_time() && !interrupt::requested();
    let wanted = loaded.wanted().unwrap_or_default().to_owned();
    let lines = loaded.spec.as_ref().map(Spec::lines);
    let print = |file: &ScheduleFile, choices: &[Choice]| {
        let mut file = file.clone();
        choices.clone_into(&mut file.schedule.choices);
        text::print_with_spec(&file, lines.as_ref(), &vocabulary)
    };
    let spec = loaded.spec.clone();
    let mut worker =
        Attempter { pool, wanted, spec, journal: &directory.path().join("journal"), goes_on: &goes_on };
    let file = &loaded.file;
    let error = Cell::new(None);
    let keep = |choices: &[Choice]| save(&print(file, choices));
    let mut attempt = |choices: &[Choice]| {
        let executed = worker.attempt(print(file, choices));
        executed.unwrap_or_else(|problem| error.replace(Some(problem)).and(None))
    };
    let mut kept = usize::MAX;
    let mut watch = |attempts: &Attempts<'_>| {
        let is_shorter = attempts.executions > 1 && attempts.steps() < kept;
        kept = if is_shorter { attempts.steps() } else { kept };
        let problem = error.take().or_else(|| is_shorter.then(|| keep(&attempts.choices()).err()).flatten());
        let is_fine = problem.is_none();
        error.set(problem);
        is_fine && goes_on()
    };
    let choices = &file.schedule.choices;
    let minimized = minimize_with(&mut *loaded.run, choices, &mut attempt, Budget::default(), &mut watch);
    error.take().map_or(Ok(()), Err)?;
    // The first attempt may have been cut short.
    let unchanged = || {
        (!goes_on()).then(|| Minimized {
            choices: choices.clone(),
            executions: 1,
            minimal: false,
            captured: None,
        })
    };
    let Some(minimized) = minimized.or_else(unchanged) else { return Ok(None) };
    keep(&minimized.choices).map(|()| Some(minimized))
}

/// Runs attempts in a worker.
struct Attempter<'a> {
    pool: Pool,
    /// The fingerprint of the failure to reproduce.
    wanted: String,
    spec: Option<Spec>,
    journal: &'a Path,
    goes_on: &'a dyn Fn() -> bool,
}

impl Attempter<'_> {
    /// The choices that a schedule executed, if they ended its process in the wanted way.
    fn attempt(&mut self, schedule: String) -> Result<Option<Vec<Choice>>, Error> {
        self.pool
            .start(0, &Order::Attempt { schedule, spec: self.spec.clone(), journal: self.journal.into() })?;
        while (self.goes_on)() {
            match self.pool.next()? {
                Some((_, Event::Died(violation)))
                    if Fingerprint::of(&violation).to_string() == self.wanted =>
                {
                    return Ok(read_journal(self.journal).map(|noted| noted.choices));
                }
                Some((_, Event::Progress(_))) | None => {}
                Some(_) => return Ok(None),
            }
        }
        self.pool.abandon(0);
        Ok(None)
    }
}
