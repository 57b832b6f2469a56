//! What tells states apart: their variables, or their `VIEW`, up to `SYMMETRY`.

use super::symmetry::Symmetry;
use crate::error::{ErrorKind, Fallible, Problem};
use crate::eval::{Machine, Path};
use crate::program::Node;
use crate::spec::Spec;
use crate::value::{Digester, MAX_DEPTH, State, Value};
use std::rc::Rc;

pub(super) struct Digests<'a> {
    spec: &'a Spec,
    view: Option<&'a Node>,
    symmetry: Option<Symmetry>,
    digester: Digester,
    /// The state whose successors are computed, and the digest of each of its variables.
    parent: Vec<(Value, u128)>,
}

pub(super) fn too_large(spec: &Spec, name: &str) -> Box<Problem> {
    let message = format!("{name} has millions of parts, or nests more than {MAX_DEPTH} deep");
    ErrorKind::Limit.at(spec.operators.get(name).map_or(spec.title, |operator| operator.call.span), message)
}

impl<'a> Digests<'a> {
    pub(super) fn new(spec: &'a Spec) -> Fallible<Self> {
        let config = spec.config();
        Ok(Self {
            spec,
            view: config.view.as_ref().map(|name| spec.named(name)).transpose()?,
            symmetry: config.symmetry.as_ref().map(|name| Symmetry::new(spec, name)).transpose()?,
            digester: Digester::default(),
            parent: Vec::new(),
        })
    }

    /// Its successors share most of its variables.
    pub(super) fn remember(&mut self, state: &State) -> Fallible<()> {
        for (index, value) in state.iter().enumerate() {
            let digest = self.of_variable(index, value)?;
            match self.parent.get_mut(index) {
                Some(known) => *known = (value.clone(), digest),
                None => self.parent.push((value.clone(), digest)),
            }
        }
        Ok(())
    }

    pub(super) fn of(&mut self, machine: &Machine<'_>, state: &State) -> Fallible<u128> {
        let Some(mut symmetry) = self.symmetry.take() else { return self.exact(machine, state) };
        let digest = self.of_variables(state).and_then(|own| {
            symmetry.remembering(own, |symmetry| self.exact(machine, &symmetry.least(state)))
        });
        self.symmetry = Some(symmetry);
        digest
    }

    fn exact(&mut self, machine: &Machine<'_>, state: &State) -> Fallible<u128> {
        let Some(view) = self.view else { return self.of_variables(state) };
        let value = machine.at(&Path::at(Rc::clone(state))).value(view, None)?;
        self.digester.digest([&value]).map_err(|_| too_large(self.spec, "the view"))
    }

    fn of_variables(&mut self, state: &State) -> Fallible<u128> {
        // The digests of the variables are uniform already, so an odd factor and a rotation mix them well enough.
        state.iter().enumerate().try_fold(0_u128, |sum, (index, value)| {
            Ok(sum.wrapping_mul(0x2360_ed05_1fc6_5da4_4385_df64_9fcc_f645).rotate_left(61)
                ^ self.of_variable(index, value)?)
        })
    }

    #[inline]
    fn of_variable(&mut self, index: usize, value: &Value) -> Fallible<u128> {
        match self.parent.get(index) {
            Some((known, digest)) if known.is(value) => Ok(*digest),
            _ => {
                self.digester.digest([value]).map_err(|_| too_large(self.spec, &self.spec.variables()[index]))
            }
        }
    }
}
