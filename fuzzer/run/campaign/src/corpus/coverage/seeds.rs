//! Reads the files of a coverage corpus as seeds for this build.

use super::file;
use crate::corpus::CorpusFile;
use crate::plan::Plan;
use misrule_engine::{Axis, Combination, Script};
use misrule_host::exit::Error;
use misrule_host::interrupt;
use misrule_host::session::Session;
use misrule_models::stable_hash;
use misrule_search::Seed;
use misrule_world::text::parse_foreign;
use misrule_world::{
    Argument, Choice, Contract, FaultProfile, Keyed, KeyedValues, NO_CLIENT, ScheduleFile, Target, Vocabulary,
};
use std::collections::BTreeSet;

/// The seeds of a campaign.
#[derive(Default)]
pub(crate) struct Seeds {
    /// The shortest first.
    pub(crate) all: Vec<Seed>,
    /// Why files are not used, one line for each.
    pub(crate) problems: Vec<String>,
    /// Whether the seeds come from the store of a resumed or joined campaign, and not from `--corpus`.
    pub(crate) are_stored: bool,
}

impl Seeds {
    /// Reads the campaign's `--corpus`. A seed keeps each of its settings that the campaign might draw. Its
    /// other settings and its fault profile are replaced by the campaign's.
    pub(crate) fn read(session: &Session<'_>, plan: &Plan<'_>) -> Result<Self, Error> {
        let mut seeds = Self::default();
        let Some(directory) = &plan.options.corpus else { return Ok(seeds) };
        let usual = plan.vocabulary(Combination::default())?;
        let mut known = BTreeSet::new();
        let mut with_other_settings = Vec::new();
        for path in file::list(session, directory)?.iter().take_while(|_| !interrupt::requested()) {
            let source = CorpusFile::read(session, path);
            let own = source.as_ref().ok().and_then(|file| drawn_by(plan, file));
            let (combination, vocabulary) =
                own.as_ref().map_or((Combination::default(), &usual), |own| (own.0, &own.1));
            match source.and_then(|file| read(&file, plan.target, vocabulary, plan.search.faults)) {
                Ok((seed, _))
                    if !known.insert((combination, stable_hash(&(seed.draws, seed.script.choices())))) => {}
                Ok((mut seed, file)) => {
                    match Fit::of(plan, combination, &file) {
                        Fit::Same => {}
                        Fit::OtherSettings => with_other_settings.push(seeds.all.len()),
                        Fit::OtherDraws => seed.digests.clear(),
                    }
                    let file = path.strip_prefix(directory).unwrap_or(path).display().to_string();
                    seeds.all.push(Seed { combination, file, ..seed });
                }
                Err(error) => seeds.problems.push(format!("{error}; the file is not used")),
            }
        }
        // A changed setting is a part of the change, but only until a campaign has recorded its behavior.
        let is_recorded = |(at, seed): (usize, &Seed)| {
            !seed.digests.is_empty() && with_other_settings.binary_search(&at).is_err()
        };
        if seeds.all.iter().enumerate().any(is_recorded) {
            for at in with_other_settings {
                seeds.all[at].digests.clear();
            }
        }
        seeds.all.sort_by_key(|seed| seed.script.choices().len());
        Ok(seeds)
    }
}

/// How the setup in which a file runs compares with the one in its header.
enum Fit {
    Same,
    /// It has the values that the file had drawn, and differs in another setting or the contract.
    OtherSettings,
    /// It lacks a value that the file had drawn, so a difference would say nothing about the change.
    OtherDraws,
}

impl Fit {
    fn of(plan: &Plan<'_>, combination: Combination, file: &ScheduleFile) -> Self {
        let Ok(setup) = plan.setup_of(combination) else { return Self::OtherDraws };
        let recorded = file::settings(plan.target, &file.header);
        let has_contract = Contract::default().overridden(&file.header.contract).ok() == Some(setup.contract);
        let is_kept = |name: &str| match name {
            Axis::CONTRACT => has_contract,
            _ => recorded.iter().find(|it| it.0 == name) == setup.settings.iter().find(|it| it.0 == name),
        };
        if !file.comments.iter().flat_map(|comment| file::varied(plan.target, &comment.text)).all(is_kept) {
            Self::OtherDraws
        } else if has_contract && recorded.iter().all(|(name, _)| is_kept(name)) {
            Self::Same
        } else {
            Self::OtherSettings
        }
    }
}

/// The combination that is nearest to a file's header, with its vocabulary. `None` means the usual
/// combination.
fn drawn_by(plan: &Plan<'_>, file: &CorpusFile) -> Option<(Combination, Vocabulary)> {
    if plan.search.varied.is_empty() {
        return None;
    }
    let header = file.stored(plan.target).ok()?.header;
    let contract = Contract::default().overridden(&header.contract).ok()?;
    let combination =
        plan.search.varied.nearest(&plan.setup, &file::settings(plan.target, &header), contract);
    Some((combination, plan.open(combination).ok()?.vocabulary().clone()))
}

/// Reads one file as a seed that draws only these faults.
pub(super) fn read(
    source: &CorpusFile,
    target: &Target,
    own: &Vocabulary,
    faults: FaultProfile,
) -> Result<(Seed, ScheduleFile), Error> {
    let stored = source.stored(target)?;
    let (file, written) = match parse_foreign(stored.header.clone(), stored.body(), own) {
        Ok(read) => read,
        // Loading converts such a file by running it. Targets that start programs have none.
        Err(_) if stored.may_have_positions() && !target.capabilities().starts_programs => {
            (source.load(target, None)?.file, own.clone())
        }
        Err(error) => return Err(Error::parse(&source.name, &error)),
    };
    let choices = file.schedule.choices.iter().map(|choice| with_client(*choice, own)).collect();
    let mut script = Script::new(choices, own, &written);
    let mut used = BTreeSet::new();
    script.retain(|choice| faults.draws_choice(*choice) && is_valid_request(*choice, own, &mut used));
    // The steps after one that was left out differ for that reason, and not because the code has changed.
    let same = script.choices().iter().zip(&file.schedule.choices).take_while(|(one, other)| one == other);
    let mut digests = file::digests(&file);
    digests.truncate(same.count() + 1);
    Ok((Seed { draws: file.header.seed, script, digests, ..Seed::default() }, file))
}

/// Assigns a request without a client to the first client, if this build has clients. Otherwise the history
/// would lack the request.
fn with_client(mut choice: Choice, own: &Vocabulary) -> Choice {
    if let Choice::Request { operation, client: client @ NO_CLIENT, .. } = &mut choice
        && own.clients > 0
        && own.operators.checked_shr((*operation).into()).is_none_or(|operators| operators & 1 == 0)
    {
        *client = 0;
    }
    choice
}

/// Whether clients of this build could make the choice. Checkers rely on that: an operation that is turned
/// off is never asked for, and a fresh value is not among the `used` ones.
pub(crate) fn is_valid_request(choice: Choice, own: &Vocabulary, used: &mut BTreeSet<u32>) -> bool {
    let Choice::Request { operation, argument, .. } = choice else { return true };
    let Some(operation) = own.operations.get(usize::from(operation)).filter(|it| it.weight > 0) else {
        return false;
    };
    match (operation.argument, Keyed::of(argument).value) {
        (Argument::Fresh, _) => used.insert(argument),
        (Argument::Keyed { values: KeyedValues::Fresh | KeyedValues::FromTo, .. }, value) => {
            used.insert(value.into()) || value == Keyed::VALUE_MAX
        }
        _ => true,
    }
}
