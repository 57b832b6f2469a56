//! The end of a campaign: its verdict, its warnings and its last files.

use super::{Finished, nights};
use crate::bugs::{Replayed, standing};
use crate::corpus::Corpus;
use crate::goals::{self, Unreached};
use crate::obligations::{Counted, Evidence};
use crate::options::Purpose;
use crate::plan::Plan;
use crate::steady::SteadyExecution;
use crate::summary::followed::Followed;
use crate::summary::{advice, inconclusive};
use crate::supervisor::Ended;
use crate::verdict::{Account, Obligation, Standing, Verdict};
use crate::watch::write_report;
use misrule_files::failures::Saved;
use misrule_files::folder::{Folder, write};
use misrule_files::lenses::{LENSES, Record};
use misrule_host::exit::Error;
use misrule_host::session::Session;
use misrule_search::{Outcome, Summary};
use misrule_world::Tally;

/// Decides the verdict and writes the last files. Errors are collected, so that a full disk does not hide the
/// result.
pub(super) fn conclude<'a>(
    session: &Session<'_>,
    plan: Plan<'a>,
    corpus: &Corpus,
    steady: Option<SteadyExecution>,
    folder: Folder,
    ended: Ended,
    purpose: Purpose,
) -> Finished<'a> {
    let Ended { mut outcome, mut saved, witness, moment, growth, can_resume, error, missing, .. } = ended;
    let Tally { traffic, servers, .. } = outcome.summary.tally.clone();
    let servers = plan.target.is_of_servers().then_some(servers);
    let followed = Followed::take(&mut outcome.summary, &plan);
    outcome.summary.tally.sometimes = goals::counted(&plan.attached, &outcome.summary.tally);
    let summary = &outcome.summary;
    let unreached = Unreached::of(&plan.attached, &plan.setup.settings, &summary.tally);
    // A machine that searches has results of its own. `pull` has only those of the server.
    let (unpulled, unshared) = if purpose == Purpose::Pull { (missing, None) } else { (None, missing) };
    let evidence = Evidence {
        counted: Counted {
            plan: &plan,
            summary,
            followed: followed.as_ref(),
            unreached: &unreached,
            steady: steady.as_ref(),
        },
        outcome: &outcome,
        saved: &saved,
        corpus,
        inconclusive_phases: inconclusive::conclude(&plan, &folder, summary, servers.as_ref()),
        further: ended
            .unmet
            .into_iter()
            .chain(unpulled.map(|why| Obligation::unmet("results", why)))
            .collect(),
    };
    let account = evidence.account();
    let mut warnings = warnings(&plan, summary, &account, purpose);
    warnings.extend(unshared);
    let mut errors: Vec<Error> = error.into_iter().collect();
    errors.extend(write_counts(&folder, &outcome, &mut saved));
    errors.extend(write_results(session, &plan, &folder, summary, &account));
    let mut pruned = 0;
    // Failures that could not be written here must stay in the earlier runs.
    if let Some(count) = plan.options.keep_runs.filter(|_| errors.is_empty()) {
        let records: Vec<_> = saved.iter().map(|saved| &saved.record).collect();
        let corpus = plan.options.corpus.as_ref().and_then(|path| session.at(path).canonicalize().ok());
        match nights(session, &plan, &folder).prune(count, &records, corpus.as_deref()) {
            Ok(deleted) => pruned = deleted,
            Err(error) => errors.push(error),
        }
    }
    warnings.extend(errors.iter().map(Error::to_string));
    Finished {
        bugs: standing(&corpus.bugs, &plan.search.bugs, &outcome.failures, &Replayed::of(&outcome.summary)),
        plan,
        steady,
        folder,
        outcome,
        saved,
        unreached: unreached.names,
        witness,
        followed,
        traffic,
        servers,
        growth,
        account,
        warnings,
        error: errors.into_iter().next(),
        seconds: moment.seconds,
        cpu_seconds: moment.cpu_seconds,
        minimizing: ended.minimizing,
        can_resume,
        pruned,
    }
}

/// All that the user should know at the end, except the unmet obligations.
fn warnings(plan: &Plan<'_>, summary: &Summary, account: &Account, purpose: Purpose) -> Vec<String> {
    let mut all: Vec<String> = account.with(Standing::Weak).map(|it| it.lack.clone()).collect();
    all.extend(advice::on_search(plan, summary));
    if !matches!(account.verdict(), Verdict::Fail | Verdict::Interrupted) {
        all.extend(advice::on_pass(plan, summary, purpose));
    }
    all.extend(summary.gone.iter().map(|path| {
        format!(
            "{path} records a failure, but passes now; after a fix, run `regress --fixed` with its bug, or \
             `regress --update`"
        )
    }));
    all
}

/// Adds to the record of each failure how often it was found in the end.
fn write_counts(folder: &Folder, outcome: &Outcome, saved: &mut [Saved]) -> Vec<Error> {
    let write = |saved: &mut Saved| {
        let failure = outcome.failures.iter().find(|failure| saved.record.is_of(failure))?;
        saved.finish(folder, failure.count).err()
    };
    saved.iter_mut().filter_map(write).collect()
}

/// Writes the manifest, the record of lenses and the page. Each is tried even if another cannot be written.
fn write_results(
    session: &Session<'_>,
    plan: &Plan<'_>,
    folder: &Folder,
    summary: &Summary,
    account: &Account,
) -> Vec<Error> {
    let mut errors = Vec::new();
    errors.extend(plan.write_manifest(folder, Some(account)).err());
    let lenses = Record::of(plan.target.name, &plan.search.guidance, summary).text();
    errors.extend(lenses.and_then(|text| write(&folder.path.join(LENSES), &text)).err());
    errors.extend(misrule_files::functions::write(&folder.path, &summary.functions).err());
    errors.extend(write_report(session, folder).err());
    errors
}
