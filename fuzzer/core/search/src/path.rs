//! Paths: the choices that lead to a snapshot, as a chain of shared segments.

use misrule_world::Choice;
use std::rc::Rc;

/// A list of choices that shares its beginning with others.
#[derive(Clone, Debug, Default)]
pub(crate) struct Path {
    last: Option<Rc<Segment>>,
    length: u32,
}

#[derive(Debug)]
struct Segment {
    parent: Path,
    choices: Box<[Choice]>,
}

impl Path {
    pub(crate) fn len(&self) -> u32 {
        self.length
    }

    /// This path followed by `choices`.
    pub(crate) fn then(&self, choices: &[Choice]) -> Self {
        let segment = Segment { parent: self.clone(), choices: choices.into() };
        Self { last: Some(Rc::new(segment)), length: self.length + choices.len() as u32 }
    }

    pub(crate) fn choices(&self) -> Vec<Choice> {
        let segments = std::iter::successors(self.last.as_deref(), |segment| segment.parent.last.as_deref());
        let parts: Vec<&[Choice]> = segments.map(|segment| &*segment.choices).collect();
        let choices: Vec<Choice> = parts.into_iter().rev().flatten().copied().collect();
        debug_assert_eq!(choices.len(), self.length as usize, "a path is as long as its segments");
        choices
    }
}

impl Drop for Segment {
    /// Takes the chain apart in a loop: a chain may be too long for recursion.
    fn drop(&mut self) {
        let mut next = self.parent.last.take();
        while let Some(segment) = next {
            next = Rc::into_inner(segment).and_then(|mut segment| segment.parent.last.take());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Path;
    use misrule_world::Choice;

    #[test]
    fn a_long_chain_keeps_its_order_and_is_dropped_without_recursion() {
        let choices: Vec<_> = (0..200_000_u32).map(|at| Choice::Restart { node: at as u8 }).collect();
        let path = choices.chunks(2).fold(Path::default(), |path, part| path.then(part));
        assert_eq!((path.len(), path.choices()), (200_000, choices));
    }
}
