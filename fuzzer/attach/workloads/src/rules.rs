//! What the setting `rules` means for the workloads. A stored schedule must keep its requests and its
//! verdict, so a change of either gets a field here, and is off under the rules of earlier releases.

use misrule_world::Settings;

/// How clients ask, and how their replies are checked.
#[derive(Clone, Copy, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "each behavior has a name of its own")]
pub(crate) struct Rules {
    /// A subtraction takes from 1 to 5, as in Maelstrom. Otherwise it takes from 0 to 4.
    pub(crate) subtracts_at_least_one: bool,
    /// A client sends a `cas` that expects an absent key.
    pub(crate) sends_cas_from_zero: bool,
    /// A node may show an element of a set twice, as in Maelstrom.
    pub(crate) allows_repeats: bool,
    /// A node's neighbors come in Maelstrom's order. Otherwise they are sorted.
    pub(crate) orders_neighbors_as_maelstrom: bool,
    /// There are `key-count` keys, and new ones replace them. Otherwise there are two fixed keys.
    pub(crate) replaces_keys: bool,
    /// The values that are written to a key increase. Otherwise each is written as requested.
    pub(crate) values_increase: bool,
    /// Kafka's keys are `0` and `1`. Otherwise they are `k0` and `k1`.
    pub(crate) names_keys_by_number: bool,
    /// A poll's argument says which of the client's offsets to use. Otherwise it is the offset.
    pub(crate) polls_from_known_offsets: bool,
    /// A client commits what its last poll at the same node read. Otherwise it commits all that it has read.
    pub(crate) commits_last_poll: bool,
    /// Strict serializability of registers is checked by cycles. Otherwise a search looks for an order.
    pub(crate) checks_registers_by_cycles: bool,
    /// A long history of transactions is not checked after each reply.
    pub(crate) checks_long_histories_less_often: bool,
    /// The reply to a transaction must repeat its operations unchanged.
    pub(crate) checks_repeated_operations: bool,
}

impl Rules {
    pub(crate) fn of(settings: &Settings) -> Self {
        let since_2 = settings.integer("rules") >= 2;
        Self {
            subtracts_at_least_one: since_2,
            sends_cas_from_zero: since_2,
            allows_repeats: since_2,
            orders_neighbors_as_maelstrom: since_2,
            replaces_keys: since_2,
            values_increase: since_2,
            names_keys_by_number: since_2,
            polls_from_known_offsets: since_2,
            commits_last_poll: since_2,
            checks_registers_by_cycles: since_2,
            checks_long_histories_less_often: since_2,
            checks_repeated_operations: since_2,
        }
    }
}
