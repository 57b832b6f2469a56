//! Finds out why an action is not possible. A refused step is evaluated again with a [`Probe`], so that
//! following pays nothing for explanations.

use super::scope::{Bound, Env, lookup, thunk, with_value};
use super::{Context, Continuation, FalseFormula};
use crate::error::Fallible;
use crate::program::{Node, Op, Slot};
use crate::value::Value;
use rustc_hash::FxHashMap;
use std::cell::{Cell, RefCell};
use std::rc::Rc;

/// How many other disjuncts an explanation shows.
const MAX_DISJUNCTS: usize = 3;

/// Records the false formula at which the evaluation got furthest.
#[derive(Default)]
pub(crate) struct Probe {
    /// Whether a path may skip one false guard of an action, to test whether that guard was the only
    /// obstacle.
    pub waives: bool,
    /// Whether each stage of `\cdot` counts its conjuncts from 0. In a trace specification, the first stage
    /// is usually an unlogged step, which is no progress toward matching the trace's line.
    pub restarts: bool,
    pub furthest: RefCell<Option<Rc<FalseFormula>>>,
    /// How often each of these values was picked from a sequence, by [address](Value::address).
    pub picks: RefCell<FxHashMap<usize, u32>>,
    silent: Cell<bool>,
}

/// Suspends a probe until it is dropped. Inside `ENABLED`, for example, a false guard is a result and not an
/// obstacle.
pub(super) struct Silence<'a>(&'a Probe, bool);

impl Drop for Silence<'_> {
    fn drop(&mut self) {
        self.0.silent.set(self.1);
    }
}

impl Probe {
    pub(crate) fn waiving() -> Self {
        Self { waives: true, ..Self::default() }
    }

    pub(crate) fn restarting() -> Self {
        Self { restarts: true, ..Self::default() }
    }

    #[cold]
    pub(super) fn picked(&self, value: &Value) {
        if let Some(count) = self.picks.borrow_mut().get_mut(&value.address()) {
            *count += 1;
        }
    }

    pub(super) fn silence(&self) -> Silence<'_> {
        Silence(self, self.silent.replace(true))
    }

    fn offer(&self, miss: &Rc<FalseFormula>) {
        let mut furthest = self.furthest.borrow_mut();
        if furthest.as_ref().is_none_or(|furthest| miss.path.progress > furthest.path.progress) {
            *furthest = Some(Rc::clone(miss));
        }
    }
}

impl Context<'_> {
    /// Reports to the probe that a guard is false after `held` more true conjuncts. `beyond` continues the
    /// action as if the guard were true.
    #[inline]
    pub(super) fn missed(
        &self,
        guard: &Node,
        env: Env<'_>,
        held: usize,
        beyond: Option<Continuation<'_>>,
    ) -> Fallible<bool> {
        match self.machine.probe {
            Some(probe) if !probe.silent.get() && self.waived.is_none() => {
                self.record_miss(probe, guard, env, held, beyond)
            }
            _ => Ok(false),
        }
    }

    #[cold]
    fn record_miss(
        &self,
        probe: &Probe,
        guard: &Node,
        env: Env<'_>,
        held: usize,
        beyond: Option<Continuation<'_>>,
    ) -> Fallible<bool> {
        self.machine.spend(1, guard.span)?;
        let here = Context { progress: self.progress + held as u32, ..*self };
        let mut miss = here.blame(guard, env);
        if miss.span != guard.span && self.trail.is_some() {
            let _silence = probe.silence();
            miss.guard = Some(Box::new(here.miss(guard, env)));
        }
        let miss = Rc::new(miss);
        probe.offer(&miss);
        match beyond {
            Some(beyond) if probe.waives && self.trail.is_some() => {
                Ok(beyond(&Context { waived: Some(&miss), ..here }).unwrap_or(false))
            }
            _ => Ok(false),
        }
    }

    /// An action has changed a variable that `UNCHANGED` names.
    pub(super) fn missed_variable(&self, index: usize, node: &Node) -> Fallible<bool> {
        if let Some(probe) = self.machine.probe.filter(|probe| !probe.silent.get() && self.waived.is_none()) {
            let sides = [&self.state[index], self.next_value(index, node.span)?]
                .map(|value| (node.span, value.clone()))
                .into();
            let path = self.path_to(self.state.into());
            probe.offer(&Rc::new(FalseFormula { sides, ..FalseFormula::bare(node.span, path) }));
        }
        Ok(false)
    }

    /// Why a formula is false.
    pub(crate) fn blame(&self, formula: &Node, env: Env<'_>) -> FalseFormula {
        let _silence = self.machine.probe.map(Probe::silence);
        self.deeper_blame(formula, env).ok().flatten().unwrap_or_else(|| self.miss(formula, env))
    }

    /// The part of a false formula that makes it false, if there is one.
    fn deeper_blame(&self, formula: &Node, env: Env<'_>) -> Fallible<Option<FalseFormula>> {
        if self.machine.stack_is_low() {
            return self.machine.on_more_stack(formula.span, || self.deeper_blame(formula, env));
        }
        let children = &*formula.children;
        let after = |held: usize| Context { progress: self.progress + held as u32, ..*self };
        let mut furthest: Option<FalseFormula> = None;
        let mut offer = |miss: FalseFormula| {
            if furthest.as_ref().is_none_or(|furthest| miss.path.progress > furthest.path.progress) {
                furthest = Some(miss);
            }
        };
        match &formula.op {
            Op::And => {
                for (held, child) in children.iter().enumerate() {
                    if !self.truth(child, env)? {
                        return Ok(Some(after(held).blame(child, env)));
                    }
                }
            }
            Op::Forall => {
                let mut held = 0;
                self.any(&children[0], env, |value| {
                    with_value(value, env, |env| {
                        let holds = self.truth(&children[1], env)?;
                        if !holds {
                            offer(after(held).blame(&children[1], env));
                        }
                        held += 1;
                        Ok(!holds)
                    })
                })?;
            }
            Op::Or => {
                let mut all: Vec<_> = children.iter().map(|child| self.blame(child, env)).collect();
                let best = (0..all.len()).rev().max_by_key(|place| all[*place].path.progress).unwrap_or(0);
                let mut miss = all.remove(best);
                miss.disjuncts.extend(all);
                miss.disjuncts.truncate(MAX_DISJUNCTS);
                offer(miss);
            }
            Op::Exists => {
                self.any(&children[0], env, |value| {
                    offer(with_value(value, env, |env| self.blame(&children[1], env)));
                    Ok(false)
                })?;
            }
            Op::Implies => offer(self.blame(&children[1], env)),
            Op::Once(_) | Op::MayStep => offer(self.blame(&children[0], env)),
            Op::Case => offer(self.blame(self.branch(formula, env)?, env)),
            Op::Call(index) if self.machine.program.definitions[*index].built_in => {}
            Op::Call(_) | Op::CallLocal(_) | Op::Let => {
                offer(self.machine.enter(formula, env, |body, env| Ok(self.blame(body, env)))?);
            }
            _ => thunk(formula, env).into_iter().for_each(|thunk| offer(self.blame(thunk.node, thunk.env))),
        }
        Ok(furthest)
    }

    fn miss(&self, formula: &Node, env: Env<'_>) -> FalseFormula {
        let inner = if matches!(formula.op, Op::Not) { formula.children[0].bare() } else { formula };
        let operands = match inner.op {
            Op::Exists | Op::Forall => &inner.children[..1],
            Op::Equal | Op::In | Op::Subseteq | Op::Equivalent | Op::Native(_) | Op::Call(_) => {
                &inner.children
            }
            _ => &[],
        };
        let has_value = |child: &&Node| !matches!(child.op, Op::Lambda);
        let sides = operands
            .iter()
            .filter(has_value)
            .filter_map(|child| Some((child.span, self.value(child, env).ok()?)))
            .collect();
        let mut bindings = Vec::new();
        let mut is_closed = true;
        formula.walk(|node| match node.op {
            // Bound inside the formula.
            Op::Local(_) | Op::Part(..) if node.reach > formula.depth => {}
            Op::Local(slot) | Op::Part(slot, ..) => {
                let slot = Slot { up: formula.depth - node.reach, ..slot };
                let op = if let Op::Part(_, item, of) = node.op {
                    Op::Part(slot, item, of)
                } else {
                    Op::Local(slot)
                };
                let is_operator =
                    matches!(lookup(env, slot), Bound::Lazy(thunk) if matches!(thunk.node.op, Op::Lambda));
                match (!is_operator).then(|| self.value(&Node { op, children: Box::new([]), ..*node }, env)) {
                    Some(Ok(value)) => bindings.push((node.span, value)),
                    _ => is_closed = false,
                }
            }
            Op::Call(index) => is_closed &= self.machine.program.definitions[index].depth == 0,
            Op::CallLocal(_) | Op::Prime | Op::Unchanged(_) => is_closed = false,
            _ => {}
        });
        is_closed &= self.machine.watching(|| self.truth(formula, env)).1 & super::READS_NEXT == 0;
        FalseFormula {
            sides,
            bindings,
            is_closed,
            ..FalseFormula::bare(formula.span, self.path_to(self.state.into()))
        }
    }
}
