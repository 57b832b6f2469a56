//! Decides which executions a campaign runs: its strategies, its coverage signals and its archive.
//!
//! `misrule_engine` runs one execution, and minimizes it if it fails. Nothing here writes a file or reads a
//! clock; `misrule_campaign` does both.
//!
//! To read this crate, follow the calls. [`Tasks`] divides a campaign into jobs and merges their results.
//! [`Job::run`] runs one task in `running`. For each execution, `afl` asks a [`Strategy`] for a [`Plan`],
//! runs it, and adds its coverage to the [`Archive`].
//!
//! The search was tuned as a whole, on the tuning half of `benches/search`, where `parts.toml` measures what
//! its parts add. The comment of a constant says what it is for. Unless it also names a measurement or a
//! paper, none is on record for that value alone.
//!
//! | word | meaning |
//! | --- | --- |
//! | key | a coverage point, as a lens or a signal reports it after a step |
//! | facet | one family of keys of a lens |
//! | cell | the archive's entry for a key |
//! | recipe | a kept schedule: a parent, a step of it, mutations and a seed |
//! | sampler | draws the choices of an execution from a seed |
//! | tuning | the parameters of a sampler, and the weights of operations |
//! | action | one thing that a branch does to a node, such as a reboot or a request |
//! | keyed | said of an execution for which lenses compute keys |
//! | root | an execution from the start |
//! | branch | an execution that leaves a kept schedule at some step, its origin |
//! | turn | the consecutive branches from one exemplar |
//! | climb | short branches from the best state so far, to get beyond it; see `hill_climbing` |
//! | combination | the values that a root draws for the settings that vary |
//! | exemplar | a recipe, and the step at which it reaches a cell |
//! | generation, shard | a round of tasks, and the number of a task within it |
//! | find | an execution with new coverage, saved as a seed for later campaigns |
//! | difference | the first step in which a seed does something else than its digests record |
//! | recovery | the phase without faults in which liveness is checked |

mod afl;
mod archive;
mod atomic;
mod behavior;
mod campaign;
pub mod codec;
mod counts;
mod coverage;
mod driver;
mod following;
mod found;
mod hill_climbing;
mod job;
mod kept;
mod measuring;
mod mutator_yield;
mod observed;
mod onset;
mod outline;
mod path;
mod recipe;
mod recovery;
mod running;
mod seeds;
mod signal;
mod snapshot_use;
mod snapshots;
mod staged;
mod step;
mod strategy;
mod summary;
mod task;
mod tasks;
pub mod until;
mod varying;

pub use afl::LIBAFL_VERSION;
pub use archive::{Archive, Cell, Novelty};
pub use behavior::{Aspect, BehaviorDiff, Changed, Example, StepDigest};
pub use campaign::{
    Campaign, CampaignError, Conformance, Effort, Entry, Observer, Options, Outcome, Progress,
};
pub use coverage::{FacetKeys, Point, Sample};
pub use following::{FOLLOWED_ONE_IN, WORK_PER_STEP};
pub use found::Found;
pub use job::{Done, Job, Work};
pub use kept::KeptExecution;
pub use mutator_yield::MutatorYield;
pub use outline::Outline;
pub use recovery::{RecoverySummary, RecoveryWhen};
pub use seeds::{FINDS_PER_POINT, Find, SEVERAL_UNTIL, Seed, SeedCounts};
pub use signal::{
    COMMON_SIGNALS, EDGES, GOALS, SHAPE, SIGNALS, concerns_goal, has_goals, open, times_reached,
};
pub use snapshot_use::{SnapshotCounts, SnapshotUse};
pub use snapshots::Snapshots;
pub use staged::Staged;
pub use strategy::{DefaultLenses, Plan, STRATEGIES, Source, Strategy, StrategyEntry, VARIANTS};
pub use summary::Summary;
pub use task::{Place, Task, TaskResult};
pub use tasks::{Checkpoint, Tasks};
pub use varying::{Covered, ValueCounts};
