//! Settings as fuzz input.
//!
//! Each execution from the start draws a combination of settings, and its branches keep it. All combinations
//! share one archive. So a cell that only some of them reach is rare, and gets them more branches.

mod covered;
mod draw;
mod worlds;

pub use covered::{Covered, ValueCounts};
pub(crate) use draw::CombinationSampler;
pub(crate) use worlds::Worlds;
