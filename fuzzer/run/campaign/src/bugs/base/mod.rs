//! The base build of `fuzz --against`, and whether it has a failure too.
//!
//! The base runs as another process, and answers through `regress --repair`. So a change may also upgrade
//! misrule, unless the base cannot read this build's schedules. Then it excuses nothing, and says why.

mod likeness;
mod process;

pub(crate) use process::WAIT_MAX;

use crate::plan::Plan;
use crate::plan::programs;
use misrule_engine::bugs::OnBase;
use misrule_engine::{Failure, Source};
use misrule_files::described::Tie;
use misrule_files::failures::Saver;
use misrule_host::exit::Error;
use misrule_host::project;
use misrule_host::session::Session;
use misrule_search::Effort;
use process::Runner;
use serde::{Deserialize, Serialize};
use std::path::Path;

/// The build before a change.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Base {
    runner: Runner,
    /// The campaign whose server the base's `misrule.toml` describes.
    tie: Option<Tie>,
    /// Whether the nodes' commands name no file of the project, so that the base starts the same programs.
    pub(crate) shares_programs: bool,
}

impl Base {
    /// The base of a campaign, if it has one. Refuses one that does not run, or lacks the target.
    pub(crate) fn of(session: &Session<'_>, plan: &Plan<'_>) -> Result<Option<Self>, Error> {
        let Some(given) = &plan.options.against else { return Ok(None) };
        let refused = |why: String| Error::Usage(format!("--against {given}: {why}"));
        let path = session.at(Path::new(given)).canonicalize().map_err(|error| refused(error.to_string()))?;
        let is_directory = path.is_dir();
        let (program, directory) = match &session.program {
            _ if !is_directory && plan.target.capabilities().starts_programs => {
                let why = "the nodes are programs of their own, so name the base's copy of the project";
                return Err(refused(why.to_owned()));
            }
            _ if !is_directory => (path, project::whole_path(session, Path::new(""))),
            _ if !plan.target.capabilities().starts_programs => {
                let why = "this is a directory, but the target is compiled in, so name the base's executable";
                return Err(refused(why.to_owned()));
            }
            Some(own) => {
                check_directory(session, plan, &path).map_err(refused)?;
                (own.clone(), path)
            }
            None => return Err(refused("there is no program to start".to_owned())),
        };
        let runner = Runner::new(program, directory, plan.options.limits.hang_after);
        runner.check(plan.target.name).map_err(refused)?;
        let named = plan.options.named.as_ref().filter(|_| plan.target.is_of_servers());
        let shares_programs = is_directory && !has_own_programs(session, plan);
        Ok(Some(Self { runner, tie: named.map(|named| named.tie.clone()), shares_programs }))
    }

    /// Runs a failure's shortest schedule on the base. It waits for the answer while `goes_on` says so.
    pub(crate) fn compare(
        &self,
        saver: &Saver<'_>,
        failure: &Failure,
        effort: Effort,
        goes_on: &mut dyn FnMut() -> bool,
    ) -> OnBase {
        self.ask(saver, failure, effort, goes_on).unwrap_or_else(OnBase::Unknown)
    }

    fn ask(
        &self,
        saver: &Saver<'_>,
        failure: &Failure,
        effort: Effort,
        goes_on: &mut dyn FnMut() -> bool,
    ) -> Result<OnBase, String> {
        let saver = saver.of(failure.seed, failure.combination);
        let (mut text, names) = saver.minimized_text(failure).map_err(|error| error.to_string())?;
        if let Some(tie) = &self.tie {
            let varied =
                saver.varied().map(str::to_owned).chain(failure.shrunk.iter().map(|it| it.name.clone()));
            let except = tie.except.iter().cloned().chain(varied).collect();
            text = format!("{text}{}\n", Tie { name: tie.name.clone(), except });
        }
        // The base compares the message if its own panic is on another line.
        if Source::of(&failure.violation) == Some(Source::Panic) {
            text = format!("{text}# {}\n", failure.violation.message.lines().next().unwrap_or_default());
        }
        let answer = self.runner.regress(&text, effort, saver.target.is_of_servers(), goes_on)?;
        Ok(match &*answer.outcome {
            "fails-as-recorded" => OnBase::Same,
            "repaired" if likeness::is_alike(failure, &names, &answer.schedule)? => OnBase::Similar,
            "repaired" | "fails-otherwise" => OnBase::FailsOtherwise,
            "drifted" if Source::of(&failure.violation) == Some(Source::Process) => {
                OnBase::Unknown("it has drifted, and nothing repairs such a failure".to_owned())
            }
            "passes-now" | "updated" | "drifted" => OnBase::Passes,
            _ => OnBase::Unknown(answer.text),
        })
    }
}

/// Refuses a directory in which the changed nodes would run, since that base would have every failure.
fn check_directory(session: &Session<'_>, plan: &Plan<'_>, directory: &Path) -> Result<(), String> {
    let own = project::whole_path(session, plan.options.project());
    let is_project = directory.join(project::FILE).exists();
    if directory == own {
        return Err("this is the project under test, and not its base".to_owned());
    }
    if !is_project && (plan.options.named.is_some() || project::here(session).is_some()) {
        return Err(format!("it has no {}; name the base's copy of the project", project::FILE));
    }
    Ok(())
}

fn has_own_programs(session: &Session<'_>, plan: &Plan<'_>) -> bool {
    let files = programs::of_nodes(session, plan);
    files.keys().any(|path| Path::new(path).is_relative())
}
