//! Where the results of a campaign are kept: in its run directory, so that it can be resumed, and on a server, if other machines
//! take part. Whatever is lost can be computed again, so a store notes its troubles and carries on.

mod identity;
mod offer;
mod programs;
mod shared;

pub(crate) use shared::options_at;
pub use shared::supervisors;

use crate::coverage::Seeds;
use crate::exchange::{self, Exchange, Put, Trouble};
use crate::options::{Purpose, Start};
use crate::plan::Plan;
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

/// In the name of a result that holds only under one limit of the campaign, that limit follows this.
const UNDER: &str = "-under-";

/// A checkpoint is kept after this many generations, and the last two stay. Results that both contain are removed.
const CHECKPOINT_EVERY: u32 = 8;

/// Everything that must outlive this process.
pub(crate) struct Store {
    /// The run directory, then the server if there is one. A campaign without workers has neither.
    exchanges: Vec<Box<dyn Exchange>>,
    target: &'static str,
    /// What others call this supervisor.
    name: String,
    identity: Vec<u8>,
    asked: Stopwatch,
    claimed: Stopwatch,
    /// Work that others do, and since when.
    elsewhere: BTreeMap<Work, Stopwatch>,
    troubles: Vec<Trouble>,
    /// Whether a value may have been missed.
    has_failed_to_read: bool,
    /// `pull` has no limit, and takes the results of any.
    is_pulling: bool,
}

fn results(generation: u32) -> String {
    format!("results-{generation}")
}

/// The group of a checkpoint. The next one has the other, and the one after that replaces it.
fn fold(generation: u32) -> String {
    format!("fold-{}", generation / CHECKPOINT_EVERY % 2)
}

/// Group and name of what a job gives.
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
    /// Opens the run directory and the server, and reads the seeds if asked. Refuses either if it holds another campaign.
    pub(crate) fn open(
        session: &Session<'_>,
        plan: &Plan<'_>,
        folder: &Folder,
        corpus: &[Loaded<'_>],
        purpose: Purpose,
        reads_seeds: bool,
    ) -> Result<(Self, Seeds), Error> {
        let read = || if reads_seeds { Seeds::read(session, plan) } else { Ok(Seeds::default()) };
        let mut store = Self {
            exchanges: Vec::new(),
            target: plan.target.name,
            name: shared::own_name(),
            identity: Vec::new(),
            asked: Stopwatch::start(),
            claimed: Stopwatch::start(),
            elsewhere: BTreeMap::new(),
            troubles: Vec::new(),
            has_failed_to_read: false,
            is_pulling: purpose == Purpose::Pull,
        };
        if plan.workers == 0 {
            return Ok((store, read()?));
        }
        store.exchanges.push(Box::new(exchange::Folder::open(&folder.path.join("state"))?));
        store.exchanges.extend(plan.options.join.as_deref().map(exchange::connect).transpose()?);
        let mut identity = Identity::of(session, plan, corpus)?;
        let is_first = store.get(IDENTITY.0, IDENTITY.1).is_none();
        let mut entered = store.enter(&read, &mut identity, purpose);
        if is_first && entered.is_err() && store.get(IDENTITY.0, IDENTITY.1).is_some() {
            // Another machine has begun the campaign meanwhile, perhaps with other seeds.
            entered = store.enter(&read, &mut identity, purpose);
        }
        let seeds = entered.map_err(|error| {
            let theirs = store.get(IDENTITY.0, IDENTITY.1).and_then(|bytes| Identity::parse(&bytes).ok());
            let has_changed = matches!(plan.options.start, Start::Resume(_))
                && theirs.is_none_or(|it| identity.has_options_of(&it));
            match (error, offer::offer(session, plan, folder).filter(|_| has_changed)) {
                (Error::Usage(text), Some(command)) => {
                    Error::Usage(format!("{text}. To start it from the old coverage:\n  {command}"))
                }
                (error, _) => error,
            }
        })?;
        Ok((store, seeds))
    }

    /// Makes both exchanges hold this campaign, and returns its seeds. One that has begun keeps those that it began with: its
    /// coverage corpus has grown since, and differs between machines.
    fn enter(
        &mut self,
        read: &dyn Fn() -> Result<Seeds, Error>,
        identity: &mut Identity,
        purpose: Purpose,
    ) -> Result<Seeds, Error> {
        let mut seeds = None;
        if let Some(theirs) = self.get(IDENTITY.0, IDENTITY.1) {
            let theirs = Identity::parse(&theirs)?;
            identity.seeds = theirs.seeds;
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
        // Look at both first: if one has another campaign, the other must not get this one.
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
            Error::Usage("the seeds that the campaign began with are lost: start a new campaign".to_owned())
        };
        let bytes = bytes.ok_or_else(lost)?;
        self.put_seeds(&bytes)?;
        Ok(Seeds { all: decode(&bytes).ok_or_else(lost)?, problems: Vec::new(), are_stored: true })
    }

    /// Stores encoded seeds under their hash wherever they are missing, and returns the hash.
    fn put_seeds(&mut self, bytes: &[u8]) -> Result<u64, Trouble> {
        let hash = stable_hash(&bytes);
        let name = format!("{hash:016x}");
        for exchange in &mut self.exchanges {
            if !exchange.names(SEEDS)?.contains(&name) {
                exchange.put(SEEDS, &name, bytes)?;
            }
        }
        Ok(hash)
    }

    /// What has gone wrong since the last call.
    pub(crate) fn take_troubles(&mut self) -> Vec<Trouble> {
        std::mem::take(&mut self.troubles)
    }

    /// The tasks of a campaign, with all that is known of them.
    pub(crate) fn tasks<'a>(&mut self, campaign: Campaign<'a>) -> Tasks<'a> {
        for generation in self.folds().into_iter().rev() {
            let Some(checkpoint) = self.load::<Checkpoint>(&fold(generation), &generation.to_string()) else {
                continue;
            };
            let mut resumed = Tasks::resume(campaign, checkpoint);
            self.read(&mut resumed);
            // Without all results of the generation after it, an older one must do.
            if resumed.next_place().generation > generation + 1 || resumed.is_over() {
                return resumed;
            }
        }
        let mut tasks = Tasks::new(campaign);
        self.read(&mut tasks);
        tasks
    }

    /// The generations that have checkpoints.
    fn folds(&mut self) -> BTreeSet<u32> {
        let names = [fold(0), fold(CHECKPOINT_EVERY)].map(|group| self.names(&group));
        names.iter().flatten().filter_map(|name| name.parse().ok()).collect()
    }

    fn checked<T>(&mut self, read: Result<T, Trouble>) -> Option<T> {
        self.has_failed_to_read |= read.is_err();
        read.map_err(|trouble| self.troubles.push(trouble)).ok()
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
        for name in names {
            let Some(work) = work(group, &name).filter(|work| !tasks.has(*work)) else {
                continue;
            };
            if let Some(done) = self.load::<Done>(group, &name) {
                tasks.put(work, done, Duration::ZERO);
            }
        }
    }

    /// A value that says whose it is: of this campaign, and of this name.
    fn seal(&self, group: &str, name: &str, value: &impl Serialize) -> Vec<u8> {
        let mut bytes = encode(value);
        let seal = stable_hash(&(&self.identity, group, name, &bytes));
        bytes.extend(seal.to_le_bytes());
        bytes
    }

    /// Reads a sealed value. A foreign one is removed with its group, so that it can be put again.
    fn load<T: DeserializeOwned>(&mut self, group: &str, name: &str) -> Option<T> {
        let bytes = self.get(group, name)?;
        let is_ours = |(value, seal): &(&[u8], &[u8; 8])| {
            stable_hash(&(&self.identity, group, name, value)).to_le_bytes() == **seal
        };
        let value = bytes.split_last_chunk().filter(is_ours).and_then(|(value, _)| decode(value));
        if value.is_none() {
            self.checked::<()>(Err(Trouble::new(format!(
                "{group}/{name} is damaged or of another campaign: it is computed again"
            ))));
            self.troubles
                .extend(self.exchanges.iter_mut().filter_map(|exchange| exchange.remove(group).err()));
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
        log::debug!("keeps a value group={group:?} name={name:?} bytes={}", value.len());
        for exchange in &mut self.exchanges {
            match exchange.put(group, name, &value) {
                Ok(put) => differs |= put == Put::Different,
                Err(trouble) => self.troubles.push(trouble),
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
            self.troubles.push(Trouble::new(format!(
                "the same job gave two results ({group}, {name}): the target is not deterministic. Next: misrule check {target}"
            )));
        }
    }

    /// Keeps the first failure of each fingerprint among these.
    fn keep_unfinished<'a>(&mut self, failures: impl Iterator<Item = &'a Failure>) {
        for failure in failures {
            self.save(UNFINISHED, &failure.fingerprint.to_string(), failure);
        }
    }

    /// The failures that tasks have found which were stopped, and so left no result.
    pub(crate) fn unfinished(&mut self) -> Vec<Failure> {
        self.names(UNFINISHED).iter().filter_map(|name| self.load(UNFINISHED, name)).collect()
    }

    /// Keeps a checkpoint now and then, and removes what nobody needs any more.
    pub(crate) fn checkpoint(&mut self, tasks: &Tasks<'_>) {
        let is_due = |generation: &u32| *generation > 0 && generation.is_multiple_of(CHECKPOINT_EVERY);
        let Some(generation) = tasks.checkpoint_generation().filter(is_due) else { return };
        let Some(checkpoint) = self.exchanges.first().and_then(|_| tasks.checkpoint()) else { return };
        let group = fold(generation);
        let name = generation.to_string();
        let value = self.seal(&group, &name, &checkpoint);
        log::info!("keeps a checkpoint generation={generation} bytes={}", value.len());
        let keep = |exchange: &mut Box<dyn Exchange>| {
            if exchange.names(&group)?.contains(&name) {
                return Ok(());
            }
            exchange.remove(&group)?;
            exchange.put(&group, &name, &value)?;
            let before = generation.saturating_sub(2 * CHECKPOINT_EVERY);
            (before..=generation - CHECKPOINT_EVERY).try_for_each(|old| exchange.remove(&results(old)))
        };
        self.troubles.extend(self.exchanges.iter_mut().map(keep).filter_map(Result::err));
    }
}
