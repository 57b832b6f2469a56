//! The six targets on published crates, each with a setting `undo` that picks a bug. undone.py builds it.

#[path = "../../../adapters/examples/raft-io-log/src/main.rs"]
#[expect(dead_code, reason = "the `main` in it is the example's")]
mod raft_io_log;
#[path = "../../../adapters/examples/raftbare-log/src/main.rs"]
#[expect(dead_code, reason = "the `main` in it is the example's")]
mod raftbare_log;
mod setting;

use setting::with_bugs;

fn main() -> std::process::ExitCode {
    misrule_host::build::stamp(env!("UNDONE_COMMIT"));
    misrule::main(vec![
        with_bugs(misrule_omnipaxos::omnipaxos(), omnipaxos::BUGS, omnipaxos::undo),
        with_bugs(misrule_openraft::openraft(), openraft::BUGS, openraft::undo),
        with_bugs(misrule_raft::raft(), raft::BUGS, raft::undo),
        with_bugs(raft_io_log::raft_io_log(), raft_io::BUGS, raft_io::undo),
        with_bugs(raftbare_log::raftbare_log(), raftbare::BUGS, raftbare::undo),
        with_bugs(misrule_redb::redb(), redb::BUGS, redb::undo),
    ])
}
