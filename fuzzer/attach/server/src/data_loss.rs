//! Wipes a node's disk, or damages one of its files, while its server is down.
//!
//! The caller suspends the disk's faults, so a pending fault or crash point waits for the server's own calls.
//! Only a crash point with `at=0` has passed before that, and ends the step.

use crate::node::NodeStep;
use misrule_kernel::State;
use misrule_kernel::files::{FileType, Listed, Mode, Place, list_disk};
use misrule_syscalls::DATA;
use misrule_world::Rng;
use std::os::unix::ffi::OsStrExt;
use std::path::Path;

fn place(path: &Path) -> Place<'_> {
    Place { at: None, path: path.as_os_str().as_bytes() }
}

/// The bytes of a file with their offsets, apart from zeros. Those are mostly space that a server has
/// reserved and never reads.
fn used_bytes(file: &Listed) -> impl Iterator<Item = (usize, u8)> {
    let pages = file.content.iter().flat_map(|content| content.data(0));
    pages.flat_map(|(offset, page)| (offset..).zip(page.iter().copied())).filter(|(_, byte)| *byte != 0)
}

/// The directories that each node has, and that cannot be removed.
const GIVEN: [&str; 3] = ["/tmp", "/var", "/var/tmp"];

/// Whether a wipe leaves this entry. A client may still work in the data directory, but a program may also
/// have put a file or a link in its place.
fn survives_wipe(file: &Listed) -> bool {
    file.file_type == FileType::Directory && GIVEN.iter().chain(&[DATA]).any(|it| file.path == Path::new(it))
}

impl NodeStep<'_> {
    /// The node's files, once nothing is left to write.
    fn files_at_rest(&mut self) -> Vec<Listed> {
        self.node.machine.with(State::write_back);
        self.sync_disk();
        list_disk(&self.cx.disk().stored_files())
    }

    pub(crate) fn wipe_disk(&mut self) {
        for file in self.files_at_rest().iter().rev().filter(|file| !survives_wipe(file)) {
            self.on_sound_disk(format_args!("remove {}", file.path.display()), |state| {
                match file.file_type {
                    FileType::Directory => state.remove_directory(place(&file.path)),
                    _ => state.remove_file(place(&file.path)),
                }
            });
        }
        self.install_files().expect("they have fitted on an empty disk before");
        self.execution.log(self.node.me, "the disk is wiped");
        self.start_preparing();
    }

    pub(crate) fn damage_file(&mut self, seed: u32) {
        let me = self.node.me;
        let mut files = self.files_at_rest();
        let is_configured =
            |path: &Path| self.config.node(me).files.iter().any(|it| Path::new(DATA).join(&it.0) == path);
        files.retain(|file| !is_configured(&file.path) && used_bytes(file).next().is_some());
        // A database has hundreds of files, and the workload's data is in those that it wrote last.
        files.sort_by_key(|file| std::cmp::Reverse(file.attributes.modified));
        let mut rng = Rng::new(seed.into());
        let among = if rng.chance(1, 2) { files.len().min(3) } else { files.len() };
        let Some(file) = files.get(rng.below(among as u32) as usize) else {
            return self.execution.log(me, "the server has no file to damage");
        };
        let at = rng.below(u32::try_from(used_bytes(file).count()).unwrap_or(u32::MAX));
        let (offset, byte) = used_bytes(file).nth(at as usize).expect("the file has that many bytes");
        let wrong = byte ^ (1 << rng.below(8));
        let path = file.path.display();
        let written = self.on_sound_disk(format_args!("damage {path}"), |state| {
            let open = state.open(place(&file.path), Mode { writes: true, ..Mode::default() })?;
            let written = state.write(open, &[wrong], Some(offset as u64));
            state.close_file(open);
            written
        });
        assert_eq!(written, 1, "only a fault cuts a write short");
        self.sync_disk();
        self.execution
            .log(me, format_args!("byte {offset} of {path} turns from {byte:#04x} to {wrong:#04x}"));
    }
}
