//! A watch channel that wakes its receivers in order. tokio's wakes them in a random one.

use crate::image::lock;
use openraft::async_runtime::watch::{RecvError, SendError, Watch, WatchReceiver, WatchSender};
use std::sync::{Arc, Mutex, RwLock, RwLockReadGuard, Weak};
use std::task::{Poll, Waker};

pub(crate) struct InOrder;

#[derive(Default)]
struct Changes {
    count: u64,
    waiting: Vec<Waker>,
}

impl Changes {
    fn wake(&mut self) {
        self.waiting.drain(..).for_each(Waker::wake);
    }
}

struct Shared<T> {
    value: RwLock<T>,
    changes: Mutex<Changes>,
    /// Each receiver holds a copy.
    receivers: Arc<()>,
}

impl<T> Shared<T> {
    fn read(&self) -> RwLockReadGuard<'_, T> {
        self.value.try_read().expect("nobody reads a watch while changing it")
    }
}

/// What the senders share. It ends with the last of them.
struct Source<T>(Arc<Shared<T>>);

impl<T> Drop for Source<T> {
    fn drop(&mut self) {
        lock(&self.0.changes).wake();
    }
}

pub(crate) struct Sender<T>(Arc<Source<T>>);

pub(crate) struct Receiver<T> {
    shared: Arc<Shared<T>>,
    source: Weak<Source<T>>,
    seen: u64,
    counted: Arc<()>,
}

impl<T> Clone for Sender<T> {
    fn clone(&self) -> Self {
        Self(self.0.clone())
    }
}

impl<T> Clone for Receiver<T> {
    fn clone(&self) -> Self {
        Self {
            shared: self.shared.clone(),
            source: self.source.clone(),
            counted: self.counted.clone(),
            ..*self
        }
    }
}

impl<T> Receiver<T> {
    pub(crate) fn borrow(&self) -> RwLockReadGuard<'_, T> {
        self.shared.read()
    }
}

impl Watch for InOrder {
    type Sender<T: Send + Sync> = Sender<T>;
    type Receiver<T: Send + Sync> = Receiver<T>;
    type Ref<'a, T: Send + 'a> = RwLockReadGuard<'a, T>;

    fn channel<T: Send + Sync>(value: T) -> (Sender<T>, Receiver<T>) {
        let shared =
            Shared { value: RwLock::new(value), changes: Mutex::default(), receivers: Arc::default() };
        let sender = Sender(Arc::new(Source(Arc::new(shared))));
        let receiver = sender.subscribe();
        (sender, receiver)
    }
}

impl<T: Send + Sync> WatchSender<InOrder, T> for Sender<T> {
    fn send(&self, value: T) -> Result<(), SendError<T>> {
        if Arc::strong_count(&self.0.0.receivers) == 1 {
            return Err(SendError(value));
        }
        self.send_if_modified(|old| {
            *old = value;
            true
        });
        Ok(())
    }

    fn send_if_modified<F: FnOnce(&mut T) -> bool>(&self, modify: F) -> bool {
        let shared = &self.0.0;
        let is_modified =
            modify(&mut shared.value.try_write().expect("nobody changes a watch while reading it"));
        if is_modified {
            let mut changes = lock(&shared.changes);
            changes.count += 1;
            changes.wake();
        }
        is_modified
    }

    fn borrow_watched(&self) -> RwLockReadGuard<'_, T> {
        self.0.0.read()
    }

    fn subscribe(&self) -> Receiver<T> {
        let shared = self.0.0.clone();
        let seen = lock(&shared.changes).count;
        Receiver { source: Arc::downgrade(&self.0), seen, counted: shared.receivers.clone(), shared }
    }
}

impl<T: Send + Sync> WatchReceiver<InOrder, T> for Receiver<T> {
    async fn changed(&mut self) -> Result<(), RecvError> {
        std::future::poll_fn(|cx| {
            let mut changes = lock(&self.shared.changes);
            if changes.count != self.seen {
                self.seen = changes.count;
                return Poll::Ready(Ok(()));
            }
            if self.source.strong_count() == 0 {
                return Poll::Ready(Err(RecvError(())));
            }
            if !changes.waiting.iter().any(|waker| waker.will_wake(cx.waker())) {
                changes.waiting.push(cx.waker().clone());
            }
            Poll::Pending
        })
        .await
    }

    fn borrow_watched(&self) -> RwLockReadGuard<'_, T> {
        self.borrow()
    }

    fn borrow_and_update(&mut self) -> RwLockReadGuard<'_, T> {
        self.seen = lock(&self.shared.changes).count;
        self.borrow()
    }
}
