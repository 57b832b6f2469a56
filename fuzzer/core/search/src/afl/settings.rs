//! The settings of one task.

use crate::campaign::{Campaign, Conformance};
use crate::following::Following;
use crate::measuring::Measuring;
use crate::recipe::Recipe;
use crate::recovery::RecoveryWhen;
use crate::signal::growth_facet;
use crate::strategy::{Part, StrategyEntry};
use misrule_engine::{Copier, IfDisabled, Mode, Numbers, tactics_in};
use misrule_models::predicates::Granularity;
use misrule_world::{Enabled, FacetId, FaultProfile, NodeId, Watch, mix};

/// This many consecutive roots share a seed, because only those can start from copies of the same nodes.
const ROOTS_PER_SEED: u64 = 8;

#[derive(Clone, Copy)]
#[expect(clippy::struct_excessive_bools, reason = "independent switches, each read alone")]
pub(crate) struct Settings {
    /// The task's own seed.
    pub(crate) seed: u64,
    /// The seed of the target's own draws. All tasks share it, so that a recipe means the same in each.
    pub(super) draw_seed: u64,
    pub(crate) nodes: NodeId,
    pub(crate) faults: FaultProfile,
    conformance: Conformance,
    /// Whether a specification follows every execution.
    is_followed: bool,
    /// Whether executions are traced. They are if the target does not replay exactly, because a failure may
    /// not reproduce.
    is_traced: bool,
    /// How many consecutive roots share a seed, if nodes draw their own random numbers.
    roots_per_seed: Option<u64>,
    pub(crate) numbers: &'static Numbers,
    /// Set if snapshots are copies of processes.
    pub(crate) copier: Option<&'static dyn Copier>,
    /// Whether only the first failure with each fingerprint and those unlike it are confirmed, examined
    /// or saved. That pays only where confirming one means to boot processes.
    pub(crate) only_counts_repeats: bool,
    pub(crate) has_scenario: bool,
    pub(crate) recovery: RecoveryWhen,
    /// Longest execution, in steps.
    pub(crate) steps_max: u32,
    pub(crate) has_lenses: bool,
    /// Whether lenses need the model.
    model_guides: bool,
    /// Whether the search plans as if it had snapshots. A worker without them replays instead and does not
    /// count those steps, so results stay the same.
    pub(crate) has_snapshots: bool,
    /// The facet that measures how far an execution has grown.
    pub(crate) growth: Option<FacetId>,
    /// The position of the `predicates` lens, if actions are aimed by predicates.
    pub(crate) predicates: Option<u8>,
    /// The position of the lens for places in the target's code.
    pub(crate) places: Option<u8>,
    /// Whether the strategy keeps schedules, and branches from them.
    pub(crate) is_guided: bool,
    pub(crate) without: Option<Part>,
    pub(crate) measuring: Option<Measuring>,
}

impl Settings {
    /// The settings for a task of `campaign` that has this seed.
    pub(crate) fn of(
        campaign: &Campaign<'_>,
        strategy: &StrategyEntry,
        seed: u64,
        enabled: &Enabled,
    ) -> Self {
        let Campaign { target, setup, options, .. } = *campaign;
        let tactics = tactics_in(target.capabilities());
        let draw_seed = mix(options.seed);
        Self {
            seed,
            draw_seed,
            nodes: enabled.nodes,
            faults: options.faults,
            conformance: options.conformance,
            is_followed: Following::of(campaign) == Following::Always,
            is_traced: !target.capabilities().replays_exactly,
            roots_per_seed: target.capabilities().has_own_randomness.then_some(ROOTS_PER_SEED),
            numbers: tactics.numbers(),
            copier: tactics.copier(),
            only_counts_repeats: tactics.copier().is_some()
                && (!campaign.tells_bugs_apart() || !target.capabilities().replays_exactly)
                && !campaign.has_excuses(),
            has_scenario: target.watched().is_some(),
            recovery: options.recovery,
            steps_max: options.steps_max,
            has_lenses: !setup.lenses.is_empty(),
            model_guides: misrule_models::has_model_lens(&setup.lenses),
            has_snapshots: target.capabilities().has_snapshots && strategy.without != Some(Part::Snapshots),
            growth: growth_facet(setup),
            predicates: predicates_among(&setup.lenses).filter(|_| strategy.without != Some(Part::Aiming)),
            places: setup
                .lenses
                .iter()
                .position(|lens| Some(&**lens) == tactics.lens_of_places())
                .map(|at| at as u8),
            is_guided: strategy.is_guided,
            without: strategy.without,
            measuring: None,
        }
    }

    /// The seed of the target's own draws for the task's `number`-th root, if no choice can change
    /// the random numbers of nodes.
    pub(crate) fn draws(&self, number: u64) -> Option<u64> {
        self.roots_per_seed.map(|roots| mix(self.seed ^ mix(number / roots)))
    }

    /// How to run a recipe. The keyed descendants of one root get the same mode, so they can share snapshots.
    pub(crate) fn mode(&self, recipe: &Recipe, is_keyed: bool) -> Mode {
        let watch = self.watch(recipe.root, is_keyed);
        Mode { seed: recipe.draws.unwrap_or(self.draw_seed), watch, if_disabled: IfDisabled::Skip }
    }

    /// The mode of the search, with what a measurement adds to it.
    pub(crate) fn measured(&self, searched: Mode) -> Mode {
        self.measuring.map_or(searched, |measuring| measuring.widen(searched))
    }

    fn watch(&self, root: u32, is_keyed: bool) -> Watch {
        let conformance = match self.conformance {
            Conformance::Always => true,
            // All roots need the same watch, to share the copy after the boot.
            Conformance::Sampled if self.copier.is_some() => true,
            // By root, so that a branch runs the model exactly if its snapshot did.
            Conformance::Sampled => mix(root.into()) & 1 == 0,
            Conformance::Off => false,
        };
        let keys = self.has_lenses && is_keyed;
        let model = conformance || (self.model_guides && keys);
        Watch { keys, model, conformance: conformance || self.is_followed, trace: self.is_traced }
    }
}

/// The position of the first lens of predicates.
fn predicates_among(lenses: &[String]) -> Option<u8> {
    let is_named = |full: &String| full.split('@').next().is_some_and(Granularity::is_named);
    lenses.iter().position(is_named).map(|at| at as u8)
}
