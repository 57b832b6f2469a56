//! A Redis or Valkey server as an exchange.
//!
//! Each group is a hash `misrule:{CAMPAIGN}:GROUP`, and each claim a string `misrule:{CAMPAIGN}:claim:NAME`
//! that expires. The braces put all keys of a campaign into one slot of a cluster.

use super::{Exchange, ExchangeError, Put, check_names, is_name, only_names};
use redis::{Client, Cmd, Connection, ErrorKind, FromRedisValue, RedisError, RedisResult, cmd};
use std::collections::{BTreeMap, BTreeSet};
use std::hash::{BuildHasher, RandomState};
use std::time::{Duration, Instant};

/// The timeout for connecting, reading and writing.
const TIMEOUT: Duration = Duration::from_secs(5);
/// The least time between two attempts to connect.
const RECONNECT_AFTER: Duration = Duration::from_secs(1);
/// After a failed call, the backoff is this many times the call's duration.
const BACKOFF_FACTOR: u32 = 5;
/// An abandoned campaign vanishes after 30 days.
const GROUP_MILLISECONDS: u64 = 30 * 24 * 60 * 60 * 1_000;
const CLAIM_MILLISECONDS: u64 = 30_000;

/// Compares on the server, so that a value of megabytes does not come back.
const PUT: &str = "
local first = redis.call('HSETNX', KEYS[1], ARGV[1], ARGV[2])
redis.call('PEXPIRE', KEYS[1], ARGV[3])
if first == 1 then return 'first' end
return redis.call('HGET', KEYS[1], ARGV[1]) == ARGV[2] and 'same' or 'different'";

/// The value of a claim starts with its owner's ID.
const CLAIM: &str = "
local held = redis.call('GET', KEYS[1])
if held and held:sub(1, #ARGV[1]) ~= ARGV[1] then return 0 end
redis.call('SET', KEYS[1], ARGV[1] .. ARGV[2], 'PX', ARGV[3])
return 1";

/// A campaign on a server that supervisors of several machines share.
pub(crate) struct Redis {
    client: Client,
    /// The prefix of all keys of the campaign.
    prefix: String,
    /// A random ID of this supervisor.
    owner: String,
    timeout: Duration,
    connection: Option<Connection>,
    /// The time of the last attempt to connect.
    tried: Instant,
    /// The end of the backoff, and the error that caused it.
    lost: Option<(Instant, ExchangeError)>,
}

impl Redis {
    /// Connects to the campaign at an address like `redis://HOST/CAMPAIGN`.
    ///
    /// # Errors
    /// The address is wrong, or the server cannot be used. No message shows a password.
    pub(crate) fn connect(address: &str) -> Result<Self, ExchangeError> {
        let (client, campaign) = parse(address)?;
        let mut redis = Self {
            client,
            prefix: format!("misrule:{{{campaign}}}:"),
            owner: format!("{:016x} ", RandomState::new().hash_one(std::process::id())),
            timeout: TIMEOUT,
            connection: None,
            tried: now(),
            lost: None,
        };
        redis.ask::<()>(&cmd("PING"))?;
        Ok(redis)
    }

    /// The key of a group.
    fn key(&self, group: &str) -> Result<String, ExchangeError> {
        check_names(&[group])?;
        Ok(format!("{}{group}", self.prefix))
    }

    /// Runs a command, on a new connection if the last one is lost.
    fn ask<T: FromRedisValue>(&mut self, command: &Cmd) -> Result<T, ExchangeError> {
        let start = now();
        if let Some((until, described)) = &self.lost
            && start < *until
        {
            return Err(described.clone());
        }
        let connection = match self.connection.take() {
            Some(connection) => Ok(connection),
            None => self.open(start),
        };
        let answer = connection.and_then(|mut connection| {
            let answer = command.query(&mut connection);
            if answer.as_ref().err().is_none_or(is_refusal) {
                self.connection = Some(connection);
            }
            answer
        });
        answer.map_err(|error| {
            let described = self.describe(&error);
            if self.connection.is_none() {
                // Back off, so that a hanging server cannot take most of the supervisor's time.
                let backoff_end = start + start.elapsed() * (1 + BACKOFF_FACTOR);
                self.lost = Some((backoff_end.max(self.tried + RECONNECT_AFTER), described.clone()));
            }
            described
        })
    }

    fn open(&mut self, start: Instant) -> RedisResult<Connection> {
        self.tried = start;
        let connection = self.client.get_connection_with_timeout(self.timeout)?;
        set_timeout(&connection, self.timeout)?;
        Ok(connection)
    }

    fn describe(&self, error: &RedisError) -> ExchangeError {
        let server = self.client.get_connection_info().addr();
        let refused = error.kind() == ErrorKind::AuthenticationFailed;
        // Do not quote the error: a server that does not know `AUTH` echoes the command with the password.
        let text = if refused || error.code() == Some("NOAUTH") {
            format!("Redis at {server} refuses the password, or wants one: redis://:PASSWORD@HOST/CAMPAIGN")
        } else if error.is_timeout() {
            format!("Redis at {server} does not answer within {:?}", self.timeout)
        } else if let Some((node, _)) = error.redirect_node() {
            format!("Redis at {server} is part of a cluster, and {node} has this campaign: name that node")
        } else if error.is_io_error() {
            format!("no connection to Redis at {server}: {error}")
        } else {
            format!("Redis at {server} refuses a command: {error}")
        };
        // A timeout is `EAGAIN`, which `is_shortage` would mistake for a shortage of processes.
        let is_shortage = !error.is_timeout() && io_cause(error).is_some_and(misrule_host::exit::is_shortage);
        ExchangeError { text, is_shortage }
    }
}

fn io_cause(error: &RedisError) -> Option<&std::io::Error> {
    use std::error::Error;
    error.source()?.downcast_ref::<std::sync::Arc<dyn Error + Send + Sync>>()?.downcast_ref()
}

impl Exchange for Redis {
    fn put(&mut self, group: &str, name: &str, value: &[u8]) -> Result<Put, ExchangeError> {
        check_names(&[name])?;
        let key = self.key(group)?;
        let mut command = cmd("EVAL");
        command.arg(PUT).arg(1).arg(key).arg(name).arg(value).arg(GROUP_MILLISECONDS);
        let put: String = self.ask(&command)?;
        Ok(match put.as_str() {
            "first" => Put::First,
            "same" => Put::Same,
            _ => Put::Different,
        })
    }

    fn names(&mut self, group: &str) -> Result<BTreeSet<String>, ExchangeError> {
        let key = self.key(group)?;
        self.ask(cmd("HKEYS").arg(key)).map(only_names)
    }

    fn get(&mut self, group: &str, name: &str) -> Result<Option<Vec<u8>>, ExchangeError> {
        check_names(&[name])?;
        let key = self.key(group)?;
        self.ask(cmd("HGET").arg(key).arg(name))
    }

    fn remove(&mut self, group: &str) -> Result<(), ExchangeError> {
        let key = self.key(group)?;
        self.ask(cmd("UNLINK").arg(key))
    }

    fn claim(&mut self, name: &str, note: &str) -> Result<bool, ExchangeError> {
        let key = format!("{}claim:{name}", self.prefix);
        let mut command = cmd("EVAL");
        command.arg(CLAIM).arg(1).arg(key).arg(&self.owner).arg(note).arg(CLAIM_MILLISECONDS);
        self.ask(&command)
    }

    fn claims(&mut self) -> Result<BTreeMap<String, String>, ExchangeError> {
        let prefix = format!("{}claim:", self.prefix);
        let mut keys: Vec<String> = Vec::new();
        let mut cursor = 0_u64;
        loop {
            let mut command = cmd("SCAN");
            command.arg(cursor).arg("MATCH").arg(format!("{prefix}*")).arg("COUNT").arg(10_000);
            let (next, found): (u64, Vec<String>) = self.ask(&command)?;
            keys.extend(found);
            cursor = next;
            if cursor == 0 {
                break;
            }
        }
        if keys.is_empty() {
            return Ok(BTreeMap::new());
        }
        let notes: Vec<Option<String>> = self.ask(cmd("MGET").arg(&keys))?;
        // A claim may have expired since.
        let claims = keys.iter().zip(notes).filter_map(|(key, note)| {
            let note = note?.split_once(' ')?.1.to_owned();
            Some((key.strip_prefix(&prefix)?.to_owned(), note))
        });
        Ok(claims.collect())
    }

    fn retry(&mut self) {
        self.lost = None;
    }

    fn wait_at_most(&mut self, time: Duration) {
        self.timeout = time;
        self.connection.take_if(|connection| set_timeout(connection, time).is_err());
    }
}

fn set_timeout(connection: &Connection, time: Duration) -> RedisResult<()> {
    connection.set_read_timeout(Some(time))?;
    connection.set_write_timeout(Some(time))
}

/// The server and the name of the campaign. No message repeats a part of the address: in a wrong one, the
/// password can be anywhere.
fn parse(address: &str) -> Result<(Client, String), ExchangeError> {
    let wrong = |what: &str| {
        ExchangeError::new(format!(
            "{what}: write redis://HOST/CAMPAIGN or redis://:PASSWORD@HOST:PORT/CAMPAIGN"
        ))
    };
    let url = redis::parse_redis_url(address).filter(|url| !url.scheme().ends_with("unix"));
    let mut url = url.ok_or_else(|| wrong("this is not the address of a Redis server"))?;
    let campaign = url.path().trim_start_matches('/').to_owned();
    if !is_name(&campaign) {
        let letters = "up to 100 letters, digits, `-` and `_`";
        return Err(wrong(&format!("the address must end with the name of a campaign ({letters})")));
    }
    if matches!(url.scheme(), "rediss" | "valkeys") && !cfg!(feature = "tls") {
        let how = "build it with `--features misrule/tls`";
        return Err(ExchangeError::new(format!(
            "this misrule cannot encrypt its connection to Redis: {how}"
        )));
    }
    // The path would select a database, and the query could select a protocol whose errors echo the password.
    url.set_path("");
    url.set_query(None);
    let client = Client::open(url).map_err(|_| wrong("the address has a wrong host or password"))?;
    Ok((client, campaign))
}

/// Whether the server answered with an error, so that the connection can be reused. `READONLY` is an
/// exception: the server has become a replica, and its host name may now resolve to another server.
fn is_refusal(error: &RedisError) -> bool {
    error.code().is_some_and(|code| code != "READONLY")
}

#[expect(clippy::disallowed_methods, reason = "a server is left alone for some time after a failure")]
fn now() -> Instant {
    Instant::now()
}

#[cfg(test)]
mod tests;
