//! The reasons why an execution may not count for or against the server. Those that concern one node's disk
//! are in its [`NodeRecord`](super::record::NodeRecord).

use crate::blame::Blame;
use crate::config::Config;
use crate::doubt::Doubt;

#[derive(Clone, Default)]
pub(crate) struct Excuses {
    pub(crate) blame: Blame,
    /// Why misrule has stopped watching a program, which makes the execution inconclusive.
    pub(crate) unwatched: Option<Doubt>,
    /// The first reason why the liveness phase cannot pass.
    pub(crate) doubt: Option<Doubt>,
    /// Whether a disk has outgrown the simulator. The world takes no choice after that.
    pub(crate) is_full: bool,
    /// Whether an operator that is not `harmless` has run.
    pub(crate) has_been_operated: bool,
    /// Whether a server has exited as `may-exit` allows.
    pub(crate) has_had_allowed_exit: bool,
}

impl Excuses {
    pub(super) fn new(config: &Config) -> Self {
        Self { blame: Blame::new(config.may_lack.clone()), ..Self::default() }
    }
}
