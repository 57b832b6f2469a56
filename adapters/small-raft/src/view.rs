//! The state of a server that checkers, lenses and reports see.

use crate::log::Slot;
use crate::message::{Message, Payload, bit};
use crate::server::{Role, Server};
use misrule_models::{Fields, NodeId};
use std::fmt::{self, Display};

/// A server's view.
#[derive(Debug, Default)]
pub struct View {
    log: Vec<Slot>,
    held: Vec<(NodeId, Message)>,
    state: Seen,
}
misrule_world::clone_in_place!(View { log, held, state });

/// The scalar fields of a view.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Seen {
    /// The server's role.
    pub role: Role,
    /// Its term.
    pub term: u32,
    /// Who has its vote in the term.
    pub vote: Option<NodeId>,
    /// How far it knows the log to be committed.
    pub commit: u32,
    /// How long its log is.
    pub len: u32,
    /// The term of its last entry; 0 where there is none.
    pub last_term: u32,
    /// The hash of its log.
    pub hash: u64,
    /// How many entries are synced.
    pub durable: u32,
    /// Whether something is written that is not synced.
    pub dirty: bool,
    /// How many messages wait for the sync.
    pub held: u32,
    /// Who has voted for it.
    pub votes: u8,
    /// How often the election timer has fired in vain.
    pub quiet: u8,
    /// How many reads wait.
    pub reads: u32,
    /// Its last round of heartbeats as a leader.
    pub round: u32,
    /// Its current members, as a bit set.
    pub members: u8,
    /// Whether it is one of them, and so may ask for votes.
    pub may_campaign: bool,
    /// Term and vote as its disk has them.
    pub synced: (u32, Option<NodeId>),
    /// Whether it does nothing more, since its disk refused an operation.
    pub halted: bool,
}

impl View {
    pub(crate) fn refresh(&mut self, server: &Server) {
        server.log.mirror(&mut self.log);
        // Messages are queued one by one, and leave all at once.
        if self.held.len() != server.held.len() {
            self.held.truncate(server.held.len());
            self.held.extend_from_slice(&server.held[self.held.len()..]);
        }
        self.state = Seen {
            role: server.role,
            term: server.term,
            vote: server.vote,
            commit: server.commit,
            len: server.log.len(),
            last_term: server.log.last_term(),
            hash: self.log.last().map_or(0, |slot| slot.hash),
            durable: server.durable,
            dirty: server.dirty,
            held: server.held.len() as u32,
            votes: server.votes,
            quiet: server.quiet,
            reads: server.reads.len() as u32,
            round: server.round,
            members: server.members,
            may_campaign: server.members & bit(server.me) != 0,
            synced: server.synced,
            halted: server.halted,
        };
    }

    /// The scalar fields.
    pub fn state(&self) -> &Seen {
        &self.state
    }

    pub(crate) fn log(&self) -> &[Slot] {
        &self.log
    }

    /// The messages that wait for the sync.
    pub(crate) fn held(&self) -> &[(NodeId, Message)] {
        &self.held
    }
}

/// How many of a log's last entries a report shows.
const SHOWN: usize = 12;

impl Fields for View {
    fn fields(&self, visit: &mut dyn FnMut(&str, &dyn Display)) {
        let seen = &self.state;
        visit("role", &format_args!("{:?}", seen.role));
        visit("term", &seen.term);
        match seen.vote {
            Some(vote) => visit("vote", &format_args!("n{}", vote + 1)),
            None => visit("vote", &"-"),
        }
        visit("log", &ShownLog(&self.log));
        visit("log_hash", &format_args!("{:016x}", seen.hash));
        visit("commit", &seen.commit);
        visit("durable", &seen.durable);
        visit("dirty", &seen.dirty);
        visit("held", &seen.held);
        visit("votes", &Servers(seen.votes));
        visit("quiet", &seen.quiet);
        visit("reads", &seen.reads);
        visit("members", &Servers(seen.members));
        visit("halted", &seen.halted);
    }
}

/// A set of servers, as `{1,3}`.
struct Servers(u8);

impl Display for Servers {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("{")?;
        let mut separator = "";
        for node in (0..8).filter(|node| self.0 & (1 << node) != 0) {
            write!(f, "{separator}{}", node + 1)?;
            separator = ",";
        }
        f.write_str("}")
    }
}

/// The last entries of a log: the term of each, with what it holds.
struct ShownLog<'a>(&'a [Slot]);

impl Display for ShownLog<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let hidden = self.0.len().saturating_sub(SHOWN);
        f.write_str(if hidden > 0 { "..." } else { "" })?;
        for (at, slot) in self.0.iter().enumerate().skip(hidden) {
            f.write_str(if at > 0 { " " } else { "" })?;
            match slot.entry.payload {
                Payload::Nothing => write!(f, "{}", slot.entry.term)?,
                Payload::Command(call) => write!(f, "{}:#{}", slot.entry.term, call & 0xff_ffff)?,
                Payload::Members(members) => write!(f, "{}:{}", slot.entry.term, Servers(members))?,
            }
        }
        Ok(())
    }
}
