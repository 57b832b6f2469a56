//! The six targets on published crates, each with a setting `undo` that picks a bug. undone.py builds it.

#[path = "../../../adapters/examples/raft-io-log/src/main.rs"]
#[expect(dead_code, reason = "the `main` in it is the example's")]
mod raft_io_log;
#[path = "../../../adapters/examples/raftbare-log/src/main.rs"]
#[expect(dead_code, reason = "the `main` in it is the example's")]
mod raftbare_log;

use misrule::{Setting, SetupError, Target};

/// Sets the crate's switch whenever a run opens. The process that holds snapshots is a fork, and inherits it.
fn with_bugs(target: Target, names: &'static [&str], undo: fn(usize)) -> Target {
    // The minimizer tries other words, which would move the switch of all open runs. It leaves a text alone.
    let setting = Setting::text("undo", "the name of a bug to bring into the crate");
    target.setting(setting).supervised(move |run, setup| {
        let name = Some(setup.settings.word("undo")).filter(|name| !name.is_empty()).unwrap_or("none");
        let position = names.iter().position(|known| *known == name);
        undo(position.ok_or_else(|| SetupError(format!("no bug `{name}`; known: {}", names.join(", "))))?);
        Ok(run)
    })
}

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
