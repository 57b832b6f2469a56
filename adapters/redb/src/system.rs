//! redb as a system of the world.

use crate::client::Node;
use crate::operations::{
    BALLAST, CHECK, COMPACT, FAIL_LEN, FAIL_LOCK, KILL, OPERATIONS, PANIC, PEER, RENAME, SAVE, UNDO_BALLAST,
};
use crate::options::{Options, Peer, Rare};
use crate::view::View;
use misrule_world::{BootError, Context, Input, Operation, Setup, System, Vocabulary};

/// In KiB. With a smaller cache, the large table takes half of a campaign's time.
const BALLAST_CACHE_MIN: u64 = 1024;

/// A database with one client.
#[derive(Debug)]
pub struct Redb {
    vocabulary: Vocabulary,
    options: Options,
}

impl Redb {
    /// The database that the settings describe.
    pub(crate) fn new(setup: &Setup) -> Self {
        let settings = &setup.settings;
        let peer = match settings.word("peer") {
            "refused" => Peer::Refused,
            "reader" => Peer::Reader,
            "writer" => Peer::Writer,
            _ => Peer::None,
        };
        let rare = match settings.word("rare-calls") {
            "on" => Rare::On,
            "all" => Rare::All,
            _ => Rare::Off,
        };
        let is_rare = rare != Rare::Off;
        let has_ballast = is_rare && settings.integer("cache") >= BALLAST_CACHE_MIN;
        let asked = |operation: u8| match operation {
            COMPACT => settings.is_on("compact"),
            CHECK => settings.is_on("check"),
            RENAME => settings.is_on("rename"),
            PEER => peer != Peer::None,
            KILL => peer.shares(),
            PANIC | FAIL_LEN => is_rare,
            BALLAST => has_ballast,
            UNDO_BALLAST => has_ballast && settings.is_on("savepoints"),
            FAIL_LOCK => is_rare && peer.shares(),
            SAVE.. => settings.is_on("savepoints"),
            _ => true,
        };
        // Without these settings, the vocabulary is the one that stored schedules were made with.
        let last = (RENAME..=UNDO_BALLAST).rfind(|operation| asked(*operation)).unwrap_or(RENAME - 1);
        let known = (0..=last).zip(OPERATIONS);
        let operations = known.map(|(number, (name, argument, weight))| Operation {
            name,
            argument,
            weight: if asked(number) { weight } else { 0 },
        });
        Self {
            vocabulary: Vocabulary { nodes: 1, operations: operations.collect(), ..Vocabulary::default() },
            options: Options {
                cache: settings.integer("cache") as usize * 1024,
                creates_late: settings.is_on("create"),
                recreates: settings.is_on("create") && settings.is_on("recreate"),
                has_index: settings.is_on("multimap"),
                rare,
                peer,
            },
        }
    }
}

impl System for Redb {
    type Node = Node;
    type Message = ();
    type View = View;

    fn vocabulary(&self) -> &Vocabulary {
        &self.vocabulary
    }

    fn boot(&self, cx: &mut Context<()>) -> Result<Node, BootError> {
        Ok(Node::start(self.options, cx.disk()))
    }

    fn handle(&self, node: &mut Node, input: Input<()>, cx: &mut Context<()>) {
        if let Input::Request { operation, argument, .. } = input {
            node.request(operation, argument, cx.disk());
        }
    }

    fn view(&self, node: &Node, out: &mut View) {
        out.clone_from(node.view());
    }

    fn kind(&self, _message: &()) -> u8 {
        0
    }
}
