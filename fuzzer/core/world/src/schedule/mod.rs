//! What a schedule can say: its choices, the names that they use, its contract and fault profile, and its
//! text.

pub(crate) mod choice;
pub(crate) mod contract;
pub(crate) mod file;
pub(crate) mod profile;
pub mod text;
pub(crate) mod vocabulary;
