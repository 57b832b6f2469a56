//! The states of a reference that an engine may have now, and after a crash.

/// Each write that has failed doubles the states that the engine may have. Beyond this many, it is restarted.
const UNCERTAIN_MAX: usize = 16;

pub(super) struct History<R> {
    /// There are several once a write has failed, since it may or may not have taken effect.
    now: Vec<R>,
    /// Each state that the engine may have had since its last sync, oldest first.
    since_sync: Vec<R>,
    /// The states that a sync or a start has ruled out.
    past: Vec<R>,
}

impl<R: Default> Default for History<R> {
    fn default() -> Self {
        Self { now: vec![R::default()], since_sync: vec![R::default()], past: Vec::new() }
    }
}

/// An operation that has begun: for each present state, the next one and the answer.
pub(super) struct Begun<R, A>(Vec<(R, A)>);

impl<R: Clone + PartialEq> History<R> {
    /// Notes an operation before it runs, because the node may crash inside it.
    pub(super) fn begin<A>(&mut self, apply: impl Fn(&mut R) -> A) -> Begun<R, A> {
        let step = |state: &R| {
            let mut next = state.clone();
            let answer = apply(&mut next);
            (next, answer)
        };
        let outcomes: Vec<(R, A)> = self.now.iter().map(step).collect();
        let changed = outcomes.iter().map(|(next, _)| next).filter(|next| !self.now.contains(next));
        self.since_sync.extend(changed.cloned());
        Begun(outcomes)
    }

    /// Notes an answer. If no state explains it, returns one that would fit.
    ///
    /// An answer rules no state out: a failed write may be in the journal, and show only after a restart.
    pub(super) fn answer<A: PartialEq>(&mut self, begun: Begun<R, A>, got: &A, is_sync: bool) -> Option<A> {
        let (states, mut answers): (Vec<R>, Vec<A>) = begun.0.into_iter().unzip();
        self.now.clear();
        self.add(states);
        if is_sync {
            let former = std::mem::replace(&mut self.since_sync, self.now.clone());
            self.past.extend(former.into_iter().filter(|state| !self.now.contains(state)));
        }
        (!answers.contains(got)).then(|| answers.swap_remove(0))
    }

    /// Notes that an operation has failed. Returns whether further ones can be checked.
    pub(super) fn fail<A>(&mut self, begun: Begun<R, A>) -> bool {
        self.add(begun.0.into_iter().map(|(next, _)| next));
        self.now.len() <= UNCERTAIN_MAX
    }

    fn add(&mut self, states: impl IntoIterator<Item = R>) {
        for state in states {
            if !self.now.contains(&state) {
                self.now.push(state);
            }
        }
    }

    /// A state that the engine may have now, unless `found` is one.
    pub(super) fn unlike_now(&self, found: &R) -> Option<&R> {
        self.now.first().filter(|_| !self.now.contains(found))
    }

    /// Whether the engine had this state once, but must not return to it.
    pub(super) fn is_past(&self, found: &R) -> bool {
        self.past.contains(found)
    }

    /// Notes the contents after a start. If they are those of no point since the last sync, returns that of
    /// the sync.
    ///
    /// Earlier states stay possible: if only the process has ended, these contents may not be durable yet.
    pub(super) fn recover(&mut self, found: &R) -> Option<&R> {
        let Some(at) = self.since_sync.iter().rposition(|state| state == found) else {
            return self.since_sync.first();
        };
        self.past.extend(self.since_sync.drain(at + 1..));
        self.now = vec![found.clone()];
        None
    }
}
