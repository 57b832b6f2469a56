//! The names that a system uses, so that choices can be small numbers and text can be words.

pub(crate) mod kinds;
pub(crate) mod numbering;
pub(crate) mod shape;

use misrule_models::NodeId;
use numbering::Numbering;
use shape::Shape;

/// The most timers, and the most local steps, that a node can have.
pub const TIMERS_MAX: usize = 32;

/// The names of everything that a choice can refer to. Choices hold indices into these lists, so add new
/// names at the end. A name is one word in a schedule: it has no white space and does not start with `#`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Vocabulary {
    /// The number of nodes, 1 to 64.
    pub nodes: NodeId,
    /// Message kinds.
    pub kinds: Vec<&'static str>,
    /// Whether kinds are only known once they are sent, as with a program in another language. `kinds` is
    /// empty then, and [`Vocabulary::kind`] gives each its number.
    pub open_kinds: bool,
    /// Timers, at most [`TIMERS_MAX`].
    pub timers: Vec<&'static str>,
    /// The ticks of each timer under [`Context::set_timer`](crate::Context::set_timer). A missing entry means
    /// 1. They matter only if the contract has a clock.
    pub timer_ticks: Vec<u32>,
    /// Local steps (apply lag, snapshot, flush completion), at most [`TIMERS_MAX`].
    pub locals: Vec<&'static str>,
    /// Operations of clients: the workload.
    pub operations: Vec<Operation>,
    /// Bit set of the operations that an operator asks for, such as removing a node. No client waits for an
    /// answer to these, or retries them.
    pub operators: u64,
    /// Random draws inside the target.
    pub draws: Vec<DrawName>,
    /// The number of clients, at most 64. With 0, the default, requests need no answer.
    pub clients: u8,
    /// Whether clients abandon calls and never retry them. Set it if the system would take a retry for a new
    /// call.
    pub asks_once: bool,
    /// How text numbers the nodes.
    pub numbering: Numbering,
    /// The role of each node, if the nodes are servers of several kinds. Otherwise it is empty.
    pub roles: Vec<String>,
}

impl Vocabulary {
    /// The number of the message kind with this name, if there is one.
    pub fn kind(&self, name: &str) -> Option<u8> {
        if self.open_kinds {
            // A schedule has `?7` for a kind whose name its writer did not know.
            let unnamed = name.strip_prefix('?').and_then(|number| number.parse().ok());
            return unnamed.or_else(|| Some(kinds::number(name)));
        }
        self.kinds.iter().position(|known| *known == name).and_then(|at| u8::try_from(at).ok())
    }

    /// The name of a message kind. `None` if it has none, or if this process has not seen it.
    pub fn kind_name(&self, kind: u8) -> Option<&'static str> {
        if self.open_kinds { kinds::name(kind) } else { self.kinds.get(usize::from(kind)).copied() }
    }

    /// How many message kinds there can be.
    pub(crate) fn kinds_max(&self) -> usize {
        if self.open_kinds { kinds::COUNT } else { self.kinds.len() }
    }
}

/// An operation of the workload.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Operation {
    /// The word in schedules.
    pub name: &'static str,
    /// The type of its argument.
    pub argument: Argument,
    /// How often it is asked, relative to the other operations.
    pub weight: u16,
}

impl Operation {
    /// An operation that is asked as often as others.
    pub fn new(name: &'static str, argument: Argument) -> Self {
        Self { name, argument, weight: 1 }
    }
}

/// The type of an operation's argument. Strategies draw values by it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Argument {
    /// No argument.
    None,
    /// A value that no other request of the execution uses.
    Fresh,
    /// A number below the bound.
    Below(u32),
    /// A node other than the one asked, counted from 1 in text.
    Peer,
    /// A key, with none, one or two values; [`Keyed`] says how they share the number.
    Keyed {
        /// Keys are below this.
        keys: u8,
        /// The values that accompany the key.
        values: KeyedValues,
    },
    /// The fields of a [typed request](crate::TargetBuilder::on_request).
    Fields(&'static Shape),
}

/// The values that accompany the key of an [`Argument::Keyed`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum KeyedValues {
    /// Nothing, as for `get`; in text `k1`.
    None,
    /// A value that no other request of the execution uses, as for `put`; in text `k1=17`.
    Fresh,
    /// A recently used value (0 stands for none) and a fresh one, as for `cas`; in text `k1=3->17`.
    FromTo,
}

/// The parts of an [`Argument::Keyed`]: the key in the upper 8 bits, then two values of 12 bits, of which the
/// second is fresh.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Keyed {
    /// The key, counted from 0.
    pub key: u8,
    /// The value to compare with, at most [`Keyed::VALUE_MAX`]. 0 means no value, as for a key that was never
    /// written.
    pub from: u16,
    /// The value to put, at most [`Keyed::VALUE_MAX`]; 0 where the operation has none. Once an execution has
    /// used all values, it repeats the last one.
    pub value: u16,
}

impl Keyed {
    /// The largest value.
    pub const VALUE_MAX: u16 = (1 << 12) - 1;

    /// The parts of an argument.
    pub fn of(argument: u32) -> Self {
        let value = |shift: u32| (argument >> shift) as u16 & Self::VALUE_MAX;
        Self { key: (argument >> 24) as u8, from: value(12), value: value(0) }
    }

    /// The argument with these parts. Larger values are cut down to [`Keyed::VALUE_MAX`].
    pub fn argument(self) -> u32 {
        let value = |value: u16| u32::from(value.min(Self::VALUE_MAX));
        u32::from(self.key) << 24 | value(self.from) << 12 | value(self.value)
    }
}

impl Argument {
    /// The fields, if it is the argument of a typed request.
    pub fn shape(self) -> Option<&'static Shape> {
        if let Self::Fields(shape) = self { Some(shape) } else { None }
    }

    /// Whether a request of `node` may have this argument.
    pub(crate) fn takes(self, argument: u32, node: NodeId, nodes: NodeId) -> bool {
        match self {
            Self::Fields(shape) => shape.takes(argument, node, nodes),
            Self::None => argument == 0,
            Self::Fresh => true,
            Self::Below(bound) => argument < bound,
            Self::Peer => argument < u32::from(nodes) && argument != u32::from(node),
            Self::Keyed { keys, values } => {
                let keyed = Keyed::of(argument);
                let from_fits = keyed.from == 0 || values == KeyedValues::FromTo;
                let has_value = keyed.value != 0;
                let needs_value = values != KeyedValues::None;
                keyed.key < keys && from_fits && has_value == needs_value
            }
        }
    }

    /// How many keys there are; 0 where arguments have none.
    pub(crate) fn keys(self) -> usize {
        if let Self::Keyed { keys, .. } = self { usize::from(keys) } else { 0 }
    }
}

/// A named random draw.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DrawName {
    /// The word in schedules.
    pub name: &'static str,
    /// Values are below this.
    pub below: u32,
}

#[doc(hidden)]
impl DrawName {
    /// The draw that preempts threads in a node's next step. Unless a choice fixes it, none is preempted.
    pub const PREEMPT: Self = Self { name: "preempt", below: 1 << 30 };
    /// This many low bits of that draw turn one preemption on each.
    pub const PREEMPTIONS: u32 = 6;
}

/// The word among `words` with the smallest edit distance to `word`, if it is close enough to suggest.
pub fn nearest<'a>(word: &str, words: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    let scored = words
        .into_iter()
        .map(|candidate| (strsim::levenshtein(&word.to_lowercase(), &candidate.to_lowercase()), candidate));
    let (edits, candidate) = scored.min_by_key(|(edits, _)| *edits)?;
    let longer = candidate.chars().count().max(word.chars().count());
    (edits <= 1 + longer / 3).then_some(candidate)
}

/// The hint that ends an error about a misspelled word, such as the [`nearest`] one. Empty without a word.
pub fn did_you_mean(word: Option<&str>) -> String {
    word.map_or_else(String::new, |word| format!(" (did you mean `{word}`?)"))
}

#[cfg(test)]
mod tests {
    use super::nearest;

    #[test]
    fn nearest_word_is_found_or_left_out() {
        assert_eq!(nearest("delivr", ["deliver", "drop"]), Some("deliver"));
        assert_eq!(nearest("acceptsync", ["Accept", "AcceptSync"]), Some("AcceptSync"));
        assert_eq!(nearest("xyzzy", ["deliver", "drop"]), None);
    }
}
