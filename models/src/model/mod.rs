//! The trait that every model implements.

mod predicates;

pub use predicates::{BRANCHES, Predicates};

use crate::model_lens::WholeState;
use crate::{Fields, Lens, ModelLens};
use std::fmt::Debug;
use std::hash::Hash;

/// An abstract protocol: a labeled transition system.
///
/// `Target::model` attaches one to a target.
pub trait Model: 'static {
    /// All variables of the protocol.
    type State: Clone + Eq + Hash + Fields + 'static;
    /// A transition with its parameters. Reports and files show its `Debug` form.
    type Action: Clone + Eq + Hash + Debug + 'static;

    /// Appends the initial states to `out`.
    fn initial(&self, out: &mut Vec<Self::State>);

    /// Takes `action` in place. A refused action leaves `state` untouched.
    fn step(&self, state: &mut Self::State, action: &Self::Action) -> Step<Self::State>;

    /// Appends the actions enabled in `state`, in a fixed order. Used by the explorer only,
    /// never while an implementation is followed. Without it, `model check` has nothing to explore.
    fn enabled(&self, _state: &Self::State, _out: &mut Vec<Self::Action>) {}

    /// The model's invariants and reachability goals; see [`Kind`]. By default it has none.
    fn properties(&self) -> &'static [Property<Self>]
    where
        Self: Sized,
    {
        &[]
    }

    /// The names of the transitions that an implementation can make the model take, so that a campaign can
    /// report the ones that it never took. Omit transitions that only the explorer takes. Empty by default.
    fn transitions(&self) -> &'static [&'static str] {
        &[]
    }

    /// The index of `action` in [`transitions`](Self::transitions), or an index past the end if the action is
    /// not listed.
    fn transition(&self, _action: &Self::Action) -> usize {
        0
    }

    /// The situations that should steer the search, as predicates over a node and its peers: add them to the
    /// empty `table`. `Target::model` offers them as the lens `predicates@model`. The default adds none.
    fn predicates(table: Predicates<Self>) -> Predicates<Self>
    where
        Self: Sized,
    {
        table
    }

    /// The lenses over its state. `Target::model` offers each as `NAME@model`.
    ///
    /// The default is one lens, `state`: all [fields](Fields), with numbers above 3 reduced to how they
    /// compare with each other. A state that holds a growing list, or has many thousand values, needs a
    /// coarser lens.
    fn lenses() -> Vec<ModelLens<Self::State>>
    where
        Self: Sized,
    {
        vec![ModelLens::of("state", WholeState)]
    }

    /// A lens that [`lenses`](Self::lenses) does not list because its name has parameters, such as the
    /// [facets](crate::presets::Facets) `role+commit` of `pairs`.
    fn unlisted_lens(_name: &str) -> Option<Box<dyn Lens<Self::State>>>
    where
        Self: Sized,
    {
        None
    }
}

/// The model's first initial state.
///
/// # Panics
/// When the model has no initial state: an error of the model.
pub fn first_state<M: Model>(model: &M) -> M::State {
    let mut states = Vec::new();
    model.initial(&mut states);
    states.into_iter().next().expect("a model has at least one initial state")
}

/// The result of applying an action.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Step<S> {
    /// The state was changed in place.
    Taken,
    /// The action has several outcomes; the state was left as it was.
    Branches(Vec<S>),
    /// The action is not enabled; the state was left as it was.
    Refused(Refusal),
}

/// Names the guard that failed, as a short fixed sentence fragment such as `ballot is older than the
/// promise`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Refusal(pub &'static str);

/// A named predicate over states.
pub struct Property<M: Model> {
    /// Kebab-case name, shown to users and part of fingerprints.
    pub name: &'static str,
    /// Whether the predicate must hold always or sometimes.
    pub kind: Kind,
    /// The predicate.
    pub holds: fn(&M, &M::State) -> bool,
}

/// A closure that reads the state needs the model named, as in `Property::<Raft>::always`.
impl<M: Model> Property<M> {
    /// An invariant.
    pub const fn always(name: &'static str, holds: fn(&M, &M::State) -> bool) -> Self {
        Self { name, kind: Kind::Always, holds }
    }

    /// A reachability goal.
    pub const fn sometimes(name: &'static str, holds: fn(&M, &M::State) -> bool) -> Self {
        Self { name, kind: Kind::Sometimes, holds }
    }
}

/// Whether a property is an invariant or a reachability goal.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// Holds in every reachable state; a state where it does not is a failure.
    Always,
    /// Holds in some reachable state; a campaign that never sees it says so.
    Sometimes,
}

impl Kind {
    /// The name used in reports.
    pub fn name(self) -> &'static str {
        match self {
            Self::Always => "always",
            Self::Sometimes => "sometimes",
        }
    }
}
