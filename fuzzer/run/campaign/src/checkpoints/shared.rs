//! The part of a store that other machines share: claims, their results, and the campaign's time.

use super::{
    CHECKPOINT_EVERY, IDENTITY, Identity, MINIMIZED, SEEDS, Store, UNFINISHED, checkpoint_group, name,
    results,
};
use crate::checkpoints::exchange::{self, Exchange, ExchangeError, Put};
use crate::options::Options;
use misrule_engine::Failure;
use misrule_files::failures::Saver;
use misrule_files::folder::Name;
use misrule_files::status::Status;
use misrule_host::clock::{Stopwatch, pause};
use misrule_host::exit::Error;
use misrule_host::files::quoted;
use misrule_host::interrupt;
use misrule_search::{Campaign, Place, Tasks, Work};
use std::collections::BTreeSet;
use std::time::Duration;

/// How often others are asked for their results.
const ASK_EVERY: Duration = Duration::from_millis(500);
/// How often claims are renewed, and those of others looked at again.
const CLAIM_EVERY: Duration = Duration::from_secs(10);
/// How long the last upload is tried, if the campaign has that much time left.
const UPLOAD_FOR: Duration = Duration::from_secs(30);
/// The bounds on the timeout for one answer during the last upload.
const ANSWER_WITHIN: (Duration, Duration) = (Duration::from_millis(250), Duration::from_secs(2));
const RETRY_AFTER: Duration = Duration::from_millis(500);

/// The prefix of the claim that each supervisor holds on its own name. The claim's note is the supervisor's
/// status.
const SUPERVISOR: &str = "supervisor-";
/// The group whose names are times that the campaign has run, in milliseconds. The largest counts.
const ELAPSED: &str = "elapsed";
/// The group [`ELAPSED`] is emptied when it has this many names.
const ELAPSED_MAX: usize = 100;
/// The groups that list the supervisors that have joined, and those that have finished their last upload.
const JOINED: &str = "joined";
const LEFT: &str = "left";

/// The group of the places at which supervisors have stopped, as `GENERATION-SHARD`. A name ends in
/// [`OVER`] if the campaign had done what it was asked for.
const STOPPED: &str = "stopped";
const OVER: &str = "-over";

/// The name of this supervisor. A restarted container has the same host and process, so the time is in it
/// too.
pub(super) fn own_name() -> String {
    let host = std::fs::read_to_string("/proc/sys/kernel/hostname").unwrap_or_default();
    let host: String = host.chars().filter(char::is_ascii_alphanumeric).take(40).collect();
    let began = misrule_host::clock::since_1970().subsec_micros();
    format!("{SUPERVISOR}{host}-{}-{began:05x}", std::process::id())
}

/// The recently active supervisors of the campaign at `url`.
pub fn supervisors(url: &str) -> Result<Vec<(String, Status)>, Error> {
    let claims = exchange::connect(url)?.claims()?;
    let all = claims.into_iter().filter(|(name, _)| name.starts_with(SUPERVISOR));
    Ok(all.filter_map(|(name, note)| Some((name, serde_json::from_str(&note).ok()?))).collect())
}

/// The target and the options of the campaign at `url`.
pub(crate) fn options_at(url: &str) -> Result<(String, Options), Error> {
    let bytes = exchange::connect(url)?.get(IDENTITY.0, IDENTITY.1)?;
    let bytes = bytes.ok_or_else(|| Error::Usage("no campaign of that name is on the server".to_owned()))?;
    Identity::parse(&bytes).map(|identity| (identity.target, identity.options))
}

impl Store {
    /// Calls `act` on the server, if there is one, and records any error.
    fn on_server<T>(&mut self, act: impl FnOnce(&mut dyn Exchange) -> Result<T, ExchangeError>) -> Option<T> {
        act(&mut **self.exchanges.get_mut(1)?).map_err(|error| self.errors.push(error)).ok()
    }

    /// Tries to claim a job. If another supervisor has claimed it, returns false and starts waiting for its
    /// result.
    pub(crate) fn claim(&mut self, work: Work) -> bool {
        let (group, name) = name(work);
        let is_ours = self.on_server(|server| server.claim(&format!("{group}-{name}"), "")).unwrap_or(true);
        if !is_ours {
            self.elsewhere.insert(work, Stopwatch::start());
        }
        is_ours
    }

    /// Whether other supervisors are running jobs whose results this one needs.
    pub(crate) fn waits_for_others(&self) -> bool {
        !self.elsewhere.is_empty()
    }

    /// How long the campaign has run, as far as the server knows.
    pub(crate) fn elapsed(&mut self) -> Duration {
        let names = self.on_server(|server| server.names(ELAPSED)).unwrap_or_default();
        Duration::from_millis(names.iter().filter_map(|name| name.parse().ok()).max().unwrap_or(0))
    }

    pub(crate) fn is_exchange_due(&self) -> bool {
        (self.exchanges.len() > 1 || self.waits_for_others()) && self.asked.elapsed() >= ASK_EVERY
    }

    /// Downloads the results of other supervisors, and uploads those that the server lacks. Without a status,
    /// this supervisor is not announced.
    pub(crate) fn exchange<'a>(
        &mut self,
        tasks: &mut Tasks<'a>,
        campaign: Campaign<'a>,
        running: &[Work],
        status: Option<&Status>,
    ) {
        self.asked = Stopwatch::start();
        self.detach_if_replaced();
        self.read(tasks);
        self.synchronize(tasks.next_place().generation);
        if self.checkpoint_generations().last().is_some_and(|newest| *newest > tasks.next_place().generation)
        {
            // The others are far ahead.
            *tasks = self.tasks(campaign);
        }
        if self.claimed.elapsed() >= CLAIM_EVERY {
            self.claimed = Stopwatch::start();
            for work in running {
                self.claim(*work);
            }
        }
        if let Some(status) = status {
            self.announce(status);
        }
        self.elsewhere.retain(|work, since| {
            let is_late = since.elapsed() >= CLAIM_EVERY;
            if is_late {
                tasks.give_back(*work);
            }
            !is_late && !tasks.has(*work)
        });
    }

    /// Whether a supervisor has taken the campaign to its end.
    pub(crate) fn has_ended_before(&mut self) -> bool {
        self.on_server(|server| server.names(LEFT)).is_some_and(|names| !names.is_empty())
    }

    /// The first task beyond the campaign's end, if the supervisor that got furthest has reached that.
    /// Workers may have begun later tasks, which do not count.
    pub(super) fn end(&mut self) -> Option<Place> {
        let read = |name: &String| {
            let (generation, shard) = name.trim_end_matches(OVER).split_once('-')?;
            Some((
                Place { generation: generation.parse().ok()?, shard: shard.parse().ok()? },
                name.ends_with(OVER),
            ))
        };
        let (place, is_over) =
            self.on_server(|server| server.names(STOPPED))?.iter().filter_map(read).max()?;
        // A supervisor with a larger budget may still run, or may have been killed.
        (is_over && self.missing().is_none()).then_some(place)
    }

    /// Notes that this supervisor takes part. From then on `pull` waits for its results, so its run directory
    /// must be ready for `--resume`.
    pub(crate) fn join(&mut self) {
        let name = self.name.clone();
        // The run directory records the name too, so that a resumed campaign can upload on this supervisor's
        // behalf.
        if let [directory, _] = &mut self.exchanges[..] {
            self.errors.extend(directory.put(JOINED, &name, &[]).err());
        }
        self.on_server(|server| server.put(JOINED, &name, &[]));
    }

    /// The supervisors whose results are all uploaded once this one's are: itself, and those that were killed
    /// in its run directory. The killed ones do not count while a failure that they found is still unsaved.
    fn leaving(&mut self, saver: &Saver<'_>) -> BTreeSet<String> {
        let is_pending = |name: &String| Name::parse(name).is_some_and(|name| name.is_pending());
        let has_pending = saver.folder.failures().iter().any(is_pending);
        let mut names = self.names_at(0, JOINED).filter(|_| !has_pending).unwrap_or_default();
        names.insert(self.name.clone());
        names
    }

    /// Publishes this supervisor's status and the campaign's elapsed time.
    fn announce(&mut self, status: &Status) {
        let name = self.name.clone();
        // The server may have been down at the start.
        self.on_server(|server| server.put(JOINED, &name, &[]));
        let note = serde_json::json!(status).to_string();
        self.on_server(|server| server.claim(&name, &note));
        let own = Duration::try_from_secs_f64(status.seconds).unwrap_or_default();
        let elapsed = own.max(self.elapsed()).as_millis().to_string();
        self.on_server(|server| {
            if server.names(ELAPSED)?.len() >= ELAPSED_MAX {
                server.remove(ELAPSED)?;
            }
            server.put(ELAPSED, &elapsed, &[])
        });
    }

    /// Continues alone if the server has lost its memory and another campaign has taken the name since.
    fn detach_if_replaced(&mut self) {
        let identity = self.identity.clone();
        if self.on_server(|server| server.put(IDENTITY.0, IDENTITY.1, &identity)) == Some(Put::Different) {
            self.exchanges.truncate(1);
            let text = "another campaign has taken the name on the server: this one continues alone";
            self.errors.push(ExchangeError::new(text.to_owned()));
        }
    }

    /// Stores the failures that no stored result has, and uploads everything that the server lacks, trying
    /// for at most `time`. Returns advice for the user if the upload fails.
    pub(crate) fn finish(
        &mut self,
        tasks: &Tasks<'_>,
        failures: &[Failure],
        status: &Status,
        saver: &Saver<'_>,
        time: Duration,
    ) -> Option<String> {
        self.keep_unfinished(failures.iter().filter(|failure| tasks.seen(failure.fingerprint) == 0));
        let since = Stopwatch::start();
        let left = || time.min(UPLOAD_FOR).saturating_sub(since.elapsed());
        while self.exchanges.len() > 1 {
            let errors = self.errors.len();
            self.exchanges[1].retry();
            // A command may wait twice: for a connection, and for its answer.
            self.exchanges[1].wait_at_most((left() / 2).clamp(ANSWER_WITHIN.0, ANSWER_WITHIN.1));
            self.detach_if_replaced();
            self.synchronize(tasks.next_place().generation);
            self.announce(status);
            let Place { generation, shard } = tasks.next_place();
            let place = format!("{generation}-{shard}{}", if tasks.is_over() { OVER } else { "" });
            self.on_server(|server| server.put(STOPPED, &place, &[]));
            if self.errors.len() == errors {
                let names = self.leaving(saver);
                if names.iter().all(|name| self.on_server(|server| server.put(LEFT, name, &[])).is_some()) {
                    break;
                }
            }
            if left() <= RETRY_AFTER || interrupt::requested() {
                let program = saver.program.unwrap_or("misrule");
                let folder = quoted(&saver.folder.shown.display().to_string());
                return Some(format!(
                    "the server lacks the last results of this machine; upload them with `{program} fuzz \
                     --resume {folder} --join URL`"
                ));
            }
            pause(RETRY_AFTER);
        }
        None
    }

    /// Why the results may be incomplete: the server failed, or a supervisor has not finished its last
    /// upload.
    pub(crate) fn missing(&mut self) -> Option<String> {
        let names = self.on_server(|server| Ok((server.names(JOINED)?, server.names(LEFT)?)));
        let Some((joined, left)) = names.filter(|_| !self.has_failed_to_read) else {
            return Some("not all results could be read from the server".to_owned());
        };
        let unfinished: Vec<&str> = joined.difference(&left).map(String::as_str).collect();
        (!unfinished.is_empty()).then(|| {
            format!(
                "results may be missing: {} still runs, or ended without uploading them",
                unfinished.join(", ")
            )
        })
    }

    /// Copies each value that only one exchange has to the other.
    fn synchronize(&mut self, generation: u32) {
        let recent = (generation.saturating_sub(2 * CHECKPOINT_EVERY)..=generation + 1).map(results);
        for group in recent.chain([
            checkpoint_group(0),
            checkpoint_group(CHECKPOINT_EVERY),
            SEEDS.to_owned(),
            MINIMIZED.to_owned(),
            UNFINISHED.to_owned(),
        ]) {
            let Some(all) =
                (0..self.exchanges.len()).map(|at| self.names_at(at, &group)).collect::<Option<Vec<_>>>()
            else {
                continue;
            };
            for name in all.iter().flatten().collect::<BTreeSet<_>>() {
                for lacking in (0..all.len()).filter(|at| !all[*at].contains(name)) {
                    let Some(value) = self.get(&group, name) else { continue };
                    self.errors.extend(self.exchanges[lacking].put(&group, name, &value).err());
                }
            }
        }
    }
}
