//! Stores the results of a campaign: in its run directory, so that it can be resumed, and on a server if
//! other machines take part. Lost results can be computed again, so the store collects errors and continues.

mod exchange;
mod identity;
mod restart;
mod shared;

pub(crate) use shared::options_at;
pub use shared::supervisors;

use crate::checkpoints::exchange::{Exchange, ExchangeError, Put};
use crate::corpus::coverage::Seeds;
use crate::options::{Purpose, Start};
use crate::plan::Plan;
use crate::watch::log;
use identity::Identity;
use misrule_engine::Failure;
use misrule_files::folder::Folder;
use misrule_files::schedules::Loaded;
use misrule_host::clock::Stopwatch;
use misrule_host::exit::Error;
use misrule_host::interrupt;
use misrule_host::session::Session;
use misrule_models::stable_hash;
use misrule_search::codec::{decode, encode};
use misrule_search::{Campaign, Checkpoint, Done, Place, Tasks, Work};
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// Group and name of the campaign's identity.
const IDENTITY: (&str, &str) = ("identity", "campaign");
/// The group of the seeds that the campaign began with. They are stored because recipes name a seed by its
/// position, and the coverage corpus grows meanwhile.
const SEEDS: &str = "seeds";
/// The group of minimized failures.
const MINIMIZED: &str = "minimized";
/// The group of failures that were found by tasks that did not finish.
const UNFINISHED: &str = "unfinished";

/// Precedes the budget in the name of a result that is valid only under that budget.
const UNDER: &str = "-under-";

/// Generations between checkpoints. The last two checkpoints are kept, and results that both contain are
/// removed.
const CHECKPOINT_EVERY: u32 = 8;

/// Everything that must outlive this process.
pub(crate) struct Store {
    /// The run directory, then the server if there is one. A campaign without workers has neither.
    exchanges: Vec<Box<dyn Exchange>>,
    target: &'static str,
    /// The name of this supervisor on the server.
    name: String,
    identity: Vec<u8>,
    asked: Stopwatch,
    claimed: Stopwatch,
    /// The jobs that other supervisors have claimed, each with the time since this one noticed.
    elsewhere: BTreeMap<Work, Stopwatch>,
    errors: Vec<ExchangeError>,
    /// Whether a value may have been missed.
    has_failed_to_read: bool,
    /// Whether this is `pull`, which has no budget and accepts results from any budget.
    is_pulling: bool,
    /// Whether finds get digests. That is a part of each result, so the machine that began has decided it.
    pub(crate) records_behavior: bool,
}

fn results(generation: u32) -> String {
    format!("results-{generation}")
}

/// The group of a checkpoint. Checkpoints alternate between two groups.
fn checkpoint_group(generation: u32) -> String {
    format!("fold-{}", generation / CHECKPOINT_EVERY % 2)
}

/// The group and name of a job's result.
fn name(work: Work) -> (String, String) {
    match work {
        Work::Task(Place { generation, shard }) => (results(generation), shard.to_string()),
        Work::Minimize(key) => (MINIMIZED.to_owned(), format!("{key:016x}")),
    }
}

/// The budget that cut a result short, from its name. Such a result is valid only under that budget.
fn limit_in(name: &str) -> Option<u64> {
    name.split_once(UNDER)?.1.parse().ok()
}

/// The job that a name stands for.
fn work(group: &str, name: &str) -> Option<Work> {
    match group.strip_prefix("results-") {
        Some(generation) => {
            let generation = generation.parse().ok()?;
            let shard = name.split(UNDER).next()?.parse().ok()?;
            Some(Work::Task(Place { generation, shard }))
        }
        None => u64::from_str_radix(name, 16).ok().map(Work::Minimize),
    }
}

impl Store {
    /// Opens the run directory and the server, and reads the seeds. Refuses either if it holds
    /// another campaign.
    pub(crate) fn open(
        session: &Session<'_>,
        plan: &Plan<'_>,
        folder: &Folder,
        corpus: &[Loaded<'_>],
        purpose: Purpose,
    ) -> Result<(Self, Seeds), Error> {
        let read = || Seeds::read(session, plan);
        let mut store = Self {
            exchanges: Vec::new(),
            target: plan.target.name,
            name: shared::own_name(),
            identity: Vec::new(),
            asked: Stopwatch::start(),
            claimed: Stopwatch::start(),
            elsewhere: BTreeMap::new(),
            errors: Vec::new(),
            has_failed_to_read: false,
            is_pulling: purpose == Purpose::Pull,
            records_behavior: plan.search.records_behavior,
        };
        if plan.workers == 0 {
            return Ok((store, read()?));
        }
        store.exchanges.push(Box::new(exchange::Folder::open(&folder.path.join("state"))?));
        store.exchanges.extend(plan.options.join.as_deref().map(exchange::connect).transpose()?);
        let mut identity = Identity::of(session, plan, corpus)?;
        let is_first = store.get(IDENTITY.0, IDENTITY.1).is_none();
        let mut entered = store.register(&read, &mut identity, purpose);
        if is_first && entered.is_err() && store.get(IDENTITY.0, IDENTITY.1).is_some() {
            // Another machine has begun the campaign meanwhile, perhaps with other seeds.
            entered = store.register(&read, &mut identity, purpose);
        }
        let seeds = entered.map_err(|error| {
            let theirs = store.get(IDENTITY.0, IDENTITY.1).and_then(|bytes| Identity::parse(&bytes).ok());
            let has_changed = matches!(plan.options.start, Start::Resume(_))
                && theirs.is_none_or(|it| identity.has_options_of(&it));
            match (error, restart::restart_command(session, plan, folder).filter(|_| has_changed)) {
                (Error::Usage(text), Some(command)) => {
                    Error::Usage(format!("{text}. To start it from the old coverage:\n  {command}"))
                }
                (error, _) => error,
            }
        })?;
        Ok((store, seeds))
    }

    /// Registers this campaign in both exchanges, and returns its seeds. An existing campaign keeps its
    /// original seeds, because its coverage corpus has grown since, and differs between machines.
    fn register(
        &mut self,
        read: &dyn Fn() -> Result<Seeds, Error>,
        identity: &mut Identity,
        purpose: Purpose,
    ) -> Result<Seeds, Error> {
        let mut seeds = None;
        if let Some(theirs) = self.get(IDENTITY.0, IDENTITY.1) {
            let theirs = Identity::parse(&theirs)?;
            identity.seeds = theirs.seeds;
            identity.records_behavior = theirs.records_behavior;
            self.records_behavior = theirs.records_behavior;
            // Saving the failures of others needs no corpus.
            if purpose == Purpose::Pull {
                identity.corpus = theirs.corpus;
            }
        } else {
            let read = read()?;
            // The seeds are incomplete. Nothing is stored, so that a resume reads them again.
            if interrupt::requested() {
                self.exchanges.clear();
                return Ok(read);
            }
            let read = seeds.insert(read);
            identity.seeds =
                (!read.all.is_empty()).then(|| self.put_seeds(&encode(&read.all))).transpose()?;
        }
        self.identity = identity.bytes();
        // Check both exchanges before writing: if one holds another campaign, the other must stay unchanged.
        for claims in [false, true] {
            for exchange in self.exchanges.iter_mut().rev() {
                if claims {
                    exchange.put(IDENTITY.0, IDENTITY.1, &self.identity)?;
                }
                if let Some(theirs) =
                    exchange.get(IDENTITY.0, IDENTITY.1)?.filter(|theirs| *theirs != self.identity)
                {
                    return Err(identity.refusal(&Identity::parse(&theirs)?));
                }
            }
        }
        let Some(hash) = identity.seeds.filter(|_| seeds.is_none()) else {
            return Ok(seeds.unwrap_or(Seeds { are_stored: true, ..Seeds::default() }));
        };
        let bytes = self.get(SEEDS, &format!("{hash:016x}")).filter(|bytes| stable_hash(bytes) == hash);
        let lost = || {
            let text = "the coverage corpus that the campaign began with is lost: start a new campaign";
            Error::Usage(text.to_owned())
        };
        let bytes = bytes.ok_or_else(lost)?;
        self.put_seeds(&bytes)?;
        Ok(Seeds { all: decode(&bytes).ok_or_else(lost)?, problems: Vec::new(), are_stored: true })
    }

    /// Stores encoded seeds under their hash wherever they are missing, and returns the hash.
    fn put_seeds(&mut self, bytes: &[u8]) -> Result<u64, ExchangeError> {
        let hash = stable_hash(&bytes);
        let name = format!("{hash:016x}");
        for exchange in &mut self.exchanges {
            if !exchange.names(SEEDS)?.contains(&name) {
                exchange.put(SEEDS, &name, bytes)?;
            }
        }
        Ok(hash)
    }

    /// The errors since the last call.
    pub(crate) fn take_errors(&mut self) -> Vec<ExchangeError> {
        std::mem::take(&mut self.errors)
    }

    /// Restores the campaign's tasks from the stored checkpoints and results.
    pub(crate) fn tasks<'a>(&mut self, campaign: Campaign<'a>) -> Tasks<'a> {
        for generation in self.checkpoint_generations().into_iter().rev() {
            let Some(checkpoint) =
                self.load::<Checkpoint>(&checkpoint_group(generation), &generation.to_string())
            else {
                continue;
            };
            let mut resumed = Tasks::resume(campaign, checkpoint);
            self.read(&mut resumed);
            // A checkpoint is usable only with all results of the next generation. Otherwise try an older
            // one.
            if resumed.next_place().generation > generation + 1 || resumed.is_over() {
                return resumed;
            }
        }
        let mut tasks = Tasks::new(campaign);
        self.read(&mut tasks);
        tasks
    }

    /// The generations that have checkpoints.
    fn checkpoint_generations(&mut self) -> BTreeSet<u32> {
        let names = [checkpoint_group(0), checkpoint_group(CHECKPOINT_EVERY)].map(|group| self.names(&group));
        names.iter().flatten().filter_map(|name| name.parse().ok()).collect()
    }

    fn checked<T>(&mut self, read: Result<T, ExchangeError>) -> Option<T> {
        self.has_failed_to_read |= read.is_err();
        read.map_err(|error| self.errors.push(error)).ok()
    }

    fn names_at(&mut self, exchange: usize, group: &str) -> Option<BTreeSet<String>> {
        let names = self.exchanges[exchange].names(group);
        self.checked(names)
    }

    /// The names that any exchange has in a group.
    fn names(&mut self, group: &str) -> BTreeSet<String> {
        (0..self.exchanges.len()).filter_map(|at| self.names_at(at, group)).flatten().collect()
    }

    fn get(&mut self, group: &str, name: &str) -> Option<Vec<u8>> {
        (0..self.exchanges.len()).find_map(|at| {
            let value = self.exchanges[at].get(group, name);
            self.checked(value).flatten()
        })
    }

    /// Puts all results into `tasks` that it can use and lacks.
    fn read(&mut self, tasks: &mut Tasks<'_>) {
        self.read_group(tasks, MINIMIZED);
        loop {
            let before = tasks.next_place();
            for generation in [before.generation, before.generation + 1] {
                self.read_group(tasks, &results(generation));
            }
            if tasks.next_place() == before {
                return;
            }
        }
    }

    fn read_group(&mut self, tasks: &mut Tasks<'_>, group: &str) {
        let mut names = Vec::from_iter(self.names(group));
        names.retain(|name| {
            self.is_pulling || limit_in(name).is_none_or(|limit| tasks.limit() == Some(limit))
        });
        // Of two results of one task, the longer has all failures of the other.
        names.sort_by_key(|name| Reverse(limit_in(name).unwrap_or(u64::MAX)));
        let end = self.is_pulling.then(|| self.end()).flatten();
        let counts = |work: &Work| !matches!((work, end), (Work::Task(place), Some(end)) if *place >= end);
        for name in names {
            let Some(work) = work(group, &name).filter(|work| !tasks.has(*work) && counts(work)) else {
                continue;
            };
            if let Some(done) = self.load::<Done>(group, &name) {
                tasks.put(work, done, Duration::ZERO);
            }
        }
    }

    /// Encodes a value, and appends a hash that ties it to this campaign and this name.
    fn seal(&self, group: &str, name: &str, value: &impl Serialize) -> Vec<u8> {
        let mut bytes = encode(value);
        let seal = stable_hash(&(&self.identity, group, name, &bytes));
        bytes.extend(seal.to_le_bytes());
        bytes
    }

    /// Reads a sealed value. If the seal does not match, removes the whole group, so that the value can be
    /// stored again.
    fn load<T: DeserializeOwned>(&mut self, group: &str, name: &str) -> Option<T> {
        let bytes = self.get(group, name)?;
        let is_ours = |(value, seal): &(&[u8], &[u8; 8])| {
            stable_hash(&(&self.identity, group, name, value)).to_le_bytes() == **seal
        };
        let value = bytes.split_last_chunk().filter(is_ours).and_then(|(value, _)| decode(value));
        if value.is_none() {
            self.checked::<()>(Err(ExchangeError::new(format!(
                "{group}/{name} is damaged or of another campaign: it is computed again"
            ))));
            self.errors.extend(self.exchanges.iter_mut().filter_map(|exchange| exchange.remove(group).err()));
        }
        value
    }

    /// Stores a value everywhere. Returns whether the name had another one somewhere.
    fn save(&mut self, group: &str, name: &str, value: &impl Serialize) -> bool {
        if self.exchanges.is_empty() {
            return false;
        }
        let value = self.seal(group, name, value);
        let mut differs = false;
        log::write(|| tracing::debug!(group, name, bytes = value.len(), "keeps a value"));
        for exchange in &mut self.exchanges {
            match exchange.put(group, name, &value) {
                Ok(put) => differs |= put == Put::Different,
                Err(error) => self.errors.push(error),
            }
        }
        differs
    }

    /// Keeps the result of a job. `limit` is the campaign's, if the result depends on it.
    pub(crate) fn put(&mut self, work: Work, limit: Option<u64>, done: &Done) {
        let (group, name) = name(work);
        let name = limit.map_or_else(|| name.clone(), |limit| format!("{name}{UNDER}{limit}"));
        let target = self.target;
        if self.save(&group, &name, done) {
            self.errors.push(ExchangeError::new(format!(
                "the same job gave two results ({group}, {name}): the target is not deterministic. Next: \
                 misrule check {target}"
            )));
        }
    }

    /// Keeps the first failure of each fingerprint among these.
    fn keep_unfinished<'a>(&mut self, failures: impl Iterator<Item = &'a Failure>) {
        for failure in failures {
            self.save(UNFINISHED, &failure.fingerprint.to_string(), failure);
        }
    }

    /// The failures from tasks that were stopped, and so stored no result.
    pub(crate) fn unfinished(&mut self) -> Vec<Failure> {
        self.names(UNFINISHED).iter().filter_map(|name| self.load(UNFINISHED, name)).collect()
    }

    /// Stores a checkpoint if one is due, and removes obsolete results.
    pub(crate) fn checkpoint(&mut self, tasks: &Tasks<'_>) {
        let is_due = |generation: &u32| *generation > 0 && generation.is_multiple_of(CHECKPOINT_EVERY);
        let Some(generation) = tasks.checkpoint_generation().filter(is_due) else { return };
        let Some(checkpoint) = self.exchanges.first().and_then(|_| tasks.checkpoint()) else { return };
        let group = checkpoint_group(generation);
        let name = generation.to_string();
        let value = self.seal(&group, &name, &checkpoint);
        log::write(|| tracing::info!(generation, bytes = value.len(), "keeps a checkpoint"));
        let keep = |exchange: &mut Box<dyn Exchange>| {
            if exchange.names(&group)?.contains(&name) {
                return Ok(());
            }
            exchange.remove(&group)?;
            exchange.put(&group, &name, &value)?;
            let before = generation.saturating_sub(2 * CHECKPOINT_EVERY);
            (before..=generation - CHECKPOINT_EVERY).try_for_each(|old| exchange.remove(&results(old)))
        };
        self.errors.extend(self.exchanges.iter_mut().map(keep).filter_map(Result::err));
    }
}
