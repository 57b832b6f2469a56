//! `\cdot`, `Repeat` and `Each`. They take all states of one stage before the next, so that equal ones count once.

use super::action::Then;
use super::scope::{Env, with_applied};
use super::{Context, Machine, Miss, Native, READS_NEXT, READS_STATE, Trail};
use crate::error::{ErrorKind, Fallible, Span};
use crate::program::{Node, Op, indexes};
use crate::value::{Digester, State};
use rustc_hash::FxHashMap;
use smallvec::SmallVec;
use std::collections::hash_map::Entry;
use std::rc::Rc;

/// How many states one stage may have.
const MAX_PATHS: usize = 10_000;
/// Up to this many states are compared one by one, and more by their digests.
const FEW: usize = 8;

/// A state, and what led to it within the step at hand.
#[derive(Clone)]
pub(crate) struct Path {
    pub state: State,
    /// The actions and deviations, each once, in the order in which they were last taken.
    pub labels: SmallVec<[u16; 12]>,
    pub progress: u32,
    pub waived: Option<Rc<Miss>>,
    /// The last stage, if the machine records.
    pub history: Option<Rc<History>>,
}

/// One stage of a behavior, and those before it.
pub(crate) struct History {
    pub state: State,
    pub labels: Vec<u16>,
    /// The actions with their arguments, by definition.
    pub calls: Vec<(usize, Vec<crate::Value>)>,
    pub before: Option<Rc<History>>,
}

impl Drop for History {
    /// A long list must not be dropped by recursion.
    fn drop(&mut self) {
        let mut before = self.before.take();
        while let Some(mut stage) = before.and_then(Rc::into_inner) {
            before = stage.before.take();
        }
    }
}

impl Path {
    pub(crate) fn at(state: State) -> Self {
        Self { state, labels: SmallVec::new(), progress: 0, waived: None, history: None }
    }

    fn took(&mut self, label: u16) {
        self.labels.retain(|other| *other != label);
        self.labels.push(label);
    }

    /// How many deviations it took. Their labels are the last.
    pub(crate) fn deviations(&self, machine: &Machine<'_>) -> usize {
        let first = machine.program.deviations.first().map_or(u16::MAX, |(_, label)| *label);
        self.labels.iter().filter(|label| **label >= first).count()
    }
}

/// Paths to different states, in the order in which they were found.
#[derive(Default)]
pub(crate) struct Paths {
    pub all: SmallVec<[Path; 2]>,
    index: Option<Box<(Digester, FxHashMap<u128, usize>)>>,
}

fn digest(digester: &mut Digester, state: &State, span: Span) -> Fallible<u128> {
    digester
        .digest(state.iter())
        .map_err(|_| ErrorKind::Limit.at(span, "a state is too large, or nests too deeply"))
}

impl Paths {
    /// Of two paths to one state it keeps the first, unless the second follows the specification more closely.
    pub(crate) fn add(&mut self, path: Path, machine: &Machine<'_>, span: Span) -> Fallible<()> {
        let known = if self.all.len() < FEW {
            self.all
                .iter()
                .position(|other| Rc::ptr_eq(&other.state, &path.state) || other.state == path.state)
        } else {
            let (digester, places) = &mut **self.index.get_or_insert_default();
            for (place, other) in self.all.iter().enumerate().skip(places.len()) {
                places.insert(digest(digester, &other.state, span)?, place);
            }
            machine.spend(path.state.len(), span)?;
            match places.entry(digest(digester, &path.state, span)?) {
                Entry::Occupied(place) => Some(*place.get()),
                Entry::Vacant(place) => {
                    place.insert(self.all.len());
                    None
                }
            }
        };
        let distance = |path: &Path| (path.waived.is_some(), path.deviations(machine));
        match known {
            Some(place) if distance(&path) < distance(&self.all[place]) => self.all[place] = path,
            Some(_) => {}
            None if self.all.len() < MAX_PATHS => self.all.push(path),
            None => {
                return Err(
                    ErrorKind::Limit.at(span, format!("one step can lead to more than {MAX_PATHS} states"))
                );
            }
        }
        Ok(())
    }
}

/// What `Repeat` of an action without parameters gave for a state, and the fuel that it took. Using it changes no result.
#[derive(Default)]
pub(crate) struct Table {
    known: FxHashMap<(usize, u128), (Rc<[Path]>, usize)>,
    digester: Digester,
    paths: usize,
    hits: usize,
    misses: usize,
}

impl Table {
    const MAX_PATHS: usize = 100_000;

    /// Where states rarely come again, looking them up costs more than it saves.
    fn pays(&self) -> bool {
        self.misses < 2000 + 4 * self.hits
    }
}

impl Machine<'_> {
    /// Adds the states that an action leads to.
    pub(crate) fn steps(&self, from: &Path, action: &Node, env: Env<'_>, to: &mut Paths) -> Fallible<()> {
        let result = self
            .at(from)
            .act(action, env, &mut |next| to.add(next.path(action)?, self, action.span).map(|()| false));
        // Beyond a false guard an expression need not have a value.
        result.map(drop).or_else(|problem| if from.waived.is_some() { Ok(()) } else { Err(problem) })
    }

    pub(crate) fn stage(&self, from: &Paths, action: &Node, env: Env<'_>) -> Fallible<Paths> {
        let mut to = Paths::default();
        from.all.iter().try_for_each(|path| self.steps(path, action, env, &mut to))?;
        Ok(to)
    }

    fn closure(&self, from: Path, action: &Node, env: Env<'_>) -> Fallible<Paths> {
        let mut reached = Paths::default();
        reached.all.push(from);
        let mut next = 0;
        while let Some(path) = reached.all.get(next).cloned() {
            self.steps(&path, action, env, &mut reached)?;
            next += 1;
        }
        Ok(reached)
    }

    /// The states that any number of steps leads to.
    pub(crate) fn repeat(&self, from: &Path, action: &Node, env: Env<'_>) -> Fallible<Paths> {
        if self.probe.is_some() || self.records {
            return self.closure(from.clone(), action, env);
        }
        let start = || Path::at(Rc::clone(&from.state));
        let key = self.table.filter(|table| action.is_closed() && table.borrow().pays()).and_then(|table| {
            let digest = table.borrow_mut().digester.digest(from.state.iter()).ok()?;
            Some((table, (std::ptr::from_ref(action).addr(), digest)))
        });
        let known = key.and_then(|(table, key)| table.borrow().known.get(&key).cloned());
        let mut reached = match (key, known) {
            (Some((table, _)), Some((paths, work))) if work.cast_signed() as i64 <= self.fuel.get() => {
                table.borrow_mut().hits += 1;
                self.spend(work, action.span)?;
                Paths { all: paths.iter().cloned().collect(), index: None }
            }
            (Some((table, key)), _) => {
                let fuel = self.fuel.get();
                let reached = self.closure(start(), action, env)?;
                let mut table = table.borrow_mut();
                table.misses += 1;
                if table.paths + reached.all.len() <= Table::MAX_PATHS {
                    table.paths += reached.all.len();
                    table.known.insert(
                        key,
                        (reached.all.as_slice().into(), (fuel - self.fuel.get()).unsigned_abs() as usize),
                    );
                }
                reached
            }
            (None, _) => self.closure(start(), action, env)?,
        };
        for path in reached.all.iter_mut().filter(|_| !from.labels.is_empty()) {
            let own = std::mem::replace(&mut path.labels, from.labels.clone());
            own.into_iter().for_each(|label| path.took(label));
        }
        Ok(reached)
    }
}

impl Context<'_> {
    /// The actions that were entered since the last stage, outermost first.
    fn entered(&self) -> SmallVec<[&Trail<'_>; 4]> {
        let mut entered: SmallVec<_> = std::iter::successors(self.trail, |trail| trail.before).collect();
        entered.reverse();
        entered
    }

    /// The path so far, as if it had come to `state`.
    pub(super) fn path_to(&self, state: State) -> Path {
        let Path { labels, history, .. } = self.base;
        let mut path = Path {
            state,
            labels: labels.clone(),
            progress: self.progress,
            waived: self.waived.cloned(),
            history: history.clone(),
        };
        if self.trail.is_some() {
            self.entered().iter().for_each(|trail| path.took(trail.label));
        }
        path
    }

    /// The path to the next state.
    pub(crate) fn path(&self, action: &Node) -> Fallible<Path> {
        let mut path = self.path_to(self.next_state(action)?);
        if self.machine.records && !self.composed && (self.trail.is_some() || path.state != self.base.state) {
            let call = |trail: &Trail<'_>| {
                let Op::Call(index) = trail.call.op else { return None };
                let here = self.machine.at(self.base);
                let is_plain =
                    self.machine.program.definitions[index].parameters.iter().all(|arity| *arity == 0);
                let arguments = trail.call.kids.iter().map(|kid| here.value(kid, trail.env).ok());
                Some((index, is_plain.then(|| arguments.collect::<Option<_>>())??))
            };
            let fuel = self.machine.fuel.get();
            let (labels, calls) = (
                self.entered().iter().map(|trail| trail.label).collect(),
                self.entered().into_iter().filter_map(call).collect(),
            );
            self.machine.fuel.set(fuel);
            path.history = Some(Rc::new(History {
                state: Rc::clone(&path.state),
                labels,
                calls,
                before: path.history.take(),
            }));
        }
        Ok(path)
    }

    #[inline(never)]
    pub(super) fn composite(&self, node: &Node, env: Env<'_>, then: Then<'_>) -> Fallible<bool> {
        self.prime(node.span)?;
        let (machine, kids) = (self.machine, &*node.kids);
        let start = self.path_to(if self.composed { self.state.into() } else { Rc::clone(&self.base.state) });
        let reached = match node.op {
            Op::Native(Native::Repeat) => machine.repeat(&start, &kids[0], env)?,
            Op::Native(_) => {
                let mut reached = Paths::default();
                reached.all.push(start);
                for item in self.sequence(&kids[0], env)?.iter() {
                    reached = with_applied(&kids[1], env, [item], |action, env| {
                        machine.stage(&reached, action, env)
                    })?;
                }
                reached
            }
            _ => {
                let mut reached = Paths::default();
                machine.steps(&start, &kids[0], env, &mut reached)?;
                for kid in &kids[1..] {
                    reached = machine.stage(&reached, kid, env)?;
                }
                reached
            }
        };
        machine.note(READS_STATE | READS_NEXT);
        let (given, kept) = ((self.changed | self.kept) & !machine.frozen, machine.program.all_variables());
        for base in reached
            .all
            .iter()
            .filter(|path| indexes(given).all(|index| self.next(index) == Some(&path.state[index])))
        {
            let (waived, progress, stamp) = (base.waived.as_ref(), base.progress, machine.stamp());
            if then(&Context {
                base,
                assigned: None,
                changed: 0,
                kept,
                composed: true,
                trail: None,
                stamp,
                waived,
                progress,
                ..*self
            })? {
                return Ok(true);
            }
        }
        Ok(false)
    }
}
