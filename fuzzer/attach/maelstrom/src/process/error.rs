//! The errors that stop a node.

use misrule_launch::{describe_exit, without_secrets};
use std::process::ExitStatus;
use std::time::Duration;

/// A node that computes or sleeps this long without reading its input hangs.
pub(super) const UNRESPONSIVE_MAX: Duration = Duration::from_secs(10);
/// Before it reads its first input, a node may compute this long: the command may compile the program.
const START_MAX: Duration = Duration::from_mins(2);

/// The property that a node breaks by ending.
pub(super) const RUNS: &str = "node-runs";

/// The property that it breaks by failing before it is ready.
pub(crate) const STARTS: &str = "node-starts";

/// Why a node cannot go on.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum NodeError {
    /// The node has violated a property.
    Violated {
        property: &'static str,
        /// A description that follows the node's name in a sentence.
        text: String,
        /// Tells the exits of a program apart.
        detail: String,
    },
    /// misrule has stopped watching the node, so the execution is inconclusive.
    Unwatched,
}

/// How long a node may compute in one step.
pub(super) fn busy_max(is_starting: bool) -> Duration {
    if is_starting { START_MAX } else { UNRESPONSIVE_MAX }
}

impl NodeError {
    pub(crate) fn new(property: &'static str, text: impl Into<String>) -> Self {
        Self::Violated { property, text: without_secrets(&text.into()).into_owned(), detail: String::new() }
    }

    /// The node has closed a stream.
    pub(super) fn ended(status: Option<ExitStatus>) -> Self {
        Self::new(
            RUNS,
            status.map_or_else(|| "closed its standard input or output".to_owned(), describe_exit),
        )
    }

    pub(super) fn busy(longest: Duration) -> Self {
        Self::new("node-settles", format!("is still busy {} s after its last input", longest.as_secs()))
    }

    pub(super) fn flood() -> Self {
        Self::new("node-settles", format!("wrote more than {} bytes in one step", misrule_tracer::BYTES_MAX))
    }

    /// Gives up watching a node. If the machine has run short of something, the next execution would too, so
    /// the command ends.
    pub(super) fn unwatched(error: &std::io::Error) -> Self {
        if misrule_tracer::is_shortage(error) {
            misrule_world::machine::fails(format_args!("a node cannot be watched: {error}"));
        }
        Self::Unwatched
    }
}
