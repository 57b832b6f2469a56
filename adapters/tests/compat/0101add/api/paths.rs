//! Every public path.

/// Imports the items of a module.
macro_rules! items {
    ($($($module:ident)::+ { $($name:ident)* })*) => {$(
        #[allow(unused_imports, reason = "that they resolve is the test")]
        use $($module)::+::{$($name as _),*};
    )*};
}

items! {
    misrule { Answer Argument BootError Call Checker Choice ChoiceKind ClientEvent Context Contract Control
        DiskError DiskFile DiskHandle DiskOperation DiskOutcome DrawName Event Fields Follower Input Keep Key
        KeyWriter Keyed KeyedValues Kind Lens LensSet LogRelation Mapping MessageId Messages Model NodeId
        Operation Property Recovering Recovers Recovery Refusal Replica Replicas Report Run Seen Setting
        Settings Setup SetupError StableHasher Step System Tally Target Violation Vocabulary Watch
        assert_passes checks corpus_tests exit fields history log main models presets relation stable_hash
        target world }
    misrule::checks { Cluster Durable Entry Facts LENSES LENSES_AT_MODEL Log Members PROPERTIES Promise
        Replica Replicated Replication replicated }
    misrule::exit { DIVERGED Error FOUND HELP INPUT INTERNAL INTERRUPTED OK UNKNOWN UNWRITTEN USAGE }
    misrule::history { BYTES_MAX Checked Explanation History Item Limits Misfit Online OnlineVerdict Operation
        Order OrderError Outcome Plan ReadError Specification Turn Turns Value Verdict check column cycle
        print read specifications survival }
    misrule::history::cycle { Broken check_ring rearranged ring }
    misrule::history::specifications { AppendLog Cell CellCall LogCall Named Queue QueueCall }
    misrule::history::survival { Survival check_survival }
    misrule::log { line wanted }
    misrule::models { Bound Checked Event Exploration FacetId Fields Key KeyWriter Kind Lens LensSet Limits
        Log LogRelation Model ModelError NodeId Outcome Outcomes Path Position ProjectionLenses Property
        Refusal Replica Replicas StableHasher StateGraph Step Stop Verdict Walk Walked explore fields presets
        raft registry relation sequence_paxos stable_hash state_graph to_dot two_phase_commit }
    misrule::models::presets { Delivered Delivery Durable FACETS Facets Inbox LastDelivery LogRelation Members
        Pairs Replica Replicas Waiting WaitingMessage WaitingSet }
    misrule::models::raft { Action Bounds Change ChangeKind Configuration Disk Envelope LogEntry Membership
        Message NodeState Projection Raft Read Reads Role Rules State owned_term }
    misrule::models::registry { About CheckReport Entry Registered Sizes find models }
    misrule::models::sequence_paxos { Action Ballot Bounds Envelope Leading LogSync Message Network NodeState
        Phase Projection PromiseMeta Promised Role Rules Sequence SequencePaxos State role_code }
    misrule::models::two_phase_commit { Action Coordinator RESOURCE_MANAGERS_MAX ResourceManager State
        Switches TwoPhaseCommit }
    misrule::presets { Delivered Delivery Durable FACETS Facets Inbox LastDelivery LogRelation Members Pairs
        Replica Replicas Waiting WaitingMessage WaitingSet }
    misrule::world { About Answer Argument Blocked BootError CLIENTS_MAX CORE_NODES_MAX CRASH_POINT Call
        CallCounts Change Checker Choice ChoiceKind ClientEvent ClockContract Collateral Comment CommentPlace
        Completion Context Contract ContractError Control Core CrashState CrashStates DISK_BYTES_MAX DiskError
        DiskFile DiskHandle DiskOperation DiskOutcome DiskPreset DrawName Effect Enabled Expectation FacetId
        FaultCount FaultKind FaultProfile FaultWeights Fields Followed Follower Grid Header Input Keep
        KeepError KeepShape Key Keyed KeyedValues Link LinkOrder Links Mapping Media MessageId Messages
        NO_CLIENT Namespace NodeId OPERATIONS_MAX On Operation PAGE Recovering Recovers Recovery Repeats
        Report Rng Role Row Run SECTOR SENDS_MAX STEPS_MAX Schedule ScheduleFile Seen Setting SettingError
        SettingKind Settings Setup SetupError Snapshot Standing StorageContract Survive SyncFail System
        TIMERS_MAX Tail Tally Target Tear TearMode Totals TraceHash TraceStep Violation Vocabulary Watch When
        World WriteOrder bits caught_panic clone_in_place differ histories log mix nearest nth_bit outside
        set_time target text whole_core with_any_entropy }
    misrule::world::histories { CONFIGURATIONS_MAX Linearizable Listener Repeats Writes history }
    misrule::world::log { line wanted }
    misrule::world::text { Body CHOICES_MAX FORMAT Found HeaderLines ParseError ParseErrorKind SETTINGS_MAX
        TEXT_BYTES_MAX choice_line parse parse_body parse_faults parse_header parse_profiles print utf8 }
    misrule_executor { Completion Deadlock Elapsed Endless Event EventId EventKind Executor Instant JoinError
        JoinHandle OneshotReceiver OneshotSender POLLS_MAX RecvError Sleep TaskInfo Timeout Wait completion
        oneshot random sleep sleep_until spawn spawn_named timeout timeout_at }
    misrule_process { targets }
    misrule_tokio { Answer Ending Node Request Service __first_branch __tokio fs io join net pin report select
        spawn sync task time try_join }
    misrule_tokio::fs { DirEntry File Metadata OpenOptions ReadDir create_dir_all metadata read read_dir
        read_to_string remove_file rename try_exists write }
    misrule_tokio::net { TcpListener TcpStream ToSocketAddrs UdpSocket lookup_host tcp }
    misrule_tokio::net::tcp { OwnedReadHalf OwnedWriteHalf ReadHalf WriteHalf }
    misrule_tokio::task { JoinHandle JoinSet block_in_place spawn spawn_blocking spawn_local yield_now }
}
