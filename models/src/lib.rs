//! Abstract models of protocols, lenses that turn their states into coverage, and an explorer of their state
//! graphs. A model knows nothing of the simulated world.
//!
//! Start with the trait [`Model`]. [`Predicates`], [`Lens`] and [`Key`] define a model's coverage. [`Walk`]
//! checks an implementation's steps against a model, and [`explore`] counts and checks all of a model's
//! states. [`registry`] finds the built-in models by name.
//!
//! This example models two nodes that pass a token. It explores the model, and then checks a trace against
//! it:
//!
//! ```
//! use misrule_models::*;
//!
//! struct TwoNodes;
//!
//! /// Who holds the token; nobody while it is on its way.
//! #[derive(Clone, PartialEq, Eq, Hash)]
//! struct Holder(Option<NodeId>, NodeId);
//!
//! #[derive(Clone, PartialEq, Eq, Hash, Debug)]
//! enum Action { Send(NodeId), Receive(NodeId) }
//!
//! impl Fields for Holder {
//!     fn fields(&self, visit: &mut dyn FnMut(&str, &dyn std::fmt::Display)) {
//!         visit("held", &self.0.is_some());
//!         visit("node", &self.1);
//!     }
//! }
//!
//! impl Model for TwoNodes {
//!     type State = Holder;
//!     type Action = Action;
//!     fn initial(&self, out: &mut Vec<Holder>) {
//!         out.push(Holder(Some(0), 0));
//!     }
//!     fn step(&self, state: &mut Holder, action: &Action) -> Step<Holder> {
//!         match *action {
//!             Action::Send(node) if state.0 == Some(node) => *state = Holder(None, 1 - node),
//!             Action::Receive(node) if *state == Holder(None, node) => state.0 = Some(node),
//!             Action::Send(_) => return Step::Refused(Refusal("the node has no token to send")),
//!             Action::Receive(_) => return Step::Refused(Refusal("no token is on its way there")),
//!         }
//!         Step::Taken
//!     }
//!     fn enabled(&self, state: &Holder, out: &mut Vec<Action>) {
//!         out.push(if state.0.is_some() { Action::Send(state.1) } else { Action::Receive(state.1) });
//!     }
//!     fn properties(&self) -> &'static [Property<Self>] {
//!         &[Property { name: "second-has-it", kind: Kind::Sometimes, holds: |_, state| state.0 == Some(1) }]
//!     }
//! }
//!
//! let found = explore(&TwoNodes, Limits::default())?;
//! assert_eq!((found.states, found.edges(), found.depth), (4, 4, 3));
//! assert_eq!(found.properties[0].path, [Action::Send(0), Action::Receive(1)]);
//!
//! let mut walk = Walk::new(TwoNodes);
//! assert_eq!(walk.follow(&Event::Action(Action::Send(0))), Walked::Followed);
//! let refused = walk.follow(&Event::Action(Action::Send(0)));
//! assert_eq!(refused, Walked::Refused(Refusal("the node has no token to send")));
//! # Ok::<(), ModelError>(())
//! ```

mod any_model;
mod copy;
mod error;
mod fields_macro;
#[cfg(test)]
mod fixtures;
mod graph;
mod key;
mod lens;
mod log;
mod model;
mod model_lens;
mod node_names;
mod node_set;
mod pick;
pub mod predicates;
pub mod presets;
pub mod raft;
pub mod registry;
mod retrace;
pub mod sequence_paxos;
mod state;
mod tracking;
pub mod two_phase_commit;
mod walk;

pub use any_model::AnyModel;
pub use error::ModelError;
pub use graph::{Bound, Checked, Exploration, Limits, StateGraph, Verdict, explore, state_graph, to_dot};
pub use key::{FacetId, Key, KeyWriter, StableHasher, relation, stable_hash};
pub use lens::{Lens, LensSet, ProjectionLenses};
pub use log::Log;
pub use model::{Kind, Model, Predicates, Property, Refusal, Step, first_state};
pub use model_lens::{ModelLens, at_model, has_model_lens, model_lens_name};
pub use node_names::{AsNodes, HoldsNodes};
pub use node_set::{NodeSet, NodeSetIter};
pub use pick::{Path, Stop};
pub use presets::{LogRelation, Replica, Replicas};
pub use state::{Fields, NodeId};
pub use walk::{Event, Outcome, Outcomes, Position, Walk, Walked};
