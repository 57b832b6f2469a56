//! Workers compute successors ahead of the search. A worker may not yet know that a state was visited, which
//! only costs time.

use super::expand::{Expander, Sink, Status, Successor};
use super::pool::{Pool, with_pool};
use super::results::{Explored, Limits, Watch};
use super::search::{Search, Seen, Waiting};
use super::storage::Packed;
use crate::error::Fallible;
use crate::eval::Cover;
use crate::spec::Spec;
use crate::temporal::Letter;
use rustc_hash::FxHashSet;

/// The maximum and the minimum number of states in a job.
const MAX_JOB: usize = 256;
const MIN_JOB: usize = 8;
/// Once a worker holds this many successors, it leaves the rest of its job to the main thread, which can stop
/// at the search's limits.
const MAX_SUCCESSORS: usize = 1 << 16;

type Bytes = Box<[u8]>;
type Job = Vec<Waiting<Bytes>>;

/// The result of a job.
struct Done {
    job: Job,
    successors: Vec<Successor<Bytes>>,
    /// For each state that the worker finished, the number of successors and the result of the expansion.
    expansions: Vec<(usize, Fallible<Vec<Letter>>)>,
}

struct Collector<'a> {
    seen: &'a Seen,
    met: FxHashSet<u128>,
    successors: Vec<Successor<Bytes>>,
}

impl Sink<Bytes> for Collector<'_> {
    fn status(&mut self, digest: u128) -> Status {
        match self.seen.get(digest) {
            Some(number) => Status::Known(number),
            None if self.met.insert(digest) => Status::Fresh(digest),
            None => Status::Met(digest),
        }
    }

    fn take(&mut self, successor: Successor<Bytes>) -> bool {
        self.successors.push(successor);
        self.successors.len() == MAX_SUCCESSORS
    }
}

fn work(expander: &mut Expander<'_, Packed>, seen: &Seen, job: Job) -> Done {
    let mut collector = Collector { seen, met: FxHashSet::default(), successors: Vec::new() };
    let mut expansions = Vec::with_capacity(job.len());
    for state in &job {
        let before = collector.successors.len();
        let letters = expander.expand(&state.state, state.expansion(), &mut collector);
        if collector.successors.len() == MAX_SUCCESSORS {
            break;
        }
        expansions.push((collector.successors.len() - before, letters));
    }
    Done { job, successors: collector.successors, expansions }
}

fn merge(search: &mut Search<'_, Bytes>, expander: &mut Expander<'_, Packed>, done: Done) {
    let mut successors = done.successors.into_iter();
    let mut expansions = done.expansions.into_iter();
    for state in &done.job {
        if search.has_ended() {
            return;
        }
        let Some((count, letters)) = expansions.next() else {
            search.expand(expander, state);
            continue;
        };
        search.open(state);
        successors.by_ref().take(count).any(|successor| search.take(successor));
        search.close(state.number, letters);
    }
}

/// Expands states on this thread while there are too few to share.
fn while_narrow(search: &mut Search<'_, Bytes>, expander: &mut Expander<'_, Packed>) {
    while !search.has_ended()
        && search.queue.len() < MIN_JOB
        && let Some(state) = search.queue.pop_front()
    {
        search.expand(expander, &state);
    }
}

fn coordinate(
    search: &mut Search<'_, Bytes>,
    expander: &mut Expander<'_, Packed>,
    pool: &mut Pool<Job, Done>,
    workers: usize,
) {
    loop {
        if pool.is_idle() {
            while_narrow(search, expander);
        }
        if search.has_ended() || pool.is_idle() && search.queue.is_empty() {
            return;
        }
        let size = (search.queue.len() / workers).clamp(MIN_JOB, MAX_JOB);
        while pool.has_room() && search.queue.len() >= size {
            pool.send(search.queue.drain(..size).collect());
        }
        let Some(done) = pool.receive() else { return };
        merge(search, expander, done);
    }
}

pub(super) fn run(spec: &Spec, limits: &Limits, cover: &Cover, watch: Watch<'_>) -> Fallible<Explored> {
    let seen = Seen::default();
    let mut search = Search::new(spec, limits, &seen, &mut *watch);
    let mut expander = Expander::<Packed>::new(spec, cover, spec.liveness(limits)?)?;
    search.start(&mut expander);
    while_narrow(&mut search, &mut expander);
    if !search.has_ended() && !search.queue.is_empty() {
        with_pool(
            spec,
            limits.workers,
            |spec, jobs| {
                let mut expander = Expander::new(spec, cover, spec.liveness(limits)?)?;
                jobs.serve(|job| work(&mut expander, &seen, job));
                Ok(())
            },
            |pool| coordinate(&mut search, &mut expander, pool, limits.workers),
        )?;
    }
    search.finish(expander.liveness)
}
