//! The fields, variants and methods of `misrule::models`.

fn members<V: misrule::Replicas + 'static, M: misrule::Model>() {
    variants! { misrule::Event<u8> => misrule::Event: Action(_), Ignored(_), Deviation(_), Unmapped(_),
    OutOfBounds(_) }
    of_trait! { misrule::Fields: fields;  }
    shape! { misrule::Key => misrule::Key { lens, facet, code } }
    members! { misrule::KeyWriter: put code }
    variants! { misrule::Kind => misrule::Kind: Always, Sometimes }
    members! { misrule::Kind: name }
    of_trait! { misrule::Lens<u8>: keys;  }
    members! { misrule::LensSet<V>: push is_empty keys push_facets }
    variants! { misrule::LogRelation => misrule::LogRelation: Equal, Prefix, Conflict, DecidedConflict }
    of_trait! { misrule::Model: initial step enabled properties transitions transition; State Action }
    shape! { misrule::Property<M> => misrule::Property { name, kind, holds } }
    shape! { misrule::Refusal => misrule::Refusal(_) }
    shape! { misrule::Replica => misrule::Replica { up, role, term, log_term, length, commit, leads, vote,
    members, electable, halted, durable } }
    members! { misrule::Replica: synced }
    of_trait! { misrule::Replicas: count replica logs;  }
    variants! { misrule::Step<u8> => misrule::Step: Taken, Branches(_), Refused(_) }
    shape! { misrule::checks::Durable => misrule::checks::Durable { term, vote, length, commit } }
    shape! { misrule::checks::Members => misrule::checks::Members { voters, outgoing, learners } }
    members! { misrule::checks::Members: first is_quorum }
    variants! { misrule::models::Bound => misrule::models::Bound: States, Depth }
    members! { misrule::models::Bound: name }
    shape! { misrule::models::Checked<u8> => misrule::models::Checked { name, kind, verdict, path } }
    shape! { misrule::models::Exploration<u8> => misrule::models::Exploration { initial, states, transitions,
    depth, bound, properties } }
    members! { misrule::models::Exploration<u8>: edges }
    shape! { misrule::models::Limits => misrule::models::Limits { stop_after_states, stop_after_depth } }
    members! { misrule::models::Log<u32>: chain len is_empty entries suffix prefix_hash digest extend truncate
    assign common shares follow relation }
    variants! { misrule::models::ModelError => misrule::models::ModelError: UnknownModel { name, known },
    SizeOutOfRange { model, size, min, max, meaning }, TooManyStates { limit }, EnabledRefused { action,
    refusal }, PathLost }
    variants! { misrule::models::Outcome => misrule::models::Outcome: Accepted, Ignored, Unmapped, Refused,
    Ambiguous, OutOfBounds }
    members! { misrule::models::Outcome: ALL }
    members! { misrule::models::Outcomes: count join }
    shape! { misrule::models::Path => misrule::models::Path { states, next } }
    shape! { misrule::models::ProjectionLenses<u8> => misrule::models::ProjectionLenses { states, inboxes,
    steps } }
    members! { misrule::models::ProjectionLenses<u8>: keys }
    shape! { misrule::models::StateGraph<M> => misrule::models::StateGraph { graph, initial } }
    shape! { misrule::models::Stop => misrule::models::Stop { action, fields, broken } }
    variants! { misrule::models::Verdict => misrule::models::Verdict: Holds, Violated, Seen, NotSeen,
    Undecided }
    members! { misrule::models::Verdict: name }
    members! { misrule::models::Walk<M>: new reset position go_to model state candidates lost outcomes taken
    follow }
    variants! { misrule::models::Walked => misrule::models::Walked: Followed, Lost, Refused(_) }
    variants! { misrule::models::raft::Action => misrule::models::raft::Action: PreVote { node }, Timeout {
    node }, BecomeLeader { node }, StepDown { node }, Propose { node, value }, Append { node, peer },
    Heartbeat { node, peer }, TimeoutNow { node, peer }, Snapshot { node, peer }, AdvanceCommit { node },
    LearnCommit { node, index }, Reconfigure { node, index }, TakeRead { node, read }, ConfirmRead { node,
    read, index }, Persist { node }, Deliver(_), Hear(_), Send(_), Hold(_), Crash { node }, Restart {
    node, commit } }
    shape! { misrule::models::raft::Bounds => misrule::models::raft::Bounds { term_max, entries_max,
    faults_max, reads_max } }
    shape! { misrule::models::raft::Change => misrule::models::raft::Change { voters, learners, removed, kind
    } }
    members! { misrule::models::raft::Change: adds removes leaves whole value of }
    variants! { misrule::models::raft::ChangeKind => misrule::models::raft::ChangeKind: Simple, Enter {
    leaves_itself }, Leave, Whole }
    shape! { misrule::models::raft::Configuration => misrule::models::raft::Configuration { voters, outgoing,
    learners, learners_next, leaves_itself } }
    members! { misrule::models::raft::Configuration: of_voters members is_joint has_voter has_member is_quorum
    after }
    shape! { misrule::models::raft::Disk => misrule::models::raft::Disk { term, vote, commit, log, led,
    configured } }
    shape! { misrule::models::raft::Envelope => misrule::models::raft::Envelope { from, to, message } }
    shape! { misrule::models::raft::LogEntry => misrule::models::raft::LogEntry { term, value } }
    variants! { misrule::models::raft::Membership => misrule::models::raft::Membership: Off, Single, Joint }
    variants! { misrule::models::raft::Message => misrule::models::raft::Message: Vote { term, last },
    VoteReply { term, granted }, Append { term, previous, entries, commit }, AppendReply { term, matched,
    hint }, Heartbeat { term, commit, read }, HeartbeatReply { term, read }, PreVote { term, last },
    PreVoteReply { term, granted }, TimeoutNow { term }, Snapshot { term, last }, Note { term } }
    members! { misrule::models::raft::Message: term kind index is_heartbeat }
    shape! { misrule::models::raft::NodeState => misrule::models::raft::NodeState { up, role, term, vote, log,
    commit, votes, next, matched, disk, pending, held, freed, verified, told, reads, configuration,
    configured } }
    members! { misrule::models::raft::NodeState: length term_at last waits_for_disk }
    shape! { misrule::models::raft::Projection => misrule::models::raft::Projection { up, role, term, vote,
    commit, length, log } }
    members! { misrule::models::raft::Raft: NODES_MAX new open with_voters }
    shape! { misrule::models::raft::Read => misrule::models::raft::Read { number, index, acknowledged, floor }
    }
    variants! { misrule::models::raft::Reads => misrule::models::raft::Reads: Off, Index, Lease }
    variants! { misrule::models::raft::Role => misrule::models::raft::Role: Follower, Candidate, Leader,
    PreCandidate }
    shape! { misrule::models::raft::Rules => misrule::models::raft::Rules { disk_lags, persist_before_reply,
    votes_compare_logs, commits_own_term_only, votes_once, empty_entry, batch, heartbeats, hints,
    pre_vote, late_pre_votes, check_quorum, transfer, snapshots, learns_commit, commit_kept,
    commit_unsynced, owned_terms, cuts_refused, leads_again, late_flush, membership,
    applied_configuration, one_change, change_in_own_term, whole_configurations, both_majorities, reads,
    read_in_own_term } }
    members! { misrule::models::raft::Rules: openraft_0_9 paper lagging crate_0_7 }
    members! { misrule::models::raft::State: resync_configuration forget_acknowledged projection resync_node
    count node forget_history committed messages }
    shape! { misrule::models::registry::About => misrule::models::registry::About { name, description, sizes }
    }
    shape! { misrule::models::registry::CheckReport => misrule::models::registry::CheckReport { model, size,
    found } }
    members! { misrule::models::registry::CheckReport: bound }
    of_trait! { misrule::models::registry::Entry: about check graph path;  }
    members! { misrule::models::registry::Registered<M>: entry }
    shape! { misrule::models::registry::Sizes => misrule::models::registry::Sizes { meaning, min, max, default
    } }
    variants! { misrule::models::sequence_paxos::Action => misrule::models::sequence_paxos::Action: Elect {
    node, ballot }, Deliver { from, to, message }, Append { node, entry }, Resend { node }, Tick { node,
    elected, resend, flush }, Reconnected { node, peer }, Crash { node }, Restart { node }, Cut { a, b } }
    shape! { misrule::models::sequence_paxos::Ballot => misrule::models::sequence_paxos::Ballot { n, pid } }
    members! { misrule::models::sequence_paxos::Ballot: ZERO of owner rank }
    shape! { misrule::models::sequence_paxos::Bounds => misrule::models::sequence_paxos::Bounds { ballot_max,
    entries_max, faults_max } }
    shape! { misrule::models::sequence_paxos::Envelope => misrule::models::sequence_paxos::Envelope { from,
    to, message } }
    shape! { misrule::models::sequence_paxos::Leading => misrule::models::sequence_paxos::Leading { promises,
    accepted, sequences, max_round, max_accepted, max_sync } }
    shape! { misrule::models::sequence_paxos::LogSync => misrule::models::sequence_paxos::LogSync { at,
    entries } }
    variants! { misrule::models::sequence_paxos::Message => misrule::models::sequence_paxos::Message: Prepare
    { n, accepted_round, accepted, decided }, Promise { n, accepted_round, accepted, decided, sync },
    AcceptSync { n, sequence, decided, sync }, AcceptDecide { n, sequence, decided, entries }, Accepted {
    n, accepted }, NotAccepted { n }, Decide { n, sequence, decided }, PrepareReq { n }, ProposalForward {
    entries } }
    members! { misrule::models::sequence_paxos::Message: KINDS kind ballot sequence index into_entries }
    variants! { misrule::models::sequence_paxos::Network => misrule::models::sequence_paxos::Network: Fifo,
    Tracked, Open }
    shape! { misrule::models::sequence_paxos::NodeState => misrule::models::sequence_paxos::NodeState { up,
    promise, accepted_round, decided, log, role, phase, sequence, cached, buffered, batch, hole, leading }
    }
    members! { misrule::models::sequence_paxos::NodeState: is accepted }
    variants! { misrule::models::sequence_paxos::Phase => misrule::models::sequence_paxos::Phase: None,
    Prepare, Accept, Recover }
    shape! { misrule::models::sequence_paxos::Projection<'_> => misrule::models::sequence_paxos::Projection {
    up, promise, accepted_round, decided, log, role, phase } }
    shape! { misrule::models::sequence_paxos::PromiseMeta => misrule::models::sequence_paxos::PromiseMeta {
    accepted_round, accepted, decided } }
    variants! { misrule::models::sequence_paxos::Promised => misrule::models::sequence_paxos::Promised: No,
    Yes(_), Higher }
    variants! { misrule::models::sequence_paxos::Role => misrule::models::sequence_paxos::Role: Follower,
    Leader }
    shape! { misrule::models::sequence_paxos::Rules => misrule::models::sequence_paxos::Rules {
    decided_in_accept, sequence_numbers, resend, not_accepted, forwarding, same_round_sync,
    guarded_prepare_req, counted_accepted, batch } }
    members! { misrule::models::sequence_paxos::Rules: paper crate_0_2 }
    shape! { misrule::models::sequence_paxos::Sequence => misrule::models::sequence_paxos::Sequence { session,
    counter } }
    members! { misrule::models::sequence_paxos::SequencePaxos: bounded open over_unordered_links rules }
    members! { misrule::models::sequence_paxos::State: count node node_mut sent resync_node }
    variants! { misrule::models::two_phase_commit::Action => misrule::models::two_phase_commit::Action:
    RmPrepare(_), RmAbort(_), TmRcvPrepared(_), TmCommit, TmAbort, TmTimeout, RmRcvCommit(_),
    RmRcvAbort(_), Crash(_), Restart(_) }
    members! { misrule::models::two_phase_commit::Action: NAMES index }
    variants! { misrule::models::two_phase_commit::Coordinator =>
    misrule::models::two_phase_commit::Coordinator: Undecided, Committed, Aborted }
    members! { misrule::models::two_phase_commit::Coordinator: name }
    variants! { misrule::models::two_phase_commit::ResourceManager =>
    misrule::models::two_phase_commit::ResourceManager: Working, Prepared, Committed, Aborted }
    members! { misrule::models::two_phase_commit::ResourceManager: name }
    members! { misrule::models::two_phase_commit::State: resource_managers coordinator resource_manager up
    in_doubt received all_received sent_prepared sent_commit sent_abort any clear set_resource_manager
    set_coordinator set_received crash restart }
    shape! { misrule::models::two_phase_commit::Switches => misrule::models::two_phase_commit::Switches {
    crash, timeout } }
    members! { misrule::models::two_phase_commit::TwoPhaseCommit: new }
    shape! { misrule::presets::Delivered => misrule::presets::Delivered { kind, term, sequence, index, roles,
    length, commit } }
    members! { misrule::presets::Facets: named at }
    of_trait! { misrule::presets::Inbox: waiting;  }
    of_trait! { misrule::presets::LastDelivery: delivered;  }
    shape! { misrule::presets::WaitingMessage => misrule::presets::WaitingMessage { kind, newer, index } }
    members! { misrule::presets::WaitingSet: insert each }
}
