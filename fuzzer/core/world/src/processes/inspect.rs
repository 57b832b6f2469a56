//! Lets reports and commands look into running servers. Nothing here changes an execution or its trace hash.

use crate::processes::function_coverage::FunctionCollector;
use crate::state::clients::Call;
use crate::state::disk::{FileAttributes, FileContent, StoredFile};
use misrule_models::NodeId;
use serde::{Deserialize, Serialize};
use std::io;
use std::path::PathBuf;
use std::time::Duration;

/// A cluster of servers between two steps, from [`Run::inspector`](crate::Run::inspector).
pub trait Inspector {
    /// Takes the events since the last call. Only a traced execution has any.
    fn take_events(&self) -> Events;

    /// For each node, its role and its host name, as far as the user has chosen them.
    fn roles(&self) -> Vec<String>;

    /// The bytes of memory that the last snapshot takes at most.
    ///
    /// # Errors
    /// Why the servers could not be copied.
    fn last_snapshot(&self) -> Result<u64, String>;

    /// Adds the functions that have run in this execution, and those that have not.
    fn collect_functions(&self, collector: &mut FunctionCollector);

    /// Makes the next execution record its packets. Returns the start of a pcapng file.
    fn start_capture(&self) -> Vec<u8>;

    /// Takes the packets since the last call, as the next part of that file. Their comment names `step`.
    fn take_packets(&self, step: u32) -> Vec<u8>;

    /// A node's [files](crate::Run::stored_files) as its programs see them, parents first.
    fn tree_of(&self, files: &[StoredFile]) -> Vec<DiskEntry>;

    /// A core file of each process of the node's server, the oldest first. Empty if no server runs there.
    ///
    /// # Errors
    /// A process cannot be read, or is too large.
    fn cores(&self, node: NodeId) -> io::Result<Vec<CoreFile>>;

    /// Makes the next execution keep a core file of each server's process that dies of a fault or of `abort`.
    fn keep_crashes(&self);

    /// Takes a node's core files of that kind since the last call, the oldest first.
    fn take_crashes(&self, node: NodeId) -> Vec<io::Result<CoreFile>>;
}

/// A name on a server's disk.
pub struct DiskEntry {
    /// The absolute path in the node.
    pub path: PathBuf,
    /// The mode, the times and the inode number.
    pub attributes: FileAttributes,
    /// The type and the content.
    pub kind: EntryKind,
}

/// What a name stands for.
pub enum EntryKind {
    /// A directory.
    Directory,
    /// A regular file.
    File(FileContent),
    /// A symbolic link to this path.
    Link(PathBuf),
    /// A socket or a FIFO.
    Special,
}

/// The memory and the registers of a process.
pub struct CoreFile {
    /// Its executable.
    pub program: PathBuf,
    /// The file's content.
    pub bytes: Vec<u8>,
}

/// What happened inside one step of servers.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Events {
    /// The simulated time at the end of the step.
    pub until: Duration,
    /// The events, in order.
    pub list: Vec<Event>,
    /// How many of the step's first disk operations the list omits.
    pub omitted: u64,
    /// The lines that the step has added to the input of the user's checker.
    #[serde(default)]
    pub checker_input: String,
}

/// An event inside a step.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Event {
    /// The simulated time.
    pub time: Duration,
    /// The node.
    pub node: NodeId,
    /// What happened.
    pub kind: EventKind,
}

/// What can happen inside a step.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[expect(missing_docs, reason = "the variants describe their fields")]
pub enum EventKind {
    /// A disk operation that is not among the step's effects.
    Disk(String),
    /// A client makes a request on these keys. `text` lists the parts of a transaction.
    Asked { call: Call, keys: Vec<String>, text: Option<String> },
    /// A request ends. `value` is the result of a read, or the text of an error.
    Ended { call: Call, outcome: Outcome, value: Option<String> },
    /// The workload's checker rejects the reply to this call.
    Rejected(Call),
    /// The server's command starts.
    Started,
    /// The node passes its crash point.
    Crashed,
    /// A failpoint holds a thread for this long.
    Held { function: String, hold: Duration },
    /// A failpoint kills the server.
    Killed,
    /// A client program reports this event.
    Reported(String),
}

/// How a request has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Outcome {
    /// It has succeeded.
    Ok,
    /// A read has found no such key.
    Missing,
    /// A compare-and-set has found another value, or none.
    Mismatch,
    /// It has had no effect.
    Failed,
    /// It may or may not take effect.
    Unknown,
}
