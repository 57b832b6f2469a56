//! The open worlds of a campaign, one for each combination that was used lately.

use misrule_engine::Combination;
use misrule_world::{Run, SetupError};

/// Worlds by combination, the one that was used last at the end.
#[derive(Default)]
pub(crate) struct Worlds(Vec<(Combination, Box<dyn Run>)>);

impl Worlds {
    /// Worlds held at once. A turn of branches alternates with executions from the start, so one is too few.
    const HELD_MAX: usize = 4;

    /// Makes the world of a combination the current one. Returns the world that had to make room, if any.
    pub(crate) fn enter(
        &mut self,
        combination: Combination,
        open: impl FnOnce() -> Result<Box<dyn Run>, SetupError>,
    ) -> Result<Option<Box<dyn Run>>, SetupError> {
        match self.0.iter().rposition(|(known, _)| *known == combination) {
            Some(at) => self.0[at..].rotate_left(1),
            None => self.0.push((combination, open()?)),
        }
        Ok((self.0.len() > Self::HELD_MAX).then(|| self.0.remove(0).1))
    }

    /// The world that was entered last.
    pub(crate) fn current(&self) -> &dyn Run {
        &*self.0[self.0.len() - 1].1
    }

    pub(crate) fn current_mut(&mut self) -> &mut dyn Run {
        let last = self.0.len() - 1;
        &mut *self.0[last].1
    }

    pub(crate) fn all(&self) -> impl Iterator<Item = &dyn Run> {
        self.0.iter().map(|(_, run)| &**run)
    }
}
