//! What each value of the setting `tokio-rules` means. A stored schedule must keep giving the same trace, so
//! a change of behavior gets a field here, and is off under the rules of earlier releases.

/// How a node's kernel and its tokio runtime behave.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[expect(clippy::struct_excessive_bools, reason = "each behavior has a name of its own")]
pub struct Rules {
    /// A directory is stored on the disk. Otherwise it is only a part of its files' names, and always exists.
    pub has_directories: bool,
    /// `/tmp` exists from the start.
    pub has_tmp: bool,
    /// A read sees only those files of the real machine that the target shares.
    pub hides_real_files: bool,
    /// Each node's disk has a device number of its own.
    pub has_own_device: bool,
    /// `fdatasync` also makes the name of a new file durable.
    pub data_sync_stores_name: bool,
    /// A file allows only what it was opened for.
    pub checks_open_mode: bool,
    /// A write to a tokio file reports its error at the next call.
    pub defers_write_errors: bool,
    /// Other tasks may run during a call of `tokio::fs`.
    pub file_calls_yield: bool,
    /// A tokio node has the sparse files, the links and the times of a server.
    pub has_links_and_holes: bool,

    /// Loopback addresses differ from the node's own. Otherwise other nodes reach a socket at any address.
    pub has_loopback: bool,
    /// A datagram from a node to itself is never lost, late or doubled.
    pub has_reliable_own_datagrams: bool,
    /// A connected UDP socket learns that nobody listens at its peer.
    pub reports_unreachable_ports: bool,
    /// The kernel gives up on a `connect`. Otherwise its caller must.
    pub times_out_connects: bool,
    /// A connection takes only as many bytes as its buffers hold.
    pub has_flow_control: bool,
    /// What has arrived can still be read after a reset, and a reset after the stream's end gives `EPIPE`.
    pub keeps_data_after_reset: bool,
    /// A closed connection answers data with a reset.
    pub resets_after_close: bool,
    /// A connection to a node that is down times out.
    pub crashes_break_connections: bool,
    /// So does one across a partition, unless the peer is heard again in time.
    pub partitions_break_connections: bool,
    /// A tokio node has the control messages of a server's UDP sockets.
    pub has_control_messages: bool,

    /// The seed picks the order of tokio's tasks. Otherwise its queue keeps its own order.
    pub shuffles_tasks: bool,
    /// No other thread runs while one holds a mutex of C code.
    pub keeps_turn_in_c_mutex: bool,
    /// The threads of instrumented code have time slices, and a schedule may preempt them.
    pub preempts_threads: bool,
    /// A thread's ID depends only on the schedule.
    pub repeats_thread_ids: bool,
    /// The runtimes and pools that a node builds itself are seeded.
    pub seeds_own_runtimes: bool,
    /// The rarer functions of libc are simulated or refused. Otherwise they are real.
    pub diverts_rare_libc_calls: bool,
    /// The clock has the node's time before its runtime is made.
    pub sets_clock_at_boot: bool,
    /// An idle clock jumps about a minute at most.
    pub has_short_idle_jumps: bool,

    /// The calls of a node that has crashed fail. Otherwise its writes and syncs appear to succeed.
    pub crashes_fail_calls: bool,
    /// Of several panics in a step, the first counts, and a disk fault excuses it only if it is the cause.
    pub judges_first_panic: bool,
    /// A service that has given up after a disk fault is started again whenever a liveness phase finds that.
    pub restarts_after_disk_faults: bool,
    /// A liveness phase reads each key before it writes one.
    pub reads_all_keys: bool,
    /// Files may grow after the last request, unless the service states a limit.
    pub allows_background_writes: bool,

    /// A trace names the request or reply in a packet.
    pub labels_packets: bool,
    /// The report of a stall has the last error of the node's client.
    pub reports_client_errors: bool,
}

impl Rules {
    /// The behavior of Linux.
    pub const V4: Self = Self {
        preempts_threads: true,
        repeats_thread_ids: true,
        seeds_own_runtimes: true,
        reads_all_keys: true,
        has_links_and_holes: true,
        has_control_messages: true,
        crashes_fail_calls: true,
        judges_first_panic: true,
        restarts_after_disk_faults: true,
        allows_background_writes: true,
        has_directories: true,
        has_tmp: true,
        hides_real_files: true,
        has_own_device: true,
        data_sync_stores_name: true,
        checks_open_mode: true,
        defers_write_errors: true,
        file_calls_yield: true,
        has_loopback: true,
        has_reliable_own_datagrams: true,
        reports_unreachable_ports: true,
        times_out_connects: true,
        has_flow_control: true,
        keeps_data_after_reset: true,
        resets_after_close: true,
        crashes_break_connections: true,
        partitions_break_connections: true,
        shuffles_tasks: true,
        keeps_turn_in_c_mutex: true,
        diverts_rare_libc_calls: true,
        sets_clock_at_boot: true,
        has_short_idle_jumps: true,
        labels_packets: true,
        reports_client_errors: true,
    };

    /// For servers, which none of the later rules concerns, and for schedules with `tokio-rules=3`.
    pub const V3: Self = Self {
        preempts_threads: false,
        repeats_thread_ids: false,
        seeds_own_runtimes: false,
        reads_all_keys: false,
        has_links_and_holes: false,
        has_control_messages: false,
        crashes_fail_calls: false,
        judges_first_panic: false,
        restarts_after_disk_faults: false,
        allows_background_writes: false,
        ..Self::V4
    };

    /// For schedules with `tokio-rules=2`.
    pub const V2: Self = Self {
        has_own_device: false,
        data_sync_stores_name: false,
        resets_after_close: false,
        partitions_break_connections: false,
        keeps_turn_in_c_mutex: false,
        diverts_rare_libc_calls: false,
        ..Self::V3
    };

    /// For schedules with `tokio-rules=1`.
    pub const V1: Self = Self {
        has_directories: false,
        has_tmp: false,
        hides_real_files: false,
        checks_open_mode: false,
        defers_write_errors: false,
        file_calls_yield: false,
        has_loopback: false,
        has_reliable_own_datagrams: false,
        reports_unreachable_ports: false,
        times_out_connects: false,
        has_flow_control: false,
        keeps_data_after_reset: false,
        crashes_break_connections: false,
        shuffles_tasks: false,
        sets_clock_at_boot: false,
        has_short_idle_jumps: false,
        labels_packets: false,
        reports_client_errors: false,
        ..Self::V2
    };
}
