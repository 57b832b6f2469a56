//! Functions that would reach the real system, and that no kernel simulates. Each has at most five arguments,
//! all integers or pointers.

use crate::kernel;
use libc::{c_int, c_void, size_t};
use misrule_abi::Error;

pub(super) const STREAMS: Error = Error::Unsupported("the files of C's standard library");

macro_rules! refuse {
    ($($($name:ident)|+ -> $result:ty, $error:expr;)*) => {
        simulate! {$(
            $($name)|+: (
                first: size_t, second: size_t, third: size_t, fourth: size_t, fifth: size_t
            ) -> $result, {
                if kernel::is_present() => Err($error)
            }
        )*}
    };
}

refuse! {
    chdir | fchdir -> c_int, Error::Unsupported("another working directory");
    statfs | statfs64 | statvfs | statvfs64 -> c_int, Error::Unsupported("the size of a file system");
    setxattr | lsetxattr | fsetxattr -> c_int, Error::Unsupported("extended attributes");
    remove | mkstemp | mkstemp64 | mkostemp | mkostemp64 -> c_int, STREAMS;
    mkdtemp | freopen | freopen64 -> *mut c_void, STREAMS;
    pipe | pipe2 | mkfifo -> c_int, Error::Unsupported("pipes");
    socketpair -> c_int, Error::Unsupported("Unix sockets");
    timerfd_create -> c_int, Error::Unsupported("timers as descriptors");
    inotify_init | inotify_init1 -> c_int, Error::Unsupported("watching files");
    system -> c_int, Error::Unsupported("processes");
    popen -> *mut c_void, Error::Unsupported("processes");
}
