//! The names that earlier releases have stored, and what they are today. Only the readers of stored files
//! call this module; the rest of the program, and the command line, know only today's names.

mod names;
mod tables;

pub use names::{contract, property, setting, spells};
pub(crate) use tables::campaign;
pub use tables::keys;
