//! Breadth-first search. Successors are processed in the order of their parents, whichever thread computed
//! them.

use super::behavior::{Origin, Origins};
use super::expand::{Expander, Expansion, Fault, Sink, Status, Successor};
use super::results::{Broken, Explored, Limits, Unchecked, Watch};
use super::storage::{Live, Storage};
use crate::error::Fallible;
use crate::eval::Cover;
use crate::runtime::Progress;
use crate::spec::Spec;
use crate::temporal::{Graph, Letter, Liveness, Part};
use crate::value::State;
use rustc_hash::FxHashMap;
use std::collections::VecDeque;
use std::rc::Rc;
use std::sync::{PoisonError, RwLock};

/// The number of states between calls to the progress callback.
const POLL_EVERY: u32 = 64;
/// Sharding reduces lock contention, and the peak memory when a table grows.
const SHARDS: usize = 256;

/// The number of each state, by its digest.
pub(super) struct Seen(Vec<RwLock<FxHashMap<[u32; 4], u32>>>);

impl Default for Seen {
    fn default() -> Self {
        Self((0..SHARDS).map(|_| RwLock::default()).collect())
    }
}

impl Seen {
    /// Splits a digest into 32-bit words, because a `u128` would pad each entry from 20 bytes to 32.
    fn key(digest: u128) -> [u32; 4] {
        [0, 32, 64, 96].map(|shift| (digest >> shift) as u32)
    }

    pub(super) fn get(&self, digest: u128) -> Option<u32> {
        let shard = self.0[digest as usize % SHARDS].read().unwrap_or_else(PoisonError::into_inner);
        shard.get(&Self::key(digest)).copied()
    }

    fn insert(&self, digest: u128, number: u32) {
        self.0[digest as usize % SHARDS]
            .write()
            .unwrap_or_else(PoisonError::into_inner)
            .insert(Self::key(digest), number);
    }
}

/// A state whose successors are still to be computed.
pub(super) struct Waiting<I> {
    pub state: I,
    pub number: u32,
    pub level: u32,
}

impl<I> Waiting<I> {
    pub(super) fn expansion(&self) -> Expansion {
        Expansion { level: self.level, purpose: self.number.into() }
    }
}

/// Why a search has ended before its queue was empty.
enum End {
    /// A fault, with the origin of its state if there is a state yet.
    Fault(Fault, Option<Origin>),
    Limit,
    Exit,
}

pub(super) struct Search<'a, I> {
    spec: &'a Spec,
    limits: &'a Limits,
    seen: &'a Seen,
    watch: Watch<'a>,
    origins: Origins,
    pub queue: VecDeque<Waiting<I>>,
    progress: Progress,
    taken: Vec<u64>,
    graph: Graph,
    /// The origin of the successor that was taken last.
    last: Origin,
    /// The level of the state whose successors are taken.
    level: u32,
    /// For each successor within the constraints, its state number and its number among the successors.
    inside: Vec<(u32, u32)>,
    end: Option<End>,
    /// Set if states must be kept for a counterexample.
    keeps: Option<fn(&I) -> State>,
}

impl<I> Sink<I> for Search<'_, I> {
    fn status(&mut self, digest: u128) -> Status {
        self.seen.get(digest).map_or(Status::Fresh(digest), Status::Known)
    }

    fn take(&mut self, Successor { labels, status, state, mut of_state, of_step }: Successor<I>) -> bool {
        self.last.successor += 1;
        self.progress.generated += 1;
        labels.iter().for_each(|label| self.taken[label] += 1);
        if let Some((keep, state)) = self.keeps.zip(state.as_ref()) {
            self.origins.keep(self.last, keep(state));
        }
        let known = match status {
            Status::Outside => None,
            Status::Known(number) => Some(number),
            Status::Met(digest) | Status::Fresh(digest) => self.seen.get(digest),
        };
        if let Some(number) = known {
            of_state = None;
            self.inside.push((number, self.last.successor));
        } else if let (Status::Fresh(digest), Some(state)) = (status, state) {
            self.add(digest, state);
        }
        if let (Some(fault), None) = (of_state.or(of_step), &self.end) {
            self.end = Some(End::Fault(*fault, Some(self.last)));
        }
        self.spec.report(self.progress);
        self.has_ended()
    }
}

impl<'a, I> Search<'a, I> {
    pub(super) fn new(spec: &'a Spec, limits: &'a Limits, seen: &'a Seen, watch: Watch<'a>) -> Self {
        Self {
            spec,
            limits,
            seen,
            watch,
            origins: Origins::default(),
            queue: VecDeque::new(),
            progress: Progress::default(),
            taken: vec![0; spec.labels().len()],
            graph: Graph::default(),
            last: Origin::before(None),
            level: 0,
            inside: Vec::new(),
            end: None,
            keeps: None,
        }
    }

    pub(super) fn has_ended(&self) -> bool {
        self.end.is_some()
    }

    fn add(&mut self, digest: u128, state: I) {
        let number = self.progress.states as u32;
        // There may be more initial states than memory.
        if self.progress.states == self.limits.max_states || self.level == 0 && !self.may_continue(number + 1)
        {
            self.end = Some(End::Limit);
            return;
        }
        self.seen.insert(digest, number);
        self.origins.push(self.last);
        self.inside.push((number, self.last.successor));
        self.queue.push_back(Waiting { state, number, level: self.level + 1 });
        self.progress.states += 1;
        self.progress.queue += 1;
        self.progress.initial += u64::from(self.level == 0);
        self.progress.depth = u64::from(self.level + 1);
    }

    fn may_continue(&mut self, count: u32) -> bool {
        !count.is_multiple_of(POLL_EVERY) || (self.watch)(&self.progress)
    }

    pub(super) fn start<S: Storage<Item = I>>(&mut self, expander: &mut Expander<'_, S>) {
        if let Err(problem) = expander.initial(self) {
            self.end = Some(End::Fault(Fault::Problem(problem), None));
        }
    }

    /// Starts to receive the successors of `state`.
    pub(super) fn open(&mut self, state: &Waiting<I>) {
        self.last = Origin::before(Some(state.number));
        self.level = state.level;
        self.inside.clear();
        self.progress.queue -= 1;
        self.spec.report(self.progress);
    }

    /// Finishes a state after all its successors were received. `letters` is the result of its expansion.
    pub(super) fn close(&mut self, number: u32, letters: Fallible<Vec<Letter>>) {
        let origin = Some(self.origins.of(number));
        self.end = match letters {
            _ if self.has_ended() => return,
            Err(problem) => Some(End::Fault(Fault::Problem(problem), origin)),
            Ok(_) if self.last.successor == 0 && self.limits.deadlock => {
                Some(End::Fault(Fault::Broken(Broken::Deadlock), origin))
            }
            Ok(letters) => {
                if !letters.is_empty() {
                    self.graph.add(&self.inside, letters);
                }
                if self.spec.exits() {
                    Some(End::Exit)
                } else {
                    (!self.may_continue(number + 1)).then_some(End::Limit)
                }
            }
        };
    }

    pub(super) fn expand<S: Storage<Item = I>>(
        &mut self,
        expander: &mut Expander<'_, S>,
        state: &Waiting<I>,
    ) {
        self.open(state);
        let letters = expander.expand(&state.state, state.expansion(), self);
        self.close(state.number, letters);
    }

    /// Checks liveness and postconditions, and reconstructs the counterexample.
    pub(super) fn finish(mut self, mut liveness: Liveness) -> Fallible<Explored> {
        let spec = self.spec;
        let Progress { states, initial, generated, .. } = self.progress;
        let mut found = Explored {
            states,
            initial,
            generated,
            depth: self.level.into(),
            complete: self.end.is_none(),
            exited: matches!(self.end, Some(End::Exit)),
            taken: self.taken,
            ..Explored::default()
        };
        self.queue = VecDeque::new();
        if let Some(End::Fault(fault, origin)) = self.end {
            let broken = match (spec.broken(fault), origin) {
                (Err(problem), Some(origin)) if spec.has_recordings() => {
                    return Err(self.origins.at_line(spec, problem, origin));
                }
                (broken, _) => broken?,
            };
            found.counterexample = Some(self.origins.counterexample_to(spec, broken, origin)?);
            return Ok(found);
        }
        // Check even after an incomplete search: a cycle in part of the graph is a real cycle.
        let lasso = liveness.violation(&self.graph, initial as u32, &mut || (self.watch)(&self.progress));
        let config = spec.config();
        let is_constrained = !config.constraints.is_empty() || !config.action_constraints.is_empty();
        found.is_vacuous = found.complete
            && is_constrained
            && lasso.is_none()
            && liveness.is_vacuous(&self.graph, initial as u32, &mut || (self.watch)(&self.progress));
        for Part { name, formula } in liveness.unchecked {
            if found.unchecked.iter().all(|known| known.name != name) {
                found.unchecked.push(Unchecked { name, why: spec.locate(&formula).to_string() });
            }
        }
        if let Some(Part { name, formula }) = lasso {
            found.counterexample =
                Some(self.origins.lasso_counterexample(spec, Broken::Property(name), &formula)?);
        } else if (found.complete || found.exited)
            && let Some(broken) = spec.broken_postcondition()?
        {
            // The last state is one of the deepest, so it shows how far the trace was matched.
            let last = (states as u32).checked_sub(1).filter(|_| spec.has_recordings());
            let origin = last.map(|number| self.origins.of(number));
            found.counterexample = Some(self.origins.counterexample_to(spec, broken, origin)?);
        }
        Ok(found)
    }
}

/// Runs the search on the current thread.
pub(super) fn run(spec: &Spec, limits: &Limits, cover: &Cover, watch: Watch<'_>) -> Fallible<Explored> {
    let seen = Seen::default();
    let mut search = Search::new(spec, limits, &seen, &mut *watch);
    let mut expander = Expander::<Live>::new(spec, cover, spec.liveness(limits)?)?;
    let (init, next) = spec.behavior()?;
    // Such steps cannot be computed a second time.
    if spec.analysis.of(init).order || spec.analysis.of(next).order {
        search.keeps = Some(Rc::clone);
    }
    search.start(&mut expander);
    while !search.has_ended()
        && let Some(state) = search.queue.pop_front()
    {
        search.expand(&mut expander, &state);
    }
    search.finish(expander.liveness)
}
