//! The target `server`: unmodified binaries, on the sockets and files of a simulated kernel.
//!
//! A node is a machine with the server's processes, a client, and now and then an operator's command. A
//! timer's step lets time pass for all nodes, and the [`System`](misrule_world::System) delivers their
//! packets meanwhile as inner choices.
//!
//! Internal to misrule; users reach it through the command `misrule`.

#![cfg(all(target_os = "linux", target_arch = "x86_64", target_env = "gnu", not(misrule_portable)))]

mod antithesis;
mod applications;
mod blame;
mod calls;
mod capture;
mod checker;
mod client;
mod commands;
mod config;
mod data_loss;
mod doubt;
mod ending;
mod events;
mod evidence;
mod execution;
mod exits;
mod failpoints;
mod faults;
mod functions;
mod half_open;
mod hints;
mod history;
mod inner_choices;
mod inspector;
mod lag;
mod lenses;
mod load;
mod node;
mod output;
mod overtime;
mod own_checker;
mod patterns;
mod prepare;
mod probes;
mod quiet;
mod recovery;
mod running;
mod snapshot;
mod start;
mod suite;
mod system;
mod tactics;
mod template;
mod test_runners;
mod verdict;
mod waits;

use checker::ServerChecker;
use config::Config;
use misrule_history::specifications::Named;
use misrule_world::programs::PROCESSOR_FEATURES;
use misrule_world::{Capabilities, Control, SetupError, Target, failpoint, outside, target};
use system::Servers;

/// The target `server`.
pub fn server() -> Target {
    let mut target = target("server", |setup| {
        let config = Config::read(setup)?;
        // If a shortage keeps this from finding out, the start of the first program reports it.
        if !outside(misrule_tracer::is_available).unwrap_or(true) {
            return Err(SetupError(
                "servers need `ptrace`, which this machine or a debugger forbids".to_owned(),
            ));
        }
        PROCESSOR_FEATURES.get_or_init(|| outside(misrule_tracer::processor_features));
        let prepare = config.nodes.iter().any(|node| node.prepare.is_some()).then(|| setup.clone());
        let servers =
            Servers::new(config, prepare.map(|setup| Box::new(move || prepare::disks(&setup)) as _));
        let checker = ServerChecker::new(&servers, setup);
        Ok((servers, checker))
    })
    .version("0.1.0")
    .description("An unmodified server keeps the promises of a workload.")
    .with_capabilities(Capabilities {
        inert_settings: &[
            "ready",
            "requests",
            "harmless",
            "may-exit",
            "may-lack",
            "goals",
            "never",
            "view",
            "events",
            "hosts",
            "operations",
        ],
        has_snapshots: true,
        has_waits: true,
        is_of_servers: true,
        tactics: misrule_engine::tactics(&tactics::TACTICS),
        has_configured_requests: true,
        ..Capabilities::PROCESSES
    })
    // A power loss on ext4 keeps at least this.
    .contract("tcp,ordered,names=journalled")
    .specification(Named::KeyValue)
    .lenses(&lenses::LENSES.map(|(name, _)| name))
    .properties(&[exits::RUNS, patterns::CLEAN, recovery::WRITES_SURVIVE, commands::SUCCEED, suite::PASS])
    .steps_max(120);
    for property in config::workloads().flat_map(|entry| entry.properties) {
        if !target.properties.contains(property) {
            target.properties.push(*property);
        }
    }
    for entry in config::workloads().filter(|entry| !entry.operations.is_empty()) {
        let mut names: Vec<&str> = entry.properties.iter().map(|(name, _)| *name).collect();
        names.extend(entry.is_linearizable().then_some("linearizable"));
        names.extend(entry.converges.map(|_| recovery::WRITES_SURVIVE.0));
        target.workload_properties.push((entry.name, names));
    }
    target.default_lenses = vec![lenses::ACTIVITY, failpoint::LENS];
    target.controls = vec![Control::Delivery, Control::Time, Control::Crash, Control::Disk, Control::Draws];
    target.settings.extend(config::settings());
    target
}
