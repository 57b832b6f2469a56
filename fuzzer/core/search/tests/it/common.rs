//! What these tests share: targets opened by name, and campaigns without a clock.
#![allow(dead_code, unreachable_pub, reason = "each test uses a part of it")]
#![allow(clippy::unwrap_used, reason = "a helper of tests that panics fails the test")]

use misrule_search::{Campaign, Options, Outcome};
use misrule_testing::campaign;
use misrule_world::{Setup, Target};

pub use misrule_two_phase_commit::two_phase_commit;

/// A setup of `target` with settings as `name=value` and lenses by name.
pub fn setup(target: &Target, settings: &[(&str, &str)], lenses: &[&str]) -> Setup {
    target.setup(settings, "", lenses).unwrap()
}

/// Runs a campaign to its end.
pub fn run(target: &Target, setup: &Setup, options: &Options) -> Outcome {
    campaign(&Campaign { target, setup, options, corpus: &[] }, &mut ()).unwrap()
}

/// The options of a campaign with this strategy, and a budget of executions.
pub fn executions(guidance: &str, executions: u64) -> Options {
    Options { guidance: guidance.to_owned(), stop_after_executions: Some(executions), ..Options::default() }
}

/// The same with a budget of steps.
pub fn steps(guidance: &str, steps: u64) -> Options {
    Options { guidance: guidance.to_owned(), stop_after_steps: Some(steps), ..Options::default() }
}
