//! `model check` of a TLA+ specification.

mod checked;
mod machine;
mod trace;
mod watch;

use super::{Check, write_json};
use crate::exit::{Error, INTERRUPTED};
use crate::session::Session;
use checked::Checked;
use machine::Machine;
use misrule_report::terminal::clean;
use misrule_tla::{Limits, Setup, Simulation, Spec};
use std::num::NonZero;
use std::path::Path;
use std::sync::Arc;
use watch::{StopReason, Watcher};

/// The steps of a simulated behavior, as in TLC.
const DEPTH: u32 = 100;

pub(super) fn run(check: &Check, name: &str, session: &mut Session<'_>) -> Result<u8, Error> {
    let instance = &check.instance;
    if instance.size.is_some() || instance.contract.is_some() || !instance.set.is_empty() {
        let text =
            "a TLA+ specification takes its constants from --config, not from --size, --set or --contract";
        return Err(Error::Usage(text.to_owned()));
    }
    let flags = &check.tla;
    let read = misrule_files::spec::read(session, Path::new(name), flags.config.as_deref())?;
    if let Some(path) = &flags.trace {
        return trace::run(check, &read, path, session);
    }
    let simulation =
        flags.simulate.map(|behaviors| Simulation { behaviors, depth: flags.depth.unwrap_or(DEPTH) });
    let outside = Arc::new(Machine::new(session, flags.trust));
    let setup = Setup { outside, seed: flags.seed.unwrap_or(1), simulation };
    let spec = Spec::load_with(&read.sources, setup).map_err(|error| read.error(&error))?;
    for note in spec.notes() {
        session.warn(&clean(note))?;
    }
    let cores = || std::thread::available_parallelism().map_or(1, NonZero::get);
    let limits = Limits {
        max_states: check.states_max.into(),
        deadlock: !flags.no_deadlock && spec.config().check_deadlock != Some(false),
        liveness: !flags.skip_liveness,
        workers: flags.workers.map_or_else(cores, usize::from),
    };
    let mut watcher = Watcher::new(flags.memory);
    let found = spec.explore_watched(&limits, &mut |progress| watcher.should_continue(progress, session));
    let stop_reason = watcher.finish(session)?;
    let found = found.map_err(|error| read.error(&error))?;
    let checked =
        Checked { name, spec: &spec, found, limits, is_simulation: simulation.is_some(), stop_reason };
    for warning in checked.warnings() {
        session.warn(&clean(&warning))?;
    }
    if check.json {
        write_json(session, &checked.as_json())?;
    } else {
        checked.write(session)?;
    }
    let is_interrupted = stop_reason == Some(StopReason::Interrupt) && checked.found.counterexample.is_none();
    Ok(if is_interrupted { INTERRUPTED } else { checked.outcome().1 })
}
