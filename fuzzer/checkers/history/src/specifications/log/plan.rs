//! Derives the order of a log's appends from its reads.
//!
//! An entry never moves, so each response that names an entry's position fixes part of the order. A read of
//! the whole log precedes the append of the next entry. If a value is appended only once, it identifies its
//! append.

use super::LogCall;
use crate::Value;
use crate::plan::{Item, Plan, Turn};
use crate::sort::sort_by_number;
use rustc_hash::FxHashMap;
use std::collections::BTreeMap;

/// An append is ordered after at most this many reads, so that the plan stays linear in size.
const READS_MAX: usize = 16;

pub(super) struct Facts<'a> {
    items: &'a [Item<LogCall>],
    /// By position: the entry that some answer names.
    pub(super) known: BTreeMap<usize, &'a Value>,
    /// For each value, the number of its appends and the index of the last one.
    appends: FxHashMap<&'a Value, (usize, usize)>,
    /// By value: its first known position.
    pub(super) positions: FxHashMap<&'a Value, usize>,
    /// The length of the longest list that was read.
    longest: usize,
    /// Whether the answers agree with each other.
    agree: bool,
}

impl<'a> Facts<'a> {
    pub(super) fn new(items: &'a [Item<LogCall>]) -> Self {
        let mut facts = Self {
            items,
            known: BTreeMap::new(),
            appends: FxHashMap::default(),
            positions: FxHashMap::default(),
            longest: 0,
            agree: true,
        };
        facts.agree = facts.collect();
        facts
    }

    pub(super) fn plan<T>(&self) -> Plan<'static, T> {
        let mut before = Vec::new();
        if self.agree {
            self.order(&mut before);
        }
        let needless: Vec<bool> = self.items.iter().map(|item| self.is_needless(item)).collect();
        let turn = move |item: usize, _: &T| if needless[item] { Turn::Never } else { Turn::Maybe };
        Plan { impossible: !self.agree, before, turn: Box::new(turn), guess: None }
    }

    /// An append that nobody saw and nobody answered may as well never happen, unless an answer counts
    /// entries beyond the longest list.
    pub(super) fn is_needless(&self, item: &Item<LogCall>) -> bool {
        let LogCall::Append(entry, _) = &item.call else { return false };
        item.returned.is_none()
            && self.known.last_key_value().is_none_or(|(last, _)| *last < self.longest)
            && self.find_unseen(entry).is_some()
    }

    /// Collects the entries and positions that responses name. Returns false if they contradict each other.
    fn collect(&mut self) -> bool {
        let mut agree = true;
        for (at, item) in self.items.iter().enumerate() {
            match &item.call {
                LogCall::Append(entry, position) => {
                    let (count, last) = self.appends.entry(entry).or_default();
                    *count += 1;
                    *last = at;
                    let reported = position.filter(|_| item.returned.is_some());
                    agree &= reported.is_none_or(|position| self.name(position, entry));
                }
                // The read's response may lie beyond the prefix of the history that is being checked.
                LogCall::ReadAll(_) | LogCall::ReadAt(..) if item.returned.is_none() => {}
                LogCall::ReadAll(entries) => {
                    self.longest = self.longest.max(entries.len());
                    agree &= entries.iter().enumerate().all(|(position, entry)| self.name(position, entry));
                }
                LogCall::ReadAt(_, Value::Nil) => {}
                LogCall::ReadAt(position, entry) => agree &= self.name(*position, entry),
            }
        }
        let mut counts: FxHashMap<&Value, usize> = FxHashMap::default();
        for (position, entry) in &self.known {
            *counts.entry(entry).or_default() += 1;
            self.positions.entry(entry).or_insert(*position);
            agree &= self.appends.get(entry).is_some_and(|(count, _)| counts[entry] <= *count);
        }
        agree
    }

    /// Records the entry at a position. Returns false if another response named a different entry there.
    fn name(&mut self, position: usize, entry: &'a Value) -> bool {
        *self.known.entry(position).or_insert(entry) == entry
    }

    /// The only append of an entry.
    pub(super) fn find_append(&self, entry: &Value) -> Option<usize> {
        self.appends.get(entry).filter(|(count, _)| *count == 1).map(|(_, at)| *at)
    }

    /// The only append of an entry that no answer names.
    fn find_unseen(&self, entry: &Value) -> Option<usize> {
        self.find_append(entry).filter(|_| !self.positions.contains_key(entry))
    }

    /// Appends the ordering constraints to `before`.
    fn order(&self, before: &mut Vec<(usize, usize)>) {
        let placed = |(position, entry): (&usize, &&Value)| Some((*position, self.find_append(entry)?));
        let chain: Vec<(usize, usize)> = self.known.iter().filter_map(placed).collect();
        before.extend(chain.windows(2).map(|pair| (pair[0].1, pair[1].1)));
        let mut last_reads = Vec::new();
        for (at, item) in self.items.iter().enumerate().filter(|(_, item)| item.returned.is_some()) {
            // How many entries there are at least, and which position is empty.
            let (least, empty) = match &item.call {
                LogCall::Append(..) => continue,
                LogCall::ReadAll(entries) => (entries.len(), Some(entries.len())),
                LogCall::ReadAt(position, Value::Nil) => (0, Some(*position)),
                LogCall::ReadAt(position, _) => (position.saturating_add(1), None),
            };
            let last = chain.partition_point(|(position, _)| *position < least).checked_sub(1);
            before.extend(last.map(|last| (chain[last].1, at)));
            let next = empty.map(|empty| chain.partition_point(|(position, _)| *position < empty));
            before.extend(next.and_then(|next| chain.get(next)).map(|(_, next)| (at, *next)));
            if matches!(&item.call, LogCall::ReadAll(entries) if entries.len() == self.longest) {
                last_reads.push(at);
            }
        }
        // Unobserved appends come after the observed ones. Real time already orders the reads that ended
        // before such an append began.
        let last = chain.partition_point(|(position, _)| *position < self.longest).checked_sub(1);
        sort_by_number(&mut last_reads, |read| u64::MAX - self.items[*read].returned.unwrap_or(0));
        for (at, item) in self.items.iter().enumerate() {
            let LogCall::Append(entry, _) = &item.call else { continue };
            if self.find_unseen(entry).is_some() && !self.is_needless(item) {
                before.extend(last.map(|last| (chain[last].1, at)));
                let open =
                    last_reads.iter().take_while(|read| self.items[**read].returned > Some(item.invoked));
                before.extend(open.take(READS_MAX).map(|read| (*read, at)));
            }
        }
    }
}
