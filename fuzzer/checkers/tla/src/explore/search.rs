//! Breadth-first search. It takes successors in the order of their parents, whoever has computed them.

use super::behavior::{Origin, Origins};
use super::expand::{Expander, Fault, Sink, Standing, Successor, Turn};
use super::results::{Broken, Explored, Limits, Unchecked, Watch};
use super::storage::{Live, Storage};
use crate::error::Fallible;
use crate::eval::Cover;
use crate::spec::Spec;
use crate::surroundings::Progress;
use crate::temporal::{Graph, Letter, Liveness, Part};
use crate::value::State;
use rustc_hash::FxHashMap;
use std::collections::VecDeque;
use std::rc::Rc;
use std::sync::{PoisonError, RwLock};

/// After how many states the caller is asked whether to go on.
const ASK_EVERY: u32 = 64;
/// Small tables keep readers from waiting, and a table that grows from needing much memory at once.
const SHARDS: usize = 256;

/// The number of each state, by its digest.
pub(super) struct Seen(Vec<RwLock<FxHashMap<[u32; 4], u32>>>);

impl Default for Seen {
    fn default() -> Self {
        Self((0..SHARDS).map(|_| RwLock::default()).collect())
    }
}

impl Seen {
    /// In words, since a `u128` would pad each entry from 20 bytes to 32.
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
    pub(super) fn turn(&self) -> Turn {
        Turn { level: self.level, purpose: self.number.into() }
    }
}

/// Why a search has ended before its queue.
enum End {
    /// In the state of this origin; none if there is no state yet.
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
    /// The number of each of them that is within the constraints, and which successor it is.
    inside: Vec<(u32, u32)>,
    end: Option<End>,
    /// Set if states must be kept for a counterexample.
    keeps: Option<fn(&I) -> State>,
}

impl<I> Sink<I> for Search<'_, I> {
    fn standing(&mut self, digest: u128) -> Standing {
        self.seen.get(digest).map_or(Standing::Fresh(digest), Standing::Known)
    }

    fn take(&mut self, Successor { labels, standing, state, mut of_state, of_step }: Successor<I>) -> bool {
        self.last.successor += 1;
        self.progress.generated += 1;
        labels.iter().for_each(|label| self.taken[label] += 1);
        if let Some((keep, state)) = self.keeps.zip(state.as_ref()) {
            self.origins.keep(self.last, keep(state));
        }
        let known = match standing {
            Standing::Outside => None,
            Standing::Known(number) => Some(number),
            Standing::Met(digest) | Standing::Fresh(digest) => self.seen.get(digest),
        };
        if let Some(number) = known {
            of_state = None;
            self.inside.push((number, self.last.successor));
        } else if let (Standing::Fresh(digest), Some(state)) = (standing, state) {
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
        if self.progress.states == self.limits.max_states || self.level == 0 && !self.goes_on(number + 1) {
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

    fn goes_on(&mut self, count: u32) -> bool {
        !count.is_multiple_of(ASK_EVERY) || (self.watch)(&self.progress)
    }

    pub(super) fn start<S: Storage<Item = I>>(&mut self, expander: &mut Expander<'_, S>) {
        if let Err(problem) = expander.initial(self) {
            self.end = Some(End::Fault(Fault::Problem(problem), None));
        }
    }

    /// The successors of this state come next.
    pub(super) fn open(&mut self, state: &Waiting<I>) {
        self.last = Origin::before(Some(state.number));
        self.level = state.level;
        self.inside.clear();
        self.progress.queue -= 1;
        self.spec.report(self.progress);
    }

    /// They are all taken, and this is what their expansion returned.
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
                    (!self.goes_on(number + 1)).then_some(End::Limit)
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
        let letters = expander.expand(&state.state, state.turn(), self);
        self.close(state.number, letters);
    }

    /// Checks what needs all states, and computes the counterexample.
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
            found.counterexample = Some(self.origins.leading_to(spec, broken, origin)?);
            return Ok(found);
        }
        // A cycle among some of the states is one among all.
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
            found.counterexample = Some(self.origins.around(spec, Broken::Property(name), &formula)?);
        } else if (found.complete || found.exited)
            && let Some(broken) = spec.broken_postcondition()?
        {
            // The last state is one of the deepest, so a trace has got furthest there.
            let last = (states as u32).checked_sub(1).filter(|_| spec.has_recordings());
            let origin = last.map(|number| self.origins.of(number));
            found.counterexample = Some(self.origins.leading_to(spec, broken, origin)?);
        }
        Ok(found)
    }
}

/// On this thread.
pub(super) fn run(spec: &Spec, limits: &Limits, cover: &Cover, watch: Watch<'_>) -> Fallible<Explored> {
    let seen = Seen::default();
    let mut search = Search::new(spec, limits, &seen, &mut *watch);
    let mut expander = Expander::<Live>::new(spec, cover, spec.liveness(limits)?)?;
    let (init, next) = spec.behavior()?;
    // Such steps cannot be computed a second time.
    if spec.survey.of(init).order || spec.survey.of(next).order {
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
