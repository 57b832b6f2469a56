//! Names of earlier releases, for code that was written against them.

#[expect(deprecated, reason = "its users get the note")]
pub use misrule_world::Slot;
pub use misrule_world::{Failure, Judge, Messages as Links};
