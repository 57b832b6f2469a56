//! The options of `prctl` whose real results would show the tracer's settings, or that misrule runs as root.

use crate::linux::sys::{Registers, number};
use crate::linux::thread::{Id, Thread};
use crate::linux::tracer::Tracer;
use libc::{EINVAL, c_int};

impl Tracer {
    /// The result of the thread's call. `None` if it is about something else, or if Linux is to make it.
    pub(super) fn use_privileges(&mut self, id: Id) -> Option<Result<i64, c_int>> {
        let Thread { tid, call: call @ Registers { rdi, rsi, rdx, r10, r8, .. }, .. } = *self.thread(id);
        if number(&call) != libc::SYS_prctl {
            return None;
        }
        let has_renounced = &mut self.thread(id).inherited.has_no_new_privileges;
        Some(match (rdi as c_int, rsi, rdx | r10 | r8) {
            (libc::PR_GET_NO_NEW_PRIVS, 0, 0) => Ok((*has_renounced).into()),
            (libc::PR_SET_NO_NEW_PRIVS, 1, 0) => {
                *has_renounced = true;
                Ok(0)
            }
            // The tracer could no longer read the memory of a process that is not dumpable.
            (libc::PR_SET_DUMPABLE, 0 | 1, _) => Ok(0),
            (libc::PR_GET_NO_NEW_PRIVS | libc::PR_SET_NO_NEW_PRIVS | libc::PR_SET_DUMPABLE, ..) => {
                Err(EINVAL)
            }
            (libc::PR_SET_SECUREBITS | libc::PR_CAPBSET_DROP, ..) => Err(libc::EPERM),
            (libc::PR_SET_SECCOMP, mode, _)
                if mode == libc::SECCOMP_MODE_FILTER.into() && !*has_renounced =>
            {
                Err(if tid.read::<{ size_of::<libc::sock_fprog>() }>(rdx).is_ok() {
                    libc::EACCES
                } else {
                    libc::EFAULT
                })
            }
            _ => return None,
        })
    }
}
