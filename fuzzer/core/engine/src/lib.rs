//! The engine: the one loop that drives a world, and all that is done with one execution: replaying, minimizing and
//! explaining it. It knows neither protocol nor system, and reads no clock. What runs next is decided in
//! `misrule_search`.

mod audit;
mod capture;
mod check;
mod classify;
mod crash_states;
mod draw;
mod draw_clients;
mod draw_disk;
mod draw_links;
mod execute;
pub mod explain;
mod failure;
mod fingerprint;
mod fit;
mod minimize;
mod recover;
mod repair;
mod replay;

pub use audit::{Audit, AuditOptions, AuditRow, audit};
pub use capture::{Capture, Capturing};
pub use check::{Difference, Schedules, check};
pub use classify::{Class, classify};
pub use crash_states::{BrokenStates, CrashCounts, CrashOptions, CrashReport, crash_states};
pub use draw::Drawer;
pub use draw_clients::draw_argument;
pub use draw_disk::{draw_keep, draw_outcome, draw_power_loss};
pub use execute::{
    Chooser, Execution, Misfit, Mode, TailChooser, Unwatched, Watcher, apart, execute, execute_explicit,
    resume,
};
pub use failure::{FULL, Failure, Opened, PLAIN, PROPERTIES, SPEC, Shrunk, Source, settings_with};
pub use fingerprint::Fingerprint;
pub use fit::{Fitter, Script};
pub use minimize::{Attempt, Attempts, Budget, GoesOn, Minimized, minimize, minimize_with};
pub use recover::{Recovered, RecoveryEnd, recover};
pub use repair::{Candidate, Drifted, Worth, search_near};
pub use replay::{Replay, Step, Trace, replay, replay_recorded};
