//! Derives the order of a queue's enqueues from its dequeues.
//!
//! A value that is enqueued once is dequeued at most once. Two such values are enqueued and dequeued in the
//! same order, so the real-time order of their enqueues constrains their dequeues, and vice versa. A dequeue
//! cannot find the queue empty while a value is certainly in it. If all outcomes are known, these conditions
//! are also sufficient (Henzinger, Sezgin and Vafeiadis, "Aspect-oriented linearizability proofs", 2013,
//! section 4; Bouajjani et al., "On reducing linearizability to state reachability", 2015, section 5), so the
//! search never backtracks.
//!
//! A dequeue of unknown outcome may have taken any value that no answered dequeue took. The history shows
//! which values must have been taken, and by when. The first search guesses the assignment: the earliest
//! dequeue took the value with the earliest deadline.

use super::QueueCall;
use crate::Value;
use crate::plan::{Item, Plan, Turn};
use crate::sort::sort_by_number;
use rustc_hash::{FxHashMap, FxHashSet};

/// The operations on one value.
#[derive(Default)]
struct Usage {
    enqueues: usize,
    /// Dequeues that must be placed.
    dequeues: usize,
    /// The indexes of the last enqueue and of the last such dequeue.
    enqueue: usize,
    dequeue: usize,
    /// The start of the first optional dequeue that returns this value.
    may_begin: Option<u64>,
}

/// Whether and how a value leaves the queue.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Removal {
    /// A dequeue takes it.
    Taken,
    /// It is surely enqueued, and only a dequeue of unknown outcome can take it.
    Lost,
    /// It is surely enqueued, and there is a dequeue for it that need not be placed.
    Takable,
    /// Its enqueue is optional, and no required dequeue returns it.
    Needless,
    /// It is enqueued more than once.
    Unclear,
}

/// The interval within which an item takes effect.
#[derive(Clone, Copy)]
struct Span {
    begin: u64,
    end: u64,
    item: usize,
}

/// The enqueue and the dequeue of one value. The enqueue's span ends no later than the dequeue's.
struct Pair {
    enqueue: Span,
    dequeue: Span,
    /// Whether the dequeue is known, rather than guessed.
    known: bool,
}

/// Which values are dequeued and which stay. It holds either only certain facts, or a complete guess.
struct View {
    taken: Vec<Pair>,
    /// Values that stay, and until when.
    stays: Vec<(Span, u64)>,
}

struct Facts<'a> {
    items: &'a [Item<QueueCall>],
    usages: FxHashMap<&'a Value, Usage>,
    /// When the dequeues of unknown outcome began, in order.
    unknown: Vec<u64>,
}

/// `first` gives the oldest value of a state.
pub(super) fn plan<'a, T: 'a>(items: &'a [Item<QueueCall>], first: fn(&T) -> Option<&Value>) -> Plan<'a, T> {
    let facts = Facts::new(items);
    let known = facts.known();
    let mut before = Vec::new();
    let taken = if facts.invented() { None } else { facts.must_be_taken(&known) };
    let impossible = taken.is_none() || !known.order(&mut before) || known.finds_nothing_wrongly(items);
    // Where no value stays, there is nothing to guess.
    let guess = taken.filter(|_| !impossible && !known.stays.is_empty()).and_then(|taken| {
        let items_taken: FxHashSet<usize> = taken.iter().map(|pair| pair.enqueue.item).collect();
        let view = known.with(taken, &items_taken);
        let facts = Facts::new(items);
        let mut before = Vec::new();
        let possible = view.order(&mut before) && !view.finds_nothing_wrongly(items);
        let turn = Box::new(move |item, state: &T| facts.guessed_turn(item, first(state), &items_taken));
        possible.then(|| Box::new(Plan { impossible: false, before, turn, guess: None }))
    });
    let turn = Box::new(move |item, state: &T| facts.turn(item, first(state)));
    Plan { impossible, before, turn, guess }
}

impl<'a> Facts<'a> {
    fn new(items: &'a [Item<QueueCall>]) -> Self {
        let mut usages: FxHashMap<&Value, Usage> = FxHashMap::default();
        let mut unknown = Vec::new();
        for (at, item) in items.iter().enumerate() {
            match &item.call {
                QueueCall::Enqueue(value) => {
                    let usage = usages.entry(value).or_default();
                    usage.enqueues += 1;
                    usage.enqueue = at;
                }
                QueueCall::Dequeue(Some(Value::Nil)) => {}
                QueueCall::Dequeue(Some(value)) => {
                    let usage = usages.entry(value).or_default();
                    if item.returned.is_some() {
                        usage.dequeues += 1;
                        usage.dequeue = at;
                    } else {
                        usage.may_begin = Some(usage.may_begin.unwrap_or(u64::MAX).min(item.invoked));
                    }
                }
                QueueCall::Dequeue(None) => unknown.push(item.invoked),
            }
        }
        sort_by_number(&mut unknown, |invoked| *invoked);
        Self { items, usages, unknown }
    }

    fn removal(&self, value: &Value) -> Removal {
        match self.usages.get(value) {
            Some(Usage { enqueues: 1, dequeues: 1, .. }) => Removal::Taken,
            Some(Usage { enqueues: 1, dequeues: 0, enqueue, may_begin, .. }) => {
                match (self.items[*enqueue].returned, may_begin) {
                    (None, _) => Removal::Needless,
                    (Some(_), None) => Removal::Lost,
                    (Some(_), Some(_)) => Removal::Takable,
                }
            }
            _ => Removal::Unclear,
        }
    }

    fn span(&self, item: usize) -> Span {
        let Item { invoked, returned, .. } = self.items[item];
        Span { begin: invoked, end: returned.unwrap_or(u64::MAX), item }
    }

    /// A value was dequeued more often than enqueued.
    fn invented(&self) -> bool {
        self.items.iter().any(|item| match &item.call {
            QueueCall::Dequeue(Some(value)) => {
                self.usages.get(value).is_some_and(|usage| usage.dequeues > usage.enqueues)
            }
            _ => false,
        })
    }

    /// The facts that hold without any guess.
    fn known(&self) -> View {
        let mut view = View { taken: Vec::new(), stays: Vec::new() };
        let first = self.unknown.first().copied().unwrap_or(u64::MAX);
        for item in self.items {
            let QueueCall::Enqueue(value) = &item.call else { continue };
            let (removal, Some(usage)) = (self.removal(value), self.usages.get(value)) else { continue };
            let enqueue = self.span(usage.enqueue);
            match removal {
                Removal::Taken => {
                    let dequeue = self.span(usage.dequeue);
                    let enqueue = Span { end: enqueue.end.min(dequeue.end), ..enqueue };
                    view.taken.push(Pair { enqueue, dequeue, known: true });
                }
                Removal::Lost | Removal::Takable => {
                    view.stays.push((enqueue, usage.may_begin.unwrap_or(u64::MAX).min(first)));
                }
                Removal::Needless | Removal::Unclear => {}
            }
        }
        view
    }

    /// Finds the values in `view.stays` that must have been dequeued, and guesses a dequeue for each. Returns
    /// `None` if too few dequeues begin in time.
    fn must_be_taken(&self, view: &View) -> Option<Vec<Pair>> {
        // A value must be gone once a later value is dequeued, or a later dequeue finds the queue empty.
        let later = view.taken.iter().map(|pair| (pair.enqueue.begin, pair.dequeue.end));
        let nothing = self.items.iter().filter_map(|item| match (&item.call, item.returned) {
            (QueueCall::Dequeue(Some(Value::Nil)), Some(returned)) => Some((item.invoked, returned)),
            _ => None,
        });
        let mut ends: Vec<(u64, u64)> = later.chain(nothing).collect();
        ends.sort_unstable();
        let mut first = u64::MAX;
        for (_, end) in ends.iter_mut().rev() {
            first = first.min(*end);
            *end = first;
        }
        let mut taken = Vec::new();
        let mut lost = Vec::new();
        for (enqueue, _) in &view.stays {
            let behind = ends.partition_point(|(begin, _)| *begin < enqueue.end);
            let Some((_, end)) = ends.get(behind).copied() else { continue };
            let QueueCall::Enqueue(value) = &self.items[enqueue.item].call else { continue };
            match self.usages.get(value).and_then(|usage| usage.may_begin) {
                Some(begin) => {
                    let dequeue = Span { begin, end, item: enqueue.item };
                    taken.push(Pair { enqueue: *enqueue, dequeue, known: false });
                }
                None => lost.push((end, *enqueue)),
            }
        }
        // Values with equal deadlines stay in the order of their enqueues.
        sort_by_number(&mut lost, |(end, _)| *end);
        for (at, (end, enqueue)) in lost.into_iter().enumerate() {
            let begin = self.unknown.get(at).copied().filter(|begin| *begin < end)?;
            taken.push(Pair { enqueue, dequeue: Span { begin, end, item: enqueue.item }, known: false });
        }
        Some(taken)
    }

    fn turn(&self, item: usize, first: Option<&Value>) -> Turn {
        match &self.items[item].call {
            QueueCall::Enqueue(value) if self.removal(value) == Removal::Needless => Turn::Never,
            QueueCall::Dequeue(Some(value)) => match (self.removal(value), self.items[item].returned) {
                // The queue only grows until its head is dequeued, so that may as well happen now.
                (Removal::Taken, Some(_)) | (Removal::Takable, _) => Turn::AtOnce,
                (Removal::Taken, None) => Turn::Never,
                _ => Turn::Maybe,
            },
            QueueCall::Dequeue(None) => match first.map(|first| self.removal(first)) {
                Some(Removal::Unclear | Removal::Takable) => Turn::Maybe,
                // Only such a dequeue can remove the head, which blocks all other responses.
                Some(Removal::Lost) => Turn::AtOnce,
                Some(Removal::Taken | Removal::Needless) | None => Turn::Never,
            },
            QueueCall::Enqueue(_) => Turn::Maybe,
        }
    }

    /// Like `turn`, under the guess that unanswered dequeues take exactly the values of the enqueues in
    /// `taken`.
    fn guessed_turn(&self, item: usize, first: Option<&Value>, taken: &FxHashSet<usize>) -> Turn {
        let unanswered = self.items[item].returned.is_none();
        match (&self.items[item].call, first.and_then(|first| self.usages.get(first))) {
            (QueueCall::Dequeue(_), Some(usage)) if unanswered && usage.enqueues == 1 => {
                if taken.contains(&usage.enqueue) { Turn::AtOnce } else { Turn::Never }
            }
            _ => self.turn(item, first),
        }
    }
}

impl View {
    /// Adds the guessed dequeues. All remaining values then stay forever.
    fn with(self, taken: Vec<Pair>, enqueues: &FxHashSet<usize>) -> Self {
        let stays = self.stays.into_iter().filter(|(enqueue, _)| !enqueues.contains(&enqueue.item));
        Self {
            stays: stays.map(|(enqueue, _)| (enqueue, u64::MAX)).collect(),
            taken: self.taken.into_iter().chain(taken).collect(),
        }
    }

    /// Appends the ordering constraints to `before`. Returns false if no order is possible.
    fn order(&self, before: &mut Vec<(usize, usize)>) -> bool {
        let known = || self.taken.iter().filter(|pair| pair.known);
        before.extend(known().map(|pair| (pair.enqueue.item, pair.dequeue.item)));
        follow(
            &known().map(|pair| Span { item: pair.dequeue.item, ..pair.enqueue }).collect::<Vec<_>>(),
            before,
        );
        let enqueues = self.taken.iter().map(|pair| Span { item: pair.enqueue.item, ..pair.dequeue });
        follow(&enqueues.collect::<Vec<_>>(), before);
        // A value that is never dequeued was enqueued after all values that are.
        let last = self.taken.iter().map(|pair| pair.enqueue.begin).max().unwrap_or(0);
        // Constraints on the last dequeued values suffice, because the other values precede them.
        let latest = self.taken.iter().map(|pair| pair.dequeue.begin).max().unwrap_or(0);
        let mut youngest: Vec<Span> =
            self.taken.iter().filter(|pair| pair.dequeue.end >= latest).map(|pair| pair.enqueue).collect();
        sort_by_number(&mut youngest, |enqueue| u64::MAX - enqueue.end);
        self.stays.iter().filter(|(_, until)| *until == u64::MAX).all(|(stays, _)| {
            let together = youngest.iter().take_while(|enqueue| enqueue.end > stays.begin);
            before.extend(together.map(|enqueue| (enqueue.item, stays.item)));
            last < stays.end
        })
    }

    /// Whether a dequeue found nothing, although at each moment of it some value was surely there.
    fn finds_nothing_wrongly(&self, items: &[Item<QueueCall>]) -> bool {
        let taken = self.taken.iter().map(|pair| (pair.enqueue.end, pair.dequeue.begin));
        let stays = self.stays.iter().map(|(enqueue, until)| (enqueue.end, *until));
        let mut there: Vec<(u64, u64)> = taken.chain(stays).filter(|(from, to)| from < to).collect();
        there.sort_unstable();
        let mut stretches: Vec<(u64, u64)> = Vec::new();
        for (from, to) in there {
            match stretches.last_mut() {
                Some((_, end)) if from <= *end => *end = (*end).max(to),
                _ => stretches.push((from, to)),
            }
        }
        items.iter().any(|item| {
            let (QueueCall::Dequeue(Some(Value::Nil)), Some(returned)) = (&item.call, item.returned) else {
                return false;
            };
            let place = stretches.partition_point(|(from, _)| *from <= item.invoked);
            place > 0 && stretches[place - 1].1 >= returned
        })
    }
}

/// Adds a constraint for each two spans of which one ends before the other begins. Omits those that follow by
/// transitivity.
fn follow(spans: &[Span], before: &mut Vec<(usize, usize)>) {
    let mut by_end: Vec<&Span> = spans.iter().collect();
    sort_by_number(&mut by_end, |span| span.end);
    // The latest begin in each prefix of `by_end`.
    let mut latest = 0;
    let latest: Vec<u64> = by_end
        .iter()
        .map(|span| {
            latest = span.begin.max(latest);
            latest
        })
        .collect();
    for span in spans {
        let over = by_end.partition_point(|other| other.end < span.begin);
        let Some(last) = over.checked_sub(1).map(|last| latest[last]) else { continue };
        let near = by_end[..over].iter().rev().take_while(|other| other.end >= last);
        before.extend(near.map(|other| (other.item, span.item)));
    }
}
