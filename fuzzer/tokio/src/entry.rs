//! The function that a node or a host runs at each start, and how it can end.

use crate::node::Node;
use std::fmt::Display;
use std::pin::Pin;
use std::sync::Arc;

/// The service's `main`. Its future returns the error with which the service ends, if any.
pub(crate) type Main = Arc<dyn Fn(Node) -> Pin<Box<dyn Future<Output = Option<String>>>> + Send + Sync>;

/// The return type of a service's `main`.
pub trait Ending {
    /// The error, if it ended with one.
    fn error(self) -> Option<String>;
}

impl Ending for () {
    fn error(self) -> Option<String> {
        None
    }
}

/// The type of a `loop` without an end, which has no name in stable Rust.
type Never = <fn() -> ! as Returns>::Type;

trait Returns {
    type Type;
}

impl<T> Returns for fn() -> T {
    type Type = T;
}

#[expect(private_interfaces, reason = "the trait only names the type")]
impl Ending for Never {
    fn error(self) -> Option<String> {
        self
    }
}

impl<E: Display> Ending for Result<(), E> {
    fn error(self) -> Option<String> {
        self.err().map(|error| error.to_string())
    }
}

pub(crate) fn boxed<F, M>(main: F) -> Main
where
    F: Fn(Node) -> M + Send + Sync + 'static,
    M: Future<Output: Ending> + 'static,
{
    Arc::new(move |node| {
        let main = main(node);
        Box::pin(async { main.await.error() })
    })
}
