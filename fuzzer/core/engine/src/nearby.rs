//! Executes the schedules near a given one: to repair it for this build, to test what its failure needs, and
//! to see what else fails around it.
//!
//! A candidate is the schedule as a [`Fitter`] follows it, with a few variations. The search is a hill climb:
//! it keeps variations that score no worse, and starts afresh when it is stuck.

use crate::execute::{Chooser, TailChooser};
use crate::execution::{Execution, Unwatched};
use crate::fit::{Fitter, Script, Variation};
use misrule_world::{Choice, FaultProfile, Rng, Run, Tail, Watch, mix};
use std::ops::Range;

/// The search starts afresh after this many candidates without a gain.
const PATIENCE: u32 = 400;
/// How many random steps without faults may follow the script. The same failure may take longer on this
/// build.
const TAILS: [u32; 4] = [0, 8, 32, 128];

/// An execution near the schedule.
pub struct Candidate<'a> {
    /// The record of the execution.
    pub execution: &'a Execution,
    /// Its steps, with those of its recovery.
    pub steps: u32,
    /// How many choices of the script it executed in some form.
    pub followed: usize,
    /// Whether the script's last choice is among them.
    pub has_ended: bool,
}

/// The caller's rating of a candidate.
pub enum Fitness {
    /// Stop searching: the candidate is a repair, or the caller gives up.
    Done,
    /// The candidate meets this many of the requirements for a repair.
    Partial(usize),
}

/// A schedule, and how to execute the candidates near it.
#[derive(Clone, Copy)]
pub struct Nearby<'a> {
    /// The choices.
    pub script: &'a Script,
    /// The recovery that ends them, if one does.
    pub recovery: Option<Choice>,
    /// The seed of the target's own draws.
    pub seed: u64,
    /// Which optional checkers, lenses and traces run.
    pub watch: Watch,
    /// Whether candidates may go on after the script.
    pub has_tails: bool,
}

impl<'a> Nearby<'a> {
    /// The candidates near `script`, which was made of `choices`. They end with the same recovery, and have
    /// no tails.
    pub fn new(script: &'a Script, choices: &[Choice], seed: u64, watch: Watch) -> Self {
        let recovery = choices.last().copied().filter(|last| matches!(last, Choice::Recover { .. }));
        Self { script, recovery, seed, watch, has_tails: false }
    }

    /// Executes candidates until `evaluate` returns [`Fitness::Done`]. The first has no variations, and the
    /// next two apply one variation to all choices. The same ratings give the same candidates.
    pub fn search(self, run: &mut dyn Run, evaluate: &mut dyn FnMut(Candidate<'_>) -> Fitness) {
        let length = self.script.choices().len();
        let mut rng = Rng::new(self.seed);
        let mut best = Best::new(length);
        let mut variations = vec![Variation::None; length];
        let mut tail = 0;
        // A renamed message and a new exchange are common changes, and each affects the whole script.
        let mut first = [Variation::Rename, Variation::Drain].into_iter();
        loop {
            let (execution, fitter) = self.execute(run, &variations, tail, &mut rng);
            let (followed, reached) = fitter.progress();
            let steps = execution.all_steps();
            let candidate =
                Candidate { execution: &execution, steps, followed, has_ended: reached == length };
            let Fitness::Partial(part) = evaluate(candidate) else { return };
            best.offer(&variations, (part, followed), fitter.first_mismatch());
            if let Some(variation) = first.next() {
                variations.fill(variation);
                continue;
            }
            variations = best.varied(&mut rng);
            tail = self.tail(&mut rng);
        }
    }

    /// Executes the neighbors with these numbers. Each has up to three variations, which depend only on its
    /// number, so that two builds run the same neighbors.
    pub(crate) fn neighbors(self, run: &mut dyn Run, numbers: Range<u32>, visit: &mut dyn FnMut(&Execution)) {
        let unvaried = Best::new(self.script.choices().len());
        for number in numbers {
            let mut rng = Rng::new(mix(number.into()));
            let variations = unvaried.varied(&mut rng);
            let tail = self.tail(&mut rng);
            visit(&self.execute(run, &variations, tail, &mut rng).0);
        }
    }

    fn tail(self, rng: &mut Rng) -> u32 {
        if self.has_tails { TAILS[rng.below(TAILS.len() as u32) as usize] } else { 0 }
    }

    /// Executes one candidate. The fitter that comes with it knows how far it has followed the script.
    fn execute(
        self,
        run: &mut dyn Run,
        variations: &[Variation],
        tail: u32,
        rng: &mut Rng,
    ) -> (Execution, Fitter) {
        let Self { script, recovery, seed, watch, .. } = self;
        debug_assert_eq!(variations.len(), script.choices().len(), "each choice has a variation");
        let tail = TailChooser::new(Tail { seed: rng.next(), steps: tail, faults: FaultProfile::None });
        let mut chooser =
            VariationChooser { script, variations, fitter: Fitter::default(), tail, has_ended: false };
        let execution =
            Execution::continued(run, seed, watch, recovery.as_slice(), Some(&mut chooser), &mut Unwatched);
        // After a violation the fitter was not called again, so it has not seen the last step.
        chooser.fitter.observe_last_step(run.enabled());
        (execution, chooser.fitter)
    }
}

/// The variations that the search climbs from.
struct Best {
    variations: Vec<Variation>,
    /// The candidate's [fitness](Fitness::Partial), and then how many choices it followed.
    score: (usize, usize),
    first_mismatch: Option<usize>,
    /// Candidates since the last gain.
    stale: u32,
}

impl Best {
    fn new(length: usize) -> Self {
        Self { variations: vec![Variation::None; length], score: (0, 0), first_mismatch: None, stale: 0 }
    }

    fn offer(&mut self, variations: &[Variation], score: (usize, usize), first_mismatch: Option<usize>) {
        let count = |variations: &[Variation]| {
            variations.iter().filter(|variation| **variation != Variation::None).count()
        };
        self.stale = if score > self.score { 0 } else { self.stale + 1 };
        // A tie may add one variation, so that the search can cross a plateau without piling up useless ones.
        let is_tie = score == self.score && count(variations) <= count(&self.variations) + 1;
        if score > self.score || is_tie {
            self.variations = variations.to_vec();
            self.score = score;
            self.first_mismatch = first_mismatch;
        }
        if self.stale > PATIENCE {
            *self = Self::new(variations.len());
        }
    }

    /// The variations with up to three changes, half of them around the first choice that did not fit.
    fn varied(&self, rng: &mut Rng) -> Vec<Variation> {
        let mut variations = self.variations.clone();
        for _ in 0..=rng.below(3) {
            let at = match self.first_mismatch {
                // The cause of a mismatch is usually at that choice or shortly before it.
                Some(at) if rng.chance(1, 2) => (at + 2).saturating_sub(rng.geometric(3) as usize),
                _ => rng.below(variations.len() as u32) as usize,
            };
            let variation = match rng.below(10) {
                0 | 1 => Variation::None,
                2 => Variation::Skip,
                3 => Variation::Insert(1 + rng.below(3), rng.next()),
                4 | 5 => Variation::Until(rng.next()),
                6 => Variation::Other(rng.next()),
                7 => Variation::Rename,
                8 => Variation::Drain,
                _ => Variation::Repeat(1 + rng.geometric(2).min(20)),
            };
            if let Some(place) = variations.get_mut(at) {
                *place = variation;
            }
        }
        variations
    }
}

/// Follows a script, and then draws a tail.
struct VariationChooser<'a> {
    script: &'a Script,
    variations: &'a [Variation],
    fitter: Fitter,
    tail: TailChooser,
    has_ended: bool,
}

impl Chooser for VariationChooser<'_> {
    fn next(&mut self, run: &dyn Run) -> Option<Choice> {
        if !self.has_ended {
            if let Some(choice) = self.fitter.next_with(self.script, self.variations, run.enabled()) {
                return Some(choice);
            }
            self.has_ended = true;
        }
        self.tail.next(run)
    }
}
