//! Lenses, which reduce a state to the parts that should guide the search.

use crate::Key;
use std::any::Any;

/// Turns an abstract state into a small set of keys.
///
/// `touched` is a bit set of the nodes whose state or waiting messages the last step changed; a lens
/// recomputes only what depends on them. `V` is a model's state (`@model`) or a projection of the
/// implementation (`@impl`).
pub trait Lens<V: ?Sized> {
    /// Appends the keys of `view` to `out`. The `lens` field of a key is filled in by the [`LensSet`].
    fn keys(&self, view: &V, touched: u64, out: &mut Vec<Key>);

    /// Appends the keys of a model's action, before the model takes it in the state `view`. See
    /// [`ModelLens::of_action`](crate::ModelLens::of_action).
    fn action_keys(&self, _view: &V, _action: &dyn Any, _out: &mut Vec<Key>) {}
}

/// The lenses of one campaign over one kind of view, each stamped with its position.
pub struct LensSet<V: ?Sized> {
    lenses: Vec<(u8, Box<dyn Lens<V>>)>,
}

impl<V: ?Sized> Default for LensSet<V> {
    fn default() -> Self {
        Self { lenses: Vec::new() }
    }
}

impl<V: ?Sized> LensSet<V> {
    /// Adds a lens whose keys carry `position`.
    pub fn push(&mut self, position: u8, lens: Box<dyn Lens<V>>) {
        self.lenses.push((position, lens));
    }

    /// Whether there is nothing to compute.
    pub fn is_empty(&self) -> bool {
        self.lenses.is_empty()
    }

    /// Appends the keys of every lens to `out`.
    pub fn keys(&self, view: &V, touched: u64, out: &mut Vec<Key>) {
        self.stamped(out, |lens, out| lens.keys(view, touched, out));
    }

    /// Appends the keys of the lenses that read actions.
    pub fn action_keys(&self, view: &V, action: &dyn Any, out: &mut Vec<Key>) {
        self.stamped(out, |lens, out| lens.action_keys(view, action, out));
    }

    #[inline]
    fn stamped(&self, out: &mut Vec<Key>, append: impl Fn(&dyn Lens<V>, &mut Vec<Key>)) {
        for (position, lens) in &self.lenses {
            let start = out.len();
            append(&**lens, out);
            for key in &mut out[start..] {
                key.lens = *position;
            }
        }
    }
}

/// A campaign's lenses over a projection of the implementation, grouped by when they must be evaluated again.
pub struct ProjectionLenses<V: ?Sized> {
    /// Lenses over node state, evaluated only when a node changes.
    pub states: LensSet<V>,
    /// Lenses over messages in flight, evaluated only when a node's inbox changes.
    pub inboxes: LensSet<V>,
    /// Lenses over deliveries and whole states, evaluated at every step.
    pub steps: LensSet<V>,
}

impl<V: ?Sized> Default for ProjectionLenses<V> {
    fn default() -> Self {
        Self { states: LensSet::default(), inboxes: LensSet::default(), steps: LensSet::default() }
    }
}

impl<V: ?Sized> ProjectionLenses<V> {
    /// Appends the keys of the lenses whose input changed. `states` is the bit set of nodes whose state
    /// changed, and `inboxes` is the bit set of nodes whose inbox changed.
    #[inline]
    pub fn keys(&self, view: &V, (states, inboxes): (u64, u64), out: &mut Vec<Key>) {
        if states | inboxes != 0 || !self.steps.is_empty() {
            self.evaluate(view, states, inboxes, out);
        }
    }

    /// Never inlined: most steps change nothing that lenses read.
    #[inline(never)]
    fn evaluate(&self, view: &V, states: u64, inboxes: u64, out: &mut Vec<Key>) {
        if states != 0 {
            self.states.keys(view, states, out);
        }
        if inboxes != 0 {
            self.inboxes.keys(view, inboxes, out);
        }
        if !self.steps.is_empty() {
            self.steps.keys(view, states | inboxes, out);
        }
    }
}
