//! Explains at which line a trace specification is stuck, and why. The current line is assumed to be the one
//! that the next step reads most often.

use super::results::TraceMismatch;
use crate::error::{Fallible, Problem};
use crate::eval::{Context, DEFAULT_FUEL, FalseFormula, Machine, Path, Probe};
use crate::follow::Refusal;
use crate::spec::Spec;
use crate::syntax::Name;
use crate::value::{State, Value};
use std::cmp::Reverse;
use std::rc::Rc;

impl Spec {
    fn probe_of_lines(&self) -> Option<Probe> {
        let probe = Probe::restarting();
        for recording in self.program.runtime.as_ref()?.recordings.borrow().iter() {
            let records = recording.items.iter().filter(|item| !item.parts().is_empty());
            probe.picks.borrow_mut().extend(records.map(|item| (item.address(), 0)));
        }
        Some(probe)
    }

    fn probing<'a>(&'a self, probe: &'a Probe, level: u32) -> Machine<'a> {
        let mut machine = Machine::new(&self.program, DEFAULT_FUEL);
        machine.level.set(level);
        machine.probe = Some(probe);
        machine
    }

    fn most_read(&self, probe: &Probe) -> Option<(String, u32)> {
        let picks = probe.picks.take();
        let count = |item: &Value| picks.get(&item.address()).copied().unwrap_or(0);
        let recordings = self.program.runtime.as_ref()?.recordings.borrow();
        let lines = recordings
            .iter()
            .flat_map(|file| file.items.iter().zip(&file.lines).map(move |line| (file, line)));
        let most =
            lines.filter(|(_, (item, _))| count(item) > 0).min_by_key(|(_, (item, _))| Reverse(count(item)));
        most.map(|(file, (_, line))| (file.path.clone(), *line))
    }

    /// The trace file and line that the steps from `state` read, if those steps raise `problem`. An error in
    /// an invariant gets no line, because the invariant may read another one.
    pub(super) fn line_at(&self, state: &State, level: u32, problem: &Problem) -> Option<(String, u32)> {
        let next = &self.behavior().ok()?.1;
        let probe = self.probe_of_lines()?;
        let machine = self.probing(&probe, level);
        let from = Path::at(Rc::clone(state));
        let result = machine.at(&from).act(next, None, &mut |step| {
            let to = Path::at(step.next_state(next)?);
            if self.false_constraint(&machine, &from, &to).is_err() {
                // The error is in a constraint, so count only the lines that the constraints read.
                probe.picks.borrow_mut().values_mut().for_each(|count| *count = 0);
                self.false_constraint(&machine, &from, &to)?;
            }
            Ok(false)
        });
        result.err().filter(|again| **again == *problem).and_then(|_| self.most_read(&probe))
    }

    /// Why a constraint forbids a step, if one does. Some trace specifications compare the step with its line
    /// there.
    fn false_constraint(
        &self,
        machine: &Machine<'_>,
        from: &Path,
        to: &Path,
    ) -> Fallible<Option<FalseFormula>> {
        let first_false = |names: &[Name], context: Context<'_>| {
            for name in names {
                let constraint = self.named(name)?;
                if !context.truth(constraint, None)? {
                    return Ok(Some(context.blame(constraint, None)));
                }
            }
            Ok(None)
        };
        let level = machine.level.replace(machine.level.get() + 1);
        let miss = first_false(&self.config().constraints, machine.at(to));
        machine.level.set(level);
        match miss {
            Ok(None) => first_false(&self.config().action_constraints, machine.between(from, to)),
            miss => miss,
        }
    }

    /// Why no step leaves a state. None if one does.
    pub(super) fn obstacle(&self, state: &State, level: u32) -> Option<TraceMismatch> {
        let next = &self.behavior().ok()?.1;
        let probe = self.probe_of_lines()?;
        let machine = self.probing(&probe, level);
        let from = Path::at(Rc::clone(state));
        let mut forbidden = Vec::new();
        let leaves = machine.at(&from).act(next, None, &mut |step| {
            let to = Path::at(step.next_state(next)?);
            if to.state == *state {
                return Ok(false);
            }
            let picked = || probe.picks.borrow().values().sum::<u32>();
            let before = picked();
            let Some(miss) = self.false_constraint(&machine, &from, &to)? else { return Ok(true) };
            forbidden.push((picked() > before, Rc::new(miss)));
            Ok(false)
        });
        if leaves.ok()? {
            return None;
        }
        let line = self.most_read(&probe);
        // Prefer a false constraint that reads the trace, then a false guard, then a constraint that only
        // bounds the model.
        let miss =
            match forbidden.into_iter().min_by_key(|(reads, miss)| Reverse((*reads, miss.path.progress))) {
                Some((true, miss)) => miss,
                other => probe.furthest.take().or(other.map(|(_, miss)| miss))?,
            };
        // The labeled action is often the trace's whole next-state relation. The definition that contains the
        // guard is more informative.
        let action = Some(self.refusal(miss.guard.as_deref().unwrap_or(&miss), None).definition);
        Some(TraceMismatch { line, refusal: Refusal { action, ..self.refusal(&miss, None) } })
    }
}
