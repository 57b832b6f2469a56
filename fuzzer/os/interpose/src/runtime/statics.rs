//! The private statics of other crates that nodes must not share.

use std::sync::OnceLock;
use std::sync::atomic::{AtomicU8, Ordering::Relaxed};

/// None of the wanted statics has more bytes.
pub(super) const SIZE_MAX: usize = 8;

/// The bytes of a static, filled up with zeros.
pub(super) type Value = [u8; SIZE_MAX];

/// A static that only atomic operations, or only this thread, use while we do.
pub(super) struct Static {
    pub(super) bytes: &'static [AtomicU8],
    /// Its value when the program starts.
    pub(super) initial: Value,
}

impl Static {
    pub(super) fn get(&self) -> Value {
        std::array::from_fn(|at| self.bytes.get(at).map_or(0, |byte| byte.load(Relaxed)))
    }

    pub(super) fn set(&self, value: Value) {
        self.bytes.iter().zip(value).for_each(|(byte, value)| byte.store(value, Relaxed));
    }

    pub(super) fn is_initial(&self) -> bool {
        self.get() == self.initial
    }
}

/// The statics that the program has.
#[derive(Default)]
pub(super) struct Statics {
    /// The counters that seed each runtime of tokio and each thread of rayon.
    pub(super) counters: Vec<Static>,
    /// The pointer to rayon's global pool, and the `Once` that guards it.
    pub(super) pool: Option<[Static; 2]>,
}

/// The first call reads the program's file.
pub(super) fn found() -> &'static Statics {
    static FOUND: OnceLock<Statics> = OnceLock::new();
    #[cfg(all(target_os = "linux", target_env = "gnu"))]
    let find = || crate::outside(super::symbols::statics).unwrap_or_default();
    #[cfg(not(all(target_os = "linux", target_env = "gnu")))]
    let find = Statics::default;
    FOUND.get_or_init(find)
}
