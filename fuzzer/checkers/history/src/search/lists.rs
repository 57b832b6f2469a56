//! A short list of numbers for each operation, all in one allocation.

/// The list of operation `n` is `entries[starts[n]..starts[n + 1]]`.
pub(super) struct Lists {
    starts: Vec<usize>,
    entries: Vec<u32>,
}

impl Lists {
    /// `count` lists; each pair puts its second number into the list of its first.
    pub(super) fn of_pairs(count: usize, pairs: &[(usize, usize)]) -> Self {
        let mut starts = vec![0; count + 1];
        for &(list, _) in pairs {
            starts[list] += 1;
        }
        for list in 0..count {
            starts[list + 1] += starts[list];
        }
        let mut entries = vec![0; starts[count]];
        for &(list, entry) in pairs {
            starts[list] -= 1;
            entries[starts[list]] = entry as u32;
        }
        Self { starts, entries }
    }

    pub(super) fn of(&self, list: usize) -> &[u32] {
        &self.entries[self.starts[list]..self.starts[list + 1]]
    }
}
