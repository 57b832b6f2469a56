//! Shows people the state of a stopped process. Nothing here changes the process.

mod core_file;
mod stack;

pub use core_file::Core;
pub(super) use stack::stack_of;
