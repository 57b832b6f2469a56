//! Finds the server that `regress` tests with each schedule.

use crate::exit::Error;
use crate::session::Session;
use misrule_campaign::corpus::regress::{Known, Replaces, ServerTest, Test};
use misrule_files::commands;
use misrule_files::described::Described;
use misrule_files::listing::schedules_in;
use misrule_files::schedules::{header_of, stored_of};
use misrule_host::files::read_text;
use misrule_host::project;
use misrule_world::Expectation;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

/// The schedule of a server.
struct Entry {
    project: Option<PathBuf>,
    described: Result<Option<Described>, String>,
    has_servers: bool,
    /// The commands that it will run with.
    commands: Vec<String>,
    expect: Expectation,
    has_outdated_fingerprint: bool,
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
        let campaigns = project.as_ref().map(|it| project::named_targets(session, it)).transpose()?;
        let described = campaigns.as_ref().map_or(Ok(None), |all| Described::find(&text, target, all));
        let has_servers = campaigns.iter().flatten().any(|campaign| campaign.target == target.name);
        let settings =
            if let Ok(Some(described)) = &described { &described.settings } else { &header.settings };
        let commands = commands::of(target, settings).into_iter().map(str::to_owned).collect();
        let has_outdated_fingerprint =
            stored_of("", text.as_bytes(), target).is_ok_and(|stored| stored.has_outdated_fingerprint);
        Ok(Some(Self {
            project,
            described,
            has_servers,
            commands,
            expect: header.expect,
            has_outdated_fingerprint,
        }))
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
        let Some(Entry { project, described, has_servers, commands, .. }) = Entry::read(session, file)?
        else {
            tests.push(Test { file: file.clone(), server: None });
            continue;
        };
        // The whole directory counts, so that a schedule has the same result when it is tested alone.
        let beside = directories.entry(file.parent().unwrap_or(file)).or_insert_with_key(|directory| {
            let all = schedules_in(session, &Path::new(".").join(directory)).unwrap_or_default();
            all.iter().filter_map(|path| Entry::read(session, path).ok()?).collect()
        });
        let mut known = Known::default();
        for other in beside.iter().filter(|other| other.commands == commands) {
            if let Expectation::Fail { property, fingerprint } = &other.expect {
                known.fingerprints.push(fingerprint.clone());
                known.properties.extend(other.has_outdated_fingerprint.then(|| property.clone()));
            }
        }
        let project = project.map(Into::into);
        let server = ServerTest { project, described, has_servers, known, neighbors, replaces };
        tests.push(Test { file: file.clone(), server: Some(server) });
    }
    Ok(tests)
}
