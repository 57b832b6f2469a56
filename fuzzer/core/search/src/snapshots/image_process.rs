//! The code that runs in the process that holds the `images`. Each image contains all its state, so it needs
//! no code to save any.

use super::branch::{Start, replay_route, run_from_origin};
use crate::campaign::Campaign;
use crate::codec::{decode, encode};
use crate::counts::Counts;
use crate::driver::{Driver, PathSection, Route};
use crate::observed::{KeyedStep, Observed};
use crate::recipe::Recipe;
use crate::recovery::Recoveries;
use misrule_engine::{Combination, Execution, IfDisabled, Mode};
use misrule_world::{Choice, Key, Report, Run, Watch};
use serde::{Deserialize, Serialize};
use std::borrow::Cow;

/// A serializable [`PathSection`]. The sender borrows the recipe, and the receiver owns it.
type SentLeg<'a> = (Cow<'a, Recipe>, u32, bool);

#[derive(Serialize, Deserialize)]
#[expect(clippy::large_enum_variant, reason = "one exists at a time, on the stack")]
pub(super) enum Request<'a> {
    /// Opens a world. The answer is `None` if the target refuses.
    Open(Combination),
    /// Replays sections, after resetting the world if `reset` has a seed and a watch. The answer is the
    /// executed choices, or `None` if the replay did not reach the end.
    Replay { reset: Option<(u64, Watch)>, sections: Vec<SentLeg<'a>> },
    /// Runs a branch from here. The answer is [`BranchResult`].
    Branch { recipe: Cow<'a, Recipe>, until: u32, recoveries: Recoveries },
}

/// The observations of a branch.
#[derive(Serialize, Deserialize)]
pub(super) struct BranchResult {
    pub(super) execution: Execution,
    pub(super) keys: Vec<Key>,
    pub(super) steps: Vec<KeyedStep>,
    pub(super) recoveries: Recoveries,
    pub(super) counts: Counts,
}

pub(super) struct Handler<'a> {
    campaign: &'a Campaign<'a>,
    run: Option<Box<dyn Run>>,
    /// `None` until the first section, and during a request.
    driver: Option<Driver>,
    /// The world's counts at the end of the last section.
    counts: Counts,
    report: Report,
}

impl<'a> Handler<'a> {
    pub(super) fn new(campaign: &'a Campaign<'a>) -> Self {
        Self { campaign, run: None, driver: None, counts: Counts::default(), report: Report::default() }
    }

    pub(super) fn answer(&mut self, request: &[u8]) -> Vec<u8> {
        match decode(request).expect("the same program has encoded the request") {
            Request::Open(combination) => {
                self.run = self.campaign.open(combination).ok();
                encode(&self.run.as_ref().map(drop))
            }
            Request::Replay { reset, sections } => encode(&self.replay_route(reset, &sections)),
            Request::Branch { recipe, until, recoveries } => encode(&self.branch(&recipe, until, recoveries)),
        }
    }

    fn route<'r>(&mut self, sections: Vec<PathSection<'r>>) -> Route<'r>
    where
        'a: 'r,
    {
        let options = self.campaign.options;
        let driver = self.driver.take().unwrap_or_else(|| Driver::new(options.faults));
        Route { driver, sections, seeds: &options.seeds }
    }

    fn replay_route(&mut self, reset: Option<(u64, Watch)>, sections: &[SentLeg<'_>]) -> Option<Vec<Choice>> {
        let sections = sections.iter().map(|(recipe, until, has_begun)| PathSection {
            recipe,
            until: *until,
            has_begun: *has_begun,
        });
        let mut route = self.route(sections.collect());
        let run = self.run.as_deref_mut()?;
        let start = reset.map_or(Start::Here, |(seed, watch)| {
            Start::Reset(Mode { seed, watch, if_disabled: IfDisabled::Skip })
        });
        let mut execution = Execution::default();
        let has_arrived = replay_route(run, start, &mut route, &mut self.report, &mut execution);
        self.driver = Some(route.driver);
        self.counts = Counts::of(run);
        has_arrived.then_some(execution.choices)
    }

    fn branch(&mut self, recipe: &Recipe, until: u32, mut recoveries: Recoveries) -> BranchResult {
        let mut route = self.route(vec![PathSection { recipe, until, has_begun: false }]);
        let run = self.run.as_deref_mut().expect("a branch starts from the image of an open world");
        let mut observed = Observed::default();
        run_from_origin(run, &mut route, &mut recoveries, &mut self.report, &mut observed);
        let Observed { execution, keys, steps, .. } = observed;
        BranchResult { execution, keys, steps, recoveries, counts: Counts::of_branch(run, &self.counts) }
    }
}
