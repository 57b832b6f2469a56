//! References to subformulas of temporal formulas. Scopes live on the stack, so a subformula is stored as the
//! route from its root. Following the route rebuilds the scopes.

use super::scope::{Bound, Env, lookup, outer, thunk, with_value};
use super::{Context, FalseFormula, Machine};
use crate::error::Fallible;
use crate::program::{Native, Node, Op, Program, Slot, Temporal};
use crate::value::Value;
use std::cell::OnceCell;
use std::collections::BTreeSet;
use std::rc::Rc;

/// One step from a node to a node below it.
#[derive(Clone, Debug)]
pub(crate) enum Hop {
    Child(usize),
    /// To the body of a call or a `LET`, or to the argument that a name stands for.
    Enter,
    /// To the body of a quantifier, for this element.
    Bind(Value),
}

/// An expression, with the values of its bound names.
#[derive(Clone, Debug)]
pub(crate) struct Route {
    root: Rc<Root>,
    hops: Vec<Hop>,
}

#[derive(Debug)]
struct Root {
    node: Node,
    is_pure: OnceCell<bool>,
}

impl Route {
    pub(crate) fn to(root: &Node) -> Self {
        Self { root: Rc::new(Root { node: root.clone(), is_pure: OnceCell::new() }), hops: Vec::new() }
    }

    pub(crate) fn then(&self, hop: Hop) -> Self {
        Self { root: Rc::clone(&self.root), hops: self.hops.iter().cloned().chain([hop]).collect() }
    }

    pub(crate) fn root(&self) -> &Node {
        &self.root.node
    }

    /// Whether nothing below the root asserts, draws, or has an effect.
    fn is_pure(&self, program: &Program) -> bool {
        *self.root.is_pure.get_or_init(|| {
            let mut is_pure = true;
            program.walk_calls([self.root()], |node| {
                let Op::Native(native) = node.op else { return };
                is_pure &= native != Native::Assert && !native.draws() && !native.is_impure();
            });
            is_pure
        })
    }

    /// Whether it leads below a quantifier.
    pub(crate) fn is_bound(&self) -> bool {
        self.hops.iter().any(|hop| matches!(hop, Hop::Bind(_)))
    }

    pub(crate) fn depth(&self) -> usize {
        self.hops.len()
    }
}

/// The TLA+ level of an expression.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Level {
    Constant,
    State,
    Step,
    Behavior,
}

type Work<'w, T> = &'w mut dyn FnMut(&Node, Env<'_>) -> Fallible<T>;

impl Machine<'_> {
    fn along<T>(&self, node: &Node, env: Env<'_>, hops: &[Hop], work: Work<'_, T>) -> Fallible<T> {
        if self.stack_is_low() {
            return self.on_more_stack(node.span, || self.along(node, env, hops, work));
        }
        match hops {
            [] => work(node, env),
            [Hop::Child(place), rest @ ..] => self.along(&node.children[*place], env, rest, work),
            [Hop::Bind(value), rest @ ..] => {
                with_value(value, env, |env| self.along(&node.children[1], env, rest, work))
            }
            [Hop::Enter, rest @ ..] => match thunk(node, env) {
                Some(thunk) => self.along(thunk.node, thunk.env, rest, work),
                None => self.enter(node, env, |body, env| self.along(body, env, rest, work)),
            },
        }
    }

    fn follow<T>(&self, route: &Route, work: Work<'_, T>) -> Fallible<T> {
        self.along(route.root(), None, &route.hops, work)
    }

    /// Calls `work` with the node at the end of a route, and its level. A parameter has the level of its
    /// argument.
    pub(crate) fn inspect<T>(&self, route: &Route, mut work: impl FnMut(&Node, Level) -> T) -> Fallible<T> {
        self.follow(route, &mut |node, env| Ok(work(node, self.level_of(node, env))))
    }

    fn level_of(&self, root: &Node, env: Env<'_>) -> Level {
        // Each node comes with the scopes that are open, their number, and the highest level that counts
        // there.
        let mut open = vec![(root, env, root.depth, Level::Behavior)];
        let mut seen = BTreeSet::new();
        let mut level = Level::Constant;
        while let Some((node, env, depth, mut ceiling)) = open.pop() {
            let own = match &node.op {
                Op::Variable(_) | Op::Mapped(..) => Level::State,
                Op::Native(native) if native.is_impure() || native.draws() => Level::State,
                Op::Prime | Op::Unchanged(_) | Op::MayStep | Op::MustStep | Op::Compose => Level::Step,
                Op::Temporal(_) => Level::Behavior,
                Op::Enabled(_) => {
                    ceiling = Level::State;
                    Level::State
                }
                _ => Level::Constant,
            };
            level = level.max(own.min(ceiling));
            let mut first = |node: &Node, env: Env<'_>| {
                seen.insert((
                    std::ptr::from_ref(node),
                    env.map(|scope| std::ptr::from_ref(scope).addr()),
                    ceiling,
                ))
            };
            match node.op {
                Op::Call(index) => {
                    let definition = &self.program.definitions[index];
                    let home = depth.min(definition.depth);
                    let env = if home == 0 { None } else { outer(env, depth - home) };
                    open.extend(first(&definition.body, env).then_some((
                        &definition.body,
                        env,
                        home,
                        ceiling,
                    )));
                }
                Op::Local(slot) | Op::CallLocal(slot) if node.depth - slot.up <= depth => {
                    let up = depth - (node.depth - slot.up);
                    if let Bound::Lazy(thunk) = lookup(env, Slot { up, ..slot })
                        && first(thunk.node, thunk.env)
                    {
                        open.push((thunk.node, thunk.env, thunk.node.depth, ceiling));
                    }
                }
                _ => {}
            }
            open.extend(node.children.iter().map(|child| (child, env, depth, ceiling)));
        }
        level
    }
}

impl Context<'_> {
    pub(crate) fn holds(&self, formula: &Route) -> Fallible<bool> {
        self.machine.follow(formula, &mut |node, env| self.truth(node, env))
    }

    pub(crate) fn elements(&self, set: &Route) -> Fallible<Rc<[Value]>> {
        self.machine.follow(set, &mut |node, env| self.set(node, env))
    }

    /// Why a formula is false.
    pub(crate) fn blame_along(&self, formula: &Route) -> Fallible<FalseFormula> {
        self.machine.follow(formula, &mut |node, env| Ok(self.blame(node, env)))
    }

    /// Evaluates `[A]_v`. Stuttering is tested first, because that is cheaper and most steps of a refinement
    /// stutter.
    pub(crate) fn allows(&self, step: &Route) -> Fallible<bool> {
        let here = Context { any_order: step.is_pure(self.machine.program), ..*self };
        self.machine.follow(step, &mut |node, env| {
            Ok(here.is_same_next(&node.children[1], env)? || here.truth(&node.children[0], env)?)
        })
    }

    /// `ENABLED <<A>>_v`, for `WF_v(A)` or `SF_v(A)`.
    pub(crate) fn can_take(&self, fairness: &Route) -> Fallible<bool> {
        self.machine.follow(fairness, &mut |node, env| {
            let Op::Temporal(Temporal::Fair { refinement, .. }) = node.op else {
                unreachable!("it leads to fairness")
            };
            self.enabled(&node.children[1], env, refinement, &mut |step| {
                step.may_change(&node.children[0], env)
            })
        })
    }

    /// `<<A>>_v`, for `WF_v(A)` or `SF_v(A)`.
    pub(crate) fn takes(&self, fairness: &Route) -> Fallible<bool> {
        let here = Context { any_order: fairness.is_pure(self.machine.program), ..*self };
        self.machine.follow(fairness, &mut |node, env| {
            Ok(!here.is_same_next(&node.children[0], env)? && here.truth(&node.children[1], env)?)
        })
    }
}
