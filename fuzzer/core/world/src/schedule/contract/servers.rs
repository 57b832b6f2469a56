//! The part of a contract that is about the faults of servers.

use crate::schedule::choice::server_fault::ServerFault;
use std::fmt;

/// Which [`ServerFault`]s may happen. Text form: `no-pause,wipe=1`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ServerContract {
    /// For each kind, how many nodes may have lost data after it. 0 excludes the kind.
    nodes_max: [u8; ServerFault::ALL.len()],
}

impl Default for ServerContract {
    fn default() -> Self {
        Self { nodes_max: ServerFault::ALL.map(|kind| if kind.destroys_data() { 0 } else { u8::MAX }) }
    }
}

/// The contract words about servers, each with its help text. Those that exclude a fault come first.
pub(crate) fn words() -> impl Iterator<Item = (&'static str, &'static str)> {
    let allowed = ServerFault::faults().filter(|kind| !kind.destroys_data());
    let excluded = ServerFault::faults().filter(|kind| kind.destroys_data());
    allowed.chain(excluded).filter_map(|kind| kind.row().in_contract)
}

/// The fault that a word of a contract is about, and its limit on nodes.
fn read_word(part: &str) -> Option<(ServerFault, u8)> {
    let (word, nodes) = match part.split_once('=') {
        Some((word, nodes)) => (word, Some(nodes.parse().ok().filter(|nodes| *nodes <= 16)?)),
        None => (part.strip_prefix("no-")?, None),
    };
    let takes_it = |kind: &ServerFault| kind.word() == word && (nodes.is_none() || kind.destroys_data());
    Some((ServerFault::faults().find(takes_it)?, nodes.unwrap_or(0)))
}

impl ServerContract {
    /// Applies one word. `None` if it is not about servers.
    pub(crate) fn put(&mut self, part: &str) -> Option<()> {
        let (kind, nodes) = read_word(part)?;
        self.nodes_max[kind as usize] = nodes;
        Some(())
    }

    /// How many nodes may have lost data after this fault. 0 excludes the fault.
    pub(crate) fn nodes_max(self, kind: ServerFault) -> u8 {
        self.nodes_max[kind as usize]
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
