//! What the seed of an execution decides about its machines.

use misrule_world::mix;

/// Whether links are slow. A client needs several milliseconds to connect and read, and sees a replica lag
/// only if the nodes are further apart than that.
pub(crate) fn has_slow_links(seed: u64) -> bool {
    mix(!seed).is_multiple_of(3)
}

/// Whether servers in Go get two processors. With one, a failpoint holds all goroutines, but an execution
/// costs less.
pub(crate) fn has_two_processors(seed: u64) -> bool {
    mix(seed ^ 2).is_multiple_of(2)
}
