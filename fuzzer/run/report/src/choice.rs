//! The choice of a step, with the target's names filled in. Nodes and clients count from 0.

/// What a step was asked to do.
#[derive(Clone, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "the variants describe their fields")]
pub enum Choice {
    /// A message reaches its receiver.
    Deliver(Sent),
    /// A message is lost.
    Drop(Sent),
    /// A message is copied.
    Duplicate(Sent),
    /// A timer fires.
    Timer { node: u8, name: String },
    /// Servers run for this long, or until no client waits.
    Wait { time: Option<String> },
    /// A fault of a server begins or ends.
    Server { node: u8, fault: ServerFault },
    /// A node runs an internal action.
    Local { node: u8, name: String },
    /// A node gets an operation with its argument, `put k0=7`, from a client or from outside.
    Request { node: u8, operation: String, client: Option<u8> },
    /// A client sends its open call again.
    Retry { node: u8, client: u8 },
    /// A client gives up its open call.
    Abandon { client: u8 },
    /// A node crashes. `keep` says which unsynced writes survive, if any do.
    Crash { node: u8, keep: Option<String> },
    /// A node will crash after `at` disk operations of its next call. If it `is_late`, it runs until the next
    /// one.
    CrashAt { node: u8, at: u16, is_late: bool },
    /// A node restarts.
    Restart { node: u8 },
    /// A link starts to lose messages.
    Cut(Link),
    /// A cut ends.
    Heal(Link),
    /// A link starts to hold messages back.
    Clog(Link),
    /// A clog ends.
    Unclog(Link),
    /// Matching disk operation number `at` of the node's next call will have this outcome.
    Disk { node: u8, outcome: String, at: u16 },
    /// The node's next random choice of this name will have this value.
    Draw { node: u8, name: String, value: u32 },
    /// A node's clock jumps.
    Jump { node: u8, ticks: i32 },
    /// Faults stop, and these nodes must make progress.
    Recover { core: Vec<u8> },
}

/// What happens to a server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ServerFault {
    /// Its word in schedules.
    pub word: &'static str,
    /// The part of the node that it acts on, such as `clock`, unless that is the server itself.
    pub part: Option<&'static str>,
    /// What happens to that, such as `jumps by +3s`.
    pub what: String,
    /// How long it lasts.
    pub span: Span,
    /// Whether the server ends, and starts again.
    pub restarts: bool,
}

/// How long a fault of a server lasts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Span {
    /// It is over at once.
    Instant,
    /// It lasts for this time.
    Milliseconds(u32),
    /// It lasts until the next wait ends.
    NextWait,
    /// It lasts until the server starts again.
    UntilStart,
    /// It lasts until the server resumes or ends.
    Pause,
    /// It is no fault, but ends a pause.
    EndOfPause,
    /// It strikes later, and an event then says for how long.
    Later,
}

/// One direction between two nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Link {
    /// The sender.
    pub from: u8,
    /// The receiver.
    pub to: u8,
}

/// A message in flight.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Sent {
    /// Its link.
    pub link: Link,
    /// Its kind, `Vote`, or its label if it has one.
    pub kind: String,
    /// The step that sent it, if known.
    pub step: Option<usize>,
    /// Its place among the messages of its kind that this step sent on the link, counted from 1. It is set
    /// only if another message of the report would have the same name.
    pub place: Option<usize>,
}

impl Sent {
    /// What reports call it: `Vote@8`, or `Vote@8.2` for the second of several.
    pub fn name(&self) -> String {
        let step = self.step.map_or_default(|step| format!("@{step}"));
        let place = self.place.map_or_default(|place| format!(".{place}"));
        format!("{}{step}{place}", self.kind)
    }
}

/// What a choice acts on, besides a node.
pub(crate) enum On<'a> {
    Message(&'a Sent),
    Link(Link),
    Other,
}

/// Who makes a choice.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Role {
    Protocol,
    Client,
    Fault,
    EndOfFault,
}

impl Choice {
    /// Its word in schedules, its role, and what it acts on.
    pub(crate) fn row(&self) -> (&'static str, Role, On<'_>) {
        match self {
            Self::Deliver(sent) => ("deliver", Role::Protocol, On::Message(sent)),
            Self::Drop(sent) => ("drop", Role::Fault, On::Message(sent)),
            Self::Duplicate(sent) => ("duplicate", Role::Fault, On::Message(sent)),
            Self::Timer { .. } | Self::Wait { .. } => ("timer", Role::Protocol, On::Other),
            Self::Local { .. } => ("local", Role::Protocol, On::Other),
            Self::Request { .. } => ("request", Role::Client, On::Other),
            Self::Retry { .. } => ("retry", Role::Client, On::Other),
            Self::Abandon { .. } => ("abandon", Role::Client, On::Other),
            Self::Crash { .. } | Self::CrashAt { .. } => ("crash", Role::Fault, On::Other),
            Self::Restart { .. } => ("restart", Role::EndOfFault, On::Other),
            Self::Cut(link) => ("cut", Role::Fault, On::Link(*link)),
            Self::Heal(link) => ("heal", Role::EndOfFault, On::Link(*link)),
            Self::Clog(link) => ("clog", Role::Fault, On::Link(*link)),
            Self::Unclog(link) => ("unclog", Role::EndOfFault, On::Link(*link)),
            Self::Disk { .. } => ("disk", Role::Fault, On::Other),
            Self::Server { fault, .. } if fault.span == Span::EndOfPause => {
                (fault.word, Role::EndOfFault, On::Other)
            }
            Self::Server { fault, .. } => (fault.word, Role::Fault, On::Other),
            Self::Draw { .. } => ("draw", Role::Protocol, On::Other),
            Self::Jump { .. } => ("jump", Role::Fault, On::Other),
            Self::Recover { .. } => ("recover", Role::Protocol, On::Other),
        }
    }

    /// The message that it delivers, drops or duplicates.
    pub fn message(&self) -> Option<&Sent> {
        match self.row().2 {
            On::Message(sent) => Some(sent),
            On::Link(_) | On::Other => None,
        }
    }

    /// The same, to change its name.
    pub fn message_mut(&mut self) -> Option<&mut Sent> {
        match self {
            Self::Deliver(sent) | Self::Drop(sent) | Self::Duplicate(sent) => Some(sent),
            _ => None,
        }
    }

    /// The link that it acts on, or that its message is on.
    pub(crate) fn link(&self) -> Option<Link> {
        match self.row().2 {
            On::Message(sent) => Some(sent.link),
            On::Link(link) => Some(link),
            On::Other => None,
        }
    }
}

/// A message for tests: `sent(0, 1, "Vote", 8)`.
#[cfg(test)]
pub(crate) fn sent(from: u8, to: u8, kind: &str, step: usize) -> Sent {
    Sent { link: Link { from, to }, kind: kind.to_owned(), step: Some(step), place: None }
}
