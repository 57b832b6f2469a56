//! Reads the memory of this process through `/proc`, so that a wrong address cannot crash it.

use std::fs::File;
use std::hint::black_box;
use std::os::unix::fs::FileExt;

pub(crate) const WORD: usize = size_of::<usize>();

pub(crate) struct Memory(File);

impl Memory {
    pub(crate) fn open() -> Option<Self> {
        File::open("/proc/self/mem").ok().map(Self)
    }

    /// At most this many words; fewer where the memory ends.
    pub(crate) fn words(&self, address: usize, count: usize) -> Vec<usize> {
        let mut bytes = vec![0; count * WORD];
        let read = self.0.read_at(&mut bytes, address as u64).unwrap_or(0);
        bytes[..read].as_chunks().0.iter().map(|word| usize::from_ne_bytes(*word)).collect()
    }

    pub(crate) fn of<T>(&self, value: &T) -> Vec<usize> {
        self.words(black_box(std::ptr::from_ref(value)).expose_provenance(), size_of::<T>() / WORD)
    }
}
