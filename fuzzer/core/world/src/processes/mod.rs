//! What the targets that start processes share with the commands that run them: counts, and ways to look
//! into servers. Nothing here changes an execution.

pub mod function_coverage;
pub mod inspect;
pub mod programs;
