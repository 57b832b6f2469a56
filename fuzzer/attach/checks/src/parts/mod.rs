//! Optional parts that an adapter adds to the kit: a model, and a checker of client histories.

use crate::kit::{Part, no_such_lens};
use crate::{Replicated, Replication, whole_state};
use misrule_history::Specification;
use misrule_models::predicates::{BRANCHES, Granularity};
use misrule_models::presets::{Delivery, Facets, LastDelivery, Pairs};
use misrule_models::{LensSet, Model, Replicas, model_lens_name};
use misrule_world::histories::{Linearizable, Listener};
use misrule_world::{Follower, Mapping, Setup, SetupError};

/// The lenses at a model; for [`Target::lenses`](misrule_world::Target::lenses).
pub const LENSES_AT_MODEL: [&str; 2] = ["pairs@model", "delivery@model"];

impl<S: Replicated> Replication<S> {
    /// Checks the system against a model of a replicated log, with [`LENSES_AT_MODEL`], `predicates@model`,
    /// `branches@model`, `message@model`, `persistence@model` and `detailed@model`. For snapshots of
    /// executions that run the model, a mapping with fields implements [`Mapping::fork`]. Any other model
    /// goes to [`Target::model`](misrule_world::Target::model).
    ///
    /// # Errors
    /// The setup names a lens that does not exist.
    pub fn follows<M: Mapping<S>>(
        mut self,
        setup: &Setup,
        model: M::Model,
        mapping: M,
    ) -> Result<Self, SetupError>
    where
        <M::Model as Model>::State: Replicas + LastDelivery,
    {
        let mut lenses = LensSet::default();
        for (position, full) in (0..).zip(&setup.lenses) {
            let Some(name) = model_lens_name(full) else { continue };
            match (name, Facets::named(name)) {
                ("pairs", _) => lenses.push(position, Box::new(Pairs)),
                ("delivery", _) => lenses.push(position, Box::new(Delivery)),
                // The follower computes these two itself.
                (BRANCHES, _) => {}
                _ if Granularity::is_named(name) => self.reads_predicates = true,
                (_, Some(facets)) => lenses.push(position, Box::new(facets)),
                _ => {
                    let lens = whole_state::at_model::<M::Model>(name).ok_or_else(|| no_such_lens(full))?;
                    lenses.push(position, lens);
                }
            }
        }
        self.has_model = true;
        let follower = Follower::new(model, mapping, lenses).with_replicas(setup)?;
        self.parts.push(Part::Model(Box::new(follower)));
        Ok(self)
    }

    /// Checks that the history of client calls is linearizable.
    #[must_use]
    pub fn hears<P: Specification + 'static>(self, clients: Linearizable<P>) -> Self {
        self.with(Listener::new(Some(clients)))
    }
}

#[cfg(test)]
mod tests;
