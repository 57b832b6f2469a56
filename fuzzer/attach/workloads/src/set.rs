//! `broadcast` and `g-set`: an element that is added at one node eventually reaches all nodes.

use crate::topology::{self, Topology};
use crate::{Entry, Invocation, Subject, WELL_FORMED, Workload, field, list, malformed, violated};
use misrule_world::{Answer, Argument, NodeId, Operation, Violation};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

const READ: u8 = 1;

/// How many of the elements that a node lacks are named.
const NAMED_MAX: usize = 8;

/// The words in which the two workloads differ.
struct Words {
    /// The type of the request that adds, and its field.
    add: &'static str,
    element: &'static str,
    /// The field of the reply to `read`.
    elements: &'static str,
    added: &'static str,
    property: &'static str,
}

const MESSAGES: Words = Words {
    add: "broadcast",
    element: "message",
    elements: "messages",
    added: "broadcast",
    property: "messages-were-broadcast",
};

const ELEMENTS: Words = Words {
    add: "add",
    element: "element",
    elements: "value",
    added: "added",
    property: "elements-were-added",
};

const fn operations(words: &Words) -> [Operation; 2] {
    [
        Operation { name: words.add, argument: Argument::Fresh, weight: 1 },
        Operation { name: "read", argument: Argument::None, weight: 1 },
    ]
}

pub(crate) const BROADCAST: Entry = Entry {
    name: "broadcast",
    guarantee: "Once faults have stopped, every node gets to know every message that a client was \
                told is broadcast.",
    operations: &operations(&MESSAGES),
    properties: &[
        (MESSAGES.property, "A node shows only messages that a client has broadcast."),
        WELL_FORMED,
    ],
    make: |settings| Box::new(Set::new(&MESSAGES, Some(Topology::of(settings)))),
    settings: || vec![topology::setting()],
    subject: Subject::Other,
    converges: Some(READ),
};

pub(crate) const GROWING: Entry = Entry {
    name: "g-set",
    guarantee: "Once faults have stopped, every node gets to know every element that a client was \
                told is added.",
    operations: &operations(&ELEMENTS),
    properties: &[(ELEMENTS.property, "A node shows only elements that a client has added."), WELL_FORMED],
    make: |_| Box::new(Set::new(&ELEMENTS, None)),
    settings: Vec::new,
    subject: Subject::Other,
    converges: Some(READ),
};

#[derive(Clone)]
struct Set {
    words: &'static Words,
    topology: Option<Topology>,
    requested: BTreeSet<u32>,
    /// The elements that all nodes must have in the end: those that were acknowledged, or that some node has
    /// shown.
    known: BTreeSet<u32>,
    /// The last set that each node has shown since faults stopped.
    shown: BTreeMap<NodeId, BTreeSet<u32>>,
}

impl Set {
    fn new(words: &'static Words, topology: Option<Topology>) -> Self {
        let (requested, known, shown) = Default::default();
        Self { words, topology, requested, known, shown }
    }
}

impl Workload for Set {
    fn request(&mut self, invocation: Invocation) -> Option<Value> {
        if invocation.operation == READ {
            return Some(json!({ "type": "read" }));
        }
        self.requested.insert(invocation.argument);
        Some(json!({ "type": self.words.add, self.words.element: invocation.argument }))
    }

    fn check_reply(&mut self, invocation: Invocation, reply: &Value) -> Result<Answer, Violation> {
        if invocation.operation != READ {
            self.known.insert(invocation.argument);
            return Ok(Answer::Nothing);
        }
        let Words { elements, added, property, .. } = *self.words;
        let mut shown = BTreeSet::new();
        for element in field(invocation, reply, elements, list)? {
            let number = element.as_u64().and_then(|number| u32::try_from(number).ok());
            let number = number.ok_or_else(|| malformed(invocation, reply, "a list of numbers"))?;
            if !self.requested.contains(&number) {
                let text = format!("{} shows {number}, which nobody has {added}", invocation.node_name());
                return Err(violated(property, text));
            }
            // As in Maelstrom, a node may show an element twice.
            shown.insert(number);
        }
        let count = shown.len() as u32;
        self.known.extend(&shown);
        self.shown.insert(invocation.node, shown);
        Ok(Answer::Number(count))
    }

    fn setup_request(&self, nodes: NodeId) -> Option<Value> {
        Some(json!({ "type": "topology", "topology": self.topology?.to_json(nodes) }))
    }

    fn begin_recovery(&mut self) {
        self.shown.clear();
    }

    fn missing_at(&self, node: NodeId) -> Option<String> {
        let Some(shown) = self.shown.get(&node) else { return Some("an answer to `read`".to_owned()) };
        let count = self.known.len() - shown.len();
        (count > 0).then(|| {
            let named = self.known.difference(shown).take(count.min(NAMED_MAX));
            let named: Vec<String> = named.map(ToString::to_string).collect();
            let plural = if count > 1 { "s" } else { "" };
            let more =
                if count > NAMED_MAX { format!(" and {} more", count - NAMED_MAX) } else { String::new() };
            format!("{}{plural} {}{more}", self.words.element, named.join(", "))
        })
    }
}
