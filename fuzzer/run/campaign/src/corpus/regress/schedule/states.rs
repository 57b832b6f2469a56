//! The states that a guard passes through. Its last comments record them, so that a repair has something to
//! reach.

use misrule_engine::{Execution, IfDisabled, Mode, Watcher, execute};
use misrule_files::resolve::{self, ModelLenses::Preferred};
use misrule_files::schedules::{Loaded, noted};
use misrule_models::{has_model_lens, stable_hash};
use misrule_search::{SIGNALS, STRATEGIES};
use misrule_world::{Choice, Comment, CommentPlace, Report, Run, ScheduleFile, Setup, Watch};
use std::collections::BTreeSet;

const STATES: &str = "states";
/// The name of a pseudo-lens, whose states are the values of the fields in the nodes' views.
const VIEWS: &str = "views";
const PER_LINE: usize = 12;

/// What is wrong with a guard whose states are not [reached](are_reached).
pub(super) const MISSED: &str = "passes, but misses recorded states";

/// Short hashes of states, and the lens that tells them apart.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct States {
    lens: String,
    pub(super) hashes: BTreeSet<u32>,
}

impl States {
    /// Removes the record from a file, and returns it.
    pub(super) fn take(file: &mut ScheduleFile) -> Option<Self> {
        let mut states: Option<Self> = None;
        file.comments.retain(|comment| {
            let Some(line) = Self::parse(&comment.text) else { return true };
            states.get_or_insert_with(|| line.clone()).hashes.extend(line.hashes);
            false
        });
        states
    }

    fn parse(comment: &str) -> Option<Self> {
        let mut words = noted(comment, STATES)?;
        let lens = words.next()?.to_owned();
        let hash = |word: &str| u32::from_str_radix(word, 16).ok().filter(|_| word.len() == 8);
        let hashes: BTreeSet<u32> = words.map(hash).collect::<Option<_>>()?;
        (!hashes.is_empty()).then_some(Self { lens, hashes })
    }

    /// Whether these choices reach all the states, or this build lacks their lens.
    pub(super) fn are_reached(&self, loaded: &Loaded<'_>, choices: &[Choice]) -> bool {
        Recorder::of(loaded, self)
            .is_none_or(|mut recorder| recorder.states(choices).hashes.is_superset(&self.hashes))
    }

    /// Adds the record to the end of a file.
    pub(super) fn put(&self, file: &mut ScheduleFile) {
        let after = file.schedule.choices.len() + usize::from(file.schedule.tail.is_some());
        let words: Vec<String> = self.hashes.iter().map(|hash| format!("{hash:08x}")).collect();
        let lines =
            words.chunks(PER_LINE).map(|words| format!("# {STATES} {} {}", self.lens, words.join(" ")));
        file.comments.extend(lines.map(|text| Comment { after, place: CommentPlace::OwnLine, text }));
    }
}

/// Executes choices, and collects the states that they pass through.
pub(super) struct Recorder {
    lens: String,
    run: Box<dyn Run>,
    mode: Mode,
}

impl Recorder {
    /// A recorder with the lens of `states`, if this build has that lens.
    pub(super) fn of(loaded: &Loaded<'_>, states: &States) -> Option<Self> {
        let lens = Some(states.lens.as_str()).filter(|lens| *lens != VIEWS);
        Self::new(loaded, lens.map_or(Some(Vec::new()), |lens| lenses(loaded, Some(lens)))?)
    }

    /// A recorder with the default search's lens of states, or else with the nodes' views. `None` for
    /// processes: their only visible state is their messages, so renaming a message would invalidate the
    /// record.
    pub(super) fn usual(loaded: &Loaded<'_>) -> Option<Self> {
        let mut lenses = lenses(loaded, None).filter(|_| !loaded.target.capabilities().starts_programs)?;
        lenses.retain(|lens| SIGNALS.iter().all(|(signal, _)| signal != lens));
        Self::new(loaded, lenses)
    }

    fn new(loaded: &Loaded<'_>, lenses: Vec<String>) -> Option<Self> {
        let lens = lenses.first().map_or(VIEWS, String::as_str).to_owned();
        let watch = Watch {
            keys: !lenses.is_empty(),
            model: has_model_lens(&lenses),
            trace: lenses.is_empty(),
            conformance: false,
        };
        let run = misrule_search::open(loaded.target, &Setup { lenses, ..loaded.setup.clone() }).ok()?;
        Some(Self {
            lens,
            run,
            mode: Mode { seed: loaded.file.header.seed, watch, if_disabled: IfDisabled::Skip },
        })
    }

    /// The states of these choices, without those of a recovery.
    pub(super) fn states(&mut self, choices: &[Choice]) -> States {
        let choices =
            choices.split(|choice| matches!(choice, Choice::Recover { .. })).next().unwrap_or_default();
        let mut states = States { lens: self.lens.clone(), hashes: BTreeSet::new() };
        let run = &mut *self.run;
        execute(
            run,
            self.mode,
            choices,
            None,
            &mut states,
            &mut Report::default(),
            &mut Execution::default(),
        );
        states
    }
}

fn lenses(loaded: &Loaded<'_>, named: Option<&str>) -> Option<Vec<String>> {
    resolve::lenses(loaded.target, &loaded.setup.settings, named, STRATEGIES[0].name, Preferred).ok()
}

impl Watcher for States {
    fn on_step(&mut self, step: u32, _: &dyn Run, report: &Report) {
        let mut keys: Vec<_> = report.keys.iter().map(|key| (key.facet, key.code)).collect();
        keys.sort_unstable();
        self.hashes.extend((!keys.is_empty()).then(|| stable_hash(&keys) as u32));
        for told in report.trace.iter().filter(|_| step > 0) {
            self.hashes
                .extend(told.changes.iter().map(|it| stable_hash(&(told.node, &it.field, &it.after)) as u32));
        }
    }
}

/// The note on a guard that has neither states nor a trace hash of this machine.
pub(super) const UNRECORDED: &str = "its steps fit and pass, but it is from an earlier release and \
    records no states, so put its bug back once to see that it still fails";

pub(super) fn are_recorded(loaded: &Loaded<'_>) -> bool {
    States::take(&mut loaded.file.clone()).is_some()
}

/// Whether these choices reach the states that a guard records, as far as this build can tell.
pub(super) fn are_reached(loaded: &Loaded<'_>, choices: &[Choice]) -> bool {
    States::take(&mut loaded.file.clone()).is_none_or(|record| record.are_reached(loaded, choices))
}

/// Makes a guard record the states of these choices. Returns whether there are any.
pub(super) fn record_states(loaded: &mut Loaded<'_>, choices: &[Choice]) -> bool {
    States::take(&mut loaded.file);
    let states = Recorder::usual(loaded)
        .map(|mut recorder| recorder.states(choices))
        .filter(|states| !states.hashes.is_empty());
    states.map(|states| states.put(&mut loaded.file)).is_some()
}
