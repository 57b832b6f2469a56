//! What each value of the setting `rules` means. A stored schedule keeps the rules under which it was found.

use misrule_kernel::Rules as KernelRules;
use std::time::Duration;

/// Servers rely on two commits never getting the same time stamp in microseconds. A longer time would put the
/// clock of a busy node ahead of its peers' clocks.
const WRITE_TIME: Duration = Duration::from_micros(1);

/// The behaviors that have changed since the first release with servers.
#[derive(Clone, Copy)]
#[expect(clippy::struct_excessive_bools, reason = "each is a behavior of its own")]
pub(crate) struct Rules {
    pub(crate) kernel: KernelRules,
    /// How long a write to a file or a sync takes.
    pub(crate) write_time: Duration,
    /// Whether the processor's counter runs on through a reboot. Go seeds its scheduler from it.
    pub(crate) reboot_keeps_counter: bool,
    /// Whether a reboot resets an idle connection at once, and not only at its next keepalive.
    pub(crate) reboot_resets_at_once: bool,
    /// Whether the links of some executions are ten times slower.
    pub(crate) may_have_slow_links: bool,
    /// Whether Go gets two processors in some executions.
    pub(crate) may_have_two_processors: bool,
    /// Whether a thread of a server yields when it spins.
    pub(crate) yields_in_spins: bool,
    /// Whether the contract can allow failpoints.
    pub(crate) may_have_failpoints: bool,
    /// Whether the tail of a schedule injects a stall or a disorder as a draw.
    pub(crate) tails_fix_draws: bool,

    /// Whether a client acts a moment after it gets a request or a reply.
    pub(crate) clients_have_latency: bool,
    pub(crate) clients_follow_redirects: bool,
    /// Whether a client that is too busy or prints too much is an error, and not just inconclusive.
    pub(crate) restless_client_is_error: bool,

    /// Whether step 0 retries a probe at its time, and not only when the node next runs.
    pub(crate) retries_probes_on_time: bool,
    /// Whether step 0 finds out how many nodes serve. Otherwise it asks only one.
    pub(crate) surveys_at_start: bool,

    /// Whether a call that misrule lacks casts doubt on a failure if a client or a command has tried it, as
    /// it does for a server.
    pub(crate) suspects_all_programs: bool,
    /// Whether a client program that no longer replies is replaced before a stall is blamed on the server.
    pub(crate) replaces_silent_clients: bool,
    /// Whether an outage counts from when enough nodes last served, and not from when faults stopped.
    pub(crate) service_ends_outage: bool,
    /// Whether an operator or an allowed exit can excuse that no node serves.
    pub(crate) excuses_total_outage: bool,
    /// Whether a node that lacks data gets more time while another node may have it.
    pub(crate) waits_for_lagging_nodes: bool,
    /// Whether missing data or progress gets [overtime](crate::overtime), and a command that hangs or a
    /// server that keeps exiting is no pass.
    pub(crate) has_overtime: bool,
    /// Whether that overtime lasts until keepalives have reset the half-open connections.
    pub(crate) waits_for_keepalives: bool,
    /// Whether programs can write in `/run`.
    pub(crate) has_writable_run: bool,
    /// Whether they can make files in `/var` and the home directory, and have a
    /// [full machine](misrule_syscalls::Site::is_full) with exact futexes in shared memory.
    pub(crate) has_full_machine: bool,
    /// Whether reading the time of day seldom ends a thread's turn.
    pub(crate) reads_date_quickly: bool,
    /// Whether a command of a template ends with its first process, and not with its last.
    pub(crate) commands_leave_helpers: bool,
    /// Whether the pause before a server restarts grows, and the server must stay up at the end.
    pub(crate) watches_restarts: bool,
    pub(crate) clients_keep_cookies: bool,
}

impl Rules {
    pub(crate) fn numbered(number: u64) -> Self {
        assert!(matches!(number, 3..=5), "the setting is checked");
        let since_4 = number >= 4;
        let since_5 = number >= 5;
        Self {
            kernel: KernelRules::V3,
            write_time: if since_4 { WRITE_TIME } else { Duration::ZERO },
            reboot_keeps_counter: !since_4,
            reboot_resets_at_once: !since_4,
            may_have_slow_links: since_4,
            may_have_two_processors: since_4,
            yields_in_spins: since_4,
            may_have_failpoints: since_4,
            tails_fix_draws: !since_4,
            clients_have_latency: since_4,
            clients_follow_redirects: since_4,
            restless_client_is_error: since_4,
            retries_probes_on_time: since_4,
            surveys_at_start: since_4,
            suspects_all_programs: since_4,
            replaces_silent_clients: since_4,
            service_ends_outage: since_4,
            excuses_total_outage: since_4,
            waits_for_lagging_nodes: since_4,
            has_overtime: since_4,
            waits_for_keepalives: since_5,
            has_writable_run: since_4,
            has_full_machine: since_5,
            reads_date_quickly: since_5,
            commands_leave_helpers: since_5,
            watches_restarts: since_5,
            clients_keep_cookies: since_5,
        }
    }
}
