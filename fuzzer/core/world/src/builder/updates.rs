//! Tracks which updates a replica has seen, independently of the code under test.

use crate::adapter::context::Context;
use crate::support::bit_set::bits;
use std::fmt;

/// A set of updates, for [`converges`](crate::TargetBuilder::converges). Keep one in each replica, and send
/// one beside each operation, delta or state. It prints as `{1-3, 5}`.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Updates {
    /// For each 64 numbers, the updates in the set, and those that their authors had seen.
    words: Vec<Word>,
}

#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
struct Word {
    has: u64,
    needs: u64,
}

impl Updates {
    /// Adds a new update of this replica, and returns a set of it alone.
    #[track_caller]
    #[expect(clippy::return_self_not_must_use, reason = "a replica that sends whole states needs no result")]
    pub fn add<M>(&mut self, cx: &mut Context<M>) -> Self {
        let number = cx.unique() as usize;
        let mut words: Vec<Word> = self.words.iter().map(|word| Word { has: 0, needs: word.has }).collect();
        words.resize(number / 64 + 1, Word::default());
        words[number / 64].has = 1 << (number % 64);
        let update = Self { words };
        self.merge(&update);
        update
    }

    /// Adds the updates of another set.
    pub fn merge(&mut self, other: &Self) {
        self.words.resize(self.words.len().max(other.words.len()), Word::default());
        for (own, other) in self.words.iter_mut().zip(&other.words) {
            own.has |= other.has;
            own.needs |= other.needs;
        }
    }

    /// The number of updates.
    pub fn len(&self) -> usize {
        self.words.iter().map(|word| word.has.count_ones() as usize).sum()
    }

    /// Whether the set has no update.
    pub fn is_empty(&self) -> bool {
        self.words.is_empty()
    }

    /// How many updates the set lacks that the authors of its updates had seen.
    pub fn missing(&self) -> usize {
        self.words.iter().map(|word| (word.needs & !word.has).count_ones() as usize).sum()
    }

    /// How many of its updates the other set lacks.
    pub fn ahead_of(&self, other: &Self) -> usize {
        let shared =
            self.words.iter().zip(&other.words).map(|(own, other)| (own.has & other.has).count_ones());
        self.len() - shared.sum::<u32>() as usize
    }

    /// The set, unless updates are [missing](Self::missing). Many CRDTs promise nothing until then.
    pub fn complete(&self) -> Option<Self> {
        (self.missing() == 0).then(|| self.clone())
    }
}

impl fmt::Debug for Updates {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let of_word = |(at, word): (usize, &Word)| bits(word.has).map(move |bit| at * 64 + usize::from(bit));
        let numbers: Vec<usize> = self.words.iter().enumerate().flat_map(of_word).collect();
        let mut set = f.debug_set();
        for run in numbers.chunk_by(|a, b| a + 1 == *b) {
            match run {
                [first, .., last] => set.entry(&format_args!("{first}-{last}")),
                alone => set.entries(alone),
            };
        }
        set.finish()
    }
}
