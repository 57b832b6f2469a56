//! Runs a service on a multi-threaded runtime, whose workers are threads of the node.
//!
//! The node's own runtime still drives its steps and its clock. Each future of the user gets a thread, which
//! runs it as `#[tokio::main]` runs `main`.

use crate::clock;
use crate::running::{self, per_node};
use misrule_interpose::runtime;
use std::future::pending;
use std::sync::Arc;
use tokio::runtime::{Builder, Handle, Runtime};
use tokio::sync::oneshot;

/// A node's multi-threaded runtime. It is `None` only while it is dropped.
struct Workers(Option<Runtime>);

impl Drop for Workers {
    fn drop(&mut self) {
        self.0.take().into_iter().for_each(Runtime::shutdown_background);
    }
}

/// The handle of the running node's workers. The first call starts them.
fn handle(count: usize) -> Option<Handle> {
    let start = || {
        let mut builder = Builder::new_multi_thread();
        builder.worker_threads(count).enable_all();
        clock::configure_threads(&mut builder);
        runtime::seed_builder(&mut builder);
        let built = builder.build();
        if let Err(error) = &built {
            running::with(|process| process.ended = Some(Err(format!("no tokio runtime: {error}"))));
        }
        Arc::new(Workers(built.ok()))
    };
    per_node(start).0.as_ref().map(|runtime| runtime.handle().clone())
}

/// Makes a future and runs it: on the node's `count` workers, or in the caller's task if that is 0.
pub(crate) async fn run<F>(count: usize, make: impl FnOnce() -> F + Send + 'static) -> F::Output
where
    F: Future<Output: Send + 'static>,
{
    if count == 0 {
        return make().await;
    }
    let Some(handle) = handle(count) else { return pending().await };
    let (mut sender, receiver) = oneshot::channel();
    #[expect(clippy::disallowed_methods, reason = "it is a thread of the node")]
    std::thread::spawn(move || {
        clock::begin_thread();
        // A crash drops the receiver.
        let output = handle.block_on(async {
            tokio::select! {
                biased;
                () = sender.closed() => None,
                output = make() => Some(output),
            }
        });
        drop(output.map(|output| sender.send(output)));
    });
    match receiver.await {
        Ok(output) => output,
        // The thread has panicked, which ends the node.
        Err(_) => pending().await,
    }
}
