//! The functions and types of raft that differ between releases, behind one interface.
//!
//! Two more modules depend on the release: `store` implements its trait `Storage`, and `node` has a file for
//! each order in which a `Ready` must be processed.

#[cfg(feature = "since-0-6")]
#[path = "since_0_6.rs"]
mod release;
#[cfg(not(feature = "since-0-6"))]
#[path = "until_0_5.rs"]
mod release;

pub(crate) use release::{
    APPLIES, FLUSHES, MEMBERSHIPS, advance_apply, commit_term, committed_and_persisted, open, propose_change,
    read_conf, reconfigure, timeout, wants_snapshot, write_conf,
};
