//! The evaluator. Scopes and the primed values so far are lists on the stack, so backtracking undoes nothing.
//!
//! Arguments and `LET` are lazy, as in TLC. A lazy value is kept with a stamp of the states that it read.

mod action;
mod blame;
mod compose;
mod cover;
mod enabled;
mod expression;
mod membership;
mod memory;
mod natives;
mod once;
mod outside;
mod path;
mod quantifiers;
mod random;
mod registers;
mod route;
mod scope;
mod sets;
mod step;
mod types;

pub(crate) use blame::Probe;
pub(crate) use compose::{StepRules, Table};
pub(crate) use cover::Cover;
pub(crate) use path::{FalseFormula, History, Path, Paths};
pub(crate) use route::{Hop, Level, Route};
pub(crate) use scope::with_values;

use crate::error::{ErrorKind, Fallible, Problem, Span};
use crate::program::{Node, Op, Program, Refinement, Variables};
use crate::value::Value;
use scope::Env;
use std::cell::{Cell, RefCell};

/// How deep calls of operators may nest.
const MAX_CALLS: u32 = 10_000;
/// The stack is extended by a segment when less than the reserve is left. The reserve is for comparing and
/// dropping values.
const RESERVE: usize = 256 << 10;
const SEGMENT: usize = 8 << 20;
const MAX_SEGMENTS: u32 = 64;
/// The fuel for one state of `explore`, or for one constant. A unit is one call or one element, about 50 ns.
pub(crate) const DEFAULT_FUEL: i64 = 200_000_000;
/// How many characters of a value a message shows.
pub(crate) const SHOWN: usize = 400;

/// A bit set of the inputs that an evaluation has read.
type Reads = u32;
const READS_STATE: Reads = 1;
const READS_NEXT: Reads = 2;
/// A bit for the name of each [quantifier](quantifiers) that is being evaluated.
const READS_BOUND: Reads = !(READS_STATE | READS_NEXT);

/// Turns the stamp of a context into that of the same context below a prime.
const PRIMED: u64 = 1 << 63;

/// The continuation of an action. It is called for each way to satisfy the action, and returns true to stop.
pub(crate) type Continuation<'k> = &'k mut dyn FnMut(&Context<'_>) -> Fallible<bool>;

/// The state that all parts of one evaluation share.
pub(crate) struct Machine<'a> {
    pub program: &'a Program,
    /// The variables that keep their values, whatever an action assigns to them.
    pub frozen: Variables,
    /// Set while a refusal is explained.
    pub probe: Option<&'a Probe>,
    pub table: Option<&'a RefCell<Table>>,
    /// The properties that each action must satisfy while an execution is followed.
    pub rules: Option<StepRules<'a>>,
    pub cover: Option<&'a Cover>,
    /// The place of the state in its behavior, from 1; 0 before the first.
    pub level: Cell<u32>,
    /// The state of the generator for random choices.
    pub random: Cell<u64>,
    /// Whether a constant is being drawn.
    draws_once: Cell<bool>,
    /// Whether the current stages belong to a single action of the specification.
    is_atomic: Cell<bool>,
    /// The number of next states produced so far.
    steps: Cell<u64>,
    /// Whether paths keep their intermediate states.
    pub records: bool,
    /// The work that is left.
    pub fuel: Cell<i64>,
    /// With less fuel than this, values are counted in `held`.
    count_below: Cell<i64>,
    held: RefCell<memory::Held>,
    prefix: Cell<Option<Box<once::Prefix>>>,
    mapped: RefCell<Vec<step::Mapped>>,
    reads: Cell<Reads>,
    /// The bit for the next quantifier. 0 if none is left.
    next_bound: Cell<Reads>,
    stamps: Cell<u64>,
    calls: Cell<u32>,
    /// The address below which the stack must be extended.
    floor: Cell<usize>,
    segments: Cell<u32>,
}

#[inline]
fn stack_address() -> usize {
    let marker = 0_u8;
    (&raw const marker).addr()
}

fn stack_floor() -> usize {
    stack_address().saturating_sub(stacker::remaining_stack().unwrap_or(0)) + RESERVE
}

impl<'a> Machine<'a> {
    pub(crate) fn new(program: &'a Program, fuel: i64) -> Self {
        Self {
            program,
            frozen: 0,
            probe: None,
            table: None,
            rules: None,
            cover: None,
            level: Cell::new(0),
            random: Cell::new(0),
            draws_once: Cell::new(false),
            is_atomic: Cell::new(false),
            steps: Cell::new(0),
            records: false,
            fuel: Cell::new(fuel),
            count_below: Cell::new(fuel - memory::UNCOUNTED),
            held: RefCell::default(),
            prefix: Cell::new(None),
            mapped: RefCell::default(),
            reads: Cell::new(0),
            next_bound: Cell::new(READS_NEXT << 1),
            stamps: Cell::new(0),
            calls: Cell::new(0),
            floor: Cell::new(stack_floor()),
            segments: Cell::new(0),
        }
    }

    fn stamp(&self) -> u64 {
        self.stamps.set(self.stamps.get() + 1);
        self.stamps.get()
    }

    #[inline]
    fn note(&self, reads: Reads) {
        self.reads.set(self.reads.get() | reads);
    }

    /// Runs `work`, and also returns the inputs that it read.
    #[inline]
    fn watching<T>(&self, work: impl FnOnce() -> T) -> (T, Reads) {
        let before = self.reads.replace(0);
        let result = work();
        let reads = self.reads.get();
        self.note(before);
        (result, reads)
    }

    #[inline]
    fn spend(&self, work: usize, span: Span) -> Fallible<()> {
        self.fuel.set(self.fuel.get() - work.cast_signed() as i64);
        if self.fuel.get() < 0 { Err(exhausted(span)) } else { Ok(()) }
    }

    /// Moves a problem from a built-in module, which the user cannot open, to the user's call.
    #[cold]
    #[inline(never)]
    fn at_call(&self, call: &Node, mut problem: Box<Problem>) -> Box<Problem> {
        let built_in = |span: Span| self.program.built_in[span.file as usize];
        if let Op::Call(index) = call.op
            && built_in(problem.span)
            && !built_in(call.span)
        {
            problem.message = format!("in {}: {}", self.program.definitions[index].name, problem.message);
            problem.span = call.span;
        }
        problem
    }

    #[inline]
    fn stack_is_low(&self) -> bool {
        stack_address() < self.floor.get()
    }

    #[cold]
    #[inline(never)]
    fn on_more_stack<T>(&self, span: Span, work: impl FnOnce() -> Fallible<T>) -> Fallible<T> {
        if self.segments.get() == MAX_SEGMENTS {
            return Err(ErrorKind::Limit.at(span, "the evaluation nests too deeply"));
        }
        self.segments.set(self.segments.get() + 1);
        let floor = self.floor.get();
        let result = stacker::grow(SEGMENT, || {
            self.floor.set(stack_floor());
            work()
        });
        self.floor.set(floor);
        self.segments.set(self.segments.get() - 1);
        result
    }

    /// The context at the end of a path, with no primed variable assigned yet.
    pub(crate) fn at(&'a self, path: &'a Path) -> Context<'a> {
        Context {
            machine: self,
            state: &path.state,
            base: path,
            assigned: None,
            changed: 0,
            kept: 0,
            primed: false,
            composed: false,
            staged: false,
            any_order: false,
            free: None,
            state_stamp: self.stamp(),
            stamp: self.stamp(),
            trail: None,
            waived: path.waived.as_ref(),
            progress: path.progress,
        }
    }

    /// A step whose two states are known.
    pub(crate) fn between(&'a self, from: &'a Path, to: &'a Path) -> Context<'a> {
        Context { base: to, kept: self.program.all_variables(), composed: true, ..self.at(from) }
    }

    /// The context for an initial predicate, which assigns unprimed variables as an action assigns primed
    /// ones.
    pub(crate) fn before(&'a self, nothing: &'a Path) -> Context<'a> {
        Context { primed: true, ..self.at(nothing) }
    }
}

/// A linked list of the primed variables that have been assigned.
struct Assigned<'a> {
    index: usize,
    value: &'a Value,
    before: Option<&'a Assigned<'a>>,
}

/// A linked list of the actions that have been entered.
struct ActionFrame<'a> {
    label: u8,
    call: &'a Node,
    env: Env<'a>,
    before: Option<&'a ActionFrame<'a>>,
}

/// A state, and as much of the next one as is known.
#[derive(Clone, Copy)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent facts")]
pub(crate) struct Context<'a> {
    machine: &'a Machine<'a>,
    state: &'a [Value],
    /// The path to `state`, or if `composed` to the state that `\cdot` has led to.
    base: &'a Path,
    assigned: Option<&'a Assigned<'a>>,
    /// The variables in `assigned`.
    changed: Variables,
    /// The variables whose next value is that of `base`.
    kept: Variables,
    /// Whether a variable means its next value.
    primed: bool,
    composed: bool,
    /// Whether the path to `base` had stages that count as separate actions.
    staged: bool,
    /// Whether one false conjunct decides, though TLC might meet an error in an earlier one. See [`step`].
    any_order: bool,
    /// Below `ENABLED`, the instance whose variables are free in the next state.
    free: Option<Refinement>,
    /// Contexts with the same `state_stamp` give variables the same values; with the same `stamp`, primed
    /// ones too.
    state_stamp: u64,
    stamp: u64,
    trail: Option<&'a ActionFrame<'a>>,
    /// The false guard that an explanation has skipped.
    waived: Option<&'a std::rc::Rc<FalseFormula>>,
    /// How many conjuncts have held on the way here.
    progress: u32,
}

impl Context<'_> {
    #[inline]
    fn next(&self, index: usize) -> Option<&Value> {
        if self.changed & 1 << index == 0 {
            return self.base.state.get(index).filter(|_| self.kept & 1 << index != 0);
        }
        std::iter::successors(self.assigned, |assigned| assigned.before)
            .find(|a| a.index == index)
            .map(|a| a.value)
    }

    #[inline]
    fn next_value(&self, index: usize, span: Span) -> Fallible<&Value> {
        self.machine.note(READS_NEXT);
        self.next(index).ok_or_else(|| self.unassigned(index, span))
    }

    #[cold]
    fn unassigned(&self, index: usize, span: Span) -> Box<Problem> {
        let prime = if self.state.is_empty() { "" } else { "'" };
        let message = match self.machine.program.variables.get(index) {
            Some(name) => format!("{name}{prime} has no value here"),
            None => "ENABLED needs the next value of this variable before the action gives it one".to_owned(),
        };
        ErrorKind::Evaluation.at(span, message)
    }

    /// The context for the operand of a prime.
    fn prime(&self, span: Span) -> Fallible<Self> {
        if self.primed {
            return Err(
                ErrorKind::Evaluation.at(span, "a prime below a prime, or where there is no next state")
            );
        }
        let stamp = self.stamp | PRIMED;
        Ok(Self { primed: true, state_stamp: stamp, stamp, ..*self })
    }
}

#[cold]
fn exhausted(span: Span) -> Box<Problem> {
    ErrorKind::Limit.at(span, "the evaluation takes too long")
}

/// The error for a value of the wrong type.
#[cold]
fn expected(what: &str, value: &Value, span: Span) -> Box<Problem> {
    ErrorKind::Evaluation.at(span, format!("{what} is needed here, not {}", value.brief(SHOWN)))
}

/// Fails if TLC would refuse to compare these two unequal values.
#[inline]
fn comparable(a: &Value, b: &Value, span: Span) -> Fallible<()> {
    match (a, b) {
        (Value::Int(_), Value::Int(_)) | (Value::Str(_), Value::Str(_)) | (Value::Model(_), _) => Ok(()),
        _ => a.clash(b).map_or(Ok(()), |(a, b)| {
            let left = a.brief(SHOWN);
            let right = b.brief(SHOWN);
            let message =
                format!("cannot compare {left}, {}, with {right}, {}", a.kind_name(), b.kind_name());
            Err(ErrorKind::Evaluation.at(span, message))
        }),
    }
}

/// `a = b`.
#[inline]
fn equal(a: &Value, b: &Value, span: Span) -> Fallible<bool> {
    if a == b { Ok(true) } else { comparable(a, b, span).map(|()| false) }
}

/// Collects values into one allocation of the right size, which the standard library does only for
/// infallible iterators.
#[inline]
fn filled<I, T>(
    items: &[I],
    mut each: impl FnMut(&I) -> Fallible<Value>,
    collect: impl FnOnce(&mut dyn FnMut(&I) -> Value, &[I]) -> T,
) -> Fallible<T> {
    let mut failed = None;
    let mut next = |item: &I| match failed.is_none().then(|| each(item)) {
        Some(Ok(value)) => value,
        Some(Err(problem)) => {
            failed = Some(problem);
            Value::Bool(false)
        }
        None => Value::Bool(false),
    };
    let result = collect(&mut next, items);
    failed.map_or(Ok(result), Err)
}
