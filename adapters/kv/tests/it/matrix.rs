//! Bugs against contracts: among the crash states of the workloads is the bad one of a planted bug exactly
//! where the contract permits it. What the table in `bugs.rs` says.

use crate::common::{Exhaustive, small_blocks};
use misrule_kv::Bug;
use misrule_world::DiskPreset;
use std::fmt::Write as _;

/// The bugs of the storage engine, and that there is none.
const BUGS: [&str; 9] = [
    "none",
    "ack-before-sync",
    "no-dir-sync",
    "rename-before-data",
    "vote-not-durable",
    "torn-tail",
    "prefix-order",
    "atomic-multi-block",
    "sync-error-ignored",
];

/// Whether a disk of the preset may leave what the bug trips over. A disk that lies breaks everything.
fn permits(bug: Bug, preset: DiskPreset) -> bool {
    use DiskPreset as P;
    let tears_anywhere =
        matches!(preset, P::PosixMin | P::NoPowersafeOverwrite | P::FsyncKeeps | P::Fsyncgate);
    let permitted = match bug {
        Bug::AckBeforeSync | Bug::NoDirSync | Bug::RenameBeforeData | Bug::VoteNotDurable => {
            preset != P::Immediate
        }
        Bug::TornTail => preset == P::TornPrefix || tears_anywhere,
        Bug::PrefixOrder => preset == P::ReorderWrites || tears_anywhere,
        Bug::AtomicMultiBlock => tears_anywhere,
        Bug::SyncErrorIgnored => matches!(preset, P::FsyncKeeps | P::Fsyncgate),
        _ => false,
    };
    permitted || preset == P::LyingDisk
}

#[test]
#[ignore = "slow"]
fn bugs_show_where_the_contract_permits_it() {
    let mut matrix = "| bug |".to_owned();
    for (_, word) in DiskPreset::ALL {
        let _ = write!(matrix, " `{word}` |");
    }
    let _ = write!(matrix, "\n|{}", " --- |".repeat(1 + DiskPreset::ALL.len()));
    let mut wrong = Vec::new();
    for name in BUGS {
        let workloads = ["append", "snapshot"].map(|workload| crate::common::workload(workload, name));
        let _ = write!(matrix, "\n| {name} |");
        for (preset, word) in DiskPreset::ALL {
            let shown = workloads.iter().find_map(|workload| {
                let mut all = Exhaustive::new(workload, 0);
                all.setup.contract = small_blocks(all.setup.contract, word);
                all.sync_outcomes = true;
                all.run()
            });
            let _ = write!(matrix, " {} |", if shown.is_some() { "lost" } else { "-" });
            if shown.is_some() != permits(Bug::named(name), preset) {
                wrong.push(format!("{name} under {word}: {shown:?}"));
            }
        }
    }
    assert!(wrong.is_empty(), "{matrix}\n{wrong:#?}");
    let page = include_str!("../../src/lib.rs").replace("//! ", "");
    assert!(page.contains(&matrix), "src/lib.rs has another matrix than\n{matrix}");
}
