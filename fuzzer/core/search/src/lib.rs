//! What runs next: campaigns, the strategies and signals that guide them, and the archive of what they have seen.
//! How one execution runs, and what becomes of one that fails, is in `misrule_engine`. Nothing here writes a file or
//! reads a clock; `misrule_campaign` does both.

mod afl;
mod archive;
mod campaign;
mod coverage;
mod driver;
mod fold;
mod following;
mod mutate;
mod observed;
mod path;
mod recipe;
mod running;
mod sample;
mod seeds;
mod signal;
mod snapshots;
mod strategy;
mod summary;
mod task;
mod tasks;

pub use afl::LIBAFL_VERSION;
pub use archive::{Archive, Cell, Met};
pub use campaign::{Campaign, CampaignError, Conformance, Entry, Observer, Options, Outcome, Progress};
pub use coverage::{FacetKeys, Sample};
pub use following::{FOLLOWED_ONE_IN, WORK_PER_STEP};
pub use mutate::{MUTATORS, Material, Mutate, MutatorYield};
pub use sample::{RecoverySummary, RecoveryWhen};
pub use seeds::{Find, Point, Seed, SeedCounts};
pub use signal::{GOALS, SHAPE, SIGNALS, concerns_goal, has_goals, open, times_reached};
pub use snapshots::Snapshots;
pub use strategy::{Listens, Plan, STRATEGIES, Source, Strategy, StrategyEntry, VARIANTS};
pub use summary::{Reaching, Summary};
pub use task::{Done, Found, Job, Place, Task, TaskResult, Work};
pub use tasks::{Checkpoint, Tasks};
