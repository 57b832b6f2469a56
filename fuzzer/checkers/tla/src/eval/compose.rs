//! `\cdot`, `Repeat` and `Each`. All states of one stage are computed before the next stage, so that
//! duplicates are merged.

use super::enabled::below_free;
use super::scope::{Env, with_applied};
use super::{Context, Continuation, Machine, Path, Paths, READS_NEXT, READS_STATE, Route};
use crate::error::Fallible;
use crate::labels::Labels;
use crate::program::{Native, Node, Op, indexes};
use crate::value::Digester;
use rustc_hash::FxHashMap;
use std::cell::Cell;
use std::mem::take;
use std::rc::Rc;

/// Caches the result and the fuel cost of a `Repeat` without parameters at the start of a step. The cache
/// changes no result.
#[derive(Default)]
pub(crate) struct Table {
    known: FxHashMap<(usize, u128), (Paths, usize)>,
    digester: Digester,
    paths: usize,
    /// The fuel that hits have saved, and the bytes that lookups have digested.
    saved: usize,
    digested: usize,
}

impl Table {
    const MAX_PATHS: usize = 200_000;

    fn digest(&mut self, paths: &Paths) -> Option<u128> {
        let digest = self.digester.digest(paths.all.iter().flat_map(|path| path.state.iter()));
        self.digested += self.digester.bytes().len();
        digest.ok()
    }

    /// Whether the cache is worth using. If states are large or rarely recur, lookups cost more than they
    /// save.
    fn is_worthwhile(&self) -> bool {
        self.digested < (1 << 20) + 8 * self.saved
    }
}

/// The properties `[][A]_v`. A step of an execution may be several actions, and each of them must satisfy
/// these.
#[derive(Clone, Copy)]
pub(crate) struct StepRules<'a> {
    pub steps: &'a [Route],
    /// The ids of the specification's own `\cdot`: each is one action.
    pub atomic: &'a [u32],
    /// The two states of the last action that broke a rule.
    pub broken: &'a Cell<Option<[Path; 2]>>,
}

impl Machine<'_> {
    fn starts_atomic(&self, node: &Node) -> bool {
        self.rules.is_some_and(|rules| rules.atomic.contains(&node.id)) && !self.is_atomic.get()
    }

    /// Whether a step satisfies the properties `[][A]_v`. A deviation is exempt, because it is not an action
    /// of the specification.
    fn obeys(&self, from: &Path, step: &Context<'_>, to: &Path) -> Fallible<bool> {
        let Some(rules) = self.rules else { return Ok(true) };
        if self.is_atomic.get() || step.staged || step.deviates() {
            return Ok(true);
        }
        for rule in rules.steps {
            if !self.between(from, to).allows(rule)? {
                rules.broken.set(Some([from.clone(), to.clone()]));
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Adds the successors of `from` under `action` to `to`.
    #[inline]
    fn steps(&self, from: &Path, action: &Node, env: Env<'_>, to: &mut Paths) -> Fallible<()> {
        let progress = if self.probe.is_some_and(|probe| probe.restarts) { 0 } else { from.progress };
        let result = Context { progress, ..self.at(from) }.act(action, env, &mut |next| {
            let path = next.path(action)?;
            if self.obeys(from, next, &path)? {
                to.add(path, self, action.span)?;
            }
            Ok(false)
        });
        // After a skipped false guard, an expression may be undefined. That is not an error.
        result.map(drop).or_else(|problem| if from.waived.is_some() { Ok(()) } else { Err(problem) })
    }

    /// Replaces the paths with their successors under `action`. Forms that only select an action pass the
    /// paths on unchanged.
    pub(crate) fn stage(&self, paths: &mut Paths, action: &Node, env: Env<'_>) -> Fallible<()> {
        if self.stack_is_low() {
            return self.on_more_stack(action.span, || self.stage(paths, action, env));
        }
        let children = &*action.children;
        let is_plain = |index: usize| self.program.definitions[index].label.is_none();
        match (&action.op, &*paths.all) {
            (_, []) => Ok(()),
            (Op::Compose, _) if self.starts_atomic(action) => self.plain_stage(paths, action, env),
            (Op::Compose, _) => children.iter().try_for_each(|child| self.stage(paths, child, env)),
            (Op::Native(Native::Repeat), _) => self.repeat(paths, &children[0], env),
            _ if self.probe.is_some() || self.cover.is_some() || !action.acts => {
                self.plain_stage(paths, action, env)
            }
            (Op::Native(Native::Skip), _) => Ok(()),
            (Op::Call(index), _) if !is_plain(*index) => self.plain_stage(paths, action, env),
            (Op::Call(_) | Op::CallLocal(_) | Op::Let, _) => {
                self.enter(action, env, |body, env| self.stage(paths, body, env))
            }
            (Op::Case, [only]) => {
                let arm = self.at(only).branch(action, env)?;
                self.stage(paths, arm, env)
            }
            (Op::Native(Native::Each), [only]) => {
                let items = self.at(only).sequence(&children[0], env)?;
                self.each(paths, &items, &children[1], env)
            }
            (Op::And, [only]) if children[..children.len() - 1].iter().all(|child| !child.acts) => {
                for guard in &children[..children.len() - 1] {
                    if !self.at(only).truth(guard, env)? {
                        *paths = Paths::default();
                        return Ok(());
                    }
                }
                self.stage(paths, &children[children.len() - 1], env)
            }
            _ => self.plain_stage(paths, action, env),
        }
    }

    #[inline(never)]
    fn plain_stage(&self, paths: &mut Paths, action: &Node, env: Env<'_>) -> Fallible<()> {
        take(paths).all.iter().try_for_each(|path| self.steps(path, action, env, paths))
    }

    fn each(&self, paths: &mut Paths, items: &[crate::Value], operator: &Node, env: Env<'_>) -> Fallible<()> {
        self.spend(items.len(), operator.span)?;
        for (item, count) in items.iter().zip(1_usize..) {
            with_applied(operator, env, [item], |action, env| self.stage(paths, action, env))?;
            if count.is_multiple_of(64) {
                paths
                    .all
                    .iter()
                    .flat_map(|path| path.state.iter())
                    .try_for_each(|value| self.bound(value, operator.span))?;
            }
        }
        Ok(())
    }

    fn close(&self, paths: &mut Paths, action: &Node, env: Env<'_>) -> Fallible<()> {
        let mut next = 0;
        while let Some(path) = paths.all.get(next).cloned() {
            self.steps(&path, action, env, paths)?;
            next += 1;
        }
        Ok(())
    }

    /// Adds the states that any number of steps leads to.
    #[inline(never)]
    pub(crate) fn repeat(&self, paths: &mut Paths, action: &Node, env: Env<'_>) -> Fallible<()> {
        // A cache hit produces no state, but must cost the same fuel as a miss.
        self.note_effect();
        let is_start = || paths.all.iter().all(|path| path.labels == Labels::default());
        let table = self.table.filter(|table| {
            table.borrow().is_worthwhile()
                && self.probe.is_none()
                && !self.records
                && action.is_closed()
                && is_start()
        });
        let digest = table.and_then(|table| table.borrow_mut().digest(paths));
        let Some((table, digest)) = table.zip(digest) else { return self.close(paths, action, env) };
        let key = (std::ptr::from_ref(action).addr(), digest);
        let fuel = self.fuel.get();
        let known =
            table.borrow().known.get(&key).filter(|(_, work)| work.cast_signed() as i64 <= fuel).cloned();
        if let Some((known, work)) = known {
            table.borrow_mut().saved += work;
            *paths = known;
            return self.spend(work, action.span);
        }
        self.close(paths, action, env)?;
        let mut table = table.borrow_mut();
        if table.paths + paths.all.len() <= Table::MAX_PATHS {
            table.paths += paths.all.len();
            table.known.insert(
                key,
                (paths.all.iter().cloned().collect(), (fuel - self.fuel.get()).unsigned_abs() as usize),
            );
        }
        Ok(())
    }
}

impl Context<'_> {
    /// Evaluates `\cdot`, `Repeat` or `Each` inside another action.
    #[inline(never)]
    pub(super) fn composite(&self, node: &Node, env: Env<'_>, then: Continuation<'_>) -> Fallible<bool> {
        self.prime(node.span)?;
        if self.free.is_some() {
            return Err(below_free(node.span));
        }
        let machine = self.machine;
        let start = self.path_to(if self.composed { self.state.into() } else { Rc::clone(&self.base.state) });
        let mut reached = Paths::from_iter([start]);
        let starts_atomic = machine.starts_atomic(node);
        let steps = machine.steps.get();
        let was_atomic =
            machine.is_atomic.replace(starts_atomic || self.deviates() || machine.is_atomic.get());
        let result = match node.op {
            Op::Native(Native::Each) => self
                .sequence(&node.children[0], env)
                .and_then(|items| machine.each(&mut reached, &items, &node.children[1], env)),
            _ => machine.stage(&mut reached, node, env),
        };
        machine.is_atomic.set(was_atomic);
        // Intermediate states must not count as coverage of the whole composition.
        machine.steps.set(steps);
        result?;
        machine.note(READS_STATE | READS_NEXT);
        let given = (self.changed | self.kept) & !machine.frozen;
        let kept = machine.program.all_variables();
        let fits = |path: &&Path| indexes(given).all(|index| self.next(index) == Some(&path.state[index]));
        for base in reached.all.iter().filter(fits) {
            let done = Context {
                assigned: None,
                changed: 0,
                kept,
                composed: true,
                staged: !starts_atomic,
                trail: None,
                stamp: machine.stamp(),
                ..*self
            };
            if then(&Context { base, waived: base.waived.as_ref(), progress: base.progress, ..done })? {
                return Ok(true);
            }
        }
        Ok(false)
    }
}
