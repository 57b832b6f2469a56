//! Steps through a model without a target, one action at a time.

use super::{Explored, PICK};
use crate::commands::model::Chosen;
use crate::exit::Error;
use misrule_models::Path;
use misrule_report::{Failure, Field, Step};
use std::fmt::Write;

/// The actions picked so far, by their positions among those that were offered.
pub(super) struct ModelPath {
    model: Chosen,
    picks: Vec<usize>,
    path: Path,
}

impl ModelPath {
    pub(super) fn start(model: Chosen) -> Result<Self, Error> {
        let path = model.path(&[])?.unwrap_or_default();
        Ok(Self { model, picks: Vec::new(), path })
    }

    fn go(&mut self, picks: Vec<usize>) -> Option<()> {
        self.path = self.model.path(&picks).ok()??;
        self.picks = picks;
        Some(())
    }
}

impl Explored for ModelPath {
    fn back(&mut self, step: usize) -> Option<()> {
        let picks = self.picks.get(..step)?.to_vec();
        self.go(picks)
    }

    fn pick(&mut self, choice: usize) -> Option<()> {
        let mut picks = self.picks.clone();
        picks.push(choice);
        self.go(picks)
    }

    fn shown(&self) -> (Failure, Vec<Step>) {
        let states = &self.path.states;
        let value = |at: usize, name: &str| {
            let before = states.get(at.checked_sub(1)?)?;
            before.fields.iter().find(|(known, _)| known == name).map(|(_, value)| value.clone())
        };
        let step = |(number, state): (usize, &misrule_models::Stop)| {
            let changed = state.fields.iter().filter_map(|(name, after)| {
                let before = value(number, name).unwrap_or_default();
                (before != *after).then(|| Field::new(name.clone(), before, after.clone()))
            });
            let choice = if number == 0 { "start".to_owned() } else { state.action.clone() };
            Step { number, choice, model: changed.collect(), ..Step::default() }
        };
        let broken = states.last().and_then(|state| state.broken);
        let failure = Failure {
            property: broken.unwrap_or_default().to_owned(),
            message: broken
                .map_or_else(|| PICK.to_owned(), |property| format!("The model breaks {property}")),
            target: self.model.title(),
            steps: states.iter().enumerate().map(step).collect(),
            violates: broken.map(|_| states.len() - 1),
            ..Failure::default()
        };
        let next = |action: &String| Step { choice: action.clone(), ..Step::default() };
        (failure, self.path.next.iter().map(next).collect())
    }

    /// The actions, a line each.
    fn file(&self) -> String {
        let actions = self.path.states.iter().skip(1).map(|state| &state.action);
        let size = self.model.size().map(|size| format!("model {}, size {size}", self.model.name()));
        actions.fold(format!("# {}\n", size.unwrap_or_else(|| self.model.title())), |mut out, action| {
            let _ = writeln!(out, "{action}");
            out
        })
    }
}
