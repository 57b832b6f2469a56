//! Reads the stack of this thread.

use super::frame::Frame;
use super::normalized;
use backtrace::{Backtrace, BacktraceFrame, BacktraceSymbol};

/// Stands for a place in a recording, and for a caller in an error, if no frame shows it.
pub(super) const UNKNOWN_PLACE: &str = "unknown";
pub(super) const UNKNOWN_CALLER: &str = "code without debug information";

/// Captured return addresses. Resolving their names is slow, so it waits until they are needed.
pub(super) struct Stack(Backtrace);

impl Stack {
    pub(super) fn capture() -> Self {
        Self(Backtrace::new_unresolved())
    }

    pub(super) fn addresses(&self) -> Vec<usize> {
        self.0.frames().iter().map(|frame| frame.ip().addr()).collect()
    }

    /// The functions that have names, the innermost first.
    pub(super) fn frames(mut self) -> Vec<Frame> {
        self.0.resolve();
        self.0.frames().iter().flat_map(BacktraceFrame::symbols).filter_map(frame).collect()
    }
}

fn frame(symbol: &BacktraceSymbol) -> Option<Frame> {
    // Without the hash at its end.
    let name = format!("{:#}", symbol.name()?);
    let file = symbol.filename().map(|file| normalized(&file.to_string_lossy()));
    let place = file.zip(symbol.lineno()).map(|(file, line)| format!("{file}:{line}"));
    Some(Frame { name, place })
}
