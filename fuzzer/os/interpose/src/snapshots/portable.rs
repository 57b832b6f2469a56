//! The same items for platforms that have no snapshots.

use super::{Call, Handler, Image, ProcessError};
use std::time::Duration;

/// A child that holds images. None can start here.
pub enum Process {}

impl Process {
    /// # Errors
    /// Always.
    pub fn start<'a>(_: &(dyn Fn() -> Handler<'a> + Sync)) -> Result<Self, ProcessError> {
        Err(ProcessError::Platform)
    }

    /// # Errors
    /// There is no process to call.
    pub fn call(&mut self, _: Call, _: &[u8], _: &dyn Fn() -> bool) -> Result<&[u8], ProcessError> {
        Err(ProcessError::Platform)
    }

    /// There is no image to drop.
    pub fn forget(&mut self, _: Image) {}

    /// The bytes of its images.
    pub fn bytes(&self) -> u64 {
        0
    }
}

/// Always false, since there is no child.
pub fn is_inside() -> bool {
    false
}

/// Does nothing, since no parent is watching.
pub fn heartbeat() {}

/// Always zero, since there is no child.
pub fn cpu_time() -> Duration {
    Duration::ZERO
}

pub(crate) fn spare_stack() -> Option<&'static std::sync::atomic::AtomicPtr<std::ffi::c_void>> {
    None
}
