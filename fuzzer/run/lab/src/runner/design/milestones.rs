//! Finds the project's scenarios and open bugs that can score an experiment. Each other one gets a note.

use misrule_campaign::{Options, Plan, plan::preview};
use misrule_files::failures::shrunk;
use misrule_files::listing::schedules_in;
use misrule_files::{commands, folder, schedules};
use misrule_host::exit::Error;
use misrule_host::project;
use misrule_host::session::Session;
use misrule_world::{Expectation, Target};
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

/// The stages of each scenario that fits the target under these options.
pub(super) fn scenarios(
    session: &mut Session<'_>,
    target: &Target,
    asked: &Options,
) -> Result<BTreeMap<String, Vec<String>>, Error> {
    let mut names: BTreeSet<String> = target.scenarios().iter().map(|(name, _)| name.clone()).collect();
    match preview::written_scenarios(session) {
        Ok(written) => names.extend(written.into_iter().map(|scenario| scenario.name)),
        Err(error) => session.warn(&format!("the scenarios of {} are left out: {error}", project::FILE))?,
    }
    let mut all = BTreeMap::new();
    for name in names {
        match preview::plan(session, target, &Options { goal: Some(name.clone()), ..asked.clone() }) {
            Ok(plan) => all.extend(plan.options.stages.map(|stages| (name, stages))),
            Err(error) => session.warn(&format!("the scenario `{name}` is left out: {error}"))?,
        }
    }
    Ok(all)
}

/// The fingerprint of each failure in the regression corpus that the plan's campaigns can find, by the name
/// of its first schedule.
pub(super) fn open_bugs(
    session: &mut Session<'_>,
    plan: &Plan<'_>,
) -> Result<BTreeMap<String, String>, Error> {
    let directory = project::directory(session, "corpus").join(plan.target.name);
    let mut all: BTreeMap<String, String> = BTreeMap::new();
    // A corpus may have dozens of schedules of other settings, so they share one note for each reason.
    let mut left_out: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for path in schedules_in(session, &directory)? {
        let name = path.file_stem().unwrap_or_default().to_string_lossy().into_owned();
        match recorded(session, plan, &path).unwrap_or_else(|error| Recorded::Unfit(error.to_string())) {
            Recorded::Open(fingerprint) if all.values().all(|known| *known != fingerprint) => {
                all.insert(name, fingerprint);
            }
            Recorded::Unfit(why) => left_out.entry(why).or_default().push(name),
            Recorded::Open(_) | Recorded::NoFailure => {}
        }
    }
    for (why, names) in left_out {
        let names = names.join(", ");
        session.warn(&format!("in {}, no open bug is taken from {names}: {why}", directory.display()))?;
    }
    Ok(all)
}

/// What a schedule of the corpus means for an experiment.
enum Recorded {
    NoFailure,
    /// A failure with this fingerprint, which the arms can find.
    Open(String),
    /// A failure that they cannot find, for this reason.
    Unfit(String),
}

fn recorded(session: &Session<'_>, plan: &Plan<'_>, path: &Path) -> Result<Recorded, Error> {
    let unfit = |why: &str| Ok(Recorded::Unfit(why.to_owned()));
    let target = plan.target;
    let bytes = folder::read(session, path)?;
    let Some(header) = schedules::header_of(&bytes) else { return unfit("the header cannot be read") };
    let Expectation::Fail { fingerprint, .. } = header.expect else { return Ok(Recorded::NoFailure) };
    if commands::of(target, &header.settings) != commands::of(target, &plan.options.set) {
        return unfit("the nodes are other programs");
    }
    let mut loaded = schedules::parse_of(path.display().to_string(), &bytes, target, None)?;
    if loaded.ends_process() {
        return unfit("the failure ends the process, and so the campaign");
    }
    let varied = &plan.search.varied;
    let found = shrunk::as_found(target, &loaded.setup.settings, String::from_utf8_lossy(&bytes).lines());
    let nearest = varied.nearest(&plan.setup, &found, loaded.setup.contract);
    let setup = varied.setup(target, &plan.setup, nearest).map_err(|error| Error::Usage(error.0))?;
    // The steps may need a setting that the minimizer has shrunk. It stays if the failure was found with the
    // experiment's value.
    let others = setup.settings.iter().filter(|(name, value)| found.word(name) != *value);
    let set: Vec<_> = others.map(|(name, value)| (name.to_owned(), value.to_owned())).collect();
    loaded.setup.contract = setup.contract;
    let replay = loaded.reopen(&set, None).ok().map(|()| loaded.replay(false, &mut |_, _| {}).replay);
    let shows = replay.filter(|it| it.fingerprint().is_some_and(|shown| shown.to_string() == fingerprint));
    let Some(replay) = shows else { return unfit("the failure does not happen with these settings") };
    if !replay.choices[..replay.steps() as usize].iter().all(|it| plan.search.faults.draws_choice(*it)) {
        return unfit("the fault profile lacks a fault of the schedule");
    }
    Ok(Recorded::Open(fingerprint))
}
