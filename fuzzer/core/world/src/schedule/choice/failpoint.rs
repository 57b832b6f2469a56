//! Failpoints: faults inside a server's code, at the start of a function.
//!
//! A choice has no room for a name, so it holds a hash of the name, and each process keeps a table of the
//! names that it has met. A serialized choice takes its name along.

use crate::schedule::choice::Choice;
use crate::support::names::{Name, kept};
use crate::support::rng::Rng;
use misrule_models::NodeId;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::collections::BTreeMap;
use std::fmt;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use xxhash_rust::xxh3::xxh3_64;

/// The lens whose keys are the functions that an execution reaches.
pub const LENS: &str = "functions@impl";

/// The length of the hash. It is part of the points that coverage corpora record for [`LENS`].
const FUNCTION_BITS: u32 = 25;

fn names() -> MutexGuard<'static, BTreeMap<FunctionId, Name>> {
    static NAMES: Mutex<BTreeMap<FunctionId, Name>> = Mutex::new(BTreeMap::new());
    NAMES.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Stands for the name of a function.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct FunctionId(u32);

impl FunctionId {
    /// The ID that the name gets, unless another name has it.
    pub fn of(name: &str) -> Self {
        Self::in_bits(xxh3_64(name.as_bytes()) as u32)
    }

    /// Remembers a name. `None` if another name has its ID, which happens to one name in thousands.
    pub fn register(name: &str) -> Option<Self> {
        let id = Self::of(name);
        (*names().entry(id).or_insert_with(|| kept(name)) == name).then_some(id)
    }

    /// `None` if this process has not met the name.
    pub fn name(self) -> Option<&'static str> {
        names().get(&self).copied()
    }

    fn in_bits(bits: u32) -> Self {
        Self(bits & ((1 << FUNCTION_BITS) - 1))
    }

    /// The code of the [lens](LENS)'s key for a first call at this node.
    pub fn code_at(self, node: NodeId) -> u64 {
        u64::from(node) << u32::BITS | u64::from(self.0)
    }

    /// The reverse of [`code_at`](Self::code_at).
    pub fn in_code(code: u64) -> (Self, NodeId) {
        (Self::in_bits(code as u32), (code >> u32::BITS) as NodeId)
    }
}

impl Serialize for FunctionId {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        (self.0, self.name()).serialize(to)
    }
}

impl<'de> Deserialize<'de> for FunctionId {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        let (bits, name) = <(u32, Option<String>)>::deserialize(from)?;
        Ok(name.and_then(|name| Self::register(&name)).unwrap_or(Self::in_bits(bits)))
    }
}

/// What follows the hold.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Then {
    /// The thread goes on.
    Continue,
    /// The server gets `SIGTERM`, and restarts once it has ended. Campaigns do not draw this. It tells
    /// whether a failure needs one of the harsher ends.
    Stop,
    /// The server gets `SIGKILL`, and restarts.
    Kill,
    /// The node loses power, and all unsynced data.
    Crash,
}

impl Then {
    /// All of them, the mildest first.
    pub const ALL: [Self; 4] = [Self::Continue, Self::Stop, Self::Kill, Self::Crash];

    /// Its word in schedules.
    pub fn word(self) -> &'static str {
        match self {
            Self::Continue => "continue",
            Self::Stop => "stop",
            Self::Kill => "kill",
            Self::Crash => "crash",
        }
    }
}

/// Holds the thread that makes a call, while other threads run and time passes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Failpoint {
    /// The function that is called.
    pub function: FunctionId,
    /// Which call from now on, counted from 1.
    pub call: u8,
    /// The length of the hold in milliseconds.
    pub hold: u32,
    /// What follows.
    pub then: Then,
}

impl Failpoint {
    /// The holds that campaigns try. They outlast nothing, a request, a periodic flush and an election.
    pub const HOLDS: [u32; 4] = [0, 20, 200, 2_000];
    /// The longest hold, which is that of the longest pause: an hour.
    pub const HOLD_MAX: u32 = 3_600_000;

    /// The choice that sets it.
    pub fn at(self, node: NodeId) -> Choice {
        let Self { function, call, hold, then } = self;
        Choice::Failpoint { node, function, call, hold, then }
    }

    /// The failpoints with a milder end, a shorter hold, or the next call.
    pub(crate) fn simpler(self) -> impl Iterator<Item = Self> {
        let ends = Then::ALL.map(|then| Self { then, ..self });
        let holds = Self::HOLDS.map(|hold| Self { hold, ..self });
        let all = ends.into_iter().chain(holds).chain([Self { call: 1, ..self }]);
        all.filter(move |it| (it.then, it.hold, it.call) < (self.then, self.hold, self.call))
    }

    /// The name of its function.
    pub fn name(self) -> &'static str {
        self.function.name().unwrap_or("?")
    }
}

/// The values that a schedule's line or a scenario's event gives a failpoint.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Named {
    call: Option<u8>,
    hold: Option<u32>,
    then: Option<Then>,
}

impl Named {
    /// The keys, as in `hold=50ms`.
    pub(crate) const KEYS: [&str; 3] = ["call", "hold", "then"];

    /// Reads the value of one of the [keys](Self::KEYS). The error says what was expected.
    pub(crate) fn put(&mut self, key: &str, value: &str) -> Result<(), &'static str> {
        let value = value.to_ascii_lowercase();
        let had_it = match key {
            "call" => {
                let call = value.parse().ok().filter(|call| *call > 0);
                self.call.replace(call.ok_or("a call from 1 to 255")?).is_some()
            }
            "hold" => {
                let hold = milliseconds(&value).filter(|hold| *hold <= Failpoint::HOLD_MAX);
                self.hold.replace(hold.ok_or("a hold like `50ms` or `2s`, of at most an hour")?).is_some()
            }
            "then" => {
                let then = Then::ALL.into_iter().find(|then| then.word() == value);
                self.then.replace(then.ok_or("one of continue, stop, kill, crash")?).is_some()
            }
            _ => unreachable!("the caller has found the key"),
        };
        if had_it { Err("only one value for this key") } else { Ok(()) }
    }

    /// The failpoint with these values in place of its own.
    pub(crate) fn put_into(self, other: Failpoint) -> Failpoint {
        Failpoint {
            function: other.function,
            call: self.call.unwrap_or(other.call),
            hold: self.hold.unwrap_or(other.hold),
            then: self.then.unwrap_or(other.then),
        }
    }
}

fn milliseconds(text: &str) -> Option<u32> {
    match text.strip_suffix("ms") {
        Some(milliseconds) => milliseconds.parse().ok(),
        None => text.strip_suffix('s')?.parse::<u32>().ok()?.checked_mul(1_000),
    }
}

/// What an execution has shown of its servers' functions.
pub trait Functions: Send + Sync + std::panic::RefUnwindSafe {
    /// Whether a program that has run on the node has this function.
    fn has(&self, node: NodeId, name: &str) -> bool;

    /// One of the functions that the workload has reached on this node or one like it. How often a
    /// function runs makes no difference.
    fn draw(&self, node: NodeId, rng: &mut Rng) -> Option<FunctionId>;
}

/// [`Functions`] as a part of [`Enabled`](crate::Enabled).
#[derive(Clone, Default)]
pub(crate) struct KnownFunctions(pub(crate) Option<Arc<dyn Functions>>);

impl fmt::Debug for KnownFunctions {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("..")
    }
}

/// They describe the program, and not its state.
impl PartialEq for KnownFunctions {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Eq for KnownFunctions {}
