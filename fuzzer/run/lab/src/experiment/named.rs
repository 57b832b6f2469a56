//! Lets a bug name a campaign of `misrule.toml` as its target, and finds its nodes' scripts and programs.

use super::{Experiment, Options, unused};
use misrule_files::resolve;
use misrule_host::exit::Error;
use misrule_host::session::Session;
use misrule_host::{project, toml_file};
use std::path::{Path, PathBuf};

/// Completes the bugs of the experiment in `file`. They get copies of their campaigns' settings, so the
/// registration changes if those do.
pub(crate) fn resolve(
    session: &mut Session<'_>,
    experiment: &mut Experiment,
    file: &Path,
) -> Result<(), Error> {
    let base = file.parent().unwrap_or(Path::new(""));
    for bug in &mut experiment.bugs {
        let own = bug.project.as_ref().map(|project| base.join(project));
        if let Some(own) = own.as_ref().filter(|own| !session.at(&own.join(project::FILE)).is_file()) {
            let text = format!("bug `{}`: `project`: {} has no {}", bug.name, own.display(), project::FILE);
            return Err(Error::Input(format!("{}: {text}", file.display())));
        }
        bug.programs = bug.path.iter().map(|path| project::whole_path(session, &base.join(path))).collect();
        let mut scripts = Vec::from_iter(own.clone());
        if let Some(named) = project::named_target(session, own.as_deref().unwrap_or(file), &bug.target)? {
            let all = experiment.arms.iter().map(|arm| &arm.options).chain([&bug.options]);
            let own: Vec<&str> = all.flat_map(keys).chain(["strategy", "lens", "view", "until"]).collect();
            unused::warn(session, &named, &own)?;
            bug.target = named.target;
            bug.from_campaign = Some(named.name);
            for (name, value) in named.set {
                if bug.set.keys().all(|own| toml_file::key(own) != name) {
                    bug.set.insert(name, value);
                }
            }
            bug.contract = bug.contract.take().or(named.contract);
            if let (None, Some(faults)) = (&bug.options.faults, named.faults) {
                // Campaigns run in another directory, where they would not find a file of faults.
                bug.options.faults = Some(resolve::faults(session, &faults)?.to_string());
            }
            scripts.push(named.project);
        }
        if let Ok(target) = session.target(&bug.target)
            && target.capabilities().starts_programs
        {
            bug.passes_env = target.settings.iter().any(|setting| setting.name == "env");
            scripts.extend(file.parent().map(Path::to_owned));
            scripts.extend(project::of(session, file));
            scripts.push(PathBuf::new());
            bug.scripts = scripts.iter().map(|directory| project::whole_path(session, directory)).collect();
        }
    }
    Ok(())
}

/// The keys that a bug or an arm sets itself.
fn keys(options: &Options) -> impl Iterator<Item = &'static str> + use<> {
    let Options { faults: _, conformance, recovery, vary, snapshots, spec } = options;
    let all = [
        ("conformance", conformance.is_some()),
        ("liveness", recovery.is_some()),
        ("vary", vary.is_some()),
        ("snapshots", snapshots.is_some()),
        ("spec", spec.is_some()),
        ("spec-config", spec.is_some()),
        ("spec-only", spec.is_some()),
    ];
    all.into_iter().filter_map(|(key, is_set)| is_set.then_some(key))
}
