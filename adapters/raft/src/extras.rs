//! Options and calls that only some users of the crate need. All are off by default, and older releases lack
//! them.

use misrule_world::{Setting, Settings, Target};

const SWITCHES: [(&str, &str); 11] = [
    ("small-messages", "whether a message, and a ready, has at most two entries to append or apply"),
    ("batch-append", "whether a leader adds entries to a message that has not left yet"),
    ("lazy-commit", "whether followers learn of commits only with the next message"),
    ("uncommitted-limit", "whether a leader refuses proposals while one or two wait for their commit"),
    ("priorities", "whether nodes with higher numbers are preferred as leaders"),
    (
        "hints",
        "whether operators start elections, ping, read without a context, resize windows, and report \
         peers and snapshots as lost",
    ),
    ("fresh-snapshots", "whether a leader makes a snapshot when a follower needs a newer one"),
    ("ask-snapshots", "whether followers ask for snapshots; it needs fresh-snapshots"),
    ("fetch-later", "whether a leader reads stored entries for a follower in a step of its own"),
    ("group-commit", "whether a commit needs nodes of two groups, which operators assign"),
    ("keeps-applied", "whether a node starts with its committed entries applied, and tells the crate so"),
];

/// Adds a setting for each of the [`SWITCHES`].
pub(crate) fn declare(target: Target) -> Target {
    let offered = SWITCHES.into_iter().filter(|_| cfg!(feature = "since-0-6"));
    offered.fold(target, |target, (name, help)| {
        target.setting(Setting::switch(name, false, help)).survives(name, &["on"])
    })
}

/// Whether one of the [`SWITCHES`] is on.
pub(crate) fn is_on(settings: &Settings, name: &str) -> bool {
    debug_assert!(SWITCHES.iter().any(|(known, _)| *known == name), "no switch {name}");
    settings.has(name, "on")
}

/// Sets the options of one node.
#[cfg(feature = "since-0-6")]
pub(crate) fn configure(mut config: raft::Config, settings: &Settings) -> raft::Config {
    /// An entry with a command takes a little less.
    const ENTRY_BYTES: u64 = 20;
    if is_on(settings, "small-messages") {
        config.max_size_per_msg = 2 * ENTRY_BYTES;
        config.max_committed_size_per_ready = 2 * ENTRY_BYTES;
    }
    if is_on(settings, "uncommitted-limit") {
        // At n1 no command fits the limit, and the crate must still accept one at a time.
        config.max_uncommitted_size = if config.id == 1 { 1 } else { 2 * ENTRY_BYTES };
        // The crate refuses a message limit above the limit of uncommitted bytes.
        config.max_size_per_msg = config.max_uncommitted_size;
    }
    if is_on(settings, "priorities") {
        config.priority = config.id.cast_signed();
    }
    config.batch_append = is_on(settings, "batch-append");
    config.skip_bcast_commit = is_on(settings, "lazy-commit");
    config
}

/// Makes the call that an operator requests. Returns false if this module does not know the operation.
#[cfg(feature = "since-0-6")]
pub(crate) fn call(node: &mut raft::RawNode<impl raft::Storage>, operation: &str, argument: u32) -> bool {
    let peer = u64::from(argument) + 1;
    match operation {
        // The crate lets even a learner campaign, and leaves this check to its user.
        "campaign" => drop(node.raft.promotable().then(|| node.campaign())),
        "ping" => node.ping(),
        "unreachable" => node.report_unreachable(peer),
        "snapshot-lost" => node.report_snapshot(peer, raft::SnapshotStatus::Failure),
        "resize" => {
            let peers: Vec<u64> = node.raft.prs().iter().map(|(id, _)| *id).collect();
            for id in peers {
                node.raft.adjust_max_inflight_msgs(id, argument as usize + 1);
            }
            // Freeing a buffer hides what the resize left in it.
            if argument % 2 == 1 {
                node.raft.maybe_free_inflight_buffers();
            }
        }
        "group" => {
            let groups: Vec<(u64, u64)> =
                node.raft.prs().iter().map(|(id, _)| (*id, group_of(*id))).collect();
            node.raft.assign_commit_groups(&groups);
        }
        // The heartbeats of a read without a context look like plain ones, so their replies must not confirm
        // the read.
        "empty-read" if node.raft.state == raft::StateRole::Leader => node.read_index(Vec::new()),
        "empty-read" => {}
        "ask-snapshot" => drop(node.request_snapshot()),
        _ => return false,
    }
    true
}

/// The commit group that operators give a node.
#[cfg(feature = "since-0-6")]
pub(crate) fn group_of(id: u64) -> u64 {
    id % 2 + 1
}

/// Tells the crate that the entries that it has been waiting for are available.
#[cfg(feature = "since-0-6")]
pub(crate) fn fetch(node: &mut raft::RawNode<crate::store::Store>) {
    // While `fetches` is `None`, the store returns entries at once.
    let Some(fetches) = node.mut_store().fetches.take() else { return };
    for context in fetches.take() {
        node.on_entries_fetched(context);
    }
    node.mut_store().fetches = Some(fetches);
}
