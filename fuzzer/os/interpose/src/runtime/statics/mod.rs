//! The private statics of other crates that nodes must not share.

#[cfg(all(target_os = "linux", target_env = "gnu"))]
mod symbols;

use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, AtomicU8, Ordering::Relaxed};

/// A static that only atomic operations, or only this thread, use while we do.
pub(super) struct Static {
    pub(super) bytes: &'static [AtomicU8],
    /// Its bytes when the program starts. They hold no address.
    pub(super) initial: Vec<u8>,
}

impl Static {
    pub(super) fn swap(&self, others: &mut [u8]) {
        for (byte, other) in self.bytes.iter().zip(others) {
            let own = byte.load(Relaxed);
            byte.store(std::mem::replace(other, own), Relaxed);
        }
    }

    pub(super) fn reset(&self) {
        self.bytes.iter().zip(&self.initial).for_each(|(byte, initial)| byte.store(*initial, Relaxed));
    }

    pub(super) fn is_initial(&self) -> bool {
        self.bytes.iter().zip(&self.initial).all(|(byte, initial)| byte.load(Relaxed) == *initial)
    }
}

/// Statics that belong together.
#[derive(Default)]
pub(super) struct Group {
    pub(super) statics: Vec<Static>,
    /// Whether each node has its own values.
    pub(super) is_separate: AtomicBool,
}

impl Group {
    pub(super) fn initial(&self) -> Vec<u8> {
        self.statics.iter().flat_map(|it| it.initial.iter().copied()).collect()
    }

    /// Exchanges all bytes with others, which are laid out as by [`initial`](Self::initial).
    pub(super) fn swap(&self, mut others: &mut [u8]) {
        for it in &self.statics {
            let (own, rest) = others.split_at_mut(it.bytes.len());
            it.swap(own);
            others = rest;
        }
    }
}

/// The statics that the program has.
#[derive(Default)]
pub(super) struct Statics {
    /// The counters that seed each runtime of tokio and each thread of rayon.
    pub(super) counters: Vec<Static>,
    /// The pointer to rayon's global pool, and the `Once` that guards it.
    pub(super) pool: Group,
    /// The AWS SDK's budgets of retries, and its limits on the rate of requests.
    pub(super) budgets: Group,
}

/// The first call reads the program's file.
pub(super) fn found() -> &'static Statics {
    static FOUND: OnceLock<Statics> = OnceLock::new();
    #[cfg(all(target_os = "linux", target_env = "gnu"))]
    let find = || crate::outside(symbols::statics).unwrap_or_default();
    #[cfg(not(all(target_os = "linux", target_env = "gnu")))]
    let find = Statics::default;
    FOUND.get_or_init(find)
}
