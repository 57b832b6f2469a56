//! Spreads file jobs over workers. A worker may die of one job, and the others go on.

use super::{Answer, Event, FileJob, Order, Outcome, Pool};
use crate::options::Limits;
use misrule_host::clock::Stopwatch;
use misrule_host::exit::Error;
use misrule_host::interrupt;
use misrule_host::session::Session;
use misrule_world::Violation;
use std::collections::BTreeMap;

/// Takes the position of a job, its outcome or how its worker died, and the seconds that it took.
pub(crate) type Take<'a> = dyn FnMut(usize, Result<Outcome, Violation>, f64) -> Result<(), Error> + 'a;

/// Does one job for each entry of `has_processes`, in any order; fewer after Ctrl-C.
pub(crate) fn run_file_jobs(
    session: &Session<'_>,
    limits: Limits,
    has_processes: &[bool],
    job: &dyn Fn(usize) -> FileJob,
    take: &mut Take<'_>,
) -> Result<(), Error> {
    let count = has_processes.len();
    let Some(mut pool) = Pool::new(session, limits.workers(session).min(count), limits, None) else {
        return run_here(session, count, job, take);
    };
    interrupt::install();
    // Nodes that are processes come first: a worker limits its memory once it runs other code under test.
    let mut order: Vec<usize> = (0..count).collect();
    order.sort_by_key(|at| !has_processes[*at]);
    let mut waiting = order.into_iter();
    let mut running = BTreeMap::new();
    let mut done = 0;
    while done < count && !interrupt::requested() {
        while let Some(worker) = pool.idle()
            && let Some(at) = waiting.next()
        {
            running.insert(worker, (at, Stopwatch::start()));
            pool.expect_processes(worker, has_processes[at]);
            pool.start(worker, &Order::FileJob { job: job(at).into(), has_processes: has_processes[at] })?;
        }
        let Some((worker, event)) = pool.next()? else { continue };
        let outcome = match event {
            Event::Progress(_) => continue,
            Event::Answer(Answer::FileJob(outcome)) => Ok(outcome.map_err(Error::Write)?),
            Event::Died(violation) => Err(violation),
            Event::Answer(_) | Event::Lost => {
                return Err(Error::Internal("a job has no result".to_owned()));
            }
        };
        let (at, since) = running[&worker];
        take(at, outcome, since.elapsed().as_secs_f64())?;
        done += 1;
    }
    Ok(())
}

/// Does the jobs in this process, in their order.
fn run_here(
    session: &Session<'_>,
    count: usize,
    job: &dyn Fn(usize) -> FileJob,
    take: &mut Take<'_>,
) -> Result<(), Error> {
    let mut opened = None;
    for at in (0..count).take_while(|_| !interrupt::requested()) {
        let since = Stopwatch::start();
        let outcome = job(at).run(session, &mut opened, &mut || ()).map_err(Error::Write)?;
        take(at, Ok(outcome), since.elapsed().as_secs_f64())?;
    }
    Ok(())
}
