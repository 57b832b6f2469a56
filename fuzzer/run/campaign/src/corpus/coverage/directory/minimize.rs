//! Shrinks a coverage corpus to few and short files with the same coverage.
//!
//! It first removes the files that add nothing, and then replaces the others one by one. The directory has
//! all its coverage at every moment.

use super::cover::cover;
use super::{CorpusCoverage, FileCoverage, GroupCoverage};
use crate::corpus::coverage::{MeasureJob, file};
use crate::corpus::job::Job;
use crate::options::Limits;
use misrule_host::exit::Error;
use misrule_host::files::write;
use misrule_host::session::Session;
use misrule_search::{FINDS_PER_POINT, Point};
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::fs::{File, TryLockError};
use std::io::ErrorKind;
use std::path::Path;

/// The total size of a set of files.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Size {
    /// The number of files.
    pub schedules: u64,
    /// Their steps on this build.
    pub steps: u64,
    /// Their bytes.
    pub bytes: u64,
}

impl Size {
    fn add(&mut self, steps: u32, bytes: u64) {
        self.schedules += 1;
        self.steps += u64::from(steps);
        self.bytes += bytes;
    }
}

/// What minimizing did to the files that could be executed.
#[derive(Debug, Default)]
pub struct Minimized {
    /// Their size before.
    pub before: Size,
    /// Their size now.
    pub after: Size,
    /// Why files could not be written or removed.
    pub problems: Vec<String>,
}

/// A file that stays.
struct Kept<'a> {
    member: &'a FileCoverage,
    /// The prefix of its points that the cover needs.
    needed: &'a [(u32, u32)],
    /// The points that it is to record.
    records: BTreeSet<Point>,
}

impl Kept<'_> {
    fn steps(&self) -> u32 {
        self.needed.last().map_or(0, |(step, _)| *step)
    }

    /// Whether the file needs no rewrite.
    fn is_current(&self) -> bool {
        let measured = &self.member.measured;
        !measured.is_repaired
            && !measured.needs_digests
            && measured.steps == self.steps()
            && measured.recorded.iter().map(|(point, _)| *point).collect::<BTreeSet<_>>() == self.records
    }
}

/// Locks a directory until the result is dropped. Two processes that minimize it at once might each remove
/// files that the other relies on.
pub fn lock(session: &Session<'_>, directory: &Path) -> Result<Option<File>, Error> {
    let file = File::open(session.at(directory)).ok();
    // Some file systems have no locks.
    match file.as_ref().map(File::try_lock) {
        Some(Err(TryLockError::WouldBlock)) => {
            Err(Error::Usage(format!("another process minimizes {}", directory.display())))
        }
        _ => Ok(file),
    }
}

/// Refuses a build that reaches under half of the points that some group records. The build is probably
/// broken, and minimizing would delete schedules that are useful once it is fixed. New points do not offset
/// lost ones, because error paths have points too.
pub fn check_losses(directory: &Path, coverage: &CorpusCoverage) -> Result<(), Error> {
    // The points of a lens that is gone are on neither side of the comparison below.
    if let Some(note) = coverage.notes.first() {
        let advice = "nothing was changed; if the loss is intended, pass --force";
        return Err(Error::Input(format!("{}: {note}, so {advice}", directory.display())));
    }
    for covered in &coverage.groups {
        let recorded: usize = covered.lenses.iter().map(|(_, _, recorded)| recorded).sum();
        let still_reached = |(lens, reached, recorded): &(String, usize, usize)| match &**lens {
            // Each build numbers the edges of its code anew, so only their counts compare.
            misrule_search::EDGES => *reached.min(recorded),
            _ => recorded - covered.lost.iter().filter(|loss| loss.lens == *lens).count(),
        };
        let reached: usize = covered.lenses.iter().map(still_reached).sum();
        if 2 * reached < recorded {
            return Err(Error::Input(format!(
                "{}: this build of `{}` reaches {reached} of the {recorded} coverage points that the files \
                 record, so nothing was changed. `corpus coverage` names the lost ones; if the loss is \
                 intended, pass --force",
                directory.display(),
                covered.group.target
            )));
        }
    }
    Ok(())
}

/// Minimizes a corpus whose files were all measured, to `per_point` schedules for each point. Take the
/// [`lock`] before measuring.
pub fn minimize(
    session: &Session<'_>,
    coverage: &CorpusCoverage,
    per_point: Option<u32>,
    limits: Limits,
) -> Result<Minimized, Error> {
    let mut done = Minimized::default();
    let bytes = |path: &Path| session.at(path).metadata().map_or(0, |file| file.len());
    for covered in &coverage.groups {
        // These files stay unchanged, and the cover does not rely on them. A link is among them because its
        // target may be removed.
        let is_fixed = |FileCoverage { path, measured: it, .. }: &&FileCoverage| {
            it.is_handmade
                || it.failure.is_some()
                || session.at(path).is_symlink()
                || covered.points.is_empty()
        };
        let (fixed, free): (Vec<&FileCoverage>, Vec<_>) = covered.members.iter().partition(is_fixed);
        for FileCoverage { path, measured, .. } in &covered.members {
            done.before.add(measured.steps, bytes(path));
        }
        // A campaign may use any subdirectory as its corpus, so each keeps its own coverage.
        let mut directories: BTreeMap<_, Vec<&FileCoverage>> = BTreeMap::new();
        for member in free {
            directories.entry(member.path.parent()).or_default().push(member);
        }
        // Only campaigns that record digests add several schedules for a point.
        let has_digests = covered.members.iter().any(|member| member.measured.has_digests);
        let usual = if has_digests { FINDS_PER_POINT } else { 1 };
        let mut kept = Vec::new();
        for members in directories.values() {
            let (needed, needless) = choose(covered, members, per_point.unwrap_or(usual));
            kept.extend(needed);
            done.problems.extend(needless.iter().filter_map(|member| remove(session, &member.path)));
        }
        let (current, stale): (Vec<_>, Vec<_>) = kept.iter().partition(|kept| kept.is_current());
        let mut unchanged: Vec<&FileCoverage> =
            fixed.into_iter().chain(current.iter().map(|kept| kept.member)).collect();
        let starts_programs =
            vec![session.target(&covered.group.target)?.capabilities().starts_programs; stale.len()];
        let job = |at: usize| covered.how.job(&stale[at].member.path, Some(stale[at].records.clone()));
        MeasureJob::run_all(session, limits, &starts_programs, &job, &mut |at, outcome, _| {
            let Kept { member, .. } = stale[at];
            // Nodes that are processes may do something else the second time.
            let text = if let Ok(Ok(measured)) = outcome { measured.text } else { None };
            match text.map(|text| replace(session, &member.path, &text).map(|()| text.len())) {
                Some(Ok(length)) => done.after.add(stale[at].steps(), length as u64),
                Some(Err(problem)) => {
                    done.problems.push(problem);
                    unchanged.push(member);
                }
                None => unchanged.push(member),
            }
            Ok(())
        })?;
        for FileCoverage { path, measured, .. } in unchanged {
            done.after.add(measured.steps, bytes(path));
        }
    }
    Ok(done)
}

/// The files to keep, and the others. A point stays recorded where it is, so that few files change.
fn choose<'a>(
    covered: &GroupCoverage,
    members: &[&'a FileCoverage],
    per_point: u32,
) -> (Vec<Kept<'a>>, Vec<&'a FileCoverage>) {
    let lengths = distinct_cover(members, covered.points.len(), per_point);
    let points = |needed: &'a [(u32, u32)]| needed.iter().map(|(_, point)| covered.points[*point as usize]);
    let mut kept = Vec::new();
    let mut needless = Vec::new();
    for (member, length) in members.iter().copied().zip(lengths) {
        let recorded: BTreeSet<Point> = member.measured.recorded.iter().map(|(point, _)| *point).collect();
        let needed = &member.reached[..length];
        match length {
            0 => needless.push(member),
            _ => kept.push(Kept {
                member,
                needed,
                records: points(needed).filter(|it| recorded.contains(it)).collect(),
            }),
        }
    }
    let mut recorded: BTreeSet<Point> = kept.iter().flat_map(|kept| kept.records.iter().copied()).collect();
    kept.sort_by_cached_key(Kept::is_current);
    for Kept { needed, records, .. } in &mut kept {
        records.extend(points(needed).filter(|point| recorded.insert(*point)));
    }
    (kept, needless)
}

/// A [`cover`] in which no file is a copy of another, or of its first steps. Such a file would count for a
/// point without being another way to it. If the target does not replay exactly, the same steps may reach
/// other points, so a copy stays if only it has one.
fn distinct_cover(members: &[&FileCoverage], points: usize, per_point: u32) -> Vec<usize> {
    let mut reached: Vec<_> = members.iter().map(|member| &member.reached[..]).collect();
    loop {
        let lengths = cover(&reached, points, per_point);
        let last_step = |at: usize| Some((reached[at][..lengths[at]].last()?.0 as usize, at));
        let mut kept: Vec<_> = (0..members.len()).filter_map(last_step).collect();
        kept.sort_by_key(|(step, _)| Reverse(*step));
        let mut seen = BTreeSet::new();
        let mut held = BTreeSet::new();
        let mut is_distinct = true;
        for (step, at) in kept {
            let prefixes = &members[at].measured.prefixes[..=step];
            let own = members[at].reached[..lengths[at]].iter().map(|(_, point)| *point);
            if seen.contains(&prefixes[step]) && own.clone().all(|point| held.contains(&point)) {
                reached[at] = &[];
                is_distinct = false;
            } else {
                seen.extend(prefixes.iter().copied());
                held.extend(own);
            }
        }
        if is_distinct {
            return lengths;
        }
    }
}

/// The new file stays in the directory of the old one, which a campaign may use as its corpus.
fn replace(session: &Session<'_>, old: &Path, text: &str) -> Result<(), String> {
    let new = old.with_file_name(file::name(text));
    write(&session.at(&new), text).map_err(|error| error.to_string())?;
    (new != old).then(|| remove(session, old)).flatten().map_or(Ok(()), Err)
}

/// Removes a file, or says why it cannot.
fn remove(session: &Session<'_>, path: &Path) -> Option<String> {
    let error =
        std::fs::remove_file(session.at(path)).err().filter(|error| error.kind() != ErrorKind::NotFound)?;
    Some(format!("cannot remove {}: {error}", path.display()))
}
