//! Nodes in any language: each is a process that speaks JSON lines, as
//! [Maelstrom](https://github.com/jepsen-io/maelstrom) defines them. A program written for Maelstrom runs
//! unmodified.
//!
//! [`targets`] has a target for each of Maelstrom's workloads. Choices deliver messages between nodes,
//! requests of clients, and what nodes and services say to each other. After each input misrule waits until
//! all threads of the node sleep, so that one step is over before the next begins.
//!
//! This needs Linux. On other systems the targets exist, and opening one is an error.
//!
//! Where the system allows it, nodes run under a tracer, one thread at a time and on a simulated clock. They
//! then repeat themselves. Otherwise they run in real time. The step `wait` lets time pass for a node.
//!
//! Internal to misrule; users reach it through the command `misrule`.
//!
//! A client has another name at each node: client 2 asks n3 as `c203`. It never retries, and session
//! guarantees apply to each pair of client and node. These steps exist only here:
//!
//! - `clog 1->1` pauses n1: its timers wait, but it still handles requests.
//! - `draw 1 hold 3` holds the thread that is about to make system call number 3 of n1's next input, until
//!   `local 1 resume`. With `draw 1 order 17`, the seed 17 picks the thread that runs at each call.
//! - `draw 1 overtake 2` lets the next message between n1 and a service overtake two older ones.

mod checker;
mod clock;
mod execution;
mod goals;
mod launcher;
mod log;
mod node;
mod observation;
mod pace;
mod process;
mod protocol;
mod recovery;
mod repeats;
mod services;
mod settings;
mod tactics;
#[cfg(test)]
#[cfg(all(target_os = "linux", not(misrule_portable)))]
mod tests;

#[cfg(all(target_os = "linux", not(misrule_portable)))]
#[path = "linux.rs"]
mod platform;
#[cfg(any(not(target_os = "linux"), misrule_portable))]
#[path = "portable.rs"]
mod platform;

use checker::{LENS, PROPERTIES, WorkloadChecker};
use execution::Execution;
use launcher::Launcher;
use misrule_history::specifications::{Cell, Named};
use misrule_workloads::{Entry, WORKLOADS, numbering};
use misrule_world::histories::Linearizable;
use misrule_world::{Capabilities, Control, Setup, SetupError, Target, target};
use node::Nodes;
use protocol::Directory;
use std::cell::RefCell;
use std::rc::Rc;

/// A target for each workload.
pub fn targets() -> Vec<Target> {
    WORKLOADS.iter().map(target_of).collect()
}

fn target_of(entry: &'static Entry) -> Target {
    let mut target = target(entry.name, move |setup| open(entry, setup))
        .version("0.2.0")
        .description(entry.guarantee)
        // The search then traces every execution: a replay takes long, and may not fail again.
        .with_capabilities(Capabilities {
            tactics: misrule_engine::tactics(&tactics::TACTICS),
            ..Capabilities::PROCESSES
        })
        // Maelstrom's network loses and repeats nothing by itself, and its nodes keep running.
        .contract("reorder,no-crash,capacity=1000")
        .lenses(&[LENS])
        .properties(&PROPERTIES)
        .properties(entry.properties)
        // Starting processes takes as long as hundreds of steps.
        .steps_max(1_000);
    target.controls = vec![Control::Delivery, Control::Drop, Control::Duplicate, Control::Crash];
    target.settings.extend(settings::common());
    target.settings.extend((entry.settings)());
    if entry.is_linearizable() { target.specification(Named::KeyValue) } else { target }
}

fn open(entry: &'static Entry, setup: &Setup) -> Result<(Nodes, WorkloadChecker), SetupError> {
    platform::check()?;
    let number = |name| setup.settings.integer(name);
    let directory = Directory { names: numbering(&setup.settings), nodes: number("nodes") as u8 };
    let vocabulary = node::vocabulary(entry, directory, &setup.settings);
    let history = entry.is_linearizable().then(|| Linearizable::new(&vocabulary, Cell::key_value()));
    let lens = setup.lenses.iter().zip(0..).find(|(lens, _)| *lens == LENS).map(|(_, at)| at);
    let execution = Rc::new(RefCell::new(Execution::new(entry, &setup.settings)));
    let checker = WorkloadChecker::new(Rc::clone(&execution), entry, history, lens);
    let nodes = Nodes {
        vocabulary,
        launcher: Launcher::new(&setup.settings)?,
        entry,
        may_overtake: setup.contract.order == misrule_world::LinkOrder::Reorder,
        settings: setup.settings.clone(),
        directory,
        execution,
        goals: goals::Names::default(),
        running: RefCell::default(),
    };
    Ok((nodes, checker))
}
