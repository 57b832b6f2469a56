//! The faulty behavior of the [planted bugs](crate::bugs) in building, receiving and installing snapshots.

use super::snapshot_failed;
use crate::bugs::Bug;
use crate::image::{Change, lock};
use crate::machine::Machine;
use crate::message::Body;
use crate::registers::Registers;
use crate::store::Store;
use crate::types::{Raft, SnapshotMeta, StorageError, StoredMembership};
use misrule_executor::sleep;
use misrule_world::DiskError;
use std::time::Duration;

/// How long it takes to write the data of a snapshot.
const WRITE_TIME: Duration = Duration::from_millis(50);

pub(super) async fn before_build(bug: Bug) {
    if bug == Bug::BuiltSnapshotReplacesNewer {
        sleep(WRITE_TIME).await;
    }
}

pub(super) fn after_build(bug: Bug, mut meta: SnapshotMeta) -> SnapshotMeta {
    if let (Bug::SnapshotIdReused, Some(last)) = (bug, meta.last_log_id) {
        meta.snapshot_id = last.leader_id.to_string();
    }
    meta
}

/// Runs before the library gets a request from another node.
pub(crate) fn before_request(bug: Bug, raft: &Raft, request: &Body) {
    if let (Bug::TransferStopsElections, Body::Install(chunk)) = (bug, request) {
        raft.runtime_config().elect(chunk.done);
    }
}

/// Returns the membership that [`after_install`] puts back, if any.
#[allow(clippy::result_large_err, reason = "openraft defines the error")]
pub(super) async fn before_install(
    machine: &Machine,
    meta: &SnapshotMeta,
) -> Result<Option<StoredMembership>, StorageError> {
    if machine.store.bug == Bug::SnapshotIndexBeforeData {
        store_with_old_data(&machine.store, meta).map_err(|error| snapshot_failed(meta, error))?;
        sleep(WRITE_TIME).await;
    }
    Ok((machine.store.bug == Bug::InstallKeepsOldMembers).then(|| machine.membership.clone()))
}

pub(super) fn after_install(machine: &mut Machine, old_membership: Option<StoredMembership>) {
    if let Some(membership) = old_membership {
        machine.membership = membership;
        machine.publish();
    }
}

/// Stores a snapshot's metadata with the data of the previous snapshot.
fn store_with_old_data(store: &Store, meta: &SnapshotMeta) -> Result<(), DiskError> {
    let old = lock(&store.image).snapshot.as_ref().map(|(_, data)| data.clone());
    let empty = || postcard::to_vec(&Registers::default()).expect("registers have an encoding");
    store.write(Change::Snapshot(meta.clone(), old.unwrap_or_else(empty)))?;
    store.flush()
}
