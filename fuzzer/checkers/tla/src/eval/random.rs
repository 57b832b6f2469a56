//! Random choices. They depend only on the seed and on what is being evaluated, so a step can be computed
//! again.

use super::scope::Env;
use super::{Context, Machine, READS_STATE, expected};
use crate::error::{ErrorKind, Fallible};
use crate::program::{Native, Node, Op};
use crate::value::Value;
use std::collections::BTreeSet;
use xxhash_rust::xxh3::xxh3_64_with_seed;

/// The draws per requested element after which a set is assumed to be too small.
const TRIES: usize = 20;

impl Machine<'_> {
    /// Seeds the random generator for `purpose`, which identifies the evaluation.
    pub(crate) fn draw_for(&self, purpose: u64) {
        self.random.set(xxh3_64_with_seed(&purpose.to_le_bytes(), self.program.seed()));
    }

    /// A number below `bound`, which is not 0.
    pub(crate) fn draw(&self, bound: usize) -> usize {
        self.random.set(xxh3_64_with_seed(&[], self.random.get()));
        ((u128::from(self.random.get()) * bound as u128) >> 64) as usize
    }

    /// Evaluates a constant with its own random seed, so that its value does not depend on which expression
    /// needs it first.
    pub(super) fn drawing_once<T>(&self, constant: &Node, work: impl FnOnce() -> T) -> T {
        let random = self.random.get();
        let was_once = self.draws_once.replace(true);
        self.draw_for(constant.id.into());
        let result = work();
        self.draws_once.set(was_once);
        self.random.set(random);
        result
    }
}

impl Context<'_> {
    pub(super) fn drawn(&self, native: Native, node: &Node, env: Env<'_>) -> Fallible<Value> {
        let machine = self.machine;
        machine.program.runtime(native.name(), node.span)?;
        machine.note_effect();
        if !machine.draws_once.get() {
            machine.note(READS_STATE);
        }
        let count = |place: usize| {
            let number = self.number(&node.children[place], env)?;
            let count = usize::try_from(number)
                .map_err(|_| expected("a number that is not negative", &Value::Int(number), node.span))?;
            super::sets::within_limit(count, node.span).map(|()| count)
        };
        match native {
            Native::RandomElement => self.element(&node.children[0], env),
            Native::RandomSubset => self.subset(count(0)?, &node.children[1], env),
            _ => {
                let size = count(1)?;
                let set = self.set(&node.children[2], env)?;
                let subsets = count(0)?;
                machine.spend(subsets * set.len(), node.span)?;
                Ok(Value::set((0..subsets).map(|_| self.sieve(&set, size, set.len()))))
            }
        }
    }

    /// Keeps each element with the probability `part / whole`.
    fn sieve(&self, set: &[Value], part: usize, whole: usize) -> Value {
        Value::Set(set.iter().filter(|_| self.machine.draw(whole) < part).cloned().collect())
    }

    /// Draws one element. Sets of functions, records and subsets are often too large to build, so their
    /// elements are drawn part by part.
    fn element(&self, set: &Node, env: Env<'_>) -> Fallible<Value> {
        if self.machine.stack_is_low() {
            return self.machine.on_more_stack(set.span, || self.element(set, env));
        }
        self.machine.spend(1, set.span)?;
        let set = set.bare();
        let each = || set.children.iter().map(|child| self.element(child, env)).collect::<Fallible<Vec<_>>>();
        match &set.op {
            Op::Call(_) | Op::Let if set.symbolic => {
                self.machine.enter(set, env, |body, env| self.element(body, env))
            }
            Op::Subset => Ok(self.sieve(&self.set(&set.children[0], env)?, 1, 2)),
            Op::Product => each().map(Value::sequence),
            Op::Records(fields) => Ok(Value::over(fields, each()?.into_iter())),
            Op::Functions => {
                let domain = self.set(&set.children[0], env)?;
                let values = domain.iter().map(|_| self.element(&set.children[1], env));
                Ok(Value::over(&domain, values.collect::<Fallible<Vec<_>>>()?.into_iter()))
            }
            _ => match &*self.set(set, env)? {
                [] => Err(ErrorKind::Evaluation.at(set.span, "this set has no element to draw")),
                elements => Ok(elements[self.machine.draw(elements.len())].clone()),
            },
        }
    }

    /// `count` elements, or all if there are fewer.
    fn subset(&self, count: usize, set: &Node, env: Env<'_>) -> Fallible<Value> {
        let too_large = match self.set(set, env) {
            Ok(all) => {
                let mut all = all.to_vec();
                let count = count.min(all.len());
                for place in 0..count {
                    let other = place + self.machine.draw(all.len() - place);
                    all.swap(place, other);
                }
                return Ok(Value::set(all.into_iter().take(count)));
            }
            Err(problem) if problem.kind == ErrorKind::Limit => problem,
            Err(problem) => return Err(problem),
        };
        let mut chosen = BTreeSet::new();
        let mut tries = 0..count * TRIES;
        while chosen.len() < count {
            tries.next().ok_or_else(|| too_large.clone())?;
            chosen.insert(self.element(set, env)?);
        }
        Ok(Value::set(chosen))
    }
}
