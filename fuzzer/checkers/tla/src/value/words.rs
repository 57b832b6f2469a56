//! Strings, in TLC's order.

use super::Value;
use rustc_hash::FxHashMap;
use std::cmp::Ordering;
use std::collections::BTreeSet;
use std::rc::Rc;

/// The rank of a string that the specification does not contain.
const FOREIGN: u32 = u32::MAX;

/// A string or the name of a model value.
///
/// TLC sorts strings by their first appearance, and `CHOOSE` shows it. Strings that the specification does
/// not contain come last, sorted by text, so that their order does not depend on earlier executions.
#[derive(Clone, Debug)]
pub struct Text {
    rank: u32,
    text: Rc<String>,
}

impl Text {
    /// The characters.
    pub fn as_str(&self) -> &str {
        &self.text
    }

    pub(super) fn is_shared(&self) -> bool {
        Rc::strong_count(&self.text) > 1
    }

    #[inline(never)]
    fn order_of_text(&self, other: &Self) -> Ordering {
        self.text.cmp(&other.text)
    }

    /// The position among the specification's words, if it is one.
    pub(super) fn rank(&self) -> Option<u32> {
        (self.rank != FOREIGN).then_some(self.rank)
    }
}

impl PartialEq for Text {
    #[inline]
    fn eq(&self, other: &Self) -> bool {
        self.rank == other.rank && (self.rank != FOREIGN || self.order_of_text(other).is_eq())
    }
}

impl Eq for Text {}

impl PartialOrd for Text {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for Text {
    #[inline]
    fn cmp(&self, other: &Self) -> Ordering {
        if self.rank == FOREIGN && other.rank == FOREIGN {
            self.order_of_text(other)
        } else {
            self.rank.cmp(&other.rank)
        }
    }
}

/// The identifiers and strings of a specification. It does not change after loading.
#[derive(Default)]
pub(crate) struct Words {
    by_text: FxHashMap<String, Text>,
    by_rank: Vec<Text>,
    /// The interned field names of each record shape, so that equal domains compare by pointer.
    fields: BTreeSet<Rc<[Value]>>,
}

impl Words {
    pub(crate) fn add(&mut self, word: &str) {
        if !self.by_text.contains_key(word) {
            let text = Text { rank: self.by_rank.len() as u32, text: Rc::new(word.to_owned()) };
            self.by_rank.push(text.clone());
            self.by_text.insert(word.to_owned(), text);
        }
    }

    pub(crate) fn text(&self, word: &str) -> Text {
        self.by_text
            .get(word)
            .cloned()
            .unwrap_or_else(|| Text { rank: FOREIGN, text: Rc::new(word.to_owned()) })
    }

    pub(crate) fn fields(&mut self, names: Rc<[Value]>) -> Rc<[Value]> {
        let names = self.fields.get(&names).cloned().unwrap_or(names);
        self.fields.insert(Rc::clone(&names));
        names
    }

    /// The same domain, shared with the records that the specification makes.
    pub(super) fn shared(&self, domain: Value) -> Value {
        domain.as_set().and_then(|names| self.fields.get(names)).cloned().map_or(domain, Value::Set)
    }

    #[inline]
    pub(super) fn ranked(&self, rank: usize) -> Text {
        self.by_rank[rank].clone()
    }
}
