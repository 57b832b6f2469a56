//! Constraints that a specification derives before the search, to prune it.

/// One operation to be placed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Item<C> {
    /// The invocation and its response.
    pub call: C,
    /// The client.
    pub process: u64,
    /// The number of the event that began it.
    pub invoked: u64,
    /// The number of the event that ended it; none where the operation need not be placed.
    pub returned: Option<u64>,
}

impl<C> Item<C> {
    /// The same operation with another form of its call.
    pub(crate) fn with<D>(&self, call: D) -> Item<D> {
        Item { call, process: self.process, invoked: self.invoked, returned: self.returned }
    }
}

/// The items without their calls. Code that needs only these is compiled once, not for each specification.
pub(crate) fn without_calls<C>(items: &[Item<C>]) -> Vec<Item<()>> {
    let mut bare = Vec::with_capacity(items.len());
    for item in items {
        bare.push(item.with(()));
    }
    bare
}

/// The time of each answer with the position of its item, the earliest first.
pub(crate) fn answers(items: &[Item<()>]) -> Vec<(u64, u64)> {
    let mut answers = Vec::with_capacity(items.len());
    for (at, item) in (0..).zip(items) {
        if let Some(returned) = item.returned {
            answers.push((returned, at));
        }
    }
    answers.sort_unstable();
    answers
}

/// How the search treats an operation that could be placed next.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Turn {
    /// Place it now, and try nothing else. If a valid order continues from here, one of them starts with this
    /// operation.
    AtOnce,
    /// Try it as one of the alternatives.
    Maybe,
    /// Skip it here. If a valid order continues from here, one of them starts with another operation.
    Never,
}

/// Returns the [`Turn`] of an item that is possible in the given state.
pub type Turns<'a, T> = Box<dyn Fn(usize, &T) -> Turn + 'a>;

/// Constraints on all valid orders of the items; see [`Specification::plan`](crate::Specification::plan).
/// Items are identified by index.
pub struct Plan<'a, T> {
    /// No order is allowed.
    pub impossible: bool,
    /// Pairs `(a, b)` such that every valid order contains `a`, and none has `b` before `a`.
    pub before: Vec<(usize, usize)>,
    /// Returns the [`Turn`] of an item that is possible in the given state.
    pub turn: Turns<'a, T>,
    /// A narrower plan to try first. Any order that it finds is valid, but its failure proves nothing.
    pub guess: Option<Box<Plan<'a, T>>>,
}
