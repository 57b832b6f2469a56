//! Measures a whole coverage corpus: the points that its files reach, and the recorded points that they no
//! longer reach.

mod cover;
mod minimize;

pub use minimize::{Minimized, Size, check_losses, lock, minimize};

use super::measure::{Group, Measure, MeasureJob, Measured, group_of};
use super::{Liveness, file};
use crate::corpus::job::Job;
use crate::goals;
use crate::options::Limits;
use misrule_files::commands;
use misrule_host::exit::Error;
use misrule_host::session::Session;
use misrule_search::{GOALS, Point, concerns_goal};
use misrule_world::Target;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

/// The coverage of one file.
struct FileCoverage {
    path: PathBuf,
    /// Pairs of a step and an index into [`GroupCoverage::points`].
    reached: Vec<(u32, u32)>,
    measured: Measured,
}

/// A recorded point that no file reaches any more.
#[derive(Clone, Debug)]
pub struct LostPoint {
    /// Its lens.
    pub lens: String,
    /// A file that records the point.
    pub file: PathBuf,
    /// The line of the step that reached the point.
    pub line: usize,
    /// Its name, if it is a goal.
    pub goal: Option<&'static str>,
}

/// The coverage of the files of one group.
pub struct GroupCoverage {
    /// The group.
    pub group: Group,
    /// Each lens, with how many points the files reach, and how many they record.
    pub lenses: Vec<(String, usize, usize)>,
    /// The goals that they reach, and the others.
    pub goals: (Vec<&'static str>, Vec<&'static str>),
    /// The points that the files record but no longer reach.
    pub lost: Vec<LostPoint>,
    /// How many files there are, and how many of them were repaired or cut.
    pub files: (usize, usize),
    /// Their steps.
    pub steps: u64,
    points: Vec<Point>,
    members: Vec<FileCoverage>,
    how: Measure,
}

/// The coverage of a corpus on this build.
#[derive(Default)]
pub struct CorpusCoverage {
    /// The coverage of each group.
    pub groups: Vec<GroupCoverage>,
    /// Why files are not used, one line for each.
    pub unused: Vec<String>,
    /// The files that fail, one line for each.
    pub failing: Vec<String>,
    /// The files whose liveness phase was inconclusive, one line for each.
    pub inconclusive: Vec<String>,
    /// Lenses that files name and this build lacks, one line for each.
    pub notes: Vec<String>,
}

impl CorpusCoverage {
    /// Executes all files below `directory`. `lens` replaces the lenses that they name. Ctrl-C leaves it
    /// incomplete.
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
        let mut coverage = Self::default();
        let mut groups: BTreeMap<Group, (Vec<PathBuf>, BTreeSet<String>)> = BTreeMap::new();
        for path in paths {
            match group_of(session, &path) {
                Ok((group, lenses)) => {
                    let (paths, all) = groups.entry(group).or_default();
                    paths.push(path);
                    all.extend(lenses);
                }
                Err(error @ Error::Write(_)) => return Err(error),
                Err(error) => coverage.unused.push(error.to_string()),
            }
        }
        for (group, (paths, lenses)) in groups {
            let named =
                lens.map(str::to_owned).or_else(|| coverage.usable(session, &group, &paths[0], lenses));
            match Measure::new(session, group, &paths[0], named.as_deref()) {
                Ok(how) => coverage.add(session, how, &paths, limits)?,
                Err(error @ Error::Usage(_)) if lens.is_some() => return Err(error),
                Err(error) => {
                    coverage.unused.extend(paths.iter().map(|path| format!("{}: {error}", path.display())));
                }
            }
        }
        Ok(coverage)
    }

    /// The lenses among `lenses` that this build has, joined by commas.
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
                .map(|lens| format!("`{}` has no lens `{lens}` now: its coverage is lost", group.target)),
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
        let mut numbers = BTreeMap::new();
        let mut members = BTreeMap::new();
        let job = |at: usize| how.job(&paths[at], None);
        MeasureJob::run_all(
            session,
            limits,
            &vec![target.capabilities().starts_programs; paths.len()],
            &job,
            &mut |at, outcome, _| {
                let path = &paths[at];
                match outcome {
                    Ok(Ok(mut measured)) => {
                        let mut number = |point| {
                            let next = numbers.len() as u32;
                            *numbers.entry(point).or_insert(next)
                        };
                        let reached = std::mem::take(&mut measured.reached);
                        let reached =
                            reached.into_iter().map(|(step, point)| (step, number(point))).collect();
                        members.insert(at, FileCoverage { path: path.clone(), reached, measured });
                    }
                    Ok(Err(problem)) => self.unused.push(problem),
                    Err(death) => {
                        self.failing.push(format!("{} fails: {}", path.display(), death.violation.message));
                    }
                }
                Ok(())
            },
        )?;
        let members: Vec<FileCoverage> = members.into_values().collect();
        for FileCoverage { path, measured, .. } in members.iter().filter(|it| !it.measured.expects_failure) {
            self.failing
                .extend(measured.failure.iter().map(|why| format!("{} fails: {why}", path.display())));
            if measured.is_inconclusive {
                self.inconclusive.push(format!("{}: {}", path.display(), Liveness::INCONCLUSIVE));
            }
        }
        self.unused.sort();
        self.groups.push(GroupCoverage::new(target, how, &numbers, members));
        Ok(())
    }
}

impl GroupCoverage {
    fn new(
        target: &Target,
        how: Measure,
        numbers: &BTreeMap<Point, u32>,
        members: Vec<FileCoverage>,
    ) -> Self {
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
        let loss = |(point, (file, line)): (&Point, &(&PathBuf, usize))| LostPoint {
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
