//! What a campaign in a test found.

use crate::corpus::saved::{self, Saved};
use crate::plan::Plan;
use crate::run::Finished;
use crate::summary::followed::Followed;
use crate::verdict::{Obligation, Standing, Verdict};
use misrule_engine::{Fingerprint, Source};
use misrule_files::folder::{MINIMIZED, safe, write};
use misrule_files::schedules::Loaded;
use misrule_files::shown;
use misrule_host::exit::Error;
use misrule_host::session::Session;
use misrule_report::terminal::{clean, counted};
use misrule_report::{self as report, Style};
use misrule_search::Conformance;
use std::fmt::{self, Write};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::{fs, io};
use tempfile::TempDir;

const AFTER_DRIFT: &str = "It guards nothing now. If a fix has made those steps \
    impossible, delete their lines. Otherwise run `regress --repair --update FILE`, or delete the file";

/// What a [`Campaign`](crate::Campaign) found. It prints as the reports of its failures.
#[derive(Debug)]
#[must_use = "call `assert_ok`, or the test passes whatever was found"]
pub struct CampaignResult {
    failures: Vec<CampaignFailure>,
    /// They begin with those of `unmet`.
    warnings: Vec<String>,
    /// Saved schedules that were not replayed, and why. They may belong to another test, so this is no
    /// warning.
    skipped: Vec<String>,
    /// The verdict of the search, if it has run.
    verdict: Option<Verdict>,
    unmet: Vec<Obligation>,
    goals: Vec<(&'static str, u64)>,
    unreached: Vec<&'static str>,
    goal_schedule: Option<String>,
    /// The lines about the campaign's scenario.
    scenario: Option<String>,
    never_taken: Vec<&'static str>,
    /// The lines about varied settings.
    varied: String,
    seed: u64,
    executions: u64,
    steps: u64,
    snapshot_branches: u64,
    corpus_digest: u64,
    /// Where the schedules of failures are saved.
    regressions: PathBuf,
    temporary: Option<TempDir>,
    /// Whether a report has named files in the temporary directory.
    is_reported: AtomicBool,
}

/// A failure of a [`Campaign`](crate::Campaign).
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct CampaignFailure {
    /// The property that does not hold.
    pub property: String,
    /// What the checker says.
    pub message: String,
    /// 16 hex digits that name the kind of failure.
    pub fingerprint: String,
    /// The length of its schedule.
    pub steps: usize,
    /// Whether a schedule in `corpus/` records it.
    pub known: bool,
    /// The report, as `misrule fuzz` prints it.
    pub report: String,
    /// The text of its schedule, for `assert_passes` or a file.
    pub schedule: String,
    /// The file that has the schedule already, if the failure comes from one.
    pub file: Option<PathBuf>,
}

impl CampaignResult {
    pub(crate) fn new(seed: u64, regressions: PathBuf) -> Self {
        Self {
            failures: Vec::new(),
            warnings: Vec::new(),
            skipped: Vec::new(),
            verdict: None,
            unmet: Vec::new(),
            goals: Vec::new(),
            unreached: Vec::new(),
            goal_schedule: None,
            scenario: None,
            never_taken: Vec::new(),
            varied: String::new(),
            seed,
            executions: 0,
            steps: 0,
            snapshot_branches: 0,
            corpus_digest: 0,
            regressions,
            temporary: None,
            is_reported: AtomicBool::new(false),
        }
    }

    /// Replays a saved schedule, which must pass whatever its header records. Returns why it guards nothing,
    /// if so.
    fn add_saved(
        &mut self,
        plan: &Plan<'_>,
        path: PathBuf,
        text: String,
        loaded: &mut Loaded<'_>,
    ) -> Result<Option<String>, Error> {
        let replay = loaded.replay(true, &mut |_, _| {}).evaluated()?.replay;
        let Some(violation) = &replay.violation else {
            let undecided = replay.inconclusive().or_else(|| loaded.undecided());
            let undecided = undecided.map(|why| format!("{}: {why}", loaded.path));
            let drift = loaded.first_drift(&replay);
            let drift = drift.map(|drift| format!("a saved schedule has drifted: {drift}. {AFTER_DRIFT}"));
            return Ok(drift.or(undecided));
        };
        if plan.search.conformance == Conformance::Off && Source::of(violation) == Some(Source::Conformance) {
            return Ok(None);
        }
        let Some(mut shown) = shown::failure(loaded, &replay, "") else { return Ok(None) };
        shown.commands = vec![("schedule".to_owned(), format!("{}, saved by an earlier run", loaded.path))];
        self.failures.push(CampaignFailure {
            property: violation.property.clone(),
            message: violation.message.clone(),
            fingerprint: Fingerprint::of(violation).to_string(),
            steps: replay.choices.len(),
            known: false,
            report: report::failure(&shown, Style::Plain),
            schedule: text,
            file: Some(path),
        });
        Ok(None)
    }

    /// Adds what the search found.
    pub(crate) fn add(&mut self, finished: Finished<'_>, temporary: Option<TempDir>) -> Result<(), Error> {
        self.scenario = finished.reach().map(|reach| reach.in_words(None));
        let is_reached = finished.goal().is_none_or(|(_, count)| count > 0);
        self.never_taken = finished.followed.as_ref().map_or_default(Followed::never_taken);
        let Finished { plan, folder, outcome, saved, unreached, witness, account, warnings, error, .. } =
            finished;
        error.map_or(Ok(()), Err)?;
        for saved in saved {
            let path = folder.failure(&saved.name).join(MINIMIZED);
            let schedule = fs::read_to_string(&path).map(|text| format!("{text}{}\n", plan.found_with()));
            let record = saved.record;
            self.failures.push(CampaignFailure {
                schedule: schedule.map_err(|error| Error::Input(format!("{}: {error}", path.display())))?,
                file: record.corpus_entry().map(PathBuf::from),
                property: record.property,
                message: record.message,
                fingerprint: record.fingerprint,
                steps: record.steps_minimized,
                known: record.known,
                report: saved.text,
            });
        }
        let summary = outcome.summary;
        self.varied = crate::options::vary::covered(&plan.search.varied, &summary);
        self.executions = summary.executions;
        self.steps = summary.steps;
        self.snapshot_branches = summary.snapshots.branches;
        self.corpus_digest = summary.corpus_digest;
        self.goals = summary.tally.sometimes;
        self.unreached = unreached;
        self.goal_schedule = witness.filter(|_| is_reached).map(|witness| witness.text);
        self.verdict = Some(account.verdict());
        self.unmet = account.with(Standing::Unmet).cloned().collect();
        self.warnings = self.unmet.iter().map(|it| it.lack.clone()).chain(warnings).collect();
        self.temporary = temporary;
        Ok(())
    }

    /// Whether nothing failed, and the campaign has checked all that it was asked to.
    pub fn is_ok(&self) -> bool {
        self.verdict == Some(Verdict::Pass)
    }

    /// The failures, in the order in which they were found.
    pub fn failures(&self) -> &[CampaignFailure] {
        &self.failures
    }

    /// What the campaign missed, and saved schedules that no longer fit the target.
    pub fn warnings(&self) -> &[String] {
        &self.warnings
    }

    /// Each goal of the target, and how many executions reached it.
    pub fn goals(&self) -> &[(&str, u64)] {
        &self.goals
    }

    /// The goals that no execution reached.
    pub fn unreached_goals(&self) -> &[&str] {
        &self.unreached
    }

    /// The text of a minimized schedule that reaches the campaign's [goal](crate::Campaign::goal).
    pub fn goal_schedule(&self) -> Option<&str> {
        self.goal_schedule.as_deref()
    }

    /// The actions of the [specification](crate::Campaign::spec) that no execution took.
    pub fn actions_never_taken(&self) -> &[&str] {
        &self.never_taken
    }

    /// The seed, which repeats the campaign.
    pub fn seed(&self) -> u64 {
        self.seed
    }

    /// How many of the executions began from a [snapshot](crate::Campaign::snapshots).
    pub fn snapshot_branches(&self) -> u64 {
        self.snapshot_branches
    }

    /// How many executions the search ran: none if a saved schedule failed.
    pub fn executions(&self) -> u64 {
        self.executions
    }

    /// How many steps they had in total.
    pub fn steps(&self) -> u64 {
        self.steps
    }

    /// A hash of all that the search did, as `misrule fuzz` prints it.
    pub fn corpus_digest(&self) -> String {
        format!("{:016x}", self.corpus_digest)
    }

    /// Prints the warnings if the campaign [is ok](Self::is_ok). Otherwise saves the schedule of each new
    /// failure, and panics.
    ///
    /// # Panics
    /// With the reports of all failures.
    #[track_caller]
    #[expect(clippy::print_stderr, reason = "test harnesses capture this stream")]
    pub fn assert_ok(&self) {
        if self.is_ok() {
            for skipped in &self.skipped {
                eprintln!("skipped {skipped}");
            }
            // `cargo test` hides what `eprintln!` prints in a test that passes, but not this.
            for warning in &self.warnings {
                let _ = io::Write::write_all(&mut io::stderr(), format!("warning: {warning}\n").as_bytes());
            }
            return;
        }
        self.is_reported.store(true, Ordering::Relaxed);
        let mut text = format!("\n{self}");
        for failure in self.failures.iter().filter(|failure| failure.file.is_none() && !failure.known) {
            let _ = match save(failure, &self.regressions) {
                Ok(path) => writeln!(
                    text,
                    "saved      {}\n           The next run replays it first. Commit it.",
                    path.display()
                ),
                Err(error) => writeln!(text, "not saved  {error}\n\n{}", failure.schedule),
            };
        }
        panic!("{text}");
    }
}

/// Replays the schedules in `directory` that this campaign could have found, and adds those that fail to
/// `result`. Drift counts only after the search, which may find the same bug by other steps.
pub(crate) fn replay_saved(
    session: &Session<'_>,
    plan: &Plan<'_>,
    directory: &Path,
    result: &mut CampaignResult,
) -> Result<Vec<Obligation>, Error> {
    let mut obligations = Vec::new();
    let unmet = |lack: String| Obligation::unmet("guards", lack);
    saved::each(session, plan, directory, &mut |saved| {
        match saved {
            Saved::Own { path, text, mut loaded } => {
                obligations.extend(result.add_saved(plan, path, text, &mut loaded)?.map(unmet));
            }
            Saved::Skipped(why) => result.skipped.push(why),
            Saved::Unknown(why) => obligations.push(unmet(why).unasked()),
        }
        Ok(())
    })?;
    // No search follows a failure, and so no verdict reports these.
    result.warnings = obligations.iter().map(|it| it.lack.clone()).collect();
    Ok(obligations)
}

/// Writes a schedule under a name that ends in a hash of its content, so that tests in parallel do not
/// overwrite each other's.
fn save(failure: &CampaignFailure, directory: &Path) -> Result<PathBuf, Error> {
    let hash = misrule_models::stable_hash(&failure.schedule) >> 32;
    let property = safe(&failure.property);
    let id = &failure.fingerprint[..8];
    let path = directory.join(format!("{property}-{id}-{hash:08x}.schedule"));
    fs::create_dir_all(directory)?;
    write(&path, &failure.schedule).map(|()| path)
}

impl fmt::Display for CampaignResult {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for failure in &self.failures {
            writeln!(f, "{}", failure.report)?;
        }
        let unmet = if self.verdict == Some(Verdict::Unknown) { &self.unmet[..] } else { &[] };
        for warning in &self.warnings[unmet.len()..] {
            writeln!(f, "warning    {warning}")?;
        }
        for skipped in &self.skipped {
            writeln!(f, "skipped    {skipped}")?;
        }
        if !self.unreached.is_empty() {
            writeln!(f, "unreached  {}", clean(&self.unreached.join(", ")))?;
        }
        f.write_str(self.scenario.as_deref().unwrap_or_default())?;
        for Obligation { name, lack, .. } in unmet {
            writeln!(f, "verdict    inconclusive: {lack} (to accept that: .waive({name:?}))")?;
        }
        if self.executions == 0 {
            return Ok(());
        }
        f.write_str(&self.varied)?;
        let executions = counted(self.executions, "execution");
        let steps = counted(self.steps, "step");
        writeln!(f, "campaign   seed {}, {executions}, {steps}", self.seed)
    }
}

impl Drop for CampaignResult {
    fn drop(&mut self) {
        if let Some(directory) = &mut self.temporary {
            directory.disable_cleanup(*self.is_reported.get_mut());
        }
    }
}
