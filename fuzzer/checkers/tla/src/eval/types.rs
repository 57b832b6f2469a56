//! `x \in S` where an earlier value of `x` is known to be in `S`. The parts that the two share need no test.

use super::Context;
use super::scope::Env;
use crate::error::Fallible;
use crate::program::{Native, Node, Op};
use crate::value::Value;

impl Context<'_> {
    /// A closed `x \in S` or `x \subseteq S` with a constant `S`, which has held for the value `old`.
    pub(crate) fn keeps_type(&self, formula: &Node, old: &Value) -> Fallible<bool> {
        let set = &formula.children[1];
        match (&formula.op, &*self.eval(&formula.children[0], None)?, old) {
            (Op::In, new, _) => self.stays_member(new, old, set, None),
            (_, Value::Set(new), Value::Set(old)) => self.adds_members(new, old, set, None),
            _ => self.truth(formula, None),
        }
    }

    fn stays_member(&self, new: &Value, old: &Value, set: &Node, env: Env<'_>) -> Fallible<bool> {
        if self.machine.stack_is_low() {
            return self.machine.on_more_stack(set.span, || self.stays_member(new, old, set, env));
        }
        let bare @ Node { op, children, .. } = set.bare();
        match (op, new, old) {
            (Op::Call(_), ..) if children.is_empty() && bare.symbolic => {
                self.machine.enter(bare, env, |body, env| self.stays_member(new, old, body, env))
            }
            (Op::Subset, Value::Set(new), Value::Set(old))
            | (Op::Native(Native::Seq), Value::Seq(new), Value::Seq(old)) => {
                self.adds_members(new, old, &children[0], env)
            }
            (Op::Functions | Op::Records(_) | Op::Product, ..) if new.has_domain_of(old) => {
                let pairs = new.values().unwrap_or_default().iter().zip(old.values().unwrap_or_default());
                for (place, (new, old)) in pairs.enumerate().filter(|(_, (new, old))| !new.is(old)) {
                    let range = &children[if matches!(op, Op::Functions) { 1 } else { place }];
                    self.machine.spend(1, set.span)?;
                    if !self.stays_member(new, old, range, env)? {
                        return Ok(false);
                    }
                }
                Ok(true)
            }
            _ => self.member(new, set, env),
        }
    }

    /// Whether all of `new` is in the set, given that all of `old` is. A step usually inserts or removes just
    /// one element.
    fn adds_members(&self, new: &[Value], mut old: &[Value], set: &Node, env: Env<'_>) -> Fallible<bool> {
        self.machine.spend(new.len(), set.span)?;
        for element in new {
            match old.iter().take(2).position(|known| known.is(element)) {
                Some(place) => old = &old[place + 1..],
                None if self.member(element, set, env)? => {}
                None => return Ok(false),
            }
        }
        Ok(true)
    }
}
