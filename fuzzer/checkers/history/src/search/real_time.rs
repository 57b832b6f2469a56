//! The frontier for linearizability: real-time order, plus the constraints of a plan.

use super::Machine;
use super::frontier::Frontier;
use super::lists::Lists;
use crate::plan::{Item, answers, without_calls};
use crate::sort::sort_by_number;

/// An unanswered operation is compared with at most this many different earlier ones.
const DUPLICATES_MAX: usize = 256;

/// An operation is ready if it began before the first answer of those still to be placed, and all its
/// predecessors are placed. Lifting one costs time only for the operations that become ready.
pub(crate) struct RealTime {
    /// The positions of the ready operations, sorted.
    ready: Vec<u32>,
    /// By position: the operation.
    items: Vec<u32>,
    /// By operation: its position.
    positions: Vec<u32>,
    /// By operation: when it began. Sorted.
    invoked: Vec<u64>,
    /// How many operations began before the first answer that is still to be placed.
    begun: usize,
    /// The answers in their order: time and operation.
    answers: Vec<(u64, u64)>,
    /// The index in `answers` of the first one still to be placed.
    first: usize,
    /// For each lifted operation, `first` before it was lifted.
    firsts: Vec<u32>,
    is_lifted: Vec<bool>,
    successors: Lists,
    /// By operation: its predecessors that are not placed, plus one until it has begun.
    blockers: Vec<u32>,
}

impl RealTime {
    /// Operations are tried in the order in which they began, which is that of `items`. The pairs in `before`
    /// must not contradict real time.
    pub(crate) fn new<M: Machine>(machine: &M, items: &[Item<M::Call>], before: &[(usize, usize)]) -> Self {
        let mut edges = before.to_vec();
        edges.extend(duplicates(machine, items));
        // An unanswered operation that changes nothing is blocked for good.
        let mut blockers = Vec::with_capacity(items.len());
        for item in items {
            blockers.push(1 + u32::from(is_idle(machine, item)));
        }
        Self::of_edges(&without_calls(items), &edges, blockers)
    }

    /// The part of [`new`](Self::new) that is the same for all machines, and so is compiled once.
    fn of_edges(items: &[Item<()>], edges: &[(usize, usize)], mut blockers: Vec<u32>) -> Self {
        for (_, second) in edges {
            blockers[*second] += 1;
        }
        let mut frontier = Self {
            ready: Vec::new(),
            items: (0..items.len() as u32).collect(),
            positions: (0..items.len() as u32).collect(),
            invoked: items.iter().map(|item| item.invoked).collect(),
            begun: 0,
            answers: answers(items),
            first: 0,
            firsts: Vec::new(),
            is_lifted: vec![false; items.len()],
            successors: Lists::of_pairs(items.len(), edges),
            blockers,
        };
        frontier.begin();
        frontier
    }

    /// Tries the most urgent operation first: the one that must be placed before the earliest answer. So
    /// nothing is placed long before it is needed. None if no order fits both real time and the pairs.
    pub(crate) fn by_urgency(mut self) -> Option<Self> {
        // Kahn, "Topological sorting of large networks", 1962.
        let mut order = Vec::with_capacity(self.items.len());
        while let Some(item) = self.ready.last().copied() {
            self.lift(item as usize);
            order.push(item);
        }
        if self.most_urgent().is_some() {
            return None;
        }
        let mut deadlines = vec![u64::MAX; self.items.len()];
        for (time, item) in &self.answers {
            deadlines[*item as usize] = *time;
        }
        let (mut by_deadline, never): (Vec<u32>, Vec<u32>) =
            (0..self.items.len() as u32).partition(|item| self.is_lifted[*item as usize]);
        for item in order.iter().rev().map(|item| *item as usize) {
            self.unlift(item);
            let later = self.successors.of(item).iter().map(|other| deadlines[*other as usize]);
            deadlines[item] = later.fold(deadlines[item], u64::min);
        }
        // Operations with equal deadlines stay in order of invocation.
        sort_by_number(&mut by_deadline, |item| deadlines[*item as usize]);
        by_deadline.extend(never);
        for (item, position) in by_deadline.iter().zip(0..) {
            self.positions[*item as usize] = position;
        }
        self.items = by_deadline;
        for entry in &mut self.ready {
            *entry = self.positions[*entry as usize];
        }
        sort_by_number(&mut self.ready, |position| u64::from(*position));
        Some(self)
    }

    fn first_answer(&self) -> u64 {
        self.answers.get(self.first).map_or(u64::MAX, |(time, _)| *time)
    }

    /// Admits the operations that began before the first answer.
    fn begin(&mut self) {
        let end = self.first_answer();
        while self.begun < self.invoked.len() && self.invoked[self.begun] < end {
            self.unblock(self.begun);
            self.begun += 1;
        }
    }

    fn index(&self, position: u32) -> usize {
        self.ready.partition_point(|other| *other < position)
    }

    fn unblock(&mut self, item: usize) {
        self.blockers[item] -= 1;
        if self.blockers[item] == 0 {
            let position = self.positions[item];
            self.ready.insert(self.index(position), position);
        }
    }

    fn block(&mut self, item: usize) {
        if self.blockers[item] == 0 {
            self.ready.remove(self.index(self.positions[item]));
        }
        self.blockers[item] += 1;
    }
}

impl Frontier for RealTime {
    const REAL_TIME: bool = true;

    fn find(&self, position: usize) -> Option<(usize, usize)> {
        let position = *self.ready.get(self.index(position as u32))? as usize;
        Some((position, self.items[position] as usize))
    }

    fn position(&self, item: usize) -> usize {
        self.positions[item] as usize
    }

    fn lift(&mut self, item: usize) {
        self.block(item);
        self.is_lifted[item] = true;
        for at in 0..self.successors.of(item).len() {
            self.unblock(self.successors.of(item)[at] as usize);
        }
        self.firsts.push(self.first as u32);
        while self.most_urgent().is_some_and(|urgent| self.is_lifted[urgent]) {
            self.first += 1;
        }
        self.begin();
    }

    fn unlift(&mut self, item: usize) {
        self.first = self.firsts.pop().unwrap_or_default() as usize;
        let end = self.first_answer();
        while self.begun > 0 && self.invoked[self.begun - 1] >= end {
            self.begun -= 1;
            self.block(self.begun);
        }
        for at in 0..self.successors.of(item).len() {
            self.block(self.successors.of(item)[at] as usize);
        }
        self.is_lifted[item] = false;
        self.unblock(item);
    }

    /// Every operation still to be placed is ready or comes after a ready one, so the ready ones tell which
    /// are placed.
    fn key(&self) -> Box<[u32]> {
        self.ready.as_slice().into()
    }

    fn most_urgent(&self) -> Option<usize> {
        self.answers.get(self.first).map(|(_, item)| *item as usize)
    }

    fn all(&self) -> impl Iterator<Item = usize> {
        self.ready.iter().map(|position| self.items[*position as usize] as usize)
    }
}

fn is_idle<M: Machine>(machine: &M, item: &Item<M::Call>) -> bool {
    item.returned.is_none() && machine.only_looks(&item.call)
}

/// Pairs of equal unanswered operations, the earlier one first. It can always take the place of the later
/// one.
fn duplicates<M: Machine>(machine: &M, items: &[Item<M::Call>]) -> Vec<(usize, usize)> {
    let mut duplicates = Vec::new();
    // The last operation of each kind, the most recent at the end.
    let mut recent: Vec<usize> = Vec::new();
    for (at, item) in items.iter().enumerate() {
        if item.returned.is_some() || is_idle(machine, item) {
            continue;
        }
        if let Some(index) = recent.iter().rposition(|other| items[*other].call == item.call) {
            duplicates.push((recent.remove(index), at));
        } else if recent.len() == DUPLICATES_MAX {
            recent.remove(0);
        }
        recent.push(at);
    }
    duplicates
}
