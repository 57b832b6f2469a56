//! `openat2`, which restricts how a path is followed. The rsync daemon cannot create a file without it.

use crate::arguments::PathArgument;
use crate::call::{Address, Call, Result, fail};
use crate::layout::field;
use crate::lookup::{Found, Intent, read_path};
use crate::state::SimulatedSyscalls;
use libc::{EINVAL, RESOLVE_BENEATH, RESOLVE_NO_MAGICLINKS, RESOLVE_NO_SYMLINKS, c_int, open_how};
use misrule_kernel::files::{FileType, Follow};
use std::path::{Component, Path, PathBuf};

/// The restrictions that hold for any path which only descends.
const MET_BY_DESCENT: u64 = RESOLVE_BENEATH | RESOLVE_NO_MAGICLINKS | RESOLVE_NO_SYMLINKS;

impl SimulatedSyscalls {
    pub(crate) fn openat2(
        &mut self,
        call: &mut Call<'_>,
        at: c_int,
        path: PathArgument,
        how: Address,
        size: usize,
    ) -> Result {
        if size < size_of::<open_how>() {
            return fail(EINVAL);
        }
        let how = call.record::<open_how>(how)?;
        let flags = c_int::try_from(field!(how, open_how, flags)).or(fail(EINVAL))?;
        let mode = field!(how, open_how, mode);
        let resolve = field!(how, open_how, resolve);
        let creates = flags & libc::O_CREAT != 0 || flags & libc::O_TMPFILE == libc::O_TMPFILE;
        if mode > if creates { 0o7777 } else { 0 } {
            return fail(EINVAL);
        }
        let is_known = size == size_of::<open_how>() && resolve & !MET_BY_DESCENT == 0;
        if !is_known || resolve != 0 && !self.only_descends(call, at, &read_path(call, path)?)? {
            return self.fail_as_unavailable("openat2".to_owned(), libc::ENOSYS);
        }
        self.openat(call, at, path, flags, mode as u32)
    }

    /// Whether the path is relative, stays among the node's own files, and has no `..` or symbolic link.
    fn only_descends(&mut self, call: &Call<'_>, at: c_int, path: &Path) -> Result<bool> {
        let mut prefix = PathBuf::new();
        for part in path.components() {
            if !matches!(part, Component::Normal(_) | Component::CurDir) {
                return Ok(false);
            }
            prefix.push(part);
            let found = self.resolve(call, at, &prefix, None, Intent::Inspect, Follow::Never)?;
            let Found::Own(location) = found else { return Ok(false) };
            let file_type =
                self.on_files(|state| state.existing(&location).and_then(|it| state.file_type(it)));
            if matches!(file_type, Ok(FileType::Link)) {
                return Ok(false);
            }
        }
        Ok(true)
    }
}
