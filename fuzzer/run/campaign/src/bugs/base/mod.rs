//! The base build of `fuzz --against`, and whether it has a failure too.
//!
//! The base runs as another process, and answers through `regress --repair`. So a change may also upgrade
//! misrule, unless the base cannot read this build's schedules. Then it excuses nothing, and says why.
//! Nor does a base that runs the very code under test, since it has every failure.

mod likeness;
mod process;
mod sources;

pub(crate) use process::WAIT_MAX;

use crate::plan::Plan;
use misrule_engine::bugs::OnBase;
use misrule_engine::{Failure, Source};
use misrule_files::described::Tie;
use misrule_files::failures::Saver;
use misrule_host::exit::Error;
use misrule_host::project;
use misrule_host::session::Session;
use misrule_search::Effort;
use process::{Answer, Runner};
use serde::{Deserialize, Serialize};
use sources::{Sources, are_same};
use std::path::Path;
use std::sync::OnceLock;

/// The build before a change.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Base {
    runner: Runner,
    /// The campaign whose server the base's `misrule.toml` describes.
    tie: Option<Tie>,
    code: Code,
    /// Is set once the base's nodes have run code of their own.
    #[serde(skip)]
    is_apart: OnceLock<()>,
}

/// Where the base's code under test comes from.
#[derive(Clone, Debug, Serialize, Deserialize)]
enum Code {
    OwnExecutable,
    ThisExecutable,
    /// Its nodes are programs. This runs the changed project, whose nodes must run other files.
    Programs(Runner),
}

impl Base {
    /// The base of a campaign, if it has one. Refuses one that does not run, or lacks the target.
    pub(crate) fn of(session: &Session<'_>, plan: &Plan<'_>) -> Result<Option<Self>, Error> {
        let Some(given) = &plan.options.against else { return Ok(None) };
        let refused = |why: String| Error::Usage(format!("--against {given}: {why}"));
        let path = session.at(Path::new(given)).canonicalize().map_err(|error| refused(error.to_string()))?;
        let is_directory = path.is_dir();
        let hang_after = plan.options.limits.hang_after;
        let code = match &session.program {
            Some(own) if is_directory => {
                let changed = project::whole_path(session, plan.options.project());
                Code::Programs(Runner::new(own.clone(), changed, hang_after))
            }
            Some(own) if are_same(own, &path) => Code::ThisExecutable,
            _ => Code::OwnExecutable,
        };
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
        let runner = Runner::new(program, directory, hang_after);
        runner.check(plan.target.name).map_err(refused)?;
        let named = plan.options.named.as_ref().filter(|_| plan.target.is_of_servers());
        Ok(Some(Self { runner, tie: named.map(|named| named.tie.clone()), code, is_apart: OnceLock::new() }))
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
        let is_of_servers = saver.target.is_of_servers();
        let answer = self.runner.regress(&text, effort, is_of_servers, goes_on)?;
        let on_base = match &*answer.outcome {
            "fails-as-recorded" => OnBase::Same,
            "repaired" if likeness::is_alike(failure, &names, &answer.schedule)? => OnBase::Similar,
            "repaired" | "fails-otherwise" => OnBase::FailsOtherwise,
            "drifted" if Source::of(&failure.violation) == Some(Source::Process) => {
                OnBase::Unknown("it has drifted, and nothing repairs such a failure".to_owned())
            }
            "passes-now" | "updated" | "drifted" => OnBase::Passes,
            _ => OnBase::Unknown(answer.text),
        };
        if on_base.has_failure() && self.is_apart.get().is_none() {
            let run = |changed: &Runner| changed.regress(&text, Effort::Replay, is_of_servers, goes_on);
            self.check_apart(&answer.sources, run)?;
            _ = self.is_apart.set(());
        }
        Ok(on_base)
    }

    /// Says why the base has not run code of its own, if it has not. `run` replays the same schedule.
    fn check_apart(
        &self,
        sources: &Sources,
        run: impl FnOnce(&Runner) -> Result<Answer, String>,
    ) -> Result<(), String> {
        match &self.code {
            Code::OwnExecutable => Ok(()),
            Code::ThisExecutable => Err("it is the same file as this build".to_owned()),
            Code::Programs(changed) => {
                sources.check_apart(&run(changed)?.sources, [self.runner.directory(), changed.directory()])
            }
        }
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
