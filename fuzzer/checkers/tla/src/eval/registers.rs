//! `TLCGet` and `TLCSet`.

use super::scope::Env;
use super::{Context, READS_NEXT, READS_STATE, SHOWN};
use crate::error::{ErrorKind, Fallible};
use crate::program::{Native, Node};
use crate::runtime::{Progress, Runtime};
use crate::value::Value;

fn number(count: u64) -> Value {
    Value::Int(count.min(i32::MAX as u64).cast_signed())
}

fn is_register(key: &Value) -> bool {
    matches!(key, Value::Int(0..)) || key.as_str().is_some_and(|name| name.starts_with("s:"))
}

impl Context<'_> {
    pub(super) fn register(&self, native: Native, node: &Node, env: Env<'_>) -> Fallible<Value> {
        let program = self.machine.program;
        let key = self.value(&node.children[0], env)?;
        match key.as_str() {
            // Specifications ask whether TLC's `\cdot` is switched on.
            Some("-Dtlc2.tool.impl.Tool.cdot") if native == Native::Get => return Ok(program.string("true")),
            // As in TLC, a Java property that is not set is its own name.
            Some(name) if name.starts_with("-D") && native == Native::Get => return Ok(key),
            Some("config") => {}
            _ => {
                self.machine.note(if self.primed { READS_NEXT } else { READS_STATE });
                self.machine.note_effect();
            }
        }
        let runtime = program.runtime(native.name(), node.span)?;
        let unknown = || {
            let message = format!("misrule cannot evaluate {} of {}", native.name(), key.brief(SHOWN));
            ErrorKind::Unsupported.at(node.span, message)
        };
        if native == Native::Put {
            let value = self.value(&node.children[1], env)?;
            match key.as_str() {
                Some("exit") => {
                    runtime.exits.set(runtime.exits.get() || value == Value::Bool(true));
                }
                _ if is_register(&key) => _ = runtime.registers.borrow_mut().insert(key, value),
                _ => return Err(unknown()),
            }
            return Ok(Value::Bool(true));
        }
        if !is_register(&key) {
            return key.as_str().and_then(|name| self.of_search(runtime, name)).ok_or_else(unknown);
        }
        let stored = runtime.registers.borrow().get(&key).cloned();
        match stored {
            Some(value) => Ok(value),
            None if native == Native::GetOr => self.value(&node.children[1], env),
            None => {
                Err(ErrorKind::Evaluation.at(node.span, format!("no TLCSet has given {key} a value yet")))
            }
        }
    }

    fn of_search(&self, runtime: &Runtime, name: &str) -> Option<Value> {
        let program = self.machine.program;
        let setup = &runtime.setup;
        let Progress { states, initial, generated, depth, queue } = runtime.progress.get();
        let record = |fields: &[(&str, Value)]| {
            Value::function(fields.iter().map(|(name, value)| (program.string(name), value.clone())))
        };
        let counts = || {
            [
                ("distinct", states),
                ("initial", initial),
                ("traces", initial),
                ("generated", generated),
                ("diameter", depth),
                ("queue", queue),
                ("duration", setup.outside.seconds()),
                ("worker", 0),
            ]
            .map(|(name, count)| (name, number(count)))
        };
        match name {
            "level" => {
                let is_next = self.primed && !self.state.is_empty();
                Some(number(u64::from(self.machine.level.get()) + u64::from(is_next)))
            }
            "config" => {
                let bounds = setup.simulation.map(|all| (number(all.depth.into()), number(all.behaviors)));
                let (depth, traces) = bounds.unwrap_or((Value::Int(-1), Value::Int(-1)));
                Some(record(&[
                    ("mode", program.string(if setup.simulation.is_some() { "simulate" } else { "bfs" })),
                    // Any number of workers gives the results of one.
                    ("worker", Value::Int(1)),
                    ("seed", program.string(&setup.seed.to_string())),
                    ("depth", depth),
                    ("traces", traces),
                ]))
            }
            "stats" => Some(record(&counts())),
            _ => counts().into_iter().find(|(own, _)| *own == name).map(|(_, count)| count),
        }
    }
}
