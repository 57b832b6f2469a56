//! File jobs: work on one file each, outside a campaign. A worker may die of one, and the others go on.

use super::{Answer, Event, Limits, Order, Pool};
use crate::coverage::{Measure, Measured, Opened};
use crate::regress::{self, Repairing, Tested};
use crate::spec::Spec;
use misrule_host::clock::Stopwatch;
use misrule_host::exit::Error;
use misrule_host::interrupt;
use misrule_host::session::Session;
use misrule_search::Point;
use misrule_world::Violation;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::path::Path;

#[derive(Serialize, Deserialize)]
pub(crate) enum FileJob {
    /// Replay a file and compare it with its header; with `update`, record that it passes now. `spec` replaces its own.
    Replay { file: OsString, update: bool, spec: Option<Spec> },
    /// Repair a file whose replay has shown this.
    Repair { file: OsString, tested: Tested, how: Repairing },
    /// Execute a file of a coverage corpus.
    Measure { how: Measure, file: OsString, keep: Option<BTreeSet<Point>> },
}

/// What a job gives.
#[derive(Serialize, Deserialize)]
pub(crate) enum Outcome {
    Tested(Tested),
    Measured(Result<Measured, String>),
}

impl FileJob {
    /// Does it. `opened` only saves time. `alive` is called after each step or execution.
    pub(super) fn run(
        self,
        session: &Session<'_>,
        opened: &mut Option<Opened>,
        alive: &mut dyn FnMut(),
    ) -> Outcome {
        match self {
            Self::Replay { file, update, spec } => {
                Outcome::Tested(regress::test(session, Path::new(&file), update, spec.as_ref(), alive))
            }
            Self::Repair { file, tested, how } => {
                Outcome::Tested(how.repair(session, Path::new(&file), &tested, alive))
            }
            Self::Measure { how, file, keep } => {
                let measured = how.run(session, Path::new(&file), keep.as_ref(), opened, alive);
                Outcome::Measured(measured.map_err(|error| error.to_string()))
            }
        }
    }
}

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
        let mut opened = None;
        return (0..count).take_while(|_| !interrupt::requested()).try_for_each(|at| {
            let since = Stopwatch::start();
            take(at, Ok(job(at).run(session, &mut opened, &mut || ())), since.elapsed().as_secs_f64())
        });
    };
    interrupt::install();
    // Nodes that are processes come first: a worker limits its memory once it runs other code under test.
    let mut order: Vec<usize> = (0..count).collect();
    order.sort_by_key(|at| !has_processes[*at]);
    let (mut order, mut running, mut done) = (order.into_iter(), BTreeMap::new(), 0);
    while done < count && !interrupt::requested() {
        while let Some(worker) = pool.idle()
            && let Some(at) = order.next()
        {
            running.insert(worker, (at, Stopwatch::start()));
            pool.expect_processes(worker, has_processes[at]);
            pool.start(worker, &Order::FileJob { job: job(at).into(), has_processes: has_processes[at] })?;
        }
        let Some((worker, event)) = pool.next()? else { continue };
        let outcome = match event {
            Event::Progress(_) => continue,
            Event::Answer(Answer::FileJob(outcome)) => Ok(*outcome),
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
