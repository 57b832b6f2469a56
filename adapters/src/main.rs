//! The binary `misrule`: registers the targets of this repository.

use std::process::ExitCode;

/// The targets of this repository.
pub(crate) fn targets() -> Vec<misrule::Target> {
    let mut targets = misrule_canary::targets();
    targets.push(misrule_kv::kv());
    targets.push(misrule_omnipaxos::omnipaxos());
    targets.push(misrule_raft::raft());
    #[cfg(feature = "openraft")]
    targets.push(misrule_openraft::openraft());
    targets.extend(misrule_maelstrom::targets());
    targets.push(misrule_redb::redb());
    #[cfg(all(target_os = "linux", target_arch = "x86_64", target_env = "gnu", not(misrule_portable)))]
    targets.push(misrule_server::server());
    targets.push(misrule_small_raft::small_raft());
    #[cfg(feature = "tokio")]
    targets.push(misrule_tokio_kv::tokio_kv());
    targets.push(misrule_two_phase_commit::two_phase_commit());
    targets
}

fn main() -> ExitCode {
    if let Some(commit) = option_env!("MISRULE_CLONE_COMMIT") {
        misrule_host::build::stamp(commit);
    }
    // Only this program has the targets whose setting `env` may hold secrets.
    misrule_host::variables::restart_without_values().unwrap_or_else(|| misrule::main(targets()))
}
