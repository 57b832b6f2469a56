//! Runs the setting `prepare` once, and keeps the disks that it leaves.
//!
//! It runs in a world of its own with a fixed seed, so the disks are the same for each execution, in any
//! process.

use crate::checker::ServerChecker;
use crate::config::Config;
use crate::system::{Prepared, Servers};
use misrule_world::{DiskImage, Report, Run, Setup, Watch, World, cancel, machine, observe};
use std::panic::resume_unwind;
use std::rc::Rc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{RecvTimeoutError, channel};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread::Builder;
use std::time::Duration;

/// For how many different setups the disks are kept.
const KEPT_MAX: usize = 4;
const CHECK_INTERVAL: Duration = Duration::from_millis(50);

/// The disk of each node.
pub(crate) fn disks(setup: &Setup) -> Prepared {
    static KEPT: Mutex<Vec<(Setup, Arc<[DiskImage]>)>> = Mutex::new(Vec::new());
    let kept = || KEPT.lock().unwrap_or_else(PoisonError::into_inner);
    let is_same = |other: &Setup| other.settings == setup.settings && other.contract == setup.contract;
    if let Some((_, disks)) = kept().iter().find(|(other, _)| is_same(other)) {
        return Ok(Arc::clone(disks));
    }
    let disks = run_apart(setup.clone())?;
    kept().insert(0, (setup.clone(), Arc::clone(&disks)));
    kept().truncate(KEPT_MAX);
    Ok(disks)
}

/// The caller is inside a step, whose disk and log are thread-locals. So the other world needs a thread.
fn run_apart(setup: Setup) -> Prepared {
    let is_canceled = Arc::new(AtomicBool::new(false));
    let flag = Arc::clone(&is_canceled);
    let (sender, ended) = channel::<()>();
    let started = Builder::new().spawn(move || {
        let check: cancel::Check = Rc::new(move || flag.load(Ordering::Relaxed));
        // Its end closes the channel, even after a panic.
        let _sender = sender;
        cancel::during(&check, || run(&setup))
    });
    let thread =
        started.unwrap_or_else(|error| machine::fails(format_args!("`prepare` gets no thread: {error}")));
    while ended.recv_timeout(CHECK_INTERVAL) == Err(RecvTimeoutError::Timeout) {
        is_canceled.fetch_or(cancel::requested(), Ordering::Relaxed);
    }
    thread.join().unwrap_or_else(|payload| resume_unwind(payload))
}

fn run(setup: &Setup) -> Prepared {
    let mut config = Config::read(setup).map_err(|error| observe::unsupported(error.0))?;
    config.only_prepares = true;
    let servers = Servers::new(config, None);
    let execution = Rc::clone(&servers.execution);
    let checker = ServerChecker::new(&servers, setup);
    let mut report = Report::default();
    World::new(servers, checker, setup.contract).reset(0, Watch::default(), &mut report);
    if let Some(violation) = report.violation {
        return Err(violation);
    }
    let disks: Option<_> = execution.borrow().records.iter().map(|record| record.prepared.clone()).collect();
    disks.ok_or_else(|| observe::unsupported("`prepare` is in a busy loop, or prints too much".to_owned()))
}
