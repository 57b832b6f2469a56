//! Replication of the log.

use crate::bugs::Bug;
use crate::disk::StoreError;
use crate::entry::Entry;
use crate::machine::Machine;
use crate::message::{Batch, Message};
use crate::node::{HEARTBEAT, NODES_MAX, Node, Role};
use misrule_goals::sometimes;
use misrule_world::{Context, NodeId};

impl Node {
    /// Leader: appends an entry and sends it to everybody, before it is on its own disk.
    pub(crate) fn propose(&mut self, entry: Entry, cx: &mut Context<Message>) -> Result<(), StoreError> {
        self.write(self.log.last() + 1, &[entry], cx)?;
        self.settle(cx);
        self.broadcast(cx);
        Ok(())
    }

    /// The heartbeat timer has fired.
    pub(crate) fn heartbeat_timer(&mut self, cx: &mut Context<Message>) {
        if self.role == Role::Leader {
            cx.set_timer(HEARTBEAT);
            self.broadcast(cx);
        }
    }

    fn broadcast(&self, cx: &mut Context<Message>) {
        self.peers().for_each(|peer| self.send_append(peer, cx));
    }

    /// Sends a follower its next entries, a snapshot, or a heartbeat.
    fn send_append(&self, to: NodeId, cx: &mut Context<Message>) {
        let (term, prev) = (self.promise.term, self.next[usize::from(to)] - 1);
        let message = match self.log.term(prev) {
            Some(prev_term) => {
                let entries = Batch::of(self.log.from(prev + 1));
                Message::Append { term, prev, prev_term, entries, commit: self.commit }
            }
            None => Message::Install { term, machine: Box::new(self.machine) },
        };
        cx.send(to, message);
    }

    /// Handles a leader's append or heartbeat.
    pub(crate) fn append(
        &mut self,
        from: NodeId,
        (term, prev, prev_term, commit): (u32, u64, u32, u64),
        batch: &Batch,
        cx: &mut Context<Message>,
    ) -> Result<(), StoreError> {
        if !self.accept(from, term, cx)? {
            return Ok(());
        }
        // Entries in the snapshot are committed, so they match the leader's.
        let known = self.log.base().index.saturating_sub(prev).min(batch.entries().len() as u64);
        let (entries, first) = (&batch.entries()[known as usize..], prev + known + 1);
        let is_covered = prev < self.log.base().index && self.bug != Bug::CompactedPrefixRejected;
        let fits = is_covered || self.log.term(prev) == Some(prev_term);
        if !fits {
            let hint = self.log.last().min(prev.saturating_sub(1));
            cx.send(from, Message::Rejected { term: self.promise.term, hint });
            return Ok(());
        }
        let matched = prev + batch.entries().len() as u64;
        sometimes!("append-ends-inside-log", matched < self.log.last());
        let first_new =
            (first..).zip(entries).find(|(index, entry)| self.log.term(*index) != Some(entry.term));
        if let Some((index, _)) = first_new {
            if index <= self.commit {
                return Err(StoreError::Contradiction("a leader replaces entries that are committed"));
            }
            sometimes!("suffix-overwritten", index <= self.log.last());
            self.write(index, &entries[(index - first) as usize..], cx)?;
        }
        let known = if self.bug == Bug::CommitPastMatch { self.log.last() } else { matched };
        self.commit = self.commit.max(commit.min(known));
        self.apply(cx);
        self.acknowledge(matched, cx);
        Ok(())
    }

    /// Handles a leader's snapshot.
    pub(crate) fn take_install(
        &mut self,
        from: NodeId,
        term: u32,
        machine: &Machine,
        cx: &mut Context<Message>,
    ) -> Result<(), StoreError> {
        if !self.accept(from, term, cx)? {
            return Ok(());
        }
        sometimes!("snapshot-already-committed", machine.at.index <= self.commit);
        sometimes!("snapshot-over-log", machine.at.index > self.commit && !self.log.entries().is_empty());
        if self.bug == Bug::LateSnapshotResetsCalls {
            self.machine.clients = machine.clients;
        }
        if machine.at.index > self.commit {
            self.install(machine, cx)?;
        }
        self.acknowledge(machine.at.index, cx);
        Ok(())
    }

    /// Whether the sender is the current leader. A deposed leader gets a rejection with the newer term.
    fn accept(&mut self, from: NodeId, term: u32, cx: &mut Context<Message>) -> Result<bool, StoreError> {
        self.observe_term(term, cx)?;
        if term < self.promise.term {
            cx.send(from, Message::Rejected { term: self.promise.term, hint: 0 });
            return Ok(false);
        }
        if self.role == Role::Leader {
            return Ok(false);
        }
        sometimes!("candidate-meets-leader", self.role == Role::Candidate);
        self.follow(Some(from), cx);
        self.missed = 0;
        Ok(true)
    }

    /// Acknowledges the log up to `index`, as soon as it is durable.
    fn acknowledge(&mut self, index: u64, cx: &mut Context<Message>) {
        self.owed = self.owed.max(index);
        self.settle(cx);
    }

    /// A follower has stored the log up to an index.
    pub(crate) fn appended(
        &mut self,
        from: NodeId,
        term: u32,
        matched: u64,
        cx: &mut Context<Message>,
    ) -> Result<(), StoreError> {
        sometimes!("reply-from-earlier-term", term < self.promise.term && self.role != Role::Follower);
        self.observe_term(term, cx)?;
        if self.role != Role::Leader || term != self.promise.term {
            return Ok(());
        }
        let at = usize::from(from);
        // Send nothing for a stale acknowledgment, or old messages would circulate as long as clients write.
        let has_advanced = matched > self.matched[at];
        self.matched[at] = self.matched[at].max(matched);
        self.next[at] = self.next[at].max(matched + 1);
        self.advance(cx);
        if has_advanced && self.next[at] <= self.log.last() {
            self.send_append(from, cx);
        }
        Ok(())
    }

    /// A follower needs older entries, or this node leads no more.
    pub(crate) fn rejected(
        &mut self,
        from: NodeId,
        term: u32,
        hint: u64,
        cx: &mut Context<Message>,
    ) -> Result<(), StoreError> {
        sometimes!("reply-from-earlier-term", term < self.promise.term && self.role != Role::Follower);
        self.observe_term(term, cx)?;
        if self.role != Role::Leader || term != self.promise.term {
            return Ok(());
        }
        let at = usize::from(from);
        self.next[at] = (hint + 1).min(self.next[at] - 1).max(self.matched[at] + 1);
        self.send_append(from, cx);
        Ok(())
    }

    /// Leader: commits the highest index that a majority has stored, if its entry is of this term.
    pub(crate) fn advance(&mut self, cx: &mut Context<Message>) {
        let mut matched: [u64; NODES_MAX] = self.matched;
        let matched = &mut matched[..usize::from(self.nodes)];
        matched.sort_unstable_by_key(|index| std::cmp::Reverse(*index));
        let index = matched[self.majority() as usize - 1];
        sometimes!(
            "earlier-term-on-majority",
            index > self.commit && self.log.term(index) != Some(self.promise.term)
        );
        if index > self.commit && self.log.term(index) == Some(self.promise.term) {
            self.commit = index;
            self.apply(cx);
        }
    }
}
