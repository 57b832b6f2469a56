//! The kinds of choices, and the facts about each.

use Role::{Environment, Fault, Protocol, Undoes};

/// A choice without its arguments. [`ChoiceKind::row`] describes each kind.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
#[repr(u8)]
#[non_exhaustive]
#[allow(missing_docs, reason = "the variants of `Choice`")]
pub enum ChoiceKind {
    Deliver,
    Timer,
    Request,
    Local,
    Draw,
    Drop,
    Duplicate,
    /// [`Choice::Crash`](crate::Choice::Crash) and [`Choice::CrashAt`](crate::Choice::CrashAt)
    Crash,
    Restart,
    Cut,
    Heal,
    Disk,
    Retry,
    Abandon,
    Clog,
    Unclog,
    Jump,
    Recover,
    /// The faults that only servers have. [`Choice::server_fault`](crate::Choice::server_fault) tells
    /// them apart.
    Server,
}

/// What a choice acts on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum On {
    /// A message that waits.
    Message,
    /// A node.
    Node,
    /// One direction of a link.
    Link,
    /// A client.
    Client,
    /// The whole system.
    System,
}

/// Why a choice happens.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    /// The protocol takes a normal step: a delivery or a timer.
    Protocol,
    /// The environment acts: a client, a random draw or a local step, for example.
    Environment,
    /// A fault is injected.
    Fault,
    /// A fault of the given kind ends.
    Undoes(ChoiceKind),
}

impl Role {
    /// Whether a fault begins or ends.
    pub fn is_of_fault(self) -> bool {
        matches!(self, Self::Fault | Self::Undoes(_))
    }
}

/// When a choice takes effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum When {
    /// At once, in a call into the node.
    Call,
    /// At once.
    Now,
    /// Later, as when a cut first blocks a message. Until then the choice counts as drawn, but not as
    /// applied.
    Met,
}

/// The facts about a kind of choice. Schedule text, strategies, the minimizer and reports all read them here.
#[derive(Clone, Copy, Debug)]
pub struct Row {
    /// The kind.
    pub kind: ChoiceKind,
    /// Its word in schedules, profiles and summaries.
    pub word: &'static str,
    /// What it acts on.
    pub on: On,
    /// Why it happens.
    pub role: Role,
    /// When it takes effect.
    pub when: When,
    /// How often it is drawn in the default profile, in parts of 10,000 or so: about 70 % message choices, 20
    /// % timers, 5 % requests; a stopped node restarts, and a cut or clogged link comes back, after some
    /// dozen steps.
    pub weight: u16,
}

const fn row(kind: ChoiceKind, word: &'static str, on: On, role: Role, when: When, weight: u16) -> Row {
    Row { kind, word, on, role, when, weight }
}

#[rustfmt::skip]
const ROWS: [Row; ChoiceKind::Server as usize + 1] = [
    row(ChoiceKind::Deliver,   "deliver",   On::Message, Protocol,                  When::Call, 7000),
    row(ChoiceKind::Timer,     "timer",     On::Node,    Protocol,                  When::Call, 2000),
    row(ChoiceKind::Request,   "request",   On::Node,    Environment,               When::Call,  500),
    row(ChoiceKind::Local,     "local",     On::Node,    Environment,               When::Call,  800),
    row(ChoiceKind::Draw,      "draw",      On::Node,    Environment,               When::Met,    50),
    row(ChoiceKind::Drop,      "drop",      On::Message, Fault,                     When::Now,   200),
    row(ChoiceKind::Duplicate, "duplicate", On::Message, Fault,                     When::Now,   100),
    row(ChoiceKind::Crash,     "crash",     On::Node,    Fault,                     When::Now,    20),
    row(ChoiceKind::Restart,   "restart",   On::Node,    Undoes(ChoiceKind::Crash), When::Call,  300),
    row(ChoiceKind::Cut,       "cut",       On::Link,    Fault,                     When::Met,    20),
    row(ChoiceKind::Heal,      "heal",      On::Link,    Undoes(ChoiceKind::Cut),   When::Met,   150),
    row(ChoiceKind::Disk,      "disk",      On::Node,    Fault,                     When::Met,   100),
    row(ChoiceKind::Retry,     "retry",     On::Node,    Environment,               When::Call,  150),
    row(ChoiceKind::Abandon,   "abandon",   On::Client,  Environment,               When::Now,    30),
    row(ChoiceKind::Clog,      "clog",      On::Link,    Fault,                     When::Met,    10),
    row(ChoiceKind::Unclog,    "unclog",    On::Link,    Undoes(ChoiceKind::Clog),  When::Met,   150),
    row(ChoiceKind::Jump,      "jump",      On::Node,    Fault,                     When::Now,    50),
    row(ChoiceKind::Recover,   "recover",   On::System,  Environment,               When::Now,     0),
    row(ChoiceKind::Server,    "server",    On::Node,    Fault,                     When::Call,    0),
];

impl ChoiceKind {
    /// How many kinds [`all`](Self::all) has.
    pub const COUNT: usize = Self::Server as usize;

    /// The kinds that any target can have, in order. The faults of servers have their own words, weights and
    /// counts, so [`Server`](Self::Server) is not among them.
    pub fn all() -> impl Iterator<Item = Self> + Clone {
        ROWS[..Self::COUNT].iter().map(|row| row.kind)
    }

    /// The facts about the kind.
    #[inline]
    pub fn row(self) -> &'static Row {
        &ROWS[self as usize]
    }

    /// The word of the schedule text.
    pub fn word(self) -> &'static str {
        self.row().word
    }

    /// Whether it is a fault, or ends one.
    pub fn is_fault(self) -> bool {
        matches!(self.row().role, Fault | Undoes(_))
    }
}
