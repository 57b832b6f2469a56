//! Regression runs: replays schedules and compares each with its header. A worker may die of one, and the others go on.

mod entry;
mod junit;

pub(crate) use entry::test;
pub use entry::{Outcome, Tested};
pub use junit::junit;

use crate::pool::{Answer, Event, Limits, Order, Pool, was_silent};
use crate::schedules;
use crate::spec::Spec;
use misrule_host::clock::Stopwatch;
use misrule_host::exit::Error;
use misrule_host::interrupt;
use misrule_host::session::Session;
use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::path::PathBuf;

/// Replays all files and returns what they showed, in their order; fewer after Ctrl-C. With `update`, a schedule that passes now
/// records that. `spec` replaces the specification of each.
pub fn replay_all(
    session: &Session<'_>,
    files: &[PathBuf],
    limits: Limits,
    update: bool,
    spec: Option<&Spec>,
) -> Result<Vec<Tested>, Error> {
    let Some(mut pool) = Pool::new(session, limits.workers(session).min(files.len()), limits, None) else {
        return Ok(files.iter().map(|file| test(session, file, update, spec, &mut || ())).collect());
    };
    interrupt::install();
    // Nodes that are processes come first: a worker limits its memory once it runs other code under test.
    let mut order: Vec<usize> = (0..files.len()).collect();
    let has_processes: Vec<bool> = files.iter().map(|file| schedules::has_processes(session, file)).collect();
    order.sort_by_key(|file| !has_processes[*file]);
    let (mut order, mut running, mut tested) = (order.into_iter(), BTreeMap::new(), BTreeMap::new());
    while tested.len() < files.len() && !interrupt::requested() {
        while let Some(worker) = pool.idle()
            && let Some(file) = order.next()
        {
            running.insert(worker, (file, Stopwatch::start()));
            pool.expect_processes(worker, has_processes[file]);
            pool.start(
                worker,
                &Order::Replay { file: files[file].clone().into(), update, spec: spec.cloned() },
            )?;
        }
        let Some((worker, event)) = pool.next()? else { continue };
        let (file, since) = running[&worker];
        let result = match event {
            Event::Progress(_) => continue,
            Event::Answer(Answer::Replayed(result)) => result,
            Event::Died(violation) if has_processes[file] && was_silent(&violation) => {
                entry::too_slow(&files[file], since.elapsed().as_secs_f64())
            }
            Event::Died(violation) => {
                entry::died(session, &files[file], &violation, since.elapsed().as_secs_f64())
            }
            Event::Answer(_) | Event::Lost => {
                return Err(Error::Internal("a replay has no result".to_owned()));
            }
        };
        tested.insert(file, result);
    }
    Ok(tested.into_values().collect())
}

/// All schedules in these directories, at any depth, in the order of names.
pub fn schedules_below(session: &Session<'_>, folders: &[PathBuf]) -> Result<Vec<PathBuf>, Error> {
    let mut found = Vec::new();
    let mut open = folders.to_vec();
    while let Some(folder) = open.pop() {
        let entries = match std::fs::read_dir(session.at(&folder)) {
            Ok(entries) => entries,
            Err(error) if error.kind() == ErrorKind::NotFound => continue,
            // A file that was named itself; or a directory that cannot be read, which the replay then says.
            Err(_) => {
                found.push(folder);
                continue;
            }
        };
        for entry in entries {
            let entry = entry.map_err(|error| Error::Input(format!("{}: {error}", folder.display())))?;
            let path = folder.join(entry.file_name());
            if entry.file_type().is_ok_and(|kind| kind.is_dir()) {
                open.push(path);
            } else if path.extension().is_some_and(|ending| ending == "schedule") {
                found.push(path);
            }
        }
    }
    found.sort();
    if found.is_empty() {
        let folders: Vec<String> = folders.iter().map(|folder| folder.display().to_string()).collect();
        let text = format!(
            "no schedule below {}; the command `keep` puts failures into corpus/TARGET",
            folders.join(", ")
        );
        return Err(Error::Input(text));
    }
    Ok(found)
}
