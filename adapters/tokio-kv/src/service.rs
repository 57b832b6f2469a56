//! A key-value store that a chain of nodes replicates, as an ordinary tokio service.
//!
//! The first node takes all writes, and each node passes them on to the next one once they are on its disk.
//! The last one answers all reads, and a write is acknowledged once it is there (van Renesse and Schneider
//! 2004, "Chain replication for supporting high throughput and availability"). Clients may ask any node. The
//! chain is fixed: while a node is down, writes wait.
//!
//! This file does not name misrule. The crate that includes it says what `fs`, `net`, `select` and `spawn`
//! are, and how to sync a folder.

use crate::{fs, net, select, spawn, sync_folder};
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWriteExt};
use tokio::sync::watch;
use tokio::time::{sleep, timeout};

/// Clients connect here.
pub(crate) const CLIENTS: u16 = 7000;
/// The node before this one in the chain connects here.
const CHAIN: u16 = 7001;

/// The delay before a reconnect, and between two keepalives.
const PAUSE: Duration = Duration::from_millis(200);

/// A bug to plant.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Bug {
    None,
    /// The first node acknowledges a write once it is on its own disk.
    AcknowledgesEarly,
    /// Writes are not synced.
    ForgetsSync,
    /// What one read returns is taken for a whole line.
    TrustsRead,
    /// On a new connection, the last node acknowledges a write that it is still syncing.
    GreetingCountsUnsynced,
    /// A node that starts takes all writes in its file for acknowledged.
    StartTakesLogForReplicated,
    /// A node waits for the next one's first line without a timeout.
    GreetingHasNoDeadline,
}

/// Where a node stands in the chain.
#[derive(Clone, Debug)]
pub(crate) struct Config {
    /// Its position.
    pub me: usize,
    /// The host names of all nodes.
    pub nodes: Vec<String>,
    /// The address to listen at.
    pub listen: String,
    /// The folder of the file that has its writes.
    pub folder: PathBuf,
    pub bug: Bug,
}

/// One write.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Entry {
    key: String,
    value: u32,
}

/// A running node.
struct Node {
    config: Config,
    file: tokio::sync::Mutex<fs::File>,
    /// All writes that are on disk.
    entries: Mutex<Vec<Entry>>,
    stored: watch::Sender<usize>,
    /// How many writes have reached the end of the chain.
    acknowledged: watch::Sender<usize>,
    /// For a bug: how many writes are on disk, or on their way there.
    received: AtomicUsize,
}

/// Runs a node until its disk fails.
pub(crate) async fn serve(config: Config) -> io::Result<()> {
    let (file, entries) = open(&config.folder).await?;
    let count = entries.len();
    let trusts_file = config.me + 1 == config.nodes.len() || config.bug == Bug::StartTakesLogForReplicated;
    let clients = net::TcpListener::bind((config.listen.as_str(), CLIENTS)).await?;
    let chain = net::TcpListener::bind((config.listen.as_str(), CHAIN)).await?;
    let node = Arc::new(Node {
        file: tokio::sync::Mutex::new(file),
        entries: Mutex::new(entries),
        stored: watch::Sender::new(count),
        acknowledged: watch::Sender::new(if trusts_file { count } else { 0 }),
        received: AtomicUsize::new(count),
        config,
    });
    if let Some(next) = node.config.nodes.get(node.config.me + 1).cloned() {
        let node = Arc::clone(&node);
        spawn(async move {
            loop {
                // The next node is down, or has started again.
                let _ = node.pass_on(&next).await;
                sleep(PAUSE).await;
            }
        });
    }
    loop {
        let node = Arc::clone(&node);
        select! {
            client = clients.accept() => {
                let (stream, _) = client?;
                spawn(async move { node.answer(stream).await });
            }
            previous = chain.accept() => {
                let (stream, _) = previous?;
                spawn(async move { node.follow(stream).await });
            }
        }
    }
}

/// Opens the file and reads its writes. A last line without an end was never acknowledged.
async fn open(folder: &Path) -> io::Result<(fs::File, Vec<Entry>)> {
    fs::create_dir_all(folder).await?;
    let path = folder.join("writes");
    let mut file = fs::OpenOptions::new().read(true).append(true).create(true).open(path).await?;
    // Without this a crash may leave a folder without the file.
    sync_folder(folder).await?;
    let mut text = String::new();
    file.read_to_string(&mut text).await?;
    let whole = text.rfind('\n').map_or(0, |end| end + 1);
    file.set_len(whole as u64).await?;
    let entries: Option<_> = text[..whole].lines().map(Entry::parse).collect();
    Ok((file, entries.ok_or(ErrorKind::InvalidData)?))
}

impl Entry {
    fn parse(text: &str) -> Option<Self> {
        let (key, value) = text.split_once(' ')?;
        Some(Self { key: key.to_owned(), value: value.parse().ok()? })
    }
}

impl Node {
    /// Answers a client, at the node that can.
    async fn answer(&self, mut stream: net::TcpStream) -> io::Result<()> {
        let mut lines = self.lines();
        while let Some(line) = lines.next(&mut stream).await? {
            let (first, last) = (0, self.config.nodes.len() - 1);
            let place = if line.starts_with("PUT") { first } else { last };
            let reply = if place == self.config.me {
                self.execute(&line).await?
            } else {
                ask(&self.config.nodes[place], &line).await?
            };
            stream.write_all(format!("{reply}\n").as_bytes()).await?;
        }
        Ok(())
    }

    fn lines(&self) -> Lines {
        Lines { trusts_read: self.config.bug == Bug::TrustsRead, ..Lines::default() }
    }

    async fn execute(&self, line: &str) -> io::Result<String> {
        if let Some(key) = line.strip_prefix("GET ") {
            let entries = self.entries.lock().expect("no task panics with the lock");
            let last = entries.iter().rev().find(|entry| entry.key == key);
            return Ok(last.map_or_else(|| "NONE".to_owned(), |entry| format!("VALUE {}", entry.value)));
        }
        let entry = line.strip_prefix("PUT ").and_then(Entry::parse);
        let count = self.store(None, entry.ok_or(ErrorKind::InvalidData)?).await?;
        if self.config.bug != Bug::AcknowledgesEarly {
            let mut acknowledged = self.acknowledged.subscribe();
            acknowledged.wait_for(|acknowledged| *acknowledged >= count).await.map_err(io::Error::other)?;
        }
        Ok("OK".to_owned())
    }

    /// Stores a write, unless `place` names another position than the next. Returns the number of stored
    /// writes.
    async fn store(&self, place: Option<usize>, entry: Entry) -> io::Result<usize> {
        let mut file = self.file.lock().await;
        let count = *self.stored.borrow();
        if place.is_some_and(|place| place != count) {
            return Ok(count);
        }
        self.received.store(count + 1, Ordering::Relaxed);
        file.write_all(format!("{} {}\n", entry.key, entry.value).as_bytes()).await?;
        file.flush().await?;
        if self.config.bug != Bug::ForgetsSync {
            file.sync_data().await?;
        }
        self.entries.lock().expect("no task panics with the lock").push(entry);
        self.stored.send_replace(count + 1);
        if self.config.me + 1 == self.config.nodes.len() {
            self.acknowledged.send_replace(count + 1);
        }
        Ok(count + 1)
    }

    /// Encodes the writes from position `place` on, for the next node.
    fn lines_from(&self, place: usize) -> Vec<String> {
        let entries = self.entries.lock().expect("no task panics with the lock");
        let new = entries.iter().enumerate().skip(place);
        new.map(|(place, entry)| format!("{place} {} {}\n", entry.key, entry.value)).collect()
    }

    /// Sends writes to the next node, which first says how many it has, and then how many have reached the
    /// end.
    async fn pass_on(&self, next: &str) -> io::Result<()> {
        let (mut reader, mut writer) = net::TcpStream::connect((next, CHAIN)).await?.into_split();
        let (mut lines, mut stored) = (Lines::default(), self.stored.subscribe());
        let greeting = if self.config.bug == Bug::GreetingHasNoDeadline {
            lines.next(&mut reader).await?
        } else {
            // The next node may crash before its greeting. This node sends nothing meanwhile, so no reset
            // would wake it.
            timeout(5 * PAUSE, lines.next(&mut reader)).await??
        };
        let mut sent = number(greeting)?;
        loop {
            let new = self.lines_from(sent);
            sent += new.len();
            writer.write_all(new.concat().as_bytes()).await?;
            select! {
                line = lines.next(&mut reader) => {
                    let count = number(line?)?;
                    self.acknowledged
                        .send_if_modified(|last| std::mem::replace(last, count.max(*last)) < count);
                }
                _ = stored.changed() => {}
                // If the next node has started again, it resets the connection now.
                () = sleep(PAUSE) => writer.write_all(b"\n").await?,
            }
        }
    }

    /// Takes writes from the node before this one.
    async fn follow(&self, stream: net::TcpStream) -> io::Result<()> {
        let (mut reader, mut writer) = stream.into_split();
        let mut lines = self.lines();
        let mut acknowledged = self.acknowledged.subscribe();
        let stored = *self.stored.borrow();
        writer.write_all(format!("{stored}\n").as_bytes()).await?;
        if self.config.bug == Bug::GreetingCountsUnsynced && self.config.me + 1 == self.config.nodes.len() {
            writer.write_all(format!("{}\n", self.received.load(Ordering::Relaxed)).as_bytes()).await?;
        }
        loop {
            let count = *acknowledged.borrow_and_update();
            writer.write_all(format!("{count}\n").as_bytes()).await?;
            select! {
                line = lines.next(&mut reader) => {
                    let Some(line) = line? else { return Ok(()) };
                    if let Some((place, entry)) = line.split_once(' ') {
                        let entry = Entry::parse(entry).ok_or(ErrorKind::InvalidData)?;
                        self.store(Some(number(Some(place.to_owned()))?), entry).await?;
                    }
                }
                _ = acknowledged.changed() => {}
            }
        }
    }
}

fn number(line: Option<String>) -> io::Result<usize> {
    line.and_then(|line| line.parse().ok()).ok_or_else(|| ErrorKind::InvalidData.into())
}

/// Asks a node for one thing.
pub(crate) async fn ask(node: &str, line: &str) -> io::Result<String> {
    let mut stream = net::TcpStream::connect((node, CLIENTS)).await?;
    stream.write_all(format!("{line}\n").as_bytes()).await?;
    Lines::default().next(&mut stream).await?.ok_or_else(|| ErrorKind::UnexpectedEof.into())
}

/// Reads lines.
#[derive(Default)]
struct Lines {
    buffer: Vec<u8>,
    trusts_read: bool,
}

impl Lines {
    /// The next line, or `None` at the end. Nothing is lost if the caller stops waiting.
    async fn next(&mut self, stream: &mut (impl AsyncRead + Unpin)) -> io::Result<Option<String>> {
        loop {
            let mut end = self.buffer.iter().position(|byte| *byte == b'\n').map(|end| end + 1);
            if self.trusts_read && !self.buffer.is_empty() {
                end = end.or(Some(self.buffer.len()));
            }
            if let Some(end) = end {
                let line = String::from_utf8_lossy(&self.buffer[..end]).trim_end().to_owned();
                self.buffer.drain(..end);
                return Ok(Some(line));
            }
            if stream.read_buf(&mut self.buffer).await? == 0 {
                return Ok(None);
            }
        }
    }
}
