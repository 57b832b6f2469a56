//! What a campaign has exercised, in words and as JSON, and advice on what it could do better.

pub(crate) mod advice;
pub(crate) mod exercised;
pub mod faults;
pub mod followed;
pub(crate) mod inconclusive;
