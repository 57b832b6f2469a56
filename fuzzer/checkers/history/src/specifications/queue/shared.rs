//! The search for a queue, with states that share their values.
//!
//! All enqueued values form a tree, in which a state is the last values on the path to a node. An enqueue
//! adds one node. A dequeue finds the next value in logarithmic time (Myers, "An applicative random-access
//! stack", 1983).

use super::{QueueCall, plan};
use crate::limits::Budget;
use crate::search::{self, Found, Machine};
use crate::{Item, Turn, Value};
use rustc_hash::FxBuildHasher;
use std::cell::RefCell;
use std::hash::{BuildHasher, Hash, Hasher};

/// The base of the polynomial hash of a state's values.
const BASE: u64 = 0x9e37_79b9_7f4a_7c15;

#[derive(Clone, Copy)]
struct Node<'a> {
    value: &'a Value,
    parent: u32,
    /// An ancestor further up.
    jump: u32,
    depth: u32,
}

type Tree<'a> = RefCell<Vec<Node<'a>>>;

#[derive(Clone, Copy)]
struct State<'t, 'a> {
    tree: &'t Tree<'a>,
    last: u32,
    length: u32,
    first: Option<&'a Value>,
    hash: u64,
}

impl<'a> State<'_, 'a> {
    fn pushed(self, value: &'a Value) -> Self {
        let mut tree = self.tree.borrow_mut();
        let parent = tree[self.last as usize];
        let above = tree[parent.jump as usize];
        let is_even = parent.depth - above.depth == above.depth - tree[above.jump as usize].depth;
        let jump = if is_even { above.jump } else { self.last };
        tree.push(Node { value, parent: self.last, jump, depth: parent.depth + 1 });
        Self {
            last: tree.len() as u32 - 1,
            length: self.length + 1,
            first: self.first.or(Some(value)),
            hash: self.hash.wrapping_mul(BASE).wrapping_add(FxBuildHasher.hash_one(value)),
            ..self
        }
    }

    fn popped(self) -> Self {
        let Some(first) = self.first.filter(|_| self.length > 1) else { return empty(self.tree) };
        let tree = self.tree.borrow();
        let length = self.length - 1;
        let mut node = tree[self.last as usize];
        let depth = node.depth + 1 - length;
        while node.depth > depth {
            let above = tree[node.jump as usize];
            node = if above.depth >= depth { above } else { tree[node.parent as usize] };
        }
        let share = FxBuildHasher.hash_one(first).wrapping_mul(BASE.wrapping_pow(length));
        Self { length, first: Some(node.value), hash: self.hash.wrapping_sub(share), ..self }
    }
}

fn empty<'t, 'a>(tree: &'t Tree<'a>) -> State<'t, 'a> {
    State { tree, last: 0, length: 0, first: None, hash: 0 }
}

impl PartialEq for State<'_, '_> {
    fn eq(&self, other: &Self) -> bool {
        if (self.length, self.hash) != (other.length, other.hash) {
            return false;
        }
        let tree = self.tree.borrow();
        let path = |last: u32| std::iter::successors(Some(last), |node| Some(tree[*node as usize].parent));
        let nodes = path(self.last).zip(path(other.last)).take(self.length as usize);
        nodes.take_while(|(a, b)| a != b).all(|(a, b)| tree[a as usize].value == tree[b as usize].value)
    }
}

impl Eq for State<'_, '_> {}

impl Hash for State<'_, '_> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.hash.hash(hasher);
    }
}

struct Shared<'t, 'a>(&'t Tree<'a>);

pub(super) fn search(items: &[Item<QueueCall>], budget: &mut Budget<'_>) -> Found {
    let tree = RefCell::new(vec![Node { value: &Value::Nil, parent: 0, jump: 0, depth: 0 }]);
    let plan = plan::plan(items, |state: &State<'_, '_>| state.first);
    // Whether an enqueue is needless does not depend on the state.
    let is_needless = |at: usize| {
        matches!(items[at].call, QueueCall::Enqueue(_)) && (plan.turn)(at, &empty(&tree)) == Turn::Never
    };
    let calls =
        items.iter().enumerate().map(|(at, item)| item.with((!is_needless(at)).then_some(&item.call)));
    let calls: Vec<_> = calls.collect();
    search::in_real_time(&Shared(&tree), &calls, Some(plan), budget)
}

impl<'t, 'a> Machine for Shared<'t, 'a> {
    type State = State<'t, 'a>;
    /// None for an operation that need never happen.
    type Call = Option<&'a QueueCall>;

    fn init(&self) -> Self::State {
        empty(self.0)
    }

    fn step(&self, state: &Self::State, call: &Self::Call) -> Option<Self::State> {
        match *call {
            None => Some(*state),
            Some(QueueCall::Enqueue(value)) => Some(state.pushed(value)),
            Some(QueueCall::Dequeue(result)) => {
                let first = state.first.unwrap_or(&Value::Nil);
                result.as_ref().is_none_or(|result| result == first).then(|| state.popped())
            }
        }
    }

    fn only_looks(&self, call: &Self::Call) -> bool {
        matches!(call, None | Some(QueueCall::Dequeue(Some(Value::Nil))))
    }

    fn needs(&self, call: &Self::Call) -> Option<Self::State> {
        matches!(call, Some(QueueCall::Dequeue(Some(Value::Nil)))).then(|| self.init())
    }

    fn gives(&self, call: &Self::Call) -> Option<Vec<Self::State>> {
        // Only the empty queue is ever needed.
        Some(matches!(call, Some(QueueCall::Dequeue(_))).then(|| self.init()).into_iter().collect())
    }
}
