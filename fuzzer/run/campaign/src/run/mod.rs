//! One campaign from its options to its verdict.

mod conclude;

use crate::bugs::base::{self, Base};
use crate::bugs::mistakes;
use crate::checkpoints::{self, Store};
use crate::corpus::coverage::{self, CorpusWriter, Growth, Seeds};
use crate::corpus::{self, Corpus};
use crate::goals::{self, Reach, Witness};
use crate::obligations::until;
use crate::options::{Audience, Options, Purpose, Start};
use crate::plan::Plan;
use crate::steady::{SteadyExecution, SteadyOptions};
use crate::summary::followed::Followed;
use crate::supervisor::{Ended, Known, Supervisor, View};
use crate::verdict::{Account, Obligation, Verdict, new_failures};
use crate::watch::{Pages, Server, write_report};
use crate::workers::watchdog::Watchdog;
use crate::workers::{CampaignConfig, Pool};
use conclude::conclude;
use misrule_files::counterexample::Counterexample;
use misrule_files::failures::Saved;
use misrule_files::folder::{self, FAILURES, Folder};
use misrule_files::nights::Nights;
use misrule_files::schedules::Loaded;
use misrule_files::spec::{COPY, Spec};
use misrule_files::status::BugStatus;
use misrule_host::exit::{self, Error};
use misrule_host::interrupt;
use misrule_host::session::Session;
use misrule_report::terminal::counted;
use misrule_search::{Campaign, Outcome};
use misrule_world::{ServerCounts, Target, Traffic};
use std::time::Duration;

/// After a failure of the steady execution, the campaign looks this long for a short schedule.
const SEARCH_AFTER_FAILURE: Duration = Duration::from_secs(5);

/// A campaign that has ended.
pub struct Finished<'a> {
    /// The resolved options.
    pub plan: Plan<'a>,
    /// The steady execution that ran before it.
    pub steady: Option<SteadyExecution>,
    /// Its run directory.
    pub folder: Folder,
    /// Its counts and failures.
    pub outcome: Outcome,
    /// The failures on disk, in the same order.
    pub saved: Vec<Saved>,
    /// The bugs of the regression corpus.
    pub bugs: Vec<BugStatus>,
    /// The goals that no execution reached.
    pub unreached: Vec<&'static str>,
    /// The saved schedule that reaches the campaign's goal, or that comes furthest in its scenario.
    pub witness: Option<Witness>,
    /// How far the specification followed, if there is one. The outcome has only the other counts.
    pub followed: Option<Followed>,
    /// The message and request counts of nodes that are processes.
    pub traffic: Traffic,
    /// The further counts of nodes that are servers.
    pub servers: Option<ServerCounts>,
    /// The additions to the coverage corpus.
    pub growth: Growth,
    /// What it was to check, and what it did check.
    pub account: Account,
    /// Advice, and warnings about weak obligations and failed writes.
    pub warnings: Vec<String>,
    /// The first failed write.
    pub error: Option<Error>,
    /// Wall time of this process's part.
    pub seconds: f64,
    /// CPU time of this process, if it had no workers.
    pub cpu_seconds: Option<f64>,
    /// The time that its workers together have spent on minimizing.
    pub minimizing: Duration,
    /// Whether `--resume` has something left to do.
    pub can_resume: bool,
    /// How many earlier runs `--keep-runs` has deleted.
    pub pruned: usize,
}

impl Finished<'_> {
    /// The verdict.
    pub fn verdict(&self) -> Verdict {
        self.account.verdict()
    }

    /// The number of failures that are not known.
    pub fn new_failures(&self) -> usize {
        new_failures(&self.outcome, &self.saved)
    }

    /// The goal that the campaign concentrated on, and how many executions reached it.
    pub fn goal(&self) -> Option<(&str, u64)> {
        goals::wanted(&self.plan.attached, &self.plan.options, &self.outcome)
    }

    /// How far the campaign has come in its scenario, if it has one.
    pub fn reach(&self) -> Option<Reach<'_>> {
        let stop_after = self.plan.options.stop_after;
        Some(Reach {
            scenario: self.plan.attached.watched()?,
            staged: &self.outcome.summary.staged,
            witness: self.witness.as_ref(),
            has_ended_at_failure: stop_after > 0
                && self.plan.options.until.is_empty()
                && self.new_failures() >= stop_after,
            executions: self.outcome.summary.executions,
            has_failed: !self.outcome.failures.is_empty(),
        })
    }
}

/// Runs a campaign. Progress goes to the session's streams.
pub fn run<'a>(
    session: &mut Session<'_>,
    target: &'a Target,
    options: &Options,
) -> Result<Finished<'a>, Error> {
    let plan = plan(session, target, options)?;
    run_plan(session, plan, Before::default(), Purpose::Search)
}

/// Runs one [steady](crate::steady) execution, then the campaign.
pub fn run_after_steady<'a>(
    session: &mut Session<'_>,
    target: &'a Target,
    options: &Options,
    steady_options: SteadyOptions,
) -> Result<Finished<'a>, Error> {
    let mut plan = plan(session, target, options)?;
    // The campaign would refuse the directory too, but only after the steady execution has taken its time.
    if let Start::Out(path) = &options.start
        && session.at(path).exists()
    {
        return Err(folder::exists(path));
    }
    if session.program.is_some() {
        interrupt::install();
    }
    let steady = SteadyExecution::execute(session, &plan, steady_options)?;
    if options.audience == Audience::Terminal {
        writeln!(session.out, "{}", steady.in_words())?;
    }
    if steady.has_failed() {
        plan.search_time = plan.options.time.map(|time| time.min(SEARCH_AFTER_FAILURE));
    }
    run_plan(session, plan, Before { steady: Some(steady), ..Before::default() }, Purpose::Search)
}

/// Resolves the options. A machine that joins without the files of the specification or the counterexample
/// gets the server's text.
fn plan<'a>(session: &Session<'_>, target: &'a Target, asked: &Options) -> Result<Plan<'a>, Error> {
    let spec_text = asked.spec_text.clone().or_else(|| spec_on_server(session, asked));
    let follow_text = asked.follow_text.clone().or_else(|| counterexample_on_server(session, asked));
    Plan::resolve(session, target, &Options { follow_text, spec_text, ..asked.clone() })
}

/// The counterexample of the campaign that is joined, if it has the same name and is missing here.
fn counterexample_on_server(session: &Session<'_>, asked: &Options) -> Option<Counterexample> {
    let (url, path) = asked.join.as_ref().zip(asked.follow.as_ref())?;
    if matches!(asked.start, Start::Resume(_)) || session.at(std::path::Path::new(path)).exists() {
        return None;
    }
    let (_, theirs) = checkpoints::options_at(url).ok()?;
    theirs.follow_text.filter(|_| theirs.follow == asked.follow)
}

/// The specification of the campaign that is joined, if it has the same name and is missing here.
fn spec_on_server(session: &Session<'_>, asked: &Options) -> Option<Spec> {
    let url = asked.join.as_ref()?;
    // A run directory has a copy of its specification.
    if matches!(asked.start, Start::Resume(_)) || !asked.spec.is_missing(session) {
        return None;
    }
    let (_, theirs) = checkpoints::options_at(url).ok()?;
    theirs.spec_text.filter(|_| theirs.spec == asked.spec)
}

/// Saves the failures of the campaign at `url` in a new run directory.
pub fn pull<'a>(
    session: &mut Session<'a>,
    url: &str,
    start: Start,
    waive: Vec<String>,
    audience: Audience,
) -> Result<Finished<'a>, Error> {
    let (target, theirs) = checkpoints::options_at(url)?;
    let options = Options {
        // `until` needs a number of failures.
        stop_after: if theirs.until.is_empty() { 0 } else { i32::MAX as usize },
        start,
        waive,
        join: Some(url.to_owned()),
        audience,
        quiet: true,
        ..theirs
    };
    let plan = Plan::resolve(session, session.target(&target)?, &options)?;
    run_plan(session, plan, Before::default(), Purpose::Pull)
}

/// What has run before a campaign, and counts for its verdict.
#[derive(Default)]
pub(crate) struct Before {
    pub(crate) steady: Option<SteadyExecution>,
    pub(crate) obligations: Vec<Obligation>,
}

pub(crate) fn run_plan<'a>(
    session: &mut Session<'_>,
    mut plan: Plan<'a>,
    Before { steady, obligations }: Before,
    purpose: Purpose,
) -> Result<Finished<'a>, Error> {
    let files = Corpus::read(session, &plan)?;
    let corpus = files.load(plan.target)?;
    plan.search.bugs = files.open_bugs(plan.target, &corpus).into();
    let options = &plan.options;
    let entries = corpus::entries(&corpus, &plan.deadline);
    plan.check()?;
    let resumes = matches!(options.start, Start::Resume(_));
    if plan.workers == 0 && (resumes || options.join.is_some()) {
        return Err(Error::Usage("--resume and --join need at least one worker".to_owned()));
    }
    let base = if purpose == Purpose::Search { Base::of(session, &plan)? } else { None };
    // Bind before the directory is made, so that a refused address leaves no files behind.
    let web = serve(options.web.as_ref(), options.public)?;
    let metrics = serve(options.metrics.as_ref(), options.public)?;
    // From here on, Ctrl-C must let the campaign finish its directory. A test shares its signals with other
    // tests, so it installs no handler.
    if session.program.is_some() {
        interrupt::install();
    }
    let folder = folder_of(session, &plan)?;
    let opened = Store::open(session, &plan, &folder, &corpus, purpose);
    let (store, mut seeds) = opened.inspect_err(|_| {
        if !resumes {
            folder.discard();
        }
    })?;
    plan.search.seeds = std::mem::take(&mut seeds.all).into();
    plan.search.records_behavior = store.records_behavior;
    announce(session, &plan, &folder, corpus.len())?;
    if options.audience == Audience::Terminal {
        write!(session.out, "{}", plan.seeds_in_words())?;
    }
    if let Some(web) = &web {
        web.show(Pages::of(session, &folder));
        writeln!(session.err, "live page: http://{}/", web.address())?;
    }
    let program = (options.audience != Audience::Test).then(|| session.name.clone());
    let saver = plan.saver(&corpus, &folder, program.as_deref(), session.style);
    if let Some(steady) = &steady {
        steady.keep(&saver);
    }
    let campaign =
        Campaign { target: &plan.attached, setup: &plan.setup, options: &plan.search, corpus: &entries };
    let pool = Pool::new(
        session,
        plan.workers,
        options.limits,
        Some(CampaignConfig::of(&plan, &files, base.as_ref(), &saver)),
    );
    let corpus_writer = CorpusWriter::new(session, &plan, &folder, seeds.problems.clone());
    let nights = nights(session, &plan, &folder);
    let watchdog = watchdog(session, &plan, &folder);
    let mut view = View::new(session, options, &folder, web.into_iter().chain(metrics).collect())?;
    warn_of_corpora(&mut view, &plan, &files, &corpus, &seeds)?;
    until::obligations(&plan, &[]).iter().try_for_each(|obligation| view.warn(&obligation.lack))?;
    if let Some((file, reading)) = plan.counterexample() {
        reading.notes.iter().try_for_each(|note| view.warn(&format!("{}: {note}", file.path())))?;
    }
    let known = Known { bugs: &files.bugs, base: base.as_ref(), nights: &nights };
    let supervisor = Supervisor::new(&plan, (campaign, known), &saver, store, corpus_writer, pool, view);
    let mut ended = supervisor.run(purpose)?;
    drop(watchdog);
    ended.unmet.extend(obligations);
    check_evaluated(session, &plan, &folder, &mut ended)?;
    if let Some(steady) = &steady {
        ended.error =
            ended.error.or(steady.report(session, &saver, options.audience, &mut ended.saved).err());
    }
    Ok(conclude(session, plan, &files, steady, folder, ended, purpose))
}

/// The other runs of the campaign. A test has none.
fn nights(session: &Session<'_>, plan: &Plan<'_>, folder: &Folder) -> Nights {
    if plan.options.audience == Audience::Test {
        return Nights::default();
    }
    let name = plan.options.named.as_ref().map(|named| &*named.tie.name);
    Nights::read(session, plan.target.name, name, folder)
}

fn folder_of(session: &Session<'_>, plan: &Plan<'_>) -> Result<Folder, Error> {
    match &plan.options.start {
        Start::New => Folder::create(session, plan.target.name, None),
        Start::Out(path) => Folder::create(session, plan.target.name, Some(path)),
        Start::Resume(path) => Ok(Folder::existing(session, path)),
    }
}

/// Writes the campaign's options to its directory, and prints them.
fn announce(session: &mut Session<'_>, plan: &Plan<'_>, folder: &Folder, corpus: usize) -> Result<(), Error> {
    folder.set_latest();
    plan.write_manifest(folder, None)?;
    plan.write_campaign(folder)?;
    plan.spec().map(|spec| spec.copy_to(&folder.path.join(COPY))).transpose()?;
    plan.counterexample().map(|(file, _)| file.copy_to(&folder.path)).transpose()?;
    if plan.options.audience == Audience::Terminal {
        write!(session.out, "{}", plan.in_words(folder, corpus))?;
        session.out.flush()?;
    }
    Ok(())
}

/// A specification that cannot be evaluated is bad input: there is no verdict to print.
fn check_evaluated(
    session: &Session<'_>,
    plan: &Plan<'_>,
    folder: &Folder,
    ended: &mut Ended,
) -> Result<(), Error> {
    let Some(error) = ended.error.take_if(|error| matches!(error, Error::Input(_))) else { return Ok(()) };
    let obligations = vec![Obligation::unmet("input", error.to_string())];
    let _ = plan.write_manifest(folder, Some(&Account { obligations, ..Account::default() }));
    let _ = write_report(session, folder);
    Err(error)
}

fn serve(address: Option<&String>, is_public: bool) -> Result<Option<Server>, Error> {
    let server = address.map(|address| Server::start(address, is_public));
    server.transpose().map_err(|error| Error::Usage(error.to_string()))
}

/// Prints notes and warnings about the parts of the corpora that the campaign does not use.
fn warn_of_corpora(
    view: &mut View<'_, '_>,
    plan: &Plan<'_>,
    files: &Corpus,
    corpus: &[Loaded<'_>],
    seeds: &Seeds,
) -> Result<(), Error> {
    if let skipped @ 1.. = files.of_other_programs {
        let schedules = counted(skipped as u64, "schedule");
        view.note(&format!("skips {schedules} of the corpus, recorded with other commands"))?;
    }
    for entry in corpus {
        entry.spec_note().map_or(Ok(()), |note| view.note(&format!("{}: {note}", entry.path)))?;
    }
    for bug in &files.bare_bugs {
        view.warn(&format!("{} lists no schedule that exists, so it excuses nothing", bug.path.display()))?;
    }
    for bug in &files.bugs {
        mistakes(bug, corpus).iter().try_for_each(|text| view.warn(text))?;
    }
    if let Some(directory) = plan.options.corpus.as_ref().map(|path| path.display()) {
        if plan.setup.lenses.is_empty() {
            view.warn(&format!("the campaign has no lens, so it adds nothing to {directory}"))?;
        }
        if seeds.are_stored {
            view.note(&format!(
                "keeps the coverage corpus that the campaign began with, and does not read {directory}"
            ))?;
        }
    }
    coverage::abridged(&seeds.problems).iter().try_for_each(|problem| view.warn(problem))
}

/// Ends a campaign that cannot end by itself. With workers, `--time` needs none: the supervisor kills them.
/// With a base build, the campaign waits for its answers beyond `--time`.
fn watchdog(session: &Session<'_>, plan: &Plan<'_>, folder: &Folder) -> Option<Watchdog> {
    let waits = plan.options.against.as_ref().map_or(Duration::ZERO, |_| base::WAIT_MAX);
    let time = plan.options.time.filter(|_| plan.workers == 0).map(|time| time.saturating_add(waits));
    let folder = folder.clone();
    Watchdog::start(session, time, plan.options.audience == Audience::Json, move || {
        if folder.failures().is_empty() {
            return ("no failure was found".to_owned(), exit::UNKNOWN);
        }
        (format!("the failures so far are in {}", folder.shown.join(FAILURES).display()), exit::FOUND)
    })
}
