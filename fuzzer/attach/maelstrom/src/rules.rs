//! What the setting `rules` means for Maelstrom programs. A stored schedule must keep giving the same trace,
//! so a change of behavior gets a field here, and is off under the rules of earlier releases. The workloads
//! have such a table too.

use misrule_world::Settings;

/// How clients, services and time behave.
#[derive(Clone, Copy, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "each behavior has a name of its own")]
pub(crate) struct Rules {
    /// The reply to `init` or `topology` must name its request in `in_reply_to`.
    pub(crate) checks_setup_replies: bool,
    /// In a workload that converges, too many messages in flight count as congestion.
    pub(crate) limits_backlog: bool,
    /// A failed `cas` has the text that Maelstrom gives it.
    pub(crate) has_maelstrom_error_texts: bool,
    /// `lww-kv` has two replicas with clocks of their own, and a draw says which one gossips. Otherwise it
    /// has four, and the count of requests picks the one that gossips and is the timestamp.
    pub(crate) lww_draws_gossip: bool,
    /// `seq-kv` may answer from any state that the node has not passed. Otherwise it remembers four.
    pub(crate) seq_remembers_all_states: bool,
    /// A write to `seq-kv` that changes nothing counts as a read.
    pub(crate) seq_skips_idle_writes: bool,
    /// In the liveness phase, each store answers from its newest state.
    pub(crate) services_recover: bool,

    /// A client has another name toward each node, and each name numbers its own requests.
    pub(crate) clients_number_requests: bool,
    /// A node whose link to itself is closed is paused.
    pub(crate) pauses_nodes: bool,
    /// A message that cannot arrive does not hold time back.
    pub(crate) time_passes_in_partitions: bool,
    /// A node that only polls may be woken less often than it asks.
    pub(crate) slows_polling: bool,
    /// A schedule has the draws that let a node's threads race.
    pub(crate) threads_race: bool,
    /// The search learns which timer is next, and how long the timeouts are.
    pub(crate) tells_timing: bool,
    /// A `wait` ends when any node writes output. Otherwise it lasts until its own node does.
    pub(crate) any_output_ends_wait: bool,
}

impl Rules {
    pub(crate) fn of(settings: &Settings) -> Self {
        let number = settings.integer("rules");
        let since_2 = number >= 2;
        let since_3 = number >= 3;
        Self {
            checks_setup_replies: since_2,
            limits_backlog: since_2,
            has_maelstrom_error_texts: since_2,
            lww_draws_gossip: since_2,
            seq_remembers_all_states: since_2,
            seq_skips_idle_writes: since_2,
            services_recover: since_2,
            clients_number_requests: since_3,
            pauses_nodes: since_3,
            time_passes_in_partitions: since_3,
            slows_polling: since_3,
            threads_race: since_3,
            tells_timing: since_3,
            any_output_ends_wait: since_3,
        }
    }
}
