//! `Target::model`: a model and its mapping beside any checker.

use super::{Setup, SetupError, SystemType, Target};
use crate::adapter::settings::Settings;
use crate::adapter::system::System;
use crate::checker::Checker;
use crate::checker::follow::{Follower, Mapping};
use crate::simulation::world::ModelFollower;
use crate::support::names;
use misrule_models::predicates::{Granularity, PredicateName};
use misrule_models::{
    AnyModel, LensSet, Model, ModelLens, Predicates, at_model, has_model_lens, model_lens_name,
};
use std::any::Any;
use std::sync::Arc;

/// What [`Target::model`] takes as a model: a value that is `Clone`, a function `Fn(&Setup) -> M`, or a
/// function `Fn(&Setup) -> Result<M, SetupError>`. The compiler infers `Form`; it only keeps the three apart.
#[diagnostic::on_unimplemented(
    message = "`{Self}` is neither the model `{M}` nor a function that makes it",
    note = "pass a model that derives `Clone`, or a closure `|setup: &Setup| ...` that returns one"
)]
pub trait MakeModel<M, Form>: Send + Sync + 'static {
    /// The model for this setup.
    ///
    /// # Errors
    /// The model does not support the settings.
    fn make(&self, setup: &Setup) -> Result<M, SetupError>;
}

impl<M: Model + Clone + Send + Sync> MakeModel<M, ()> for M {
    fn make(&self, _: &Setup) -> Result<M, SetupError> {
        Ok(self.clone())
    }
}

impl<M: Model, F: Fn(&Setup) -> M + Send + Sync + 'static> MakeModel<M, fn()> for F {
    fn make(&self, setup: &Setup) -> Result<M, SetupError> {
        Ok(self(setup))
    }
}

impl<M: Model, F> MakeModel<M, SetupError> for F
where
    F: Fn(&Setup) -> Result<M, SetupError> + Send + Sync + 'static,
{
    fn make(&self, setup: &Setup) -> Result<M, SetupError> {
        self(setup)
    }
}

type Make<T> = dyn Fn(&Setup) -> Result<T, SetupError> + Send + Sync;

/// A target's model and mapping, without their types.
#[derive(Clone)]
pub(super) struct Attached {
    model: Arc<Make<Box<dyn AnyModel>>>,
    /// Makes a `Box<dyn Checker<S>>` for the target's system `S`.
    follower: Arc<Make<Box<dyn Any>>>,
}

/// A [`ModelFollower`] without the type of its system.
pub(super) struct Opened {
    follower: Box<dyn Any>,
    positions: Vec<u8>,
}

impl Attached {
    /// Returns the follower, and the setup for the target's checker, which leaves out the model's lenses.
    pub(super) fn open(&self, setup: &Setup) -> Result<(Opened, Setup), SetupError> {
        let follower = (self.follower)(setup)?;
        let (own, positions) = setup.with_lenses(|name| model_lens_name(name).is_none());
        Ok((Opened { follower, positions }, own))
    }
}

impl Opened {
    pub(super) fn into_typed<S: System>(self) -> ModelFollower<S> {
        let Ok(follower) = self.follower.downcast::<Box<dyn Checker<S>>>() else {
            unreachable!("`Target::model` has checked the type of the system")
        };
        ModelFollower { follower: *follower, positions: self.positions }
    }
}

impl Target {
    /// Checks the system against a model. `mapping` translates each step into actions of the model. A refused
    /// action, a state that differs and a broken `always` property are failures. The model's
    /// [lenses](Model::lenses) become `NAME@model`, its [predicates](Model::predicates) `predicates@model`,
    /// and `model check`, `model graph` and `explore --model` find the model under the target's name.
    ///
    /// `model` is a value, or a function of the setup if it depends on settings:
    /// `|setup: &Setup| Ring::new(setup)`. The mapping is cloned for each run and each snapshot; it can read
    /// options from [`Seen::system`](crate::Seen::system). The target's checker runs first and needs no
    /// change. Use `()` as the checker if the model is all you need.
    ///
    /// # Panics
    /// If the mapping is for another system than the target's, or the target already has a model.
    #[must_use]
    pub fn model<S, M, Form>(self, model: impl MakeModel<M::Model, Form>, mapping: M) -> Self
    where
        S: System,
        M: Mapping<S> + Clone + Send + Sync,
    {
        self.model_with(model, move || mapping.clone())
    }

    /// Like [`model`](Self::model), for a mapping that is not `Send`.
    pub(crate) fn model_with<S: System, M: Mapping<S> + Clone, Form>(
        mut self,
        model: impl MakeModel<M::Model, Form>,
        mapping: impl Fn() -> M + Send + Sync + 'static,
    ) -> Self {
        let model = Arc::new(model);
        let alone = Arc::clone(&model);
        self.attach(
            SystemType::of::<S>(),
            Box::new(move |setup| Ok(Box::new(alone.make(setup)?))),
            Box::new(move |setup| {
                let follower = Follower::new(model.make(setup)?, mapping(), lenses::<M::Model>(setup)?);
                let follower = follower.with_predicates(setup)?.cloning();
                Ok(Box::new(Box::new(follower) as Box<dyn Checker<S>>))
            }),
        );
        let table = Predicates::<M::Model>::declared();
        let predicates = if table.has_lens(Granularity::LENS) { Some(table.names(false)) } else { None };
        let mut lenses = Vec::new();
        for lens in M::Model::lenses() {
            lenses.push(lens.name());
        }
        lenses.extend(table.lenses());
        self.offering(predicates, &lenses)
    }

    fn attach(
        &mut self,
        system: SystemType,
        model: Box<Make<Box<dyn AnyModel>>>,
        follower: Box<Make<Box<dyn Any>>>,
    ) {
        let name = self.name;
        let own = self.system;
        assert!(
            own.id == system.id,
            "target {name} runs {}, but its mapping is for {}",
            own.name,
            system.name
        );
        assert!(self.model.is_none(), "target {name} already has a model");
        self.model = Some(Attached { model: model.into(), follower: follower.into() });
    }

    /// Adds the predicates and lenses of the model.
    fn offering(mut self, predicates: Option<Vec<PredicateName>>, lenses: &[&str]) -> Self {
        if let Some(names) = predicates {
            self = self.predicates(move |_| names.clone());
        }
        let full_names: Vec<_> = lenses.iter().map(|name| names::kept(&at_model(name))).collect();
        self.lenses(&full_names)
    }

    /// Whether the target has a model: one given to [`model`](Self::model), or one inside its checker that it
    /// names a lens for.
    pub fn has_model(&self) -> bool {
        self.model.is_some() || has_model_lens(&self.lenses)
    }

    /// Whether a model follows the target with these settings.
    pub fn is_modelled(&self, settings: &Settings) -> bool {
        self.has_model() && (self.modelled)(settings)
    }

    /// The model given to [`model`](Self::model), without the system. `None` if there is none.
    ///
    /// # Errors
    /// The model does not support the settings.
    pub fn open_model(&self, setup: &Setup) -> Result<Option<Box<dyn AnyModel>>, SetupError> {
        let Some(attached) = &self.model else { return Ok(None) };
        if !self.is_modelled(&setup.settings) {
            return Err(SetupError(format!("the model of {} does not support these settings", self.name)));
        }
        (attached.model)(setup).map(Some)
    }

    /// Whether [`open_model`](Self::open_model) has a model to open.
    pub fn exposes_model(&self) -> bool {
        self.model.is_some()
    }

    /// The `always` properties of the model given to [`model`](Self::model), with the default settings.
    pub fn model_properties(&self) -> Vec<&'static str> {
        let Some(attached) = &self.model else { return Vec::new() };
        let model = self.setup(&[], "", &[]).and_then(|setup| (attached.model)(&setup));
        model.map_or_default(|model| model.invariants())
    }

    /// The model that follows a run with this setup.
    pub(super) fn attached(&self, setup: &Setup) -> Result<Option<&Attached>, SetupError> {
        if self.model.is_none() || self.is_modelled(&setup.settings) {
            return Ok(self.model.as_ref());
        }
        let Some(lens) = setup.lenses.iter().find(|lens| model_lens_name(lens).is_some()) else {
            return Ok(None);
        };
        Err(SetupError(format!("no model follows {} with these settings, which `{lens}` needs", self.name)))
    }
}

/// The model's lenses that the setup asks for, each with its position there. The follower adds those of
/// predicates.
fn lenses<M: Model>(setup: &Setup) -> Result<LensSet<M::State>, SetupError> {
    let table = Predicates::<M>::declared();
    let mut lenses = LensSet::default();
    for (position, full) in (0..).zip(&setup.lenses) {
        let Some(name) = model_lens_name(full) else { continue };
        if table.has_lens(name) {
            continue;
        }
        let listed = M::lenses().into_iter().find(|lens| lens.name() == name).map(ModelLens::into_lens);
        let lens = listed.or_else(|| M::unlisted_lens(name));
        let Some(lens) = lens else { return Err(no_such_lens(full)) };
        lenses.push(position, lens);
    }
    Ok(lenses)
}

fn no_such_lens(name: &str) -> SetupError {
    SetupError(format!("there is no lens `{name}`"))
}
