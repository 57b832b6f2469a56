//! Opens the target of an execution, and prints its schedules.

use super::{LOG_AS_FOUND, log_lines, shrunk};
use crate::folder::AS_FOUND;
use crate::spec::Spec;
use crate::{resolve, schedules, shown};
use misrule_engine::{Capture, Failure};
use misrule_host::exit::Error;
use misrule_world::{Choice, Comment, Contract, Header, Run, Setup, Target};

/// The target and setup for the schedules of an execution: the campaign's, or those of a corpus entry.
pub struct Origin<'a> {
    target: &'a Target,
    pub(super) setup: Setup,
    spec: Option<&'a Spec>,
    /// The header of each schedule.
    pub header: Header,
    /// The comments of each schedule.
    pub comments: Vec<Comment>,
}

impl<'a> Origin<'a> {
    pub(super) fn new(target: &'a Target, setup: &Setup, spec: Option<&'a Spec>, header: Header) -> Self {
        Self { target, setup: setup.clone(), spec, header, comments: Vec::new() }
    }

    /// The origin of the minimized schedule, whose settings and contract may have changed.
    pub(super) fn shrunk(&self, failure: &Failure) -> Result<Self, Error> {
        let changes = &failure.shrunk;
        let mut setup = shrunk::setup(self.target, &self.setup, changes)?;
        let mut header = self.header.clone();
        if !changes.is_empty() {
            header.settings = resolve::stated(self.target, &setup.settings);
        }
        if let Some(contract) = &failure.contract {
            setup.contract = resolve::contract(Contract::default(), Some(contract))?;
            header.contract.clone_from(contract);
        }
        Ok(Self { setup, header, comments: shrunk::comments(changes), ..*self })
    }

    /// Opens the target with this setup.
    pub fn open(&self) -> Result<Box<dyn Run>, Error> {
        misrule_search::open(self.target, &self.setup).map_err(|error| Error::Internal(error.to_string()))
    }

    /// The files of the execution that found a failure.
    pub(super) fn files_found(
        &self,
        run: &dyn Run,
        choices: &[Choice],
        captured: Option<&Capture>,
    ) -> Vec<(&'static str, String)> {
        let vocabulary = run.vocabulary();
        // The capture has the names of messages, so it is read first.
        let log = captured
            .map(|captured| log_lines(&shown::steps(captured.trace(vocabulary), self.target, vocabulary)));
        [(AS_FOUND, self.text(run, choices))].into_iter().chain(log.map(|log| (LOG_AS_FOUND, log))).collect()
    }

    /// The text of a schedule.
    pub fn text(&self, run: &dyn Run, choices: &[Choice]) -> String {
        schedules::print_execution(
            self.target,
            run,
            self.spec,
            self.header.clone(),
            self.comments.clone(),
            choices,
        )
    }
}
