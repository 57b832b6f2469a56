//! The fingerprints of states: digests of their variables or of their `VIEW`, up to `SYMMETRY`.

use super::encodings::{Encodings, too_large};
use super::symmetry::Symmetry;
use crate::error::Fallible;
use crate::eval::{Machine, Path};
use crate::program::Node;
use crate::spec::Spec;
use crate::value::{Digester, State};
use std::rc::Rc;

pub(super) struct Digests<'a> {
    spec: &'a Spec,
    view: Option<&'a Node>,
    symmetry: Option<Symmetry>,
    digester: Digester,
    pub encodings: Encodings<'a>,
}

impl<'a> Digests<'a> {
    pub(super) fn new(spec: &'a Spec) -> Fallible<Self> {
        let config = spec.config();
        Ok(Self {
            spec,
            view: config.view.as_ref().map(|name| spec.named(name)).transpose()?,
            symmetry: config.symmetry.as_ref().map(|name| Symmetry::new(spec, name)).transpose()?,
            digester: Digester::default(),
            encodings: Encodings::new(spec),
        })
    }

    pub(super) fn of(&mut self, machine: &Machine<'_>, state: &State) -> Fallible<u128> {
        let Some(mut symmetry) = self.symmetry.take() else { return self.exact(machine, state) };
        let digest = self
            .encodings
            .digest(state)
            .and_then(|own| symmetry.cached(own, |symmetry| self.exact(machine, &symmetry.least(state))));
        self.symmetry = Some(symmetry);
        digest
    }

    fn exact(&mut self, machine: &Machine<'_>, state: &State) -> Fallible<u128> {
        let Some(view) = self.view else { return self.encodings.digest(state) };
        let value = machine.at(&Path::at(Rc::clone(state))).value(view, None)?;
        self.digester.digest([&value]).map_err(|_| too_large(self.spec, "the view"))
    }
}
