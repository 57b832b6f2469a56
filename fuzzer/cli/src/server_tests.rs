//! Finds the server that `regress` tests with each schedule.

use crate::exit::Error;
use crate::session::Session;
use misrule_campaign::corpus::regress::{Replaces, ServerTest, Test};
use misrule_files::commands;
use misrule_files::described::Described;
use misrule_files::listing::schedules_in;
use misrule_files::schedules::header_of;
use misrule_host::files::read_text;
use misrule_host::project;
use misrule_world::Expectation;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

/// The schedule of a server.
struct Entry {
    project: Option<PathBuf>,
    described: Result<Option<Described>, String>,
    /// The commands that it will run with.
    commands: Vec<String>,
    expect: Expectation,
}

impl Entry {
    /// `None` for another target, and for a file whose replay will say why it cannot be read.
    fn read(session: &Session<'_>, path: &Path) -> Result<Option<Self>, Error> {
        // A pipe can be read only once.
        let text = session.at(path).is_file().then(|| read_text(session, path).ok()).flatten();
        let text = text.unwrap_or_default();
        let Some(header) = header_of(text.as_bytes()) else { return Ok(None) };
        let target = session.target(&header.target).ok();
        let Some(target) = target.filter(|it| it.is_of_servers()) else { return Ok(None) };
        let project = project::of(session, path);
        let described = match &project {
            Some(project) => Described::find(&text, target, &project::named_targets(session, project)?),
            None => Ok(None),
        };
        let settings =
            if let Ok(Some(described)) = &described { &described.settings } else { &header.settings };
        let commands = commands::of(target, settings).into_iter().map(str::to_owned).collect();
        Ok(Some(Self { project, described, commands, expect: header.expect }))
    }
}

/// The test of each file. `neighbors` and `replaces` are those of [`ServerTest`].
pub(crate) fn tests_of(
    session: &Session<'_>,
    files: &[PathBuf],
    neighbors: Option<u32>,
    replaces: Replaces,
) -> Result<Vec<Test>, Error> {
    let mut directories: BTreeMap<&Path, Vec<Entry>> = BTreeMap::new();
    let mut tests = Vec::new();
    for file in files {
        let Some(Entry { project, described, commands, .. }) = Entry::read(session, file)? else {
            tests.push(Test { file: file.clone(), server: None });
            continue;
        };
        // The whole directory counts, so that a schedule has the same result when it is tested alone.
        let beside = directories.entry(file.parent().unwrap_or(file)).or_insert_with_key(|directory| {
            let all = schedules_in(session, &Path::new(".").join(directory)).unwrap_or_default();
            all.iter().filter_map(|path| Entry::read(session, path).ok()?).collect()
        });
        let known = beside.iter().filter_map(|other| match &other.expect {
            Expectation::Fail { fingerprint, .. } if other.commands == commands => Some(fingerprint.clone()),
            _ => None,
        });
        let project = project.map(Into::into);
        let server = ServerTest { project, described, known: known.collect(), neighbors, replaces };
        tests.push(Test { file: file.clone(), server: Some(server) });
    }
    Ok(tests)
}
