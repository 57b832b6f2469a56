//! TLA+ specifications on disk.

#[cfg(feature = "tla")]
mod files;

#[cfg(feature = "tla")]
pub use files::{Paths, Read, read};
