//! What an execution records for reports, exports and warnings. No verdict depends on it.

use crate::capture::Capture;
use crate::events::EventBuffer;
use crate::output::TracedLog;
use crate::patterns::Unmatched;
use misrule_tracer::{Core, Inexact};
use std::io;
use std::rc::Rc;
use std::sync::mpsc::{Receiver, Sender};

/// Carries core files from the threads of tracers.
type CoreChannel = (Sender<io::Result<Core>>, Rc<Receiver<io::Result<Core>>>);

#[derive(Clone, Default)]
pub(crate) struct Diagnostics {
    pub(crate) traced_log: TracedLog,
    /// The patterns that have had no line to work on yet.
    pub(crate) unmatched: Unmatched,
    pub(crate) inexact: Option<Inexact>,
    pub(crate) events: EventBuffer,
    pub(crate) capture: Option<Capture>,
    /// For each node, the core files of its server's crashes. Empty unless a command wants them.
    pub(crate) crashes: Vec<CoreChannel>,
}
