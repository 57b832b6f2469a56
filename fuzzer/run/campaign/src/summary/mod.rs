//! What a campaign has to say at its end: what it has exercised, and what it has left unchecked.

pub(crate) mod concerns;
pub mod faults;
pub mod followed;
pub(crate) mod inconclusive;
pub mod problems;
pub mod server_problems;
pub(crate) mod until;
