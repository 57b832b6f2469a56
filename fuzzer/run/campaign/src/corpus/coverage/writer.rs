//! Adds a campaign's finds, the schedules that reached new coverage, to its coverage corpus.

use super::OWN;
use super::file::{self, Writer};
use crate::plan::Plan;
use misrule_files::folder::Folder;
use misrule_host::clock::Stopwatch;
use misrule_host::exit::Error;
use misrule_host::files::write_unsynced;
use misrule_host::session::Session;
use misrule_search::Find;
use misrule_world::observe::has_spec_lens;
use std::collections::VecDeque;
use std::path::PathBuf;
use std::time::Duration;

/// How long the supervisor may spend writing: per call, and at the end of a campaign.
const WRITE_FOR: (Duration, Duration) = (Duration::from_millis(100), Duration::from_secs(1));
/// After a failed write, the next is tried this much later.
const RETRY_AFTER: Duration = Duration::from_secs(10);

/// What a campaign did to its coverage corpus.
#[derive(Clone, Debug, Default)]
pub struct Growth {
    /// The directory, as it is shown.
    pub directory: PathBuf,
    /// How many files this process has added.
    pub added: u64,
    /// Why files were not used as seeds, one line for each.
    pub unused: Vec<String>,
}

/// Writes finds, and holds those that could not be written yet.
pub(crate) struct CorpusWriter<'a> {
    plan: &'a Plan<'a>,
    path: PathBuf,
    waiting: VecDeque<Find>,
    /// When the last write failed, and why.
    failed: Option<(Stopwatch, String)>,
    growth: Growth,
}

impl<'a> CorpusWriter<'a> {
    pub(crate) fn new(
        session: &Session<'_>,
        plan: &'a Plan<'a>,
        folder: &Folder,
        unused: Vec<String>,
    ) -> Self {
        let directory = plan.options.corpus.clone().unwrap_or_else(|| folder.shown.join(OWN));
        let path = session.at(&directory);
        let growth = Growth { directory, added: 0, unused };
        Self { plan, path, waiting: VecDeque::new(), failed: None, growth }
    }

    /// Queues finds, and writes as many as time allows. Returns a warning when writing starts to fail.
    pub(crate) fn add(&mut self, finds: Vec<Find>) -> Option<String> {
        self.waiting.extend(finds);
        if self.failed.as_ref().is_some_and(|(since, _)| since.elapsed() < RETRY_AFTER) {
            return None;
        }
        let had_failed = self.failed.is_some();
        self.write(WRITE_FOR.0);
        let (_, why) = self.failed.as_ref().filter(|_| !had_failed)?;
        Some(format!("{why}; new schedules wait in memory"))
    }

    /// Writes the remaining finds. A failed write is an error only if the user named the corpus.
    pub(crate) fn finish(mut self, finds: Vec<Find>) -> (Growth, Option<Error>) {
        let is_named = self.plan.options.corpus.is_some();
        self.waiting.extend(finds);
        self.write(if is_named { Duration::MAX } else { WRITE_FOR.1 });
        let lost = self.waiting.len();
        let directory = self.growth.directory.display();
        let error = self.failed.filter(|_| is_named).map(|(_, why)| {
            Error::Write(format!("{lost} new schedules were not added to {directory}: {why}"))
        });
        (self.growth, error)
    }

    fn write(&mut self, time: Duration) {
        let since = Stopwatch::start();
        self.failed = self
            .write_until(|| since.elapsed() >= time)
            .err()
            .map(|why| (Stopwatch::start(), why.to_string()));
    }

    fn write_until(&mut self, is_late: impl Fn() -> bool) -> Result<(), Error> {
        let plan = self.plan;
        let spec = plan.spec().filter(|_| has_spec_lens(&plan.setup.lenses));
        let mut varied: Vec<String> =
            plan.search.varied.axes.iter().map(|axis| axis.name().to_owned()).collect();
        varied.dedup();
        let mut last: Option<(_, _, _)> = None;
        while let Some(find) = self.waiting.front().filter(|_| !is_late()) {
            let drawn = find.combination;
            let (_, setup, vocabulary) = match last.take().filter(|(known, ..)| *known == drawn) {
                Some(same) => last.insert(same),
                None => last.insert((drawn, plan.setup_of(drawn)?, plan.vocabulary(drawn)?)),
            };
            let text = Writer { target: plan.target, setup, spec, vocabulary, varied: &varied }.text(find);
            let path = self.path.join(file::name(&text));
            // A power failure may have left the file empty.
            if !path.metadata().is_ok_and(|file| file.len() == text.len() as u64) {
                let _ = std::fs::create_dir_all(&self.path);
                write_unsynced(&path, &text)?;
                self.growth.added += 1;
            }
            self.waiting.pop_front();
        }
        Ok(())
    }
}
