//! A runtime whose tasks need not be `Send`, with any release of tokio.
//!
//! Tokio has `LocalRuntime` since 1.51, and Cargo cannot tell a crate the version of its dependency. So the
//! items here have tokio's names, and lose against tokio's own wherever those exist.

use std::io;
use tokio::runtime::{Builder, Runtime};
use tokio::task::LocalSet;

/// Tokio's `LocalRuntime`, or else ours.
pub(super) type Local = <() as Chosen>::Runtime;

pub(super) trait Chosen {
    type Runtime;

    fn build(builder: &mut Builder) -> io::Result<Self::Runtime>;
}

const _: () = {
    #[allow(
        clippy::wildcard_imports,
        unused_imports,
        reason = "only a glob may import what does not exist"
    )]
    use tokio::runtime::*;

    impl Chosen for () {
        type Runtime = LocalRuntime;

        fn build(builder: &mut Builder) -> io::Result<LocalRuntime> {
            builder.build_local(Options::usual())
        }
    }

    impl Options for LocalOptions {
        fn usual() -> Self {
            Self::default()
        }
    }

    // With `tokio_unstable`, earlier releases take a reference.
    impl Options for &'static LocalOptions {
        fn usual() -> Self {
            Box::leak(Box::default())
        }
    }
};

pub(super) fn build(builder: &mut Builder) -> io::Result<Local> {
    <()>::build(builder)
}

trait Options {
    fn usual() -> Self;
}

#[allow(dead_code, reason = "it depends on the release")]
#[derive(Default)]
struct LocalOptions;

/// The set is the first field, so its tasks are dropped while the runtime exists.
#[allow(dead_code, reason = "it depends on the release")]
pub(super) struct LocalRuntime {
    tasks: LocalSet,
    runtime: Runtime,
}

#[allow(dead_code, reason = "it depends on the release")]
trait BuildLocal {
    fn build_local(&mut self, options: LocalOptions) -> io::Result<LocalRuntime>;
}

impl BuildLocal for Builder {
    fn build_local(&mut self, _: LocalOptions) -> io::Result<LocalRuntime> {
        Ok(LocalRuntime { tasks: LocalSet::new(), runtime: self.build()? })
    }
}

#[allow(dead_code, reason = "it depends on the release")]
impl LocalRuntime {
    pub(super) fn block_on<F: Future>(&self, future: F) -> F::Output {
        self.tasks.block_on(&self.runtime, future)
    }

    pub(super) fn handle(&self) -> &tokio::runtime::Handle {
        self.runtime.handle()
    }

    pub(super) fn shutdown_background(self) {
        let entered = self.runtime.enter();
        drop(self.tasks);
        drop(entered);
        self.runtime.shutdown_background();
    }
}
