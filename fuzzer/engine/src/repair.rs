//! Searches near a schedule of another build for one that does the same on this build.
//!
//! A candidate is the schedule as a [`Fitter`] follows it, with a few whims. The search climbs: it keeps the whims that get no
//! fewer of the wanted things, and starts afresh now and then.

use crate::draw::Drawer;
use crate::execute::{Chooser, Execution, Misfit, Mode, Unwatched, execute};
use crate::fit::{Fitter, Script, Whim};
use misrule_world::{Choice, FaultProfile, Report, Rng, Run, Watch};

/// The search starts afresh after this many candidates without a gain.
const PATIENCE: u32 = 400;
/// Random steps without faults that may follow the script.
const TAILS: [u32; 4] = [0, 8, 32, 128];

/// An execution near the schedule.
pub struct Candidate<'a> {
    /// What happened.
    pub execution: &'a Execution,
    /// How many choices of the script it executed in some form.
    pub followed: usize,
    /// Whether the script's last choice is among them.
    pub has_ended: bool,
}

/// What a candidate is worth.
pub enum Worth {
    /// It is a repair, or the search is to end.
    Enough,
    /// It has this many of the things that a repair needs.
    Part(usize),
}

/// What to repair.
#[derive(Clone, Copy)]
pub struct Drifted<'a> {
    /// The choices.
    pub script: &'a Script,
    /// The recovery that ends them, if one does.
    pub recovery: Option<Choice>,
    /// The seed of the target's own draws.
    pub seed: u64,
    /// What executions compute.
    pub watch: Watch,
    /// Whether candidates may go on after the script.
    pub has_tails: bool,
}

/// Executes candidates until `judge` has enough. The first has no whims. The same answers give the same candidates.
pub fn search_near(run: &mut dyn Run, drifted: Drifted<'_>, judge: &mut dyn FnMut(Candidate<'_>) -> Worth) {
    let Drifted { script, recovery, seed, watch, has_tails } = drifted;
    let length = script.choices().len();
    let (mut rng, mut report, mut execution) = (Rng::new(seed), Report::default(), Execution::default());
    let (mut best, mut whims) = (Best::new(length), vec![Whim::None; length]);
    let mut tail = 0;
    loop {
        let drawn = (Drawer::new(FaultProfile::None), Rng::new(rng.next()));
        let mut chooser =
            Whimsical { script, whims: &whims, fitter: Fitter::default(), drawn, tail, has_ended: false };
        let mode = Mode { seed, watch, misfit: Misfit::Skip };
        execute(
            run,
            mode,
            recovery.as_slice(),
            Some(&mut chooser),
            &mut Unwatched,
            &mut report,
            &mut execution,
        );
        let mut fitter = chooser.fitter;
        fitter.look(run.enabled());
        let (followed, reached) = fitter.progress();
        let Worth::Part(part) =
            judge(Candidate { execution: &execution, followed, has_ended: reached == length })
        else {
            return;
        };
        best.offer(&whims, (part, followed), fitter.first_misfit());
        whims = best.varied(&mut rng);
        tail = if has_tails { TAILS[rng.below(TAILS.len() as u32) as usize] } else { 0 };
    }
}

/// The whims that the search climbs from.
struct Best {
    whims: Vec<Whim>,
    score: (usize, usize),
    first_misfit: Option<usize>,
    /// Candidates since the last gain.
    stale: u32,
}

impl Best {
    fn new(length: usize) -> Self {
        Self { whims: vec![Whim::None; length], score: (0, 0), first_misfit: None, stale: 0 }
    }

    fn offer(&mut self, whims: &[Whim], score: (usize, usize), first_misfit: Option<usize>) {
        let count = |whims: &[Whim]| whims.iter().filter(|whim| **whim != Whim::None).count();
        self.stale = if score > self.score { 0 } else { self.stale + 1 };
        if score > self.score || score == self.score && count(whims) <= count(&self.whims) + 1 {
            (self.whims, self.score, self.first_misfit) = (whims.to_vec(), score, first_misfit);
        }
        if self.stale > PATIENCE {
            *self = Self::new(whims.len());
        }
    }

    /// The whims with up to three changes, half of them around the first choice that did not fit.
    fn varied(&self, rng: &mut Rng) -> Vec<Whim> {
        let mut whims = self.whims.clone();
        for _ in 0..=rng.below(3) {
            let at = match self.first_misfit {
                Some(at) if rng.chance(1, 2) => (at + 2).saturating_sub(rng.geometric(3) as usize),
                _ => rng.below(whims.len() as u32) as usize,
            };
            let whim = match rng.below(8) {
                0 | 1 => Whim::None,
                2 => Whim::Skip,
                3 => Whim::Insert(1 + rng.below(3), rng.next()),
                4 | 5 => Whim::Until(rng.next()),
                6 => Whim::Other(rng.next()),
                _ => Whim::Repeat(1 + rng.geometric(2).min(20)),
            };
            whims.get_mut(at).into_iter().for_each(|place| *place = whim);
        }
        whims
    }
}

/// Follows a script, and then draws a tail.
struct Whimsical<'a> {
    script: &'a Script,
    whims: &'a [Whim],
    fitter: Fitter,
    drawn: (Drawer, Rng),
    tail: u32,
    has_ended: bool,
}

impl Chooser for Whimsical<'_> {
    fn next(&mut self, run: &dyn Run) -> Option<Choice> {
        let (enabled, (drawer, rng)) = (run.enabled(), &mut self.drawn);
        if !self.has_ended {
            if let Some(choice) = self.fitter.next_with(self.script, self.whims, enabled) {
                return Some(choice);
            }
            self.has_ended = true;
            drawer.reset(enabled, rng);
        }
        self.tail = self.tail.checked_sub(1)?;
        drawer.pick(enabled, rng)
    }
}
