//! Which releases of tokio and `futures-util` this program has, and what older ones lack.

use std::panic::Location;
use std::pin::{Pin, pin};
use std::task::{Context, Poll, Waker};

/// The releases whose private memory `.ci/run versions` has tested. That part also tries the newest ones.
/// Raise a bound when it passes.
const TOKIO: [[u32; 3]; 2] = [[1, 51, 0], [1, 55, u32::MAX]];
const FUTURES: [[u32; 3]; 2] = [[0, 3, 31], [0, 3, 34]];

/// A future whose result is the source file that polls it. Neither crate has an API for its version, but
/// Cargo puts that into the name of its directory.
struct Caller;

impl Future for Caller {
    type Output = &'static str;

    #[track_caller]
    fn poll(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<Self::Output> {
        Poll::Ready(Location::caller().file())
    }
}

/// The release of the crate that wraps the [`Caller`], if it is outside the `tested` range. A vendored copy
/// or a fork may have no version in its path, and counts as tested.
fn untested(
    name: &str,
    wrapped: impl Future<Output = &'static str>,
    tested: [[u32; 3]; 2],
) -> Option<String> {
    let Poll::Ready(file) = pin!(wrapped).poll(&mut Context::from_waker(Waker::noop())) else { return None };
    let version = version_in(file, name).filter(|version| !(tested[0]..=tested[1]).contains(version))?;
    Some(format!("{name} {}", version.map(|part| part.to_string()).join(".")))
}

fn version_in(file: &str, name: &str) -> Option<[u32; 3]> {
    file.rsplit('/').find_map(|directory| {
        let parts = directory.strip_prefix(name)?.strip_prefix('-')?.split(['.', '-', '+']).take(3);
        parts.map(|part| part.parse().ok()).collect::<Option<Vec<_>>>()?.try_into().ok()
    })
}

/// The name and version of this program's tokio, if misrule leaves its private memory alone.
pub fn untested_tokio() -> Option<String> {
    untested("tokio", tokio::task::unconstrained(Caller), TOKIO)
}

/// The same for `futures-util`.
pub fn untested_futures() -> Option<String> {
    untested("futures-util", futures_util::FutureExt::fuse(Caller), FUTURES)
}

#[cfg(test)]
mod tests {
    use super::{Caller, untested, version_in};

    #[test]
    fn the_version_is_read_from_the_directory_of_the_crate() {
        assert_eq!(version_in("/a/tokio-9.9.9/b/tokio-1.47.10/src/task/mod.rs", "tokio"), Some([1, 47, 10]));
        assert_eq!(version_in("/a/tokio-2.0.0-rc.1/src/lib.rs", "tokio"), Some([2, 0, 0]));
        assert_eq!(version_in("/tokio-util-0.7.1/vendor/tokio/src/lib.rs", "tokio"), None);
    }

    #[test]
    fn both_crates_show_their_release() {
        let tokio = untested("tokio", tokio::task::unconstrained(Caller), [[0; 3]; 2]);
        assert!(tokio.is_some_and(|name| name.starts_with("tokio 1.")));
        let futures = untested("futures-util", futures_util::FutureExt::fuse(Caller), [[0; 3]; 2]);
        assert!(futures.is_some_and(|name| name.starts_with("futures-util 0.3.")));
    }
}
