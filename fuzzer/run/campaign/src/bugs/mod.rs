//! Known bugs: `keep` files a failure under one, a campaign says how each stands, and `regress --fixed`
//! closes it. `base` asks the build before a change whether a failure is older than that.

pub(crate) mod base;
mod close;
mod filing;
mod keep;
mod mistakes;
mod near;
mod standing;

pub use close::{Closing, bugs_of, close_guarded};
pub(crate) use filing::Examined;
pub use filing::{Filed, Filing};
pub(crate) use keep::FileBug;
pub use keep::file;
pub(crate) use mistakes::mistakes;
pub(crate) use near::{Near, SearchNear};
pub(crate) use standing::{Replayed, standing};

use misrule_engine::bugs::{Bench, Case};
use misrule_files::schedules::Loaded;
use misrule_host::deadline::Deadline;

/// Lets the executions of a schedule send a worker's heartbeat. The experiments on one schedule may together
/// take far longer than `--hang-after`, which limits a single step.
fn with_heartbeat(mut loaded: Loaded<'_>) -> Loaded<'_> {
    let unset = Deadline::default();
    loaded.attached = unset.wrap_target(&loaded.attached);
    loaded.run = Box::new(unset.wrap_run(loaded.run, loaded.target.capabilities().is_slow));
    loaded
}

fn bench<'a>(loaded: &'a mut Loaded<'_>) -> Bench<'a> {
    let Loaded { attached, setup, run, file, .. } = loaded;
    Bench { target: attached, setup, run: &mut **run, seed: file.header.seed }
}

/// The failure that a schedule shows now, if it can run in this process.
fn case_of(loaded: &mut Loaded<'_>) -> Option<Case> {
    if loaded.ends_process() {
        return None;
    }
    let replay = loaded.replay(false, &mut |_, _| {}).evaluated().ok()?.replay;
    Some(Case::new(replay.violation?, replay.choices))
}
