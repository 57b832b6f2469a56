//! Distributes file jobs over workers. If a job kills its worker, the other jobs continue.

use super::file_job::{Carried, Outcome};
use super::{Answer, Event, Order, Pool, Progress, was_silent};
use crate::corpus::job::{Death, Job, Take};
use crate::options::Limits;
use misrule_host::clock::Stopwatch;
use misrule_host::exit::Error;
use misrule_host::session::Session;
use misrule_host::{interrupt, startup};
use std::collections::BTreeMap;

impl<J: Carried> Job for J {
    type Outcome = J::Outcome;

    fn run_all(
        session: &Session<'_>,
        limits: Limits,
        starts_programs: &[bool],
        job: &dyn Fn(usize) -> Self,
        take: &mut Take<'_, J::Outcome>,
    ) -> Result<(), Error> {
        let count = starts_programs.len();
        let mut take = |at, outcome: Result<Outcome, Death>, since: Stopwatch| {
            let outcome = outcome.map(J::unwrap).transpose();
            let outcome =
                outcome.ok_or_else(|| Error::Internal("a job has another job's result".to_owned()))?;
            take(at, outcome, since.elapsed().as_secs_f64())
        };
        let Some(mut pool) = Pool::new(session, limits.workers(session).min(count), limits, None) else {
            let mut opened = None;
            for at in (0..count).take_while(|_| !interrupt::requested()) {
                let since = Stopwatch::start();
                let outcome = job(at).wrap().run(session, &mut opened, &mut || ()).map_err(Error::Write)?;
                take(at, Ok(outcome), since)?;
            }
            return Ok(());
        };
        interrupt::install();
        // Jobs that start programs come first. Any other job makes its worker set a memory limit, which
        // programs would inherit.
        let mut order: Vec<usize> = (0..count).collect();
        order.sort_by_key(|at| !starts_programs[*at]);
        let mut waiting = order.into_iter();
        let mut running = BTreeMap::new();
        let mut done = 0;
        while done < count && !interrupt::requested() {
            while let Some(worker) = pool.idle()
                && let Some(at) = waiting.next()
            {
                running.insert(worker, (at, Stopwatch::start()));
                let starts_programs = starts_programs[at];
                pool.set_hang_timeout(worker, starts_programs);
                pool.start(worker, &Order::FileJob { job: job(at).wrap().into(), starts_programs })?;
            }
            let Some((worker, event)) = pool.next()? else { continue };
            let outcome = match event {
                Event::Progress(Progress::Starting(note)) if worker == 0 => {
                    startup::print(&note);
                    continue;
                }
                Event::Progress(_) => continue,
                Event::Answer(Answer::FileJob(outcome)) => Ok(outcome.map_err(Error::Write)?),
                Event::Died(violation) => Err(Death { was_silent: was_silent(&violation), violation }),
                Event::Answer(_) | Event::Lost => {
                    return Err(Error::Internal("a job has no result".to_owned()));
                }
            };
            let (at, since) = running[&worker];
            take(at, outcome, since)?;
            done += 1;
        }
        Ok(())
    }
}
