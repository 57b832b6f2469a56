//! The identity of a campaign: the options that results depend on, the specification, the corpus, and the
//! code under test. A run can resume or join only a campaign with the same identity.

use crate::corpus;
use crate::options::Options;
use crate::plan::Plan;
use crate::plan::programs;
use crate::workers::running;
use misrule_files::counterexample::Counterexample;
use misrule_files::schedules::Loaded;
use misrule_files::spec::{COPY, Spec};
use misrule_host::exit::Error;
use misrule_host::session::Session;
use misrule_host::variables::typed_in;
use misrule_models::stable_hash;
use misrule_search::SnapshotUse;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// An identity is stored as JSON, so that another build can read it and name the difference.
#[derive(Serialize, Deserialize)]
pub(super) struct Identity {
    pub(super) target: String,
    pub(super) options: Options,
    /// A hash of this executable: misrule, and every target written in Rust.
    executable: u64,
    /// Hashes of the files of node programs, by their paths.
    programs: BTreeMap<String, u64>,
    /// A checksum of the values of `--set env`. It is this short so that it gives no secret away.
    #[serde(default)]
    variables: u16,
    pub(super) corpus: u64,
    /// A hash of the seeds that the campaign began with, if it had any.
    #[serde(default)]
    pub(super) seeds: Option<u64>,
    #[serde(default)]
    pub(super) records_behavior: bool,
}

impl Identity {
    pub(super) fn of(session: &Session<'_>, plan: &Plan<'_>, corpus: &[Loaded<'_>]) -> Result<Self, Error> {
        let program = session.program.clone().unwrap_or_default();
        let executable = programs::hash(running(&program));
        Ok(Self {
            target: plan.target.name.to_owned(),
            // Budgets, and options that affect only speed, are not part of the identity.
            options: Options {
                stop_after: 0,
                executions: None,
                steps: None,
                time: None,
                strict: false,
                snapshots: SnapshotUse::default(),
                ..plan.options.clone()
            },
            executable: executable.map_err(|error| Error::unreadable(&program, &error))?,
            programs: programs::of_nodes(session, plan),
            variables: stable_hash(&typed_in(&plan.options.set)) as u16,
            corpus: corpus::hash(corpus, &plan.search.bugs),
            seeds: None,
            records_behavior: plan.search.records_behavior,
        })
    }

    pub(super) fn bytes(&self) -> Vec<u8> {
        serde_json::json!(self).to_string().into_bytes()
    }

    /// The identity in these bytes. An error if another release wrote them.
    pub(super) fn parse(bytes: &[u8]) -> Result<Self, Error> {
        serde_json::from_slice(bytes).map_err(|_| other_executable())
    }

    /// Whether `theirs` has this target and these options.
    pub(super) fn has_options_of(&self, theirs: &Self) -> bool {
        self.target == theirs.target
            && self.options.search_keys() == theirs.options.search_keys()
            && self.options.stages == theirs.options.stages
    }

    /// An error that names the difference between this identity and `theirs`.
    pub(super) fn refusal(&self, theirs: &Self) -> Error {
        let keys =
            |one: &Self| [vec![("target", one.target.as_str().into())], one.options.search_keys()].concat();
        let option = keys(theirs).into_iter().zip(keys(self)).find(|(theirs, mine)| theirs != mine);
        let paths: BTreeSet<&String> = self.programs.keys().chain(theirs.programs.keys()).collect();
        let program = paths.into_iter().find(|path| self.programs.get(*path) != theirs.programs.get(*path));
        let spec = |one: &Self| one.options.spec_text.as_ref().map(Spec::hash);
        let followed = |one: &Self| one.options.follow_text.as_ref().map(Counterexample::hash);
        Error::Usage(match (option, program) {
            // Another build may have other settings, so this comes first.
            _ if self.executable != theirs.executable => return other_executable(),
            (Some(((key, theirs), (_, mine))), _) => format!(
                "the campaign has `{key} = {theirs}`, and this is `{key} = {mine}`: leave the option out, \
                 or start a new campaign"
            ),
            _ if self.variables != theirs.variables => {
                "the campaign began with another value of `--set env`: give that value, or start a new \
                 campaign"
                    .to_owned()
            }
            _ if self.options.stages != theirs.options.stages => {
                "the scenario has changed since the campaign began: restore it, or start a new campaign"
                    .to_owned()
            }
            _ if followed(self) != followed(theirs) => {
                "the counterexample has changed since the campaign began: restore it, or start a new campaign"
                    .to_owned()
            }
            _ if spec(self) != spec(theirs) => format!(
                "the specification has changed since the campaign began ({}): restore it from {COPY}/ in \
                 the campaign's run directory, or start a new campaign",
                self.options.spec.module.as_deref().unwrap_or_default()
            ),
            (_, Some(path)) => {
                format!(
                    "the node program has changed since the campaign began ({path}): restore it, or start \
                     a new campaign"
                )
            }
            _ => {
                "the campaign began with another regression corpus: restore the project's corpus/, or start \
                a new campaign"
                    .to_owned()
            }
        })
    }
}

fn other_executable() -> Error {
    let text = "the campaign began with another build of this program, so the code under test may have \
        changed: use a copy of that executable, or start a new campaign";
    Error::Usage(text.to_owned())
}
