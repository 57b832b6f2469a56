//! The search for a cell, with states of a fixed size.
//!
//! Only the values that some operation reads or compares with can be told apart. So a state is one of those
//! values, a prefix of one of those texts, or [`UNSEEN`]. Appending copies nothing, and all wrong orders of
//! appends end in one state.

use super::CellCall;
use crate::limits::Budget;
use crate::search::{self, Found, Machine};
use crate::{Item, Value};
use rustc_hash::FxHashMap;

/// The observed values `first..end` are the texts that begin with the cell's text of `length` bytes. For any
/// other kind of value, they are that value alone.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
struct State {
    first: u32,
    end: u32,
    length: usize,
}

/// A value that nobody observes, whatever is appended to it.
const UNSEEN: State = State { first: 0, end: 0, length: 0 };

#[derive(Clone, PartialEq)]
enum Call<'a> {
    Read(State),
    Write(State),
    /// If `must_show`, it is placed only where the result may be observed.
    Append {
        text: &'a str,
        must_show: bool,
    },
    CompareAndSet {
        from: State,
        to: State,
        equal: Option<bool>,
    },
    /// An unanswered operation that no answer can depend on.
    Needless,
}

struct Observed<'a> {
    /// Sorted, each once.
    values: Vec<&'a Value>,
    /// For each appended text, the observed texts that end with it.
    endings: FxHashMap<&'a [u8], Vec<State>>,
    init: State,
}

pub(super) fn search(init: &Value, items: &[Item<CellCall>], budget: &mut Budget<'_>) -> Found {
    let observed = Observed::new(init, items);
    // Only a failed comparison can depend on a value that nobody sees.
    let unseen_matters = items.iter().any(|item| {
        item.returned.is_some() && matches!(item.call, CellCall::CompareAndSet { equal: Some(false), .. })
    });
    let must_show = |item: &Item<CellCall>| item.returned.is_none() && !unseen_matters;
    let items: Vec<_> =
        items.iter().map(|item| item.with(observed.translate(&item.call, must_show(item)))).collect();
    search::in_real_time(&observed, &items, None, budget)
}

fn bytes(value: &Value) -> Option<&[u8]> {
    if let Value::Text(text) = value { Some(text.as_bytes()) } else { None }
}

impl<'a> Observed<'a> {
    fn new(init: &Value, items: &'a [Item<CellCall>]) -> Self {
        let mut observed = Self { values: Vec::new(), endings: FxHashMap::default(), init: UNSEEN };
        // The distinct lengths of the appended texts, sorted.
        let mut lengths = Vec::new();
        for item in items {
            match &item.call {
                CellCall::Read(value) | CellCall::CompareAndSet { from: value, .. } => {
                    observed.values.push(value);
                }
                CellCall::Append(text) => {
                    if let Err(at) = lengths.binary_search(&text.len()) {
                        lengths.insert(at, text.len());
                    }
                    observed.endings.insert(text.as_bytes(), Vec::new());
                }
                CellCall::Write(_) => {}
            }
        }
        observed.values.sort_unstable();
        observed.values.dedup();
        observed.init = observed.state(init);
        for at in 0..observed.values.len() {
            let value = observed.values[at];
            let Some(text) = bytes(value).filter(|_| !lengths.is_empty()) else { continue };
            let state = observed.state(value);
            for length in lengths.iter().take_while(|length| **length <= text.len()) {
                if let Some(states) = observed.endings.get_mut(&text[text.len() - length..]) {
                    states.push(state);
                }
            }
        }
        observed
    }

    fn state(&self, value: &Value) -> State {
        let first = self.values.partition_point(|other| *other < value);
        let rest = &self.values[first..];
        let (count, length) = match bytes(value) {
            Some(text) => {
                let continues = |other: &&Value| bytes(other).is_some_and(|other| other.starts_with(text));
                (rest.partition_point(continues), text.len())
            }
            None => (usize::from(rest.first() == Some(&value)), 0),
        };
        range(first, count, length)
    }

    fn appended(&self, state: State, text: &str) -> State {
        let texts = &self.values[state.first as usize..state.end as usize];
        if texts.first().and_then(|value| bytes(value)).is_none() {
            return state;
        }
        let length = state.length + text.len();
        let compare = |value: &Value| {
            let whole = bytes(value).unwrap_or_default();
            whole[state.length..length.min(whole.len())].cmp(text.as_bytes())
        };
        let skipped = texts.partition_point(|value| compare(value).is_lt());
        let count = texts[skipped..].partition_point(|value| compare(value).is_eq());
        range(state.first as usize + skipped, count, length)
    }

    /// If `must_show`, the call is of use only if somebody observes its effect.
    fn translate(&self, call: &'a CellCall, must_show: bool) -> Call<'a> {
        let call = match call {
            CellCall::Read(value) => Call::Read(self.state(value)),
            CellCall::Write(value) => Call::Write(self.state(value)),
            CellCall::Append(text) => Call::Append { text, must_show },
            CellCall::CompareAndSet { from, to, equal } => {
                Call::CompareAndSet { from: self.state(from), to: self.state(to), equal: *equal }
            }
        };
        match call {
            Call::Write(UNSEEN) | Call::CompareAndSet { to: UNSEEN, .. } if must_show => Call::Needless,
            call => call,
        }
    }
}

fn range(first: usize, count: usize, length: usize) -> State {
    if count == 0 { UNSEEN } else { State { first: first as u32, end: (first + count) as u32, length } }
}

impl<'a> Machine for Observed<'a> {
    type State = State;
    type Call = Call<'a>;

    fn init(&self) -> State {
        self.init
    }

    fn step(&self, state: &State, call: &Call<'a>) -> Option<State> {
        match *call {
            Call::Read(value) => (*state == value).then_some(value),
            Call::Write(value) => Some(value),
            Call::Append { text, must_show } => {
                Some(self.appended(*state, text)).filter(|next| !must_show || *next != UNSEEN)
            }
            Call::CompareAndSet { from, to, equal } => {
                let now = *state == from;
                equal.is_none_or(|equal| equal == now).then_some(if now { to } else { *state })
            }
            Call::Needless => Some(*state),
        }
    }

    fn only_looks(&self, call: &Call<'a>) -> bool {
        match call {
            Call::Read(_) | Call::Needless => true,
            Call::Write(_) | Call::Append { .. } => false,
            Call::CompareAndSet { from, to, equal } => from == to || *equal == Some(false),
        }
    }

    fn overwrites(&self, call: &Call<'a>) -> bool {
        matches!(call, Call::Write(_))
    }

    fn needs(&self, call: &Call<'a>) -> Option<State> {
        match *call {
            Call::Read(value) | Call::CompareAndSet { from: value, equal: Some(true), .. } => Some(value),
            _ => None,
        }
    }

    fn gives(&self, call: &Call<'a>) -> Option<Vec<State>> {
        Some(match *call {
            Call::Read(_) | Call::Needless | Call::CompareAndSet { equal: Some(false), .. } => Vec::new(),
            Call::Write(value) | Call::CompareAndSet { to: value, .. } => vec![value],
            Call::Append { text, .. } => self.endings.get(text.as_bytes())?.clone(),
        })
    }
}
