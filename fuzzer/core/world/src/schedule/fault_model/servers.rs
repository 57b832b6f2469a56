//! The part of a contract that is about the faults of servers.

use crate::schedule::choice::server_fault::ServerFault;
use std::fmt;

/// Which [`ServerFault`]s may happen. Text form: `no-pause,wipe=1`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct ServerContract {
    /// Bit set of the kinds that are on by default, and have been turned off.
    excluded: u16,
    wipe_nodes: u8,
    damage_nodes: u8,
}

/// The contract words about servers, each with its help text.
pub(crate) const WORDS: [(&str, &str); 9] = [
    ("no-pause", "servers are never paused"),
    ("no-stall", "the syncs of servers never hang"),
    ("no-disorder", "servers get no races of threads, split reads or lost datagrams"),
    ("no-kill", "servers never get SIGKILL"),
    ("no-stop", "servers never get SIGTERM"),
    ("no-clock-jump", "the clocks of servers never jump, whatever the setting `jumps` says"),
    ("no-failpoint", "servers get no faults inside their code, and their functions are not recorded"),
    ("wipe=0..16", "a server may lose its whole disk, while at most N nodes have lost data"),
    ("damage=0..16", "a bit may flip in a server's file, while at most N nodes have lost data"),
];

impl ServerContract {
    /// Applies one word. `None` if it is not about servers.
    pub(crate) fn put(&mut self, part: &str) -> Option<()> {
        let (word, nodes) = match part.split_once('=') {
            Some((word, nodes)) => (word, Some(nodes.parse().ok().filter(|nodes| *nodes <= 16)?)),
            None => (part.strip_prefix("no-")?, None),
        };
        match (ServerFault::faults().find(|kind| kind.word() == word)?, nodes) {
            (ServerFault::Wipe, _) => self.wipe_nodes = nodes.unwrap_or(0),
            (ServerFault::Damage, _) => self.damage_nodes = nodes.unwrap_or(0),
            (kind, None) => self.excluded |= 1 << kind as u8,
            (_, Some(_)) => return None,
        }
        Some(())
    }

    /// How many nodes may have lost data after this fault. 0 excludes the fault.
    pub(crate) fn nodes_max(self, kind: ServerFault) -> u8 {
        match kind {
            ServerFault::Wipe => self.wipe_nodes,
            ServerFault::Damage => self.damage_nodes,
            _ if self.excluded >> kind as u8 & 1 != 0 => 0,
            _ => u8::MAX,
        }
    }
}

impl fmt::Display for ServerContract {
    /// Writes a comma before each word, and nothing for the default.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for kind in ServerFault::faults() {
            match (kind.destroys_data(), self.nodes_max(kind)) {
                (true, nodes @ 1..) => write!(f, ",{}={nodes}", kind.word())?,
                (false, 0) => write!(f, ",no-{}", kind.word())?,
                _ => {}
            }
        }
        Ok(())
    }
}
