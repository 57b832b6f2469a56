//! Contracts: the guarantees that the environment gives a target.

mod clock;
pub(crate) mod servers;
pub(crate) mod storage;

use crate::schedule::choice::ChoiceKind;
use crate::schedule::choice::server_fault::ServerFault;
use crate::schedule::vocabulary::{did_you_mean, nearest};
use crate::support::spelling::plain;
pub use clock::ClockContract;
pub use servers::ServerContract;
use std::fmt;
use storage::{DiskPreset, StorageContract};

/// The guarantees of links, disks and clocks, which decide the faults that are possible. Text
/// form: `fifo+loss,explicit-sync,capacity=48`. It may gain fields, so end a literal with
/// `..Contract::default()`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Contract {
    /// Whether a link keeps the order of its messages.
    pub order: LinkOrder,
    /// If links reorder, how many messages from the front may be the next one: 2 to 4,096, or
    /// [`Contract::ANY_DISTANCE`].
    pub order_within: u16,
    /// Whether a link may lose single messages.
    pub loss: bool,
    /// Whether a link may duplicate messages.
    pub duplication: bool,
    /// How many places behind the message a duplicate goes, if the link is that long: 1 to 4,096, or
    /// [`Contract::ANY_DISTANCE`] for the end of the link.
    pub duplicate_within: u16,
    /// The most messages that may wait on one link, 1 to 4,096. Further ones are lost and counted as
    /// overflow.
    pub capacity: u16,
    /// Whether links are connections: they lose nothing while both ends run, and a crash of either end resets
    /// them.
    pub connections: bool,
    /// How many nodes may be down at the same time, or [`Contract::ANY_NUMBER`].
    pub down: u8,
    /// The guarantees of each node's disk.
    pub disk: StorageContract,
    /// The guarantees of clocks and message delays.
    pub clock: ClockContract,
    /// The faults that servers may have.
    pub servers: ServerContract,
}

/// Whether a link keeps order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LinkOrder {
    /// First in, first out.
    Fifo,
    /// Any waiting message may be the next.
    Reorder,
}

impl Default for Contract {
    /// `fifo,explicit-sync,capacity=48`.
    fn default() -> Self {
        Self {
            order: LinkOrder::Fifo,
            order_within: Self::ANY_DISTANCE,
            loss: false,
            duplication: false,
            duplicate_within: Self::ANY_DISTANCE,
            capacity: Self::CAPACITY,
            connections: false,
            down: Self::ANY_NUMBER,
            disk: DiskPreset::ExplicitSync.fields(),
            clock: ClockContract::default(),
            servers: ServerContract::default(),
        }
    }
}

/// A contract that cannot be read. Nothing was changed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ContractError {
    /// A word that is not known, or a value out of range.
    #[error("unknown contract word `{word}`{}; known: {}", suggestion(.word), known())]
    Unknown {
        /// The word.
        word: String,
    },
    /// Words that contradict each other.
    #[error("contract `{contract}` contradicts itself: {why}")]
    Contradiction {
        /// The contract as it was given.
        contract: String,
        /// The contradiction.
        why: String,
    },
}

const LINK_WORDS: [(&str, &str); 8] = [
    ("fifo", "links deliver messages in the order in which they were sent"),
    ("reorder", "links deliver messages in any order"),
    ("reorder=2..4096", "a link may deliver any of its first N messages next"),
    (
        "tcp",
        "as fifo; links lose nothing, but a crash of either end loses what is on its way in both directions",
    ),
    ("+loss", "after fifo or reorder: links may lose messages"),
    ("+dup", "after fifo or reorder: links may duplicate messages; the copy goes to the end of the link"),
    ("+dup=1..4096", "the same; the copy goes at most N places behind the message"),
    ("capacity=1..4096", "at most N messages wait on a link; further ones are lost, except with tcp"),
];

const NODE_WORDS: [(&str, &str); 3] = [
    ("down=1..63", "at most N nodes are down at the same time"),
    ("down=any", "any number of nodes may be down (the default)"),
    ("no-crash", "nodes never crash"),
];

fn suggestion(word: &str) -> String {
    let is_known = |word: &&str| Contract::default().put(word).is_some();
    if let Some((links, last)) =
        word.rsplit_once('+').filter(|(links, last)| [*links, *last].iter().all(is_known))
    {
        return did_you_mean(Some(&format!("{links},{last}")));
    }
    let words = || Contract::words().map(|(word, _)| word);
    // Each part of `reorder+loss+dup` may be the misspelled one.
    let parts = ["fifo", "reorder", "loss", "dup"];
    let respelled: Vec<&str> = word.split('+').map(|part| nearest(part, parts).unwrap_or(part)).collect();
    let respelled = respelled.join("+");
    let near = Some(respelled.as_str()).filter(is_known).or_else(|| nearest(word, words()));
    did_you_mean(near)
}

fn known() -> String {
    Contract::words().map(|(word, _)| word).collect::<Vec<_>>().join(", ")
}

impl Contract {
    /// The words of contracts, each with what it means, for help and listings.
    pub fn words() -> impl Iterator<Item = (&'static str, &'static str)> {
        let disks = DiskPreset::ALL.iter().map(|(preset, word)| (*word, preset.about()));
        let more = clock::WORDS.into_iter().chain(disks).chain(storage::WORDS);
        LINK_WORDS.into_iter().chain(NODE_WORDS).chain(more).chain(servers::words())
    }

    /// The default for [`capacity`](Self::capacity).
    pub const CAPACITY: u16 = 48;

    /// A distance without bound.
    pub const ANY_DISTANCE: u16 = u16::MAX;

    /// Any number of nodes.
    pub const ANY_NUMBER: u8 = u8::MAX;

    /// Whether choices of that kind can happen at all.
    pub fn allows(&self, kind: ChoiceKind) -> bool {
        match kind {
            ChoiceKind::Drop => self.loss,
            ChoiceKind::Duplicate => self.duplication,
            ChoiceKind::Crash => self.down > 0,
            ChoiceKind::Jump => self.clock.jumps > 0,
            _ => true,
        }
    }

    /// Whether a server can have that fault at all.
    #[doc(hidden)]
    pub fn allows_server_fault(&self, kind: ServerFault) -> bool {
        self.servers.nodes_max(kind) > 0 && (self.down > 0 || !kind.restarts())
    }

    fn contradiction(&self) -> Option<&'static str> {
        let faulty = self.connections && (self.loss || self.duplication);
        let links = faulty.then_some("`tcp` neither loses nor duplicates single messages");
        links.or_else(|| self.disk.contradiction()).or_else(|| self.clock.contradiction())
    }

    /// How many messages from the front of a link may be taken.
    pub fn reach(&self) -> u16 {
        match self.order {
            LinkOrder::Fifo => 1,
            LinkOrder::Reorder => self.order_within,
        }
    }

    /// This contract with the words of `text` applied. Case and spaces do not matter.
    ///
    /// Naming the order of links also resets loss and duplication, so `fifo` alone allows neither. Naming a
    /// disk preset resets all fields of the disk, so put words for single fields after it.
    ///
    /// # Errors
    /// A word is unknown, a value is out of range, or words contradict each other.
    pub fn overridden(mut self, text: &str) -> Result<Self, ContractError> {
        let mut named: Vec<(&str, &str)> = Vec::new();
        let words: Vec<String> = text.split(',').map(plain).collect();
        for part in words.iter().map(String::as_str).filter(|part| !part.is_empty()) {
            self.put(part).ok_or_else(|| ContractError::Unknown { word: part.to_owned() })?;
            let subject = subject(part);
            if let Some((_, before)) =
                named.iter().find(|(known, before)| *known == subject && *before != part)
            {
                let why = format!("{subject} is either `{before}` or `{part}`");
                return Err(ContractError::Contradiction { contract: text.to_owned(), why });
            }
            named.push((subject, part));
        }
        match self.contradiction() {
            None => Ok(self),
            Some(why) => {
                Err(ContractError::Contradiction { contract: self.to_string(), why: why.to_owned() })
            }
        }
    }

    /// The words about the disk that `text` resets without naming them, because it names a preset: `block=64`
    /// if `posix-min,block=64` is overridden by `fsyncgate`.
    pub fn reset_by(&self, text: &str) -> Vec<String> {
        let Ok(after) = self.overridden(text).map(|after| after.disk.to_string()) else { return Vec::new() };
        let named: Vec<String> = text.split(',').map(plain).collect();
        let is_named = |word: &str| named.iter().any(|named| subject(named) == subject(word));
        let is_kept = |word: &str| after.split(',').any(|kept| subject(kept) == subject(word));
        let has_preset = named.iter().any(|word| subject(word) == THE_DISK);
        let before = self.disk.to_string();
        let reset = before.split(',').filter(|word| has_preset && !is_named(word) && !is_kept(word));
        reset.map(str::to_owned).collect()
    }

    /// Applies one word. `None` if it is unknown.
    pub(crate) fn put(&mut self, part: &str) -> Option<()> {
        if let Some(number) = part.strip_prefix("capacity=") {
            self.capacity = number.parse().ok().filter(|capacity| (1..=4096).contains(capacity))?;
            return Some(());
        }
        if part == "no-crash" {
            self.down = 0;
            return Some(());
        }
        if let Some(number) = part.strip_prefix("down=") {
            let any = (number == "any").then_some(Self::ANY_NUMBER);
            self.down = any.or_else(|| number.parse().ok().filter(|down| (1..=63).contains(down)))?;
            return Some(());
        }
        let own = self.disk.put(part).or_else(|| self.clock.put(part));
        own.or_else(|| self.servers.put(part)).or_else(|| self.links(part))
    }

    fn links(&mut self, part: &str) -> Option<()> {
        let mut words = part.split('+');
        match words.next()? {
            "fifo" | "tcp" => {
                self.order = LinkOrder::Fifo;
                self.order_within = Self::ANY_DISTANCE;
            }
            "reorder" => {
                self.order = LinkOrder::Reorder;
                self.order_within = Self::ANY_DISTANCE;
            }
            "" => {}
            word => {
                self.order_within = distance(word.strip_prefix("reorder=")?, 2)?;
                self.order = LinkOrder::Reorder;
            }
        }
        // `+loss` alone adds to the links as they are. A word with an order describes them completely.
        if !part.starts_with('+') {
            self.loss = false;
            self.duplication = false;
            self.duplicate_within = Self::ANY_DISTANCE;
            self.connections = part.starts_with("tcp");
        }
        for word in words {
            match word {
                "loss" => self.loss = true,
                "dup" => {
                    self.duplicate_within = Self::ANY_DISTANCE;
                    self.duplication = true;
                }
                word => {
                    self.duplicate_within = distance(word.strip_prefix("dup=")?, 1)?;
                    self.duplication = true;
                }
            }
        }
        Some(())
    }
}

const THE_DISK: &str = "the disk";

/// The aspect of a contract that a word sets. A text may have only one word per aspect.
fn subject(part: &str) -> &str {
    let name = part.split('=').next().unwrap_or(part);
    if DiskPreset::ALL.iter().any(|(_, word)| *word == part) {
        THE_DISK
    } else if name.starts_with("fifo") || name.starts_with("tcp") || name.starts_with("reorder") {
        "the order of links"
    } else {
        name
    }
}

fn distance(number: &str, min: u16) -> Option<u16> {
    number.parse().ok().filter(|number| (min..=4096).contains(number))
}

impl fmt::Display for Contract {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self.order {
            LinkOrder::Fifo if self.connections => "tcp",
            LinkOrder::Fifo => "fifo",
            LinkOrder::Reorder => "reorder",
        })?;
        if self.order_within != Self::ANY_DISTANCE {
            write!(f, "={}", self.order_within)?;
        }
        f.write_str(if self.loss { "+loss" } else { "" })?;
        f.write_str(if self.duplication { "+dup" } else { "" })?;
        if self.duplicate_within != Self::ANY_DISTANCE {
            write!(f, "={}", self.duplicate_within)?;
        }
        write!(f, ",{}", self.disk)?;
        write!(f, ",capacity={}{}{}", self.capacity, self.clock, self.servers)?;
        match self.down {
            Self::ANY_NUMBER => Ok(()),
            0 => f.write_str(",no-crash"),
            down => write!(f, ",down={down}"),
        }
    }
}

#[cfg(test)]
mod tests;
