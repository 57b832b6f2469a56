//! Exit codes, and the errors that end a command.

pub use misrule_host::exit::{
    DIVERGED, Error, FOUND, HELP, INPUT, INTERNAL, INTERRUPTED, OK, UNKNOWN, UNWRITTEN, USAGE, is_shortage,
};
