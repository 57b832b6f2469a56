//! Executes each file of a coverage corpus, and tells what they reach and what they no longer reach.

use super::file::{self, Writer};
use super::seeds;
use crate::pool::{FileJob, Limits, Outcome, run_file_jobs};
use crate::spec::{self, Spec};
use crate::upgrade::add_former_settings;
use crate::{commands, folder, goals, resolve, schedules, shown};
use misrule_host::exit::Error;
use misrule_host::session::Session;
use misrule_search::{GOALS, Point, STRATEGIES, concerns_goal};
use misrule_world::observe::spec_lens_name;
use misrule_world::{Contract, Expectation, FaultProfile, Run, Settings, Setup, Target, Vocabulary};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::path::{Path, PathBuf};

/// What files must share for their coverage to be compared.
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
}

/// What one file reaches.
pub(super) struct Member {
    pub(super) path: PathBuf,
    /// Points by their positions in [`Reach::points`], each after its step.
    pub(super) reached: Vec<(u32, u32)>,
    pub(super) measured: Measured,
}

/// A recorded point that no file reaches any more.
#[derive(Clone, Debug)]
pub struct Loss {
    /// Its lens.
    pub lens: String,
    /// A file that reached it, and the line of that step.
    pub file: PathBuf,
    /// The line.
    pub line: usize,
    /// Its name, if it is a goal.
    pub goal: Option<&'static str>,
}

/// What the files of one group reach.
pub struct Reach {
    /// The group.
    pub group: Group,
    /// Each lens, with how many points the files reach, and how many they record.
    pub lenses: Vec<(String, usize, usize)>,
    /// The goals that they reach, and the others.
    pub goals: (Vec<&'static str>, Vec<&'static str>),
    /// What they record and do not reach.
    pub lost: Vec<Loss>,
    /// How many files there are, and how many of them were repaired or cut.
    pub files: (usize, usize),
    /// Their steps.
    pub steps: u64,
    pub(super) points: Vec<Point>,
    pub(super) members: Vec<Member>,
    pub(super) how: Measure,
}

/// What a coverage corpus reaches on this build.
#[derive(Default)]
pub struct Survey {
    /// By group.
    pub reaches: Vec<Reach>,
    /// Why files are not used, one line for each.
    pub unused: Vec<String>,
    /// The files that fail, one line for each.
    pub failing: Vec<String>,
    /// Lenses that files name and this build lacks, one line for each.
    pub notes: Vec<String>,
}

impl Survey {
    /// Executes all files below `directory`. `lens` replaces the lenses that they name. Ctrl-C leaves it incomplete.
    pub fn of(
        session: &mut Session<'_>,
        directory: &Path,
        lens: Option<&str>,
        limits: Limits,
    ) -> Result<Self, Error> {
        let paths = file::list(session, directory)?;
        if paths.is_empty() {
            let text = "no schedule there; `fuzz --corpus DIR` makes a coverage corpus";
            return Err(Error::Input(format!("{}: {text}", directory.display())));
        }
        let (mut survey, mut groups) =
            (Self::default(), BTreeMap::<Group, (Vec<PathBuf>, BTreeSet<String>)>::new());
        for path in paths {
            match group_of(session, &path) {
                Ok((group, lenses)) => {
                    let (paths, all) = groups.entry(group).or_default();
                    paths.push(path);
                    all.extend(lenses);
                }
                Err(error) => survey.unused.push(error.to_string()),
            }
        }
        for (group, (paths, lenses)) in groups {
            let named = lens.map(str::to_owned).or_else(|| survey.usable(session, &group, &paths[0], lenses));
            match Measure::new(session, group, &paths[0], named.as_deref()) {
                Ok(how) => survey.add(session, how, &paths, limits)?,
                Err(error @ Error::Usage(_)) if lens.is_some() => return Err(error),
                Err(error) => {
                    survey.unused.extend(paths.iter().map(|path| format!("{}: {error}", path.display())));
                }
            }
        }
        Ok(survey)
    }

    /// Those of these lenses that this build has, joined by commas.
    fn usable(
        &mut self,
        session: &Session<'_>,
        group: &Group,
        path: &Path,
        lenses: BTreeSet<String>,
    ) -> Option<String> {
        let is_gone = |lens: &String| {
            matches!(Measure::new(session, group.clone(), path, Some(lens)), Err(Error::Usage(_)))
        };
        let (gone, usable): (Vec<_>, Vec<_>) = lenses.into_iter().partition(is_gone);
        self.notes.extend(
            gone.iter()
                .map(|lens| format!("`{}` has no lens `{lens}` now: its points are lost", group.target)),
        );
        (!usable.is_empty()).then(|| usable.join(","))
    }

    fn add(
        &mut self,
        session: &mut Session<'_>,
        how: Measure,
        paths: &[PathBuf],
        limits: Limits,
    ) -> Result<(), Error> {
        let target = session.target(&how.group.target)?;
        commands::announce_of(session, target, &how.group.settings, &paths[0])?;
        let (mut numbers, mut members) = (BTreeMap::new(), BTreeMap::new());
        let job = |at: usize| how.of(&paths[at], None);
        run_file_jobs(session, limits, &vec![target.processes; paths.len()], &job, &mut |at, outcome, _| {
            let path = &paths[at];
            match outcome {
                Ok(Outcome::Measured(Ok(mut measured))) => {
                    let mut number = |point| {
                        let next = numbers.len() as u32;
                        *numbers.entry(point).or_insert(next)
                    };
                    let reached = std::mem::take(&mut measured.reached);
                    let reached = reached.into_iter().map(|(step, point)| (step, number(point))).collect();
                    members.insert(at, Member { path: path.clone(), reached, measured });
                }
                Ok(Outcome::Measured(Err(problem))) => self.unused.push(problem),
                Ok(Outcome::Tested(_)) => {
                    return Err(Error::Internal("a measurement has no result".to_owned()));
                }
                Err(death) => self.failing.push(format!("{} fails: {}", path.display(), death.message)),
            }
            Ok(())
        })?;
        let members: Vec<Member> = members.into_values().collect();
        for Member { path, measured, .. } in members.iter().filter(|member| !member.measured.is_test) {
            self.failing
                .extend(measured.failure.iter().map(|why| format!("{} fails: {why}", path.display())));
        }
        self.unused.sort();
        self.reaches.push(Reach::new(target, how, &numbers, members));
        Ok(())
    }
}

impl Reach {
    fn new(target: &Target, how: Measure, numbers: &BTreeMap<Point, u32>, members: Vec<Member>) -> Self {
        let mut recorded = BTreeMap::new();
        for member in &members {
            for (point, line) in &member.measured.recorded {
                recorded.entry(*point).or_insert((&member.path, *line));
            }
        }
        let lens_of = |point: &Point| &how.lenses[usize::from(point.facet.0)];
        let is_goal = |point: &Point, name| {
            lens_of(point) == GOALS && point.facet.1 == 0 && concerns_goal((*point).into(), name)
        };
        let names =
            if how.lenses.iter().any(|lens| lens == GOALS) { goals::names(target) } else { Vec::new() };
        let loss = |(point, (file, line)): (&Point, &(&PathBuf, usize))| Loss {
            lens: lens_of(point).clone(),
            file: (*file).clone(),
            line: *line,
            goal: names.iter().copied().find(|name| is_goal(point, name)),
        };
        let counts = |lens: &String| {
            let is_of = |point: &&Point| lens_of(point) == lens;
            (lens.clone(), numbers.keys().filter(is_of).count(), recorded.keys().filter(is_of).count())
        };
        let mut points: Vec<Point> = numbers.keys().copied().collect();
        points.sort_by_key(|point| numbers[point]);
        Self {
            group: how.group.clone(),
            lenses: how.lenses.iter().map(counts).collect(),
            goals: names.iter().partition(|name| points.iter().any(|point| is_goal(point, name))),
            lost: recorded.iter().filter(|(point, _)| !numbers.contains_key(point)).map(loss).collect(),
            files: (members.len(), members.iter().filter(|member| member.measured.is_repaired).count()),
            steps: members.iter().map(|member| u64::from(member.measured.steps)).sum(),
            points,
            members,
            how,
        }
    }
}

/// The group of a file on this build, and the lenses that it names. A setting that is gone is left out.
fn group_of(session: &Session<'_>, path: &Path) -> Result<(Group, Vec<String>), Error> {
    let bytes = folder::read(session, path)?;
    let (mut header, body) = file::header(path, &bytes)?;
    let line = body.header_lines().target;
    let target = session.target(&header.target);
    let target = target.map_err(|error| Error::Input(format!("{}:{line}:8: {error}", path.display())))?;
    add_former_settings(target, &mut header);
    resolve::drop_unknown(target, &mut header.settings);
    let settings = Settings::resolve(&target.settings, &header.settings).unwrap_or_default();
    let contract =
        Contract::default().overridden(&header.contract).map_or(header.contract, |it| it.to_string());
    let lenses: Vec<String> = file::lenses(&String::from_utf8_lossy(&bytes)).map(str::to_owned).collect();
    let has_views = lenses.iter().any(|lens| spec_lens_name(lens).is_some());
    let spec = body.spec().filter(|_| has_views).map(|(lines, _)| lines.module.clone());
    Ok((
        Group { target: header.target, settings: resolve::stated(target, &settings), contract, spec },
        lenses,
    ))
}

/// How to execute the files of a group.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Measure {
    group: Group,
    lenses: Vec<String>,
    spec: Option<Spec>,
}

/// What the execution of a file has shown.
#[derive(Serialize, Deserialize)]
pub(crate) struct Measured {
    reached: Vec<(u32, Point)>,
    /// The points that its comments record, each with its line.
    pub(super) recorded: Vec<(Point, usize)>,
    pub(super) steps: u32,
    pub(super) is_repaired: bool,
    /// Whether it is a regression test.
    pub(super) is_test: bool,
    /// Whether it has comments of its user.
    pub(super) has_notes: bool,
    pub(super) failure: Option<String>,
    /// The file for the points that were asked for, if it reaches all of them.
    pub(super) text: Option<String>,
}

/// The world that a worker has opened last.
pub(crate) struct Opened {
    group: Group,
    setup: Setup,
    run: Box<dyn Run>,
    vocabulary: Vocabulary,
}

impl Measure {
    /// `path` is one of the group's files.
    fn new(session: &Session<'_>, group: Group, path: &Path, lens: Option<&str>) -> Result<Self, Error> {
        let target = session.target(&group.target)?;
        let spec = match group.spec {
            Some(_) => schedules::spec_of(session, path, &folder::read(session, path)?)?,
            None => None,
        };
        let lenses = lens.iter().flat_map(|names| names.split(',')).map(str::to_owned).collect();
        let mut how = Self { group, lenses, spec };
        let settings = resolve::settings(target, &how.group.settings)?;
        how.lenses = resolve::lenses(&how.attached(target)?, &settings, lens, STRATEGIES[0].name, true)?;
        how.open(target).map(|_| how)
    }

    fn attached(&self, target: &Target) -> Result<Target, Error> {
        let views = self.lenses.iter().filter_map(|lens| spec_lens_name(lens)).map(str::to_owned);
        spec::attached(target, self.spec.as_ref(), &views.collect::<Vec<_>>())
    }

    fn open(&self, target: &Target) -> Result<Opened, Error> {
        let settings = resolve::settings(target, &self.group.settings)?;
        let contract = resolve::contract(Contract::default(), Some(&self.group.contract))?;
        let setup = Setup { settings, contract, lenses: self.lenses.clone() };
        let run = misrule_search::open(&self.attached(target)?, &setup)
            .map_err(|error| Error::Input(error.to_string()))?;
        Ok(Opened { group: self.group.clone(), vocabulary: run.about().vocabulary.clone(), setup, run })
    }

    /// The job to execute a file, and to make its text for `keep`.
    pub(super) fn of(&self, file: &Path, keep: Option<BTreeSet<Point>>) -> FileJob {
        FileJob::Measure { how: self.clone(), file: OsString::from(file), keep }
    }

    /// Does that job.
    pub(crate) fn run(
        &self,
        session: &Session<'_>,
        path: &Path,
        keep: Option<&BTreeSet<Point>>,
        opened: &mut Option<Opened>,
        alive: &mut dyn FnMut(),
    ) -> Result<Measured, Error> {
        let target = session.target(&self.group.target)?;
        let Opened { setup, run, vocabulary, .. } = match opened.take().filter(|it| it.group == self.group) {
            Some(same) => opened.insert(same),
            None => opened.insert(self.open(target)?),
        };
        let (seed, file) = seeds::read(session, path, target, vocabulary, FaultProfile::Swarm)?;
        let (mut find, execution) = seed.measure(&mut **run, setup, alive);
        let evaluated = execution
            .violation
            .iter()
            .try_for_each(|violation| spec::evaluated(self.spec.as_ref(), violation));
        evaluated.map_err(|error| Error::Input(format!("{}: {error}", path.display())))?;
        let line =
            |step: u32| step.checked_sub(1).and_then(|at| file.lines.get(at as usize)).copied().unwrap_or(1);
        let reached = find.points.clone();
        let text =
            keep.filter(|keep| find.retain(|point| keep.contains(&point)) && find.points.len() == keep.len());
        Ok(Measured {
            reached,
            recorded: file::points(&file, &self.lenses)
                .into_iter()
                .map(|(step, point)| (point, line(step)))
                .collect(),
            steps: execution.steps(),
            is_repaired: execution.violation.is_none() && execution.choices != file.schedule.choices,
            has_notes: file::has_notes(&file),
            is_test: file.header.expect != Expectation::None,
            failure: execution
                .violation
                .as_ref()
                .map(|it| format!("{}: {}", it.property, shown::headline(it))),
            text: text.map(|_| Writer { target, setup, spec: self.spec.as_ref(), vocabulary }.text(&find)),
        })
    }
}
