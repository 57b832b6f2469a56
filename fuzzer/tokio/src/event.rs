//! Events for a TLA+ specification.

use crate::running;
use misrule_world::observe::{self, Datum};
use std::fmt::Debug;

/// Tells a TLA+ specification that this node has just taken one of its actions. It does nothing unless a
/// specification follows the execution.
///
/// A tuple, array or `Vec` lists the arguments. Any other value is the only argument. misrule reads their
/// `Debug` text, so a struct becomes a record.
///
/// ```
/// misrule_tokio::event("TMCommit", ());
/// misrule_tokio::event("RMPrepare", 2);
/// misrule_tokio::event("Write", (2, "key", vec![1, 2]));
/// ```
pub fn event(name: &str, args: impl Debug) {
    // Code outside of nodes takes no actions.
    if observe::is_followed() && running::current().is_some() {
        observe::event(name, || match Datum::debug(&args) {
            Datum::Sequence(args) => args,
            only => vec![only],
        });
    }
}
