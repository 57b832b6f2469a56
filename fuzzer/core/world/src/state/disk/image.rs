//! Copies the files of a disk to the disk of another execution.

use super::files::Files;
use super::{CURRENT, DiskHandle};

/// The files of a disk. It shares their pages.
#[derive(Clone, Debug)]
pub struct DiskImage {
    files: Files,
    /// The number of the last operation on them.
    number: u64,
}

#[doc(hidden)]
impl DiskHandle {
    /// The files as they are now. `None` outside a call.
    pub fn image(self) -> Option<DiskImage> {
        CURRENT.with_borrow(|disk| {
            disk.as_ref().map(|it| DiskImage { files: it.files.clone(), number: it.number })
        })
    }

    /// Gives an unused disk the files of one with the same contract. This is no operation.
    pub fn load_image(self, image: &DiskImage) {
        CURRENT.with_borrow_mut(|disk| {
            if let Some(disk) = disk {
                disk.files.clone_from(&image.files);
                disk.number = image.number;
            }
        });
    }
}
