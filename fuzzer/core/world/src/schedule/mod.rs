//! What a schedule can say: its choices, the names that they use, its fault model, and its text.

pub(crate) mod choice;
pub(crate) mod fault_model;
pub(crate) mod file;
pub mod text;
pub(crate) mod vocabulary;
