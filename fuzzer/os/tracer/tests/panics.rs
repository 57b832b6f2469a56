//! A panic on the tracer's thread reaches the caller.

#![cfg(all(target_os = "linux", target_arch = "x86_64", not(misrule_portable)))]

use misrule_tracer::{
    Cause, Clock, Identity, Memory, Namespace, Node, Outcome, Step, StoppedThread, SyscallHandler, Traced,
};
use std::io;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::Path;
use std::sync::{Arc, Mutex, PoisonError};

#[derive(Debug, Default)]
struct Broken {
    swaps: u32,
}

impl SyscallHandler for Broken {
    fn call(&mut self, _: &mut dyn StoppedThread) -> io::Result<Outcome> {
        panic!("the handler is broken");
    }
    fn changes(&self) -> u64 {
        0
    }
    fn swap_locals(&mut self) {
        self.swaps += 1;
    }
    fn forked(&mut self, _: u32, _: u32) {}
    fn loaded(&mut self, _: u32, _: Memory) {}
    fn ended(&mut self, _: u32, _: i32) {}
}

#[test]
fn a_panic_goes_on_in_the_caller_and_leaves_no_process() -> io::Result<()> {
    let handler = Arc::new(Mutex::new(Broken::default()));
    let node = Node { handler: handler.clone(), namespace: Namespace::default(), crashes: None };
    let command = misrule_tracer::command("cat");
    let mut traced = Traced::start_with(command, &Clock::new(0)?, Identity::default(), Some(node))?;
    let process = format!("/proc/{}", traced.id());

    let stepped = catch_unwind(AssertUnwindSafe(|| traced.step(Step::of(Cause::Time), &|| false)));
    let payload = stepped.expect_err("an error could be taken for one of the program");
    assert_eq!(payload.downcast_ref(), Some(&"the handler is broken"));
    let swaps = handler.lock().unwrap_or_else(PoisonError::into_inner).swaps;
    assert_eq!(swaps, 2, "the thread-locals have moved there and back");

    assert!(Path::new(&process).exists());
    drop(traced);
    assert!(!Path::new(&process).exists());
    Ok(())
}
