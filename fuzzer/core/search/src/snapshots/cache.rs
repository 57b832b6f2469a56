//! Which snapshots a worker holds.
//!
//! A snapshot is made when the search first returns to a point, not when it keeps the schedule: most kept
//! schedules are replaced before they are used.

use super::{Branch, SnapshotCounts};
use crate::archive::Archive;
use crate::driver::PathSection;
use crate::path::Path;
use crate::recipe::Point;
use misrule_engine::SnapshotCache;
use misrule_interpose::snapshots::ProcessError;
use misrule_world::Choice;

/// Snapshots held at once, which bounds the memory of clones; the least recently used one is dropped.
const HELD_MAX: usize = 500;
/// A replay longer than twice this gets a snapshot this many steps before its end: the next return often
/// rewinds a little further.
const REWIND_MARGIN: u32 = 150;
/// A full backend loses this many snapshots for each new one. It reports its size with a delay, so evicting
/// until it has room would empty it.
const EVICTED_IF_FULL: usize = 2;

/// Why a branch did not run from a snapshot.
pub(super) enum Miss {
    /// The replay did not arrive at its origin.
    Diverged,
    /// The target does not support this kind of snapshot.
    Unsupported,
    ProcessError(ProcessError),
}

impl From<ProcessError> for Miss {
    fn from(trouble: ProcessError) -> Self {
        Self::ProcessError(trouble)
    }
}

/// Makes one kind of snapshots.
pub(super) trait Backend {
    type State: Clone;

    /// Runs the sections from a snapshot or from the start. Returns a snapshot of their end, and their
    /// choices.
    fn make(
        &mut self,
        from: Option<Self::State>,
        sections: Vec<PathSection<'_>>,
    ) -> Result<(Self::State, Vec<Choice>), Miss>;

    /// Whether the snapshots take too much memory.
    fn is_full(&self) -> bool {
        false
    }

    fn forget(&mut self, _state: Self::State) {}
}

/// The state at a point, and the choices that lead there.
#[derive(Clone)]
pub(super) struct Saved<S> {
    pub(super) state: S,
    pub(super) path: Path,
}

/// The snapshots by recipe and depth.
pub(super) struct Cache<S>(SnapshotCache<Saved<S>>);

impl<S> Default for Cache<S> {
    fn default() -> Self {
        Self(SnapshotCache::default())
    }
}

impl<S: Clone> Cache<S> {
    /// The snapshot at a branch's origin. If it is not cached, it is made from the nearest cached one.
    pub(super) fn origin(
        &mut self,
        branch: &Branch<'_>,
        backend: &mut impl Backend<State = S>,
        counts: &mut SnapshotCounts,
    ) -> Result<Saved<S>, Miss> {
        let Branch { origin, archive, .. } = *branch;
        loop {
            let (mut sections, from) = self.route(origin, archive)?;
            let path = from.as_ref().map_or_default(|saved| saved.path.clone());
            let mut point = origin;
            match from {
                Some(saved) if path.len() == origin.depth => return Ok(saved),
                _ if origin.depth - path.len() > 2 * REWIND_MARGIN => {
                    point = archive.rewound(origin, REWIND_MARGIN);
                    (sections, _) = self.route(point, archive)?;
                }
                _ => {}
            }
            let (state, choices) = backend.make(from.map(|saved| saved.state), sections)?;
            counts.steps_replayed += choices.len() as u64;
            let saved = Saved { state, path: path.then(&choices) };
            // Otherwise this loop would not end.
            if saved.path.len() != point.depth {
                return Err(Miss::Diverged);
            }
            self.hold((point.recipe, point.depth), saved, backend);
        }
    }

    /// The sections to a point from the last snapshot on its path, or from the start.
    fn route<'a>(
        &mut self,
        point: Point,
        archive: &'a Archive,
    ) -> Result<(Vec<PathSection<'a>>, Option<Saved<S>>), Miss> {
        let mut sections = Vec::new();
        let mut next = Some(point);
        while let Some(Point { recipe: id, depth }) = next {
            let recipe = archive.recipe(id).ok_or(Miss::Diverged)?;
            let nearest = self.0.nearest((id, depth));
            sections.push(PathSection { recipe, until: depth, has_begun: nearest.is_some() });
            if let Some(saved) = nearest {
                return Ok((sections, Some(saved.clone())));
            }
            next = recipe.parent();
        }
        Ok((sections, None))
    }

    fn hold(&mut self, key: (u64, u32), saved: Saved<S>, backend: &mut impl Backend<State = S>) {
        let surplus =
            if backend.is_full() { EVICTED_IF_FULL } else { usize::from(self.0.count() == HELD_MAX) };
        for oldest in std::iter::from_fn(|| self.0.pop_oldest()).take(surplus) {
            backend.forget(oldest.state);
        }
        let others = self.0.count();
        self.0.insert(key, saved, 0);
        debug_assert!(self.0.count() > others, "a snapshot that is held is not made again");
        debug_assert!(self.0.count() <= HELD_MAX, "the cache is bounded");
    }
}
