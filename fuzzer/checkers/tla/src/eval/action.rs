//! The steps of an action, found as TLC finds them: the first `x' = e` or `x' \in S` gives `x'` its value.

use super::scope::{Env, thunk, with_value};
use super::{ActionFrame, Assigned, Context, Continuation, Cover, READS_NEXT, READS_STATE, equal, expected};
use crate::error::{ErrorKind, Fallible};
use crate::program::{Native, Node, Op, Variables, indexes};
use crate::value::{State, Value};
use std::rc::Rc;

impl Context<'_> {
    /// Whether the node is a plain formula here. Any formula of an initial predicate may give a variable its
    /// value.
    #[inline]
    fn is_guard(&self, node: &Node) -> bool {
        !node.acts && (!self.primed || matches!(node.op, Op::Not | Op::Native(_) | Op::Const(_)))
    }

    /// Whether every variable has its next value. From then on conjuncts are plain formulas, as in TLC, so
    /// `\/` stops early.
    #[inline]
    fn is_complete(&self) -> bool {
        (self.changed | self.kept) == self.machine.program.all_variables()
    }

    #[inline]
    pub(crate) fn act(&self, node: &Node, env: Env<'_>, then: Continuation<'_>) -> Fallible<bool> {
        match self.machine.cover {
            Some(cover) if !cover.has(node) => self.covering(cover, node, env, then),
            _ => self.act_by_form(node, env, then),
        }
    }

    /// Marks the node as covered if it produces a next state. The continuation runs inside this call, so
    /// every state produced meanwhile has passed through the node.
    #[inline(never)]
    fn covering(&self, cover: &Cover, node: &Node, env: Env<'_>, then: Continuation<'_>) -> Fallible<bool> {
        let before = self.machine.steps.get();
        let result = self.act_by_form(node, env, then);
        if self.machine.steps.get() > before {
            cover.add(node);
        }
        result
    }

    fn act_by_form(&self, node: &Node, env: Env<'_>, then: Continuation<'_>) -> Fallible<bool> {
        if self.machine.stack_is_low() {
            return self.machine.on_more_stack(node.span, || self.act_by_form(node, env, then));
        }
        let children = &*node.children;
        match &node.op {
            _ if self.is_guard(node) => self.conjoin(std::slice::from_ref(node), env, then),
            Op::And => self.conjoin(children, env, then),
            Op::Or => {
                for child in children {
                    if self.act(child, env, then)? {
                        return Ok(true);
                    }
                }
                Ok(false)
            }
            Op::Call(_) | Op::CallLocal(_) | Op::Let => self.act_of_call(node, env, then),
            Op::Equal => match self.target(&children[0], env, self.primed) {
                Some(index) => self.assign(index, &*self.eval(&children[1], env)?, then),
                None => self.test(node, env, then),
            },
            Op::Unchanged(Some(variables)) if !self.primed => self.keep(**variables, node, then),
            Op::Case => self.act(self.branch(node, env)?, env, then),
            _ => self.act_uncommon(node, env, then),
        }
    }

    #[inline(never)]
    fn act_of_call(&self, node: &Node, env: Env<'_>, then: Continuation<'_>) -> Fallible<bool> {
        let label =
            if let Op::Call(index) = node.op { self.machine.program.definitions[index].label } else { None };
        match label {
            Some(label) => {
                let trail = ActionFrame { label, call: node, env, before: self.trail };
                let inside = Context { trail: Some(&trail), ..*self };
                self.machine.enter(node, env, |body, env| inside.act(body, env, then))
            }
            None => self.machine.enter(node, env, |body, env| self.act(body, env, then)),
        }
    }

    #[inline(never)]
    fn act_uncommon(&self, node: &Node, env: Env<'_>, then: Continuation<'_>) -> Fallible<bool> {
        let children = &*node.children;
        match &node.op {
            Op::Exists => {
                let mut is_empty = true;
                let stop = self.for_some(&children[0], env, |env| {
                    is_empty = false;
                    self.act(&children[1], env, then)
                })?;
                if is_empty && self.machine.probe.is_some() {
                    self.missed(node, env, 0, None)
                } else {
                    Ok(stop)
                }
            }
            Op::Forall => self.for_all(&self.set(&children[0], env)?, &children[1], env, then),
            Op::Implies if self.truth(&children[0], env)? => self.act(&children[1], env, then),
            Op::Implies => then(self),
            Op::Once(_) => self.act(&children[0], env, then),
            Op::Local(_) => match thunk(node, env).filter(|thunk| !self.is_guard(thunk.node)) {
                Some(thunk) => self.act(thunk.node, thunk.env, then),
                None => self.test(node, env, then),
            },
            Op::In | Op::Subseteq => match self.target(&children[0], env, self.primed) {
                Some(index) if matches!(node.op, Op::In) => {
                    self.any(&children[1], env, |value| self.assign(index, value, then))
                }
                Some(index) => {
                    let subsets = Node {
                        op: Op::Subset,
                        children: Box::new([children[1].clone()]),
                        symbolic: true,
                        ..*node
                    };
                    self.any(&subsets, env, |value| self.assign(index, value, then))
                }
                None => self.test(node, env, then),
            },
            Op::Unchanged(_) => self.unchanged(&children[0], env, then),
            Op::MayStep => Ok(self.act(&children[0], env, then)? || self.unchanged(&children[1], env, then)?),
            Op::MustStep => {
                self.act(&children[0], env, &mut |next| Ok(!next.stays(&children[1], env)? && then(next)?))
            }
            Op::Native(Native::Skip | Native::Deviation) if self.primed => {
                Err(ErrorKind::Evaluation.at(node.span, "this is an action, but there is no next state here"))
            }
            Op::Native(Native::Skip) => self.keep(self.machine.program.all_variables(), node, then),
            Op::Native(Native::Deviation) => self.deviate(node, env, then),
            Op::Compose | Op::Native(Native::Repeat | Native::Each) => self.composite(node, env, then),
            _ => self.test(node, env, then),
        }
    }

    fn test(&self, node: &Node, env: Env<'_>, then: Continuation<'_>) -> Fallible<bool> {
        if self.truth(node, env)? { then(self) } else { self.missed(node, env, 0, None) }
    }

    fn conjoin(&self, conjuncts: &[Node], env: Env<'_>, then: Continuation<'_>) -> Fallible<bool> {
        let is_complete = self.is_complete();
        let is_test =
            |node: &Node| self.is_guard(node) || is_complete && !matches!(node.op, Op::Unchanged(_));
        let guards = conjuncts.iter().take_while(|conjunct| is_test(conjunct)).count();
        for (held, guard) in conjuncts[..guards].iter().enumerate() {
            if !self.truth(guard, env)? {
                return self.missed(
                    guard,
                    env,
                    held,
                    Some(&mut |waived| waived.conjoin(&conjuncts[held + 1..], env, then)),
                );
            }
        }
        let further;
        let here = if self.machine.probe.is_some() {
            further = Context { progress: self.progress + guards as u32, ..*self };
            &further
        } else {
            self
        };
        match &conjuncts[guards..] {
            [] => then(here),
            [last] => here.act(last, env, then),
            [first, rest @ ..] => here.act(first, env, &mut |next| next.conjoin(rest, env, then)),
        }
    }

    fn for_all(
        &self,
        elements: &[Value],
        body: &Node,
        env: Env<'_>,
        then: Continuation<'_>,
    ) -> Fallible<bool> {
        let [first, rest @ ..] = elements else { return then(self) };
        if self.is_complete() {
            self.machine.spend(elements.len(), body.span)?;
            for element in elements {
                if !with_value(element, env, |env| self.truth(body, env))? {
                    return with_value(element, env, |env| self.missed(body, env, 0, None));
                }
            }
            return then(self);
        }
        self.machine.spend(1, body.span)?;
        with_value(first, env, |inner| self.act(body, inner, &mut |next| next.for_all(rest, body, env, then)))
    }

    /// The variable that the node stands for in the next state, if that has no value yet.
    pub(super) fn target<'n>(
        &'n self,
        mut node: &'n Node,
        mut env: Env<'n>,
        mut primed: bool,
    ) -> Option<usize> {
        // Only an infinite recursion has a longer chain of names.
        for _ in 0..super::MAX_CALLS {
            match node.op {
                Op::Mapped(refinement, _) if self.free != Some(refinement) => node = &node.children[0],
                Op::Variable(index) | Op::Mapped(_, index) => {
                    return (primed && (self.changed | self.kept) & 1 << index == 0).then_some(index);
                }
                Op::Once(_) => node = &node.children[0],
                Op::Prime if !primed => (node, primed) = (&node.children[0], true),
                Op::Local(_) => (node, env) = thunk(node, env).map(|thunk| (thunk.node, thunk.env))?,
                Op::Call(index) if node.children.is_empty() => {
                    let definition = &self.machine.program.definitions[index];
                    env = if definition.depth == 0 {
                        None
                    } else {
                        super::scope::outer(env, node.depth - definition.depth)
                    };
                    node = &definition.body;
                }
                _ => break,
            }
        }
        None
    }

    #[inline]
    fn assign(&self, index: usize, value: &Value, then: Continuation<'_>) -> Fallible<bool> {
        let assigned = Assigned { index, value, before: self.assigned };
        let stamp = self.machine.stamp();
        let state_stamp = if self.primed { stamp } else { self.state_stamp };
        let changed = self.changed | 1 << index;
        let progress = self.progress + 1;
        then(&Context { assigned: Some(&assigned), changed, stamp, state_stamp, progress, ..*self })
    }

    /// `UNCHANGED` of variables.
    pub(super) fn keep(&self, variables: Variables, node: &Node, then: Continuation<'_>) -> Fallible<bool> {
        self.machine.note(READS_STATE | READS_NEXT);
        let given = if self.composed { variables } else { variables & self.changed };
        for index in indexes(given & !self.machine.frozen) {
            if !equal(self.next_value(index, node.span)?, &self.state[index], node.span)? {
                return self.missed_variable(index, node);
            }
        }
        // No known value changes, so the stamp stays valid.
        then(&Context { kept: self.kept | variables & !self.changed, progress: self.progress + 1, ..*self })
    }

    /// `UNCHANGED` of any expression.
    fn unchanged(&self, node: &Node, env: Env<'_>, then: Continuation<'_>) -> Fallible<bool> {
        if self.machine.stack_is_low() {
            return self.machine.on_more_stack(node.span, || self.unchanged(node, env, then));
        }
        self.prime(node.span)?;
        match node.op {
            Op::Variable(index) => self.keep(1 << index, node, then),
            Op::Tuple => self.all_unchanged(&node.children, env, then),
            Op::Mapped(refinement, index) if self.free == Some(refinement) => match self.next(index) {
                Some(_) => Ok(self.stays(node, env)? && then(self)?),
                None => self.assign(index, &*self.eval(node, env)?, then),
            },
            Op::Once(_) | Op::Mapped(..) => self.unchanged(&node.children[0], env, then),
            Op::Call(_) | Op::Let => {
                self.machine.enter(node, env, |body, env| self.unchanged(body, env, then))
            }
            _ => match thunk(node, env) {
                Some(thunk) => self.unchanged(thunk.node, thunk.env, then),
                None => Ok(self.stays(node, env)? && then(self)?),
            },
        }
    }

    fn all_unchanged(&self, nodes: &[Node], env: Env<'_>, then: Continuation<'_>) -> Fallible<bool> {
        let [first, rest @ ..] = nodes else { return then(self) };
        self.unchanged(first, env, &mut |next| next.all_unchanged(rest, env, then))
    }

    fn deviate(&self, node: &Node, env: Env<'_>, then: Continuation<'_>) -> Fallible<bool> {
        let name = self.eval(&node.children[0], env)?;
        let known = self.machine.program.deviations.iter().find(|(known, _)| *known == *name);
        let label = known.ok_or_else(|| expected("a string in quotes", &name, node.children[0].span))?.1;
        let trail = ActionFrame { label, call: node, env, before: self.trail };
        let all = self.machine.program.all_variables();
        Context { trail: Some(&trail), ..*self }
            .act(&node.children[1], env, &mut |next| then(&Context { kept: all & !next.changed, ..*next }))
    }

    /// The next state, once every variable has its value.
    pub(crate) fn next_state(&self, action: &Node) -> Fallible<State> {
        if self.free.is_some() {
            return Err(super::enabled::below_free(action.span));
        }
        self.machine.note_effect();
        let program = self.machine.program;
        let frozen = self.machine.frozen;
        if let Some(index) = indexes(program.all_variables() & !(self.changed | self.kept | frozen)).next() {
            let name = &program.variables[index];
            let span = self.trail.map_or(action.span, |trail| trail.call.span);
            let (what, prime) =
                if self.state.is_empty() { ("initial predicate", "") } else { ("action", "'") };
            return Err(ErrorKind::Evaluation.at(span, format!("this {what} gives {name}{prime} no value")));
        }
        let mut state = match self.state {
            [] => vec![Value::Bool(false); program.variables.len()].into(),
            _ => Rc::clone(&self.base.state),
        };
        for assigned in std::iter::successors(self.assigned, |assigned| assigned.before) {
            if frozen & 1 << assigned.index == 0 && !state[assigned.index].is(assigned.value) {
                Rc::make_mut(&mut state)[assigned.index] = assigned.value.clone();
            }
        }
        Ok(state)
    }

    /// An action as a formula over two known states.
    pub(super) fn holds_of_step(&self, action: &Node, env: Env<'_>) -> Fallible<bool> {
        self.prime(action.span)?;
        if !self.is_complete() {
            return Err(ErrorKind::Evaluation.at(action.span, "an action stands where a value is needed"));
        }
        self.machine.note(READS_STATE | READS_NEXT);
        self.act(action, env, &mut |_| Ok(true))
    }
}
