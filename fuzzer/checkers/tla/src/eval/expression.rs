//! The value of an expression.

use super::natives::arithmetic;
use super::scope::{Env, peek, thunk, with_value};
use super::{Context, READS_NEXT, READS_STATE, SHOWN, equal, expected, filled};
use crate::error::{ErrorKind, Fallible, Problem, Span};
use crate::program::{Native, Node, Op};
use crate::value::{Text, Value};
use std::borrow::Cow;
use std::cell::Cell;
use std::rc::Rc;

/// The callback that [`Context::at_key`] runs on the expression for a key.
pub(super) type AtKey<'w, T> = &'w mut dyn FnMut(&Node, Env<'_>) -> Fallible<T>;

#[cold]
fn outside_domain(function: &Value, key: &Value, span: Span) -> Box<Problem> {
    let names_model_value =
        |(own, _): (Value, _)| matches!(own, Value::Model(name) if Some(name.as_str()) == key.as_str());
    let is_mistaken = function.pairs().into_iter().flatten().any(names_model_value);
    let hint = if is_mistaken {
        "; a string is no model value, so put the names in the configuration in quotes"
    } else {
        ""
    };
    let key = key.brief(SHOWN);
    let text = function.brief(SHOWN);
    match function.values() {
        Some(_) => ErrorKind::Evaluation.at(span, format!("{key} is not in the domain of {text}{hint}")),
        None => ErrorKind::Evaluation
            .at(span, format!("{text} is not a function or record, so it has no value for {key}")),
    }
}

impl Context<'_> {
    /// Evaluates an expression. The result is borrowed if it is part of a state, a scope or the program.
    #[expect(clippy::inline_always, reason = "it spares a call for every operand")]
    #[inline(always)]
    pub(super) fn eval<'v>(&'v self, node: &'v Node, env: Env<'v>) -> Fallible<Cow<'v, Value>> {
        if node.picks
            && let Some(value) = peek(node, env, self.machine, Some(self))
        {
            return Ok(Cow::Borrowed(value));
        }
        self.compound(node, env)
    }

    #[inline]
    pub(crate) fn value(&self, node: &Node, env: Env<'_>) -> Fallible<Value> {
        self.eval(node, env).map(Cow::into_owned)
    }

    /// The general case of `eval`, which grows the stack if necessary.
    #[inline(never)]
    pub(super) fn compound<'v>(&'v self, node: &'v Node, env: Env<'v>) -> Fallible<Cow<'v, Value>> {
        if self.machine.stack_is_low() {
            return self.machine.on_more_stack(node.span, || self.compound(node, env));
        }
        match &node.op {
            Op::Index(hint) => self.index(node, hint, env),
            Op::Once(kept) => match kept.value.get() {
                Some(value) => Ok(Cow::Borrowed(value)),
                None => match self.constant(node, kept, env)? {
                    Some(value) => Ok(Cow::Borrowed(value)),
                    None => self.eval(&node.children[0], env),
                },
            },
            Op::Variable(index) if self.primed => self.next_value(*index, node.span).map(Cow::Borrowed),
            Op::Mapped(refinement, index) if self.primed && self.free == Some(*refinement) => {
                self.next_value(*index, node.span).map(Cow::Borrowed)
            }
            Op::Mapped(..) => {
                // Even a variable that is mapped to a constant may change inside `ENABLED`.
                self.machine.note(if self.primed { READS_NEXT } else { READS_STATE });
                if node.children[0].picks || !node.is_closed() {
                    return self.eval(&node.children[0], env);
                }
                self.mapped(node, env).map(Cow::Owned)
            }
            Op::Local(slot) => self.local(*slot, env),
            Op::Const(_) | Op::Variable(_) => self.eval(node, env),
            Op::Case => self.eval(self.branch(node, env)?, env),
            Op::Call(_) | Op::CallLocal(_) | Op::Let => match self.machine.named_constant(node) {
                Some(value) => self.machine.spend(1, node.span).map(|()| Cow::Borrowed(value)),
                None => self.called(node, env).map(Cow::Owned),
            },
            _ if self.machine.counts_values() => self.counted(node, env).map(Cow::Owned),
            Op::Native(native) => self.native(*native, node, env).map(Cow::Owned),
            _ => self.built(node, env).map(Cow::Owned),
        }
    }

    #[inline(never)]
    fn index<'v>(&'v self, node: &'v Node, hint: &Cell<u8>, env: Env<'v>) -> Fallible<Cow<'v, Value>> {
        let is_defined_pointwise = |node: &Node| match node.op {
            Op::Call(index) => self.machine.program.definitions[index].function,
            _ => false,
        };
        if thunk(&node.children[0], env)
            .is_some_and(|thunk| thunk.node.varies && is_defined_pointwise(thunk.node))
        {
            return self.pointwise(node, env).map(Cow::Owned);
        }
        let function = match self.eval(&node.children[0], env) {
            // Perhaps its domain is infinite.
            Err(problem) if problem.kind == ErrorKind::Unsupported => {
                return self.pointwise(node, env).map(Cow::Owned);
            }
            function => function?,
        };
        let key = self.eval(&node.children[1], env)?;
        let value = match &function {
            Cow::Borrowed(function) => function.get_near(&key, hint).map(Cow::Borrowed),
            Cow::Owned(function) => function.get_near(&key, hint).cloned().map(Cow::Owned),
        };
        if let (Some(probe), Some(value)) = (self.machine.probe, &value) {
            probe.picked(value);
        }
        value.ok_or_else(|| outside_domain(&function, &key, node.span))
    }

    #[inline(never)]
    pub(super) fn built(&self, node: &Node, env: Env<'_>) -> Fallible<Value> {
        let children = &*node.children;
        let span = node.span;
        match &node.op {
            Op::Part(slot, item, of) => match &*self.local(*slot, env)? {
                Value::Seq(items) if items.len() == *of => Ok(items[*item].clone()),
                other => Err(expected(&format!("a tuple of {of} items"), other, span)),
            },
            Op::Tuple => filled(
                children,
                |child| self.value(child, env),
                |each, children| Value::Seq(children.iter().map(each).collect()),
            ),
            Op::Record(fields) => filled(
                children,
                |child| self.value(child, env),
                |each, children| Value::over(fields, children.iter().map(each)),
            ),
            Op::Function => {
                let domain = self.set(&children[0], env)?;
                self.machine.spend(domain.len(), span)?;
                let at = |key: &Value| with_value(key, env, |env| self.value(&children[1], env));
                filled(&domain, at, |each, keys| Value::over(&domain, keys.iter().map(each)))
            }
            Op::Except => {
                let mut function = self.value(&children[0], env)?;
                self.update(&mut function, node, 2, env)?;
                Ok(function)
            }
            Op::Pointwise => self.pointwise(node, env),
            Op::Prime => self.prime(span)?.value(&children[0], env),
            Op::Choose => {
                let chosen = self.find(&children[0], env, |env| self.truth(&children[1], env))?;
                chosen.ok_or_else(|| {
                    ErrorKind::Evaluation.at(span, "CHOOSE finds no element that satisfies the formula")
                })
            }
            Op::And
            | Op::Or
            | Op::Not
            | Op::Implies
            | Op::Equivalent
            | Op::Forall
            | Op::Exists
            | Op::Equal
            | Op::In
            | Op::Subseteq
            | Op::Unchanged(_)
            | Op::Enabled(_)
            | Op::MayStep
            | Op::MustStep
            | Op::Compose => self.truth(node, env).map(Value::Bool),
            Op::Temporal(_) => {
                Err(ErrorKind::Unsupported.at(span, "misrule cannot evaluate a temporal formula"))
            }
            Op::Unsupported(what) => {
                Err(ErrorKind::Unsupported.at(span, format!("misrule cannot evaluate {what}")))
            }
            _ => self.built_set(node, env).map(Value::Set),
        }
    }

    /// Applies an `EXCEPT`, following its keys from the child `next` on. As in TLC, a key outside the domain
    /// changes nothing.
    fn update(&self, slot: &mut Value, node: &Node, next: usize, env: Env<'_>) -> Fallible<()> {
        let size = slot.values().ok_or_else(|| expected("a function", slot, node.span))?.len();
        self.machine.spend(size / 16, node.span)?;
        match slot.place_of(&*self.eval(&node.children[next], env)?) {
            // An update that changes nothing keeps the function shared, so its digest and its checks can be
            // reused.
            Some(place) if next + 1 == node.children.len() => {
                let old = &slot.values().unwrap_or_default()[place];
                let new = with_value(old, env, |env| self.value(&node.children[1], env))?;
                if !new.is(old) {
                    slot.values_mut()[place] = new;
                }
                Ok(())
            }
            Some(place) => self.update(&mut slot.values_mut()[place], node, next + 1, env),
            None => Ok(()),
        }
    }

    /// Evaluates `f[x]` without building all of `f`.
    fn pointwise(&self, node: &Node, env: Env<'_>) -> Fallible<Value> {
        let key = self.eval(&node.children[1], env)?;
        let value =
            self.at_key(&node.children[0], env, &key, node.span, &mut |node, env| self.value(node, env))?;
        if node.grows {
            self.machine.bound(&value, node.span)?;
        }
        Ok(value)
    }

    /// Runs `work` on the expression that defines `function[key]`.
    pub(super) fn at_key<T>(
        &self,
        function: &Node,
        env: Env<'_>,
        key: &Value,
        span: Span,
        work: AtKey<'_, T>,
    ) -> Fallible<T> {
        if self.machine.stack_is_low() {
            return self.machine.on_more_stack(span, || self.at_key(function, env, key, span, work));
        }
        if let Some(thunk) = thunk(function, env) {
            return self.at_key(thunk.node, thunk.env, key, span, work);
        }
        let function = function.bare();
        let outside = || {
            ErrorKind::Evaluation.at(span, format!("{} is not in the function's domain", key.brief(SHOWN)))
        };
        match &function.op {
            Op::Function if self.member(key, &function.children[0], env)? => {
                with_value(key, env, |env| work(&function.children[1], env))
            }
            Op::Function => Err(outside()),
            Op::Record(fields) => {
                work(&function.children[fields.binary_search(key).map_err(|_| outside())?], env)
            }
            Op::Call(_) | Op::CallLocal(_) | Op::Let => {
                self.machine.enter(function, env, |body, env| self.at_key(body, env, key, span, work))
            }
            Op::Case => self.at_key(self.branch(function, env)?, env, key, span, work),
            Op::Index(_) | Op::Pointwise => {
                let outer = self.eval(&function.children[1], env)?;
                self.at_key(&function.children[0], env, &outer, span, &mut |inner, env| {
                    self.at_key(inner, env, key, span, work)
                })
            }
            _ => {
                let whole = self.eval(function, env)?;
                let value = whole.get(key).ok_or_else(|| outside_domain(&whole, key, span))?;
                work(
                    &Node { op: Op::Const(value.clone()), children: Box::new([]), picks: true, ..*function },
                    None,
                )
            }
        }
    }

    /// The arm of an `IF` or a `CASE` that holds.
    #[inline]
    pub(super) fn branch<'n>(&self, node: &'n Node, env: Env<'_>) -> Fallible<&'n Node> {
        for arm in node.children.chunks(2) {
            match arm {
                [guard, _] if !self.truth(guard, env)? => {}
                _ => return Ok(&arm[arm.len() - 1]),
            }
        }
        Err(ErrorKind::Evaluation.at(node.span, "no guard of this CASE holds, and it has no OTHER"))
    }

    /// Evaluates a Boolean formula. `/\`, `\/` and `=>` short-circuit.
    pub(crate) fn truth(&self, node: &Node, env: Env<'_>) -> Fallible<bool> {
        if self.machine.stack_is_low() {
            return self.machine.on_more_stack(node.span, || self.truth(node, env));
        }
        let children = &*node.children;
        match &node.op {
            Op::Equal if matches!(children[0].op, Op::Native(Native::SubSeq)) => self.equal_parts(node, env),
            Op::Equal => equal(&*self.eval(&children[0], env)?, &*self.eval(&children[1], env)?, node.span),
            Op::And if self.any_order => self.all_in_any_order(children, env),
            Op::And | Op::Or => {
                let decisive = matches!(node.op, Op::Or);
                for child in children {
                    if self.truth(child, env)? == decisive {
                        return Ok(decisive);
                    }
                }
                Ok(!decisive)
            }
            Op::Not => Ok(!self.truth(&children[0], env)?),
            Op::Implies => Ok(!self.truth(&children[0], env)? || self.truth(&children[1], env)?),
            Op::In => self.member(&*self.eval(&children[0], env)?, &children[1], env),
            Op::Native(Native::Less) => Ok(self.number(&children[0], env)? < self.number(&children[1], env)?),
            Op::Native(Native::AtMost) => {
                Ok(self.number(&children[0], env)? <= self.number(&children[1], env)?)
            }
            Op::Native(Native::Greater) => {
                Ok(self.number(&children[0], env)? > self.number(&children[1], env)?)
            }
            Op::Native(Native::AtLeast) => {
                Ok(self.number(&children[0], env)? >= self.number(&children[1], env)?)
            }
            Op::Call(_)
            | Op::CallLocal(_)
            | Op::Let
            | Op::Case
            | Op::Forall
            | Op::Exists
            | Op::Equivalent
            | Op::Subseteq
            | Op::Unchanged(_)
            | Op::Enabled(_)
            | Op::MayStep
            | Op::MustStep
            | Op::Compose => self.compound_truth(node, env),
            _ => match &*self.eval(node, env)? {
                Value::Bool(truth) => Ok(*truth),
                other => Err(expected("TRUE or FALSE", other, node.span)),
            },
        }
    }

    /// The complex cases of `truth`. They are separate so that simple formulas need only a small stack frame.
    #[inline(never)]
    fn compound_truth(&self, node: &Node, env: Env<'_>) -> Fallible<bool> {
        let children = &*node.children;
        match &node.op {
            Op::Case => self.truth(self.branch(node, env)?, env),
            Op::Forall => Ok(!self.for_some(&children[0], env, |env| Ok(!self.truth(&children[1], env)?))?),
            Op::Exists => self.for_some(&children[0], env, |env| self.truth(&children[1], env)),
            Op::Equivalent => Ok(self.truth(&children[0], env)? == self.truth(&children[1], env)?),
            Op::Subseteq => {
                Ok(!self.any(&children[0], env, |value| Ok(!self.member(value, &children[1], env)?))?)
            }
            Op::Unchanged(_) => self.stays(&children[0], env),
            Op::MayStep => Ok(self.truth(&children[0], env)? || self.stays(&children[1], env)?),
            Op::MustStep => Ok(self.truth(&children[0], env)? && !self.stays(&children[1], env)?),
            Op::Enabled(refinement) => self.enabled(&children[0], env, *refinement, &mut |_| Ok(true)),
            Op::Compose => self.holds_of_step(node, env),
            _ => self.machine.enter(node, env, |body, env| self.truth(body, env)),
        }
    }

    /// `node' = node`.
    pub(super) fn stays(&self, node: &Node, env: Env<'_>) -> Fallible<bool> {
        equal(&*self.prime(node.span)?.eval(node, env)?, &*self.eval(node, env)?, node.span)
    }

    #[inline]
    pub(super) fn number(&self, node: &Node, env: Env<'_>) -> Fallible<i64> {
        if node.picks
            && let Some(Value::Int(number)) = peek(node, env, self.machine, Some(self))
        {
            return Ok(*number);
        }
        self.computed_number(node, env)
    }

    #[inline(never)]
    fn computed_number(&self, node: &Node, env: Env<'_>) -> Fallible<i64> {
        match (&node.op, &*node.children) {
            (Op::Native(Native::Len), [child]) if child.picks => {
                if let Some(Value::Seq(items)) = peek(child, env, self.machine, Some(self)) {
                    return Ok(items.len().cast_signed() as i64);
                }
            }
            (Op::Native(native @ (Native::Plus | Native::Minus)), [a, b]) if !self.machine.stack_is_low() => {
                return arithmetic(*native, self.number(a, env)?, self.number(b, env)?, node.span);
            }
            _ => {}
        }
        match &*self.compound(node, env)? {
            Value::Int(number) => Ok(*number),
            other => Err(expected("a number", other, node.span)),
        }
    }

    #[inline]
    pub(super) fn set(&self, node: &Node, env: Env<'_>) -> Fallible<Rc<[Value]>> {
        match self.value(node, env)? {
            Value::Set(elements) => Ok(elements),
            other => Err(expected("a set", &other, node.span)),
        }
    }

    pub(super) fn text(&self, node: &Node, env: Env<'_>) -> Fallible<Text> {
        match self.value(node, env)? {
            Value::Str(text) => Ok(text),
            other => Err(expected("a string", &other, node.span)),
        }
    }

    #[inline]
    pub(super) fn sequence(&self, node: &Node, env: Env<'_>) -> Fallible<Rc<[Value]>> {
        match self.value(node, env)? {
            Value::Seq(items) => Ok(items),
            other => Err(expected("a sequence", &other, node.span)),
        }
    }
}
