//! The frontier for sequential consistency.

use super::frontier::Frontier;
use crate::plan::Item;
use std::collections::BTreeMap;

/// One queue per client, whose head may be placed next. An unanswered operation follows its client's earlier
/// operations and precedes nothing, because it may take effect at any later time.
pub(crate) struct Sequential {
    /// Operations, each with the time of its answer.
    queues: Vec<Vec<(u64, usize)>>,
    /// How many of each queue are placed.
    placed: Vec<usize>,
    unanswered: Vec<Unanswered>,
    /// By operation: its queue or, after all queues, its index in `unanswered`.
    positions: Vec<usize>,
}

/// An operation without an answer.
struct Unanswered {
    item: usize,
    queue: usize,
    /// How many of the queue come before it.
    after: usize,
    is_placed: bool,
}

impl Sequential {
    /// `items` are in the order in which they began.
    pub(crate) fn new(items: &[Item<()>]) -> Self {
        let mut numbers = BTreeMap::new();
        for item in items {
            let number = numbers.len();
            numbers.entry(item.process).or_insert(number);
        }
        let mut queues = vec![Vec::new(); numbers.len()];
        let mut unanswered = Vec::new();
        let mut positions = Vec::with_capacity(items.len());
        for (at, item) in items.iter().enumerate() {
            let queue = numbers[&item.process];
            if let Some(returned) = item.returned {
                positions.push(queue);
                queues[queue].push((returned, at));
            } else {
                positions.push(numbers.len() + unanswered.len());
                unanswered.push(Unanswered { item: at, queue, after: queues[queue].len(), is_placed: false });
            }
        }
        Self { queues, placed: vec![0; numbers.len()], unanswered, positions }
    }

    fn head(&self, queue: usize) -> Option<(u64, usize)> {
        self.queues[queue].get(self.placed[queue]).copied()
    }
}

impl Frontier for Sequential {
    const REAL_TIME: bool = false;

    fn find(&self, position: usize) -> Option<(usize, usize)> {
        (position..self.queues.len() + self.unanswered.len()).find_map(|position| {
            let Some(index) = position.checked_sub(self.queues.len()) else {
                return self.head(position).map(|(_, item)| (position, item));
            };
            let unanswered = &self.unanswered[index];
            (!unanswered.is_placed && self.placed[unanswered.queue] >= unanswered.after)
                .then_some((position, unanswered.item))
        })
    }

    fn position(&self, item: usize) -> usize {
        self.positions[item]
    }

    fn lift(&mut self, item: usize) {
        let position = self.positions[item];
        match self.placed.get_mut(position) {
            Some(placed) => *placed += 1,
            None => self.unanswered[position - self.queues.len()].is_placed = true,
        }
    }

    fn unlift(&mut self, item: usize) {
        let position = self.positions[item];
        match self.placed.get_mut(position) {
            Some(placed) => *placed -= 1,
            None => self.unanswered[position - self.queues.len()].is_placed = false,
        }
    }

    fn key(&self) -> Box<[u32]> {
        let word = |chunk: &[Unanswered]| {
            chunk.iter().fold(0, |word, unanswered| word << 1 | u32::from(unanswered.is_placed))
        };
        self.placed.iter().map(|count| *count as u32).chain(self.unanswered.chunks(32).map(word)).collect()
    }

    fn most_urgent(&self) -> Option<usize> {
        (0..self.queues.len()).filter_map(|queue| self.head(queue)).min().map(|(_, item)| item)
    }
}
