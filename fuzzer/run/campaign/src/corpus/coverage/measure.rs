//! Executes one file of a coverage corpus, and measures its coverage.

use super::file::{self, Writer};
use super::liveness::Liveness;
use super::seeds;
use crate::corpus::CorpusFile;
use misrule_engine::Axis;
use misrule_files::resolve::ModelLenses::Preferred;
use misrule_files::spec::{self, Spec};
use misrule_files::{folder, resolve, schedules, shown};
use misrule_host::exit::Error;
use misrule_host::session::Session;
use misrule_search::{Point, STRATEGIES};
use misrule_world::observe::spec_lens_name;
use misrule_world::text::choice_line;
use misrule_world::{
    Contract, Expectation, FaultProfile, Run, SettingKind, Setup, Target, Violation, Vocabulary,
};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::ffi::OsString;
use std::iter::once;
use std::path::Path;
use xxhash_rust::xxh3::xxh3_64_with_seed;

/// The target and setup that files must share for their coverage to be comparable.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Group {
    /// The target.
    pub target: String,
    /// The settings that are not at their defaults.
    pub settings: Vec<(String, String)>,
    /// The contract.
    pub contract: String,
    /// The specification whose views are among the lenses.
    pub spec: Option<String>,
    /// The settings that their campaign varied. Files differ in those, so the group has their defaults.
    pub varied: Vec<String>,
}

/// The group of a file on this build, and the lenses that it names.
pub(crate) fn group_of(session: &Session<'_>, path: &Path) -> Result<(Group, Vec<String>), Error> {
    let (mut group, lenses) = exact_group_of(session, path)?;
    group.settings.retain(|(name, _)| !group.varied.contains(name));
    if group.varied.iter().any(|name| name == Axis::CONTRACT) {
        group.contract = session.target(&group.target)?.contract.to_string();
    }
    Ok((group, lenses))
}

/// Like [`group_of`], but keeps the file's own values of the varied settings.
fn exact_group_of(session: &Session<'_>, path: &Path) -> Result<(Group, Vec<String>), Error> {
    let source = CorpusFile::read(session, path)?;
    let (stored, target) = schedules::stored(&source.name, &source.bytes, |name| session.target(name))?;
    let (header, body) = (stored.header.clone(), stored.body());
    let settings = file::settings(target, &header);
    let contract =
        Contract::default().overridden(&header.contract).map_or(header.contract, |it| it.to_string());
    let text = stored.text();
    // A text setting may be a command. The user is shown only the group's commands, so a `# varied` comment
    // must not remove one from the group.
    let is_text =
        |name: &&str| target.settings.iter().any(|it| it.name == *name && it.kind == SettingKind::Text);
    let varied = file::varied(target, text).filter(|name| !is_text(name)).map(str::to_owned).collect();
    let lenses: Vec<String> = file::lenses(text).map(str::to_owned).collect();
    let has_views = lenses.iter().any(|lens| spec_lens_name(lens).is_some());
    let spec = body.spec().filter(|_| has_views).map(|(lines, _)| lines.module.clone());
    Ok((
        Group { target: header.target, settings: resolve::stated(target, &settings), contract, spec, varied },
        lenses,
    ))
}

/// How to execute the files of a group.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Measure {
    pub(crate) group: Group,
    pub(crate) lenses: Vec<String>,
    spec: Option<Spec>,
}

/// The result of executing a file.
#[derive(Serialize, Deserialize)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts, each read alone")]
pub(crate) struct Measured {
    /// The coverage that it reaches, as pairs of step and point.
    pub(crate) reached: Vec<(u32, Point)>,
    /// The points that its comments record, each with its line.
    pub(crate) recorded: Vec<(Point, usize)>,
    pub(crate) steps: u32,
    /// For the start and each step, a hash of the execution up to there.
    pub(crate) prefixes: Vec<u64>,
    pub(crate) is_repaired: bool,
    /// Whether it has digests, and whether it needs new ones for this build.
    pub(crate) has_digests: bool,
    pub(crate) needs_digests: bool,
    /// Whether its header records a failure.
    pub(crate) expects_failure: bool,
    /// Whether the user has written, renamed or edited it.
    pub(crate) is_handmade: bool,
    pub(crate) failure: Option<String>,
    /// Whether the liveness phase after it was inconclusive.
    pub(crate) is_inconclusive: bool,
    /// The text of a file that records only the points to keep, if the execution reaches all of them.
    pub(crate) text: Option<String>,
}

/// The world that a worker has opened last.
pub(crate) struct Opened {
    group: Group,
    setup: Setup,
    run: Box<dyn Run>,
    vocabulary: Vocabulary,
}

/// The execution of one file by a worker.
#[derive(Serialize, Deserialize)]
pub(crate) struct MeasureJob {
    how: Measure,
    file: OsString,
    keep: Option<BTreeSet<Point>>,
}

impl MeasureJob {
    /// The inner error says why the file cannot be used.
    pub(crate) fn run(
        self,
        session: &Session<'_>,
        opened: &mut Option<Opened>,
        alive: &mut dyn FnMut(),
    ) -> Result<Result<Measured, String>, Error> {
        let path = Path::new(&self.file);
        misrule_host::project::find_scripts_near(session, path);
        match self.how.run(session, path, self.keep.as_ref(), opened, alive) {
            Err(error @ Error::Write(_)) => Err(error),
            measured => Ok(measured.map_err(|error| error.to_string())),
        }
    }
}

impl Measure {
    /// The job to execute a file, and to make its text for `keep`.
    pub(super) fn job(&self, file: &Path, keep: Option<BTreeSet<Point>>) -> MeasureJob {
        MeasureJob { how: self.clone(), file: file.into(), keep }
    }

    /// `path` is one of the group's files.
    pub(crate) fn new(
        session: &Session<'_>,
        group: Group,
        path: &Path,
        lens: Option<&str>,
    ) -> Result<Self, Error> {
        let target = session.target(&group.target)?;
        let spec = match group.spec {
            Some(_) => schedules::spec_of(session, path, &folder::read(session, path)?)?,
            None => None,
        };
        let lenses = lens.iter().flat_map(|names| names.split(',')).map(str::to_owned).collect();
        let mut how = Self { group, lenses, spec };
        let own = how.own(session, path)?;
        let settings = resolve::settings(target, &own.settings)?;
        how.lenses = resolve::lenses(&how.attached(target)?, &settings, lens, STRATEGIES[0].name, Preferred)?;
        how.open(target, own).map(|_| how)
    }

    /// The group, with this file's own values of the varied settings.
    fn own(&self, session: &Session<'_>, path: &Path) -> Result<Group, Error> {
        if self.group.varied.is_empty() {
            Ok(self.group.clone())
        } else {
            Ok(exact_group_of(session, path)?.0)
        }
    }

    fn attached(&self, target: &Target) -> Result<Target, Error> {
        let views = self.lenses.iter().filter_map(|lens| spec_lens_name(lens)).map(str::to_owned);
        spec::attached(target, self.spec.as_ref(), &views.collect::<Vec<_>>())
    }

    fn open(&self, target: &Target, group: Group) -> Result<Opened, Error> {
        let settings = resolve::settings(target, &group.settings)?;
        let contract = resolve::contract(Contract::default(), Some(&group.contract))?;
        let setup = Setup { settings, contract, lenses: self.lenses.clone() };
        let run = misrule_search::open(&self.attached(target)?, &setup)
            .map_err(|error| Error::Input(error.to_string()))?;
        Ok(Opened { group, vocabulary: run.vocabulary().clone(), setup, run })
    }

    /// Executes a file. With `keep`, also makes a new text that records only those points. `opened` caches
    /// the world between calls.
    fn run(
        &self,
        session: &Session<'_>,
        path: &Path,
        keep: Option<&BTreeSet<Point>>,
        opened: &mut Option<Opened>,
        alive: &mut dyn FnMut(),
    ) -> Result<Measured, Error> {
        let target = session.target(&self.group.target)?;
        let own = self.own(session, path)?;
        let Opened { group, setup, run, vocabulary } = match opened.take().filter(|it| it.group == own) {
            Some(same) => opened.insert(same),
            None => opened.insert(self.open(target, own)?),
        };
        let source = CorpusFile::read(session, path)?;
        let (seed, file) = seeds::read(&source, target, vocabulary, FaultProfile::Swarm)?;
        let (mut find, execution) = seed.measure(&mut **run, setup, alive);
        let evaluated = execution
            .violation
            .iter()
            .try_for_each(|violation| spec::evaluated(self.spec.as_ref(), violation));
        let in_file = |error| match error {
            Error::Write(_) => error,
            _ => Error::Input(format!("{}: {error}", path.display())),
        };
        evaluated.map_err(in_file)?;
        let is_test = file.header.expect != Expectation::None;
        let describe = |it: &Violation| format!("{}: {}", it.property, shown::headline(it));
        let mut failure = execution.violation.as_ref().map(describe);
        let mut is_inconclusive = false;
        // With `keep`, an earlier call has checked the file.
        if failure.is_none() && keep.is_none() && !is_test {
            let spec = self.spec.as_ref();
            match Liveness::after(&mut **run, seed.draws, &execution.choices, spec, alive).map_err(in_file)? {
                Liveness::Holds => {}
                Liveness::Inconclusive => is_inconclusive = true,
                Liveness::Fails { violation, advice } => {
                    failure = Some(format!("{}. {advice}", describe(&violation)));
                }
            }
        }
        let line =
            |step: u32| step.checked_sub(1).and_then(|at| file.lines.get(at as usize)).copied().unwrap_or(1);
        let reached = find.points.clone();
        // Each process numbers open message kinds in its own order, so only the words of a choice compare.
        let hash = |hash: &mut u64, words: String| {
            *hash = xxh3_64_with_seed(words.as_bytes(), *hash);
            Some(*hash)
        };
        let lines = execution.choices.iter().map(|choice| choice_line(run.vocabulary(), *choice));
        let prefixes = once(format!("{group:?}")).chain(lines).scan(seed.draws, hash).collect();
        let digests = file::digests(&file);
        let needs_digests = target.capabilities().replays_exactly && digests != find.digests;
        let text =
            keep.filter(|keep| find.retain(|point| keep.contains(&point)) && find.points.len() == keep.len());
        Ok(Measured {
            reached,
            recorded: file::points(&file, &self.lenses)
                .into_iter()
                .map(|(step, point)| (point, line(step)))
                .collect(),
            steps: execution.steps(),
            prefixes,
            is_repaired: execution.violation.is_none() && execution.choices != file.schedule.choices,
            has_digests: file::had_digests(&file),
            needs_digests,
            is_handmade: !file::is_untouched(path, &source.text()),
            expects_failure: matches!(file.header.expect, Expectation::Fail { .. }),
            failure,
            is_inconclusive,
            text: text.map(|_| {
                Writer { target, setup, spec: self.spec.as_ref(), vocabulary, varied: &self.group.varied }
                    .text(&find)
            }),
        })
    }
}
