//! Bounds the memory of an evaluation. Fuel is not enough: it allows gigabytes, and a value that doubles by
//! sharing its parts costs no fuel until it is compared.

use super::scope::Env;
use super::{Context, Machine};
use crate::error::{ErrorKind, Fallible, Span};
use crate::program::{Node, Op};
use crate::value::{MAX_DEPTH, Value};

/// The fuel after which an evaluation starts to track its memory. Most evaluations end earlier.
pub(super) const UNCOUNTED: i64 = 100_000;
/// How many parts the values of one evaluation may have at a time: a few hundred megabytes.
const MAX_HELD: usize = 1 << 24;
/// How many parts a value may have that a recursion or a fold makes. Shared parts count each time.
const MAX_PARTS: usize = 1 << 23;
/// Values with fewer parts are counted only as part of the value that contains them.
const MIN_PARTS: usize = 8;
/// The minimum growth, in parts, between two sweeps for unused values.
const SLACK: usize = 1 << 12;

/// The values that an evaluation has built, each with the parts that were new in it.
#[derive(Default)]
pub(super) struct Held {
    values: Vec<(Value, usize)>,
    parts: usize,
    /// `parts` after the last sweep.
    in_use: usize,
}

impl Held {
    /// Tracks a value. Returns false if the live values exceed the limit.
    fn add(&mut self, value: &Value) -> bool {
        let parts = value.own_parts();
        if parts >= MIN_PARTS {
            self.values.push((value.clone(), parts));
            self.parts += parts;
        }
        if self.parts > self.in_use + self.in_use / 4 + SLACK {
            // Sweep the newest first, because dropping a value may free its parts, which are older.
            for (value, parts) in self.values.iter_mut().rev().filter(|(value, _)| !value.is_shared()) {
                *value = Value::Bool(false);
                self.parts -= std::mem::take(parts);
            }
            self.values.retain(|(_, parts)| *parts > 0);
            self.in_use = self.parts;
        }
        self.in_use <= MAX_HELD
    }
}

/// The number of parts.
fn measure(value: &Value, limit: usize, span: Span) -> Fallible<usize> {
    let mut left = limit;
    if value.is_shallow(MAX_DEPTH, &mut left) {
        return Ok(limit - left);
    }
    let message = format!("this value has millions of parts, or nests more than {MAX_DEPTH} deep");
    Err(ErrorKind::Limit.at(span, message))
}

/// Checks a constant, which a chain of definitions may have made. It may be a set of a million records.
pub(super) fn bound_constant(value: &Value, span: Span) -> Fallible<()> {
    measure(value, 8 * MAX_PARTS, span).map(drop)
}

impl Machine<'_> {
    #[inline]
    pub(super) fn counts_values(&self) -> bool {
        self.fuel.get() < self.count_below.get()
    }

    /// Counts the value's unshared parts against the memory limit.
    #[cold]
    #[inline(never)]
    pub(super) fn hold(&self, value: &Value, span: Span) -> Fallible<()> {
        if self.held.borrow_mut().add(value) {
            return Ok(());
        }
        let message =
            format!("the evaluation holds values with more than {} million parts", MAX_HELD / 1_000_000);
        Err(ErrorKind::Limit.at(span, message))
    }

    /// Checks a value that went through a recursion or a fold, where it may have grown.
    #[inline(never)]
    pub(super) fn bound(&self, value: &Value, span: Span) -> Fallible<()> {
        self.spend(measure(value, MAX_PARTS, span)? / 32, span)
    }
}

impl Context<'_> {
    /// Builds a value, and counts it.
    #[cold]
    #[inline(never)]
    pub(super) fn counted(&self, node: &Node, env: Env<'_>) -> Fallible<Value> {
        let value = match node.op {
            Op::Native(native) => self.native(native, node, env),
            _ => self.built(node, env),
        }?;
        self.machine.hold(&value, node.span).map(|()| value)
    }
}
