//! Small tools that know nothing of the simulation: bit sets, the random generator, and the catching of
//! panics.

pub(crate) mod bit_set;
pub(crate) mod budget;
pub mod cancel;
pub(crate) mod names;
pub(crate) mod panics;
pub(crate) mod rng;
pub(crate) mod slab;
pub(crate) mod spelling;
