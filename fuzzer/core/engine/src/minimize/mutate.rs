//! Random changes to a schedule, for the local search.

use super::candidate::Repair;
use super::item::{Item, faults};
use super::nodes::renumbered;
use crate::draw::ChoiceGenerator;
use misrule_history::sort::sort_by_number;
use misrule_world::{
    Argument, Choice, ChoiceKind, Enabled, FaultProfile, Keep, Keyed, KeyedValues, NodeId, Rng,
};
use std::ops::Range;

/// A changed schedule.
pub(super) struct Mutant {
    pub(super) items: Vec<Item>,
    /// Where to add choices, and how many at most.
    pub(super) gaps: Vec<(usize, usize)>,
    pub(super) repair: Repair,
    pub(super) efforts: u64,
}

#[derive(Clone, Copy)]
enum Change {
    /// Deletes a block.
    Delete,
    /// Deletes the steps of one node in a span.
    DeleteAtNode,
    /// Deletes the choices of one kind in a span.
    DeleteLike,
    /// Moves a block.
    Move,
    /// Two nodes swap roles in a span.
    SwapNodes,
    /// One node takes over the role of another in a span.
    MergeNodes,
    /// Like `MergeNodes`, but in a block.
    OtherNode,
    /// Copies a block, with two nodes swapped.
    Repeat,
    /// Fixes a draw, such as a timeout.
    Draw,
    /// Adds picked choices.
    Insert,
    /// Replaces a block with picked choices.
    Replace,
    /// A crash keeps everything, or nothing.
    Keep,
    /// A request takes the place of its retry.
    AskLater,
}

/// Each change with its weight.
const CHANGES: [(Change, u32); 13] = [
    (Change::Delete, 6),
    (Change::DeleteAtNode, 1),
    (Change::DeleteLike, 1),
    (Change::Move, 5),
    (Change::SwapNodes, 4),
    (Change::MergeNodes, 2),
    (Change::OtherNode, 2),
    (Change::Repeat, 2),
    (Change::Draw, 1),
    (Change::Insert, 2),
    (Change::Replace, 3),
    (Change::Keep, 1),
    (Change::AskLater, 1),
];

impl Change {
    fn draw(rng: &mut Rng) -> Self {
        let mut all = CHANGES.iter().flat_map(|(change, weight)| (0..*weight).map(|_| *change));
        let count = all.clone().count();
        all.nth(below(count, rng)).unwrap_or(Self::Delete)
    }
}

impl Mutant {
    /// The schedule with `changes` random changes. Some mutants also get picked choices after its end.
    pub(super) fn of(items: &[Item], changes: u32, enabled: &Enabled, rng: &mut Rng) -> Self {
        // Most changes take away a step that a later one needs, so most mutants get a strong repair.
        let repair = match rng.below(6) {
            0 => Repair::InFront,
            1 => Repair::Similar,
            2 | 3 if !enabled.draws.is_empty() => Repair::Retime,
            _ => Repair::InsertMissing,
        };
        let mut mutant = Self { items: items.to_vec(), gaps: Vec::new(), repair, efforts: rng.next() };
        // A recovery must stay last, so no change may touch it.
        let recovery = mutant.items.pop_if(|item| item.choice.kind() == ChoiceKind::Recover);
        for _ in 0..changes {
            if !mutant.items.is_empty() {
                mutant.change(Change::draw(rng), enabled, rng);
            }
        }
        let end = mutant.items.len();
        // A change may only have delayed the failure.
        if recovery.is_none() && rng.chance(1, 4) {
            mutant.gaps.push((end, items.len()));
        }
        // Later changes may have shortened the schedule since a gap was noted.
        for (at, _) in &mut mutant.gaps {
            *at = end.min(*at);
        }
        sort_by_number(&mut mutant.gaps, |(at, steps)| (*at as u64) << 32 | *steps as u64);
        mutant.items.extend(recovery);
        mutant
    }

    /// The schedule up to a step, and then `steps` picked choices.
    pub(super) fn walk(items: &[Item], kept: usize, steps: usize) -> Self {
        let recovery = items[kept..].last().filter(|item| item.choice.kind() == ChoiceKind::Recover);
        let items = items[..kept].iter().chain(recovery).copied().collect();
        Self { items, gaps: vec![(kept, steps)], repair: Repair::InFront, efforts: 0 }
    }

    /// The start of a schedule, some picked choices, and its end: at most about `length` choices in all.
    pub(super) fn excerpt(items: &[Item], length: usize, enabled: &Enabled, rng: &mut Rng) -> Self {
        let end = 1 + below(length.min(items.len()), rng);
        let start_max = (length - end).min(items.len() - end);
        let start = if rng.chance(1, 2) { 0 } else { below(start_max + 1, rng) };
        let items: Vec<Item> = items[..start].iter().chain(&items[items.len() - end..]).copied().collect();
        let mut mutant = Self::of(&items, 0, enabled, rng);
        let picked = below(length - start - end + 1, rng);
        mutant.gaps.insert(0, (start, picked));
        // Another node may lead at the end than at the start, so two nodes swap roles in the start.
        let one = below(enabled.nodes.into(), rng);
        let other = below(enabled.nodes.into(), rng);
        let mut numbers: Vec<_> = (0..enabled.nodes).map(Some).collect();
        numbers.swap(one, other);
        mutant.renumber(0..start, &numbers, enabled);
        mutant
    }

    fn change(&mut self, change: Change, enabled: &Enabled, rng: &mut Rng) {
        let length = self.items.len();
        let at = below(length, rng);
        let chosen = self.items[at];
        let other = rng.below(enabled.nodes.into()) as NodeId;
        let node = chosen.choice.node().unwrap_or(chosen.choice.about().0);
        let block = at..length.min(at + size(length, rng));
        let mut numbers: Vec<_> = (0..enabled.nodes).map(Some).collect();
        numbers[usize::from(node)] = Some(other);
        match change {
            Change::Delete => drop(self.items.drain(block)),
            Change::DeleteAtNode => self.delete(span(at, length, rng), |it| it.node() == Some(node)),
            Change::DeleteLike => self.delete(span(at, length, rng), |it| it.kind() == chosen.choice.kind()),
            Change::Move => {
                let moved: Vec<Item> = self.items.drain(block).collect();
                let to = below(self.items.len() + 1, rng);
                self.items.splice(to..to, moved);
            }
            Change::SwapNodes => {
                numbers[usize::from(other)] = Some(node);
                self.renumber(span(at, length, rng), &numbers, enabled);
            }
            Change::MergeNodes => self.renumber(span(at, length, rng), &numbers, enabled),
            Change::OtherNode => self.renumber(block, &numbers, enabled),
            Change::Repeat => {
                numbers[usize::from(other)] = Some(node);
                // A second request would repeat a value that must be fresh.
                let copies =
                    self.items[block].iter().filter(|item| item.choice.kind() != ChoiceKind::Request);
                let copies = copies.filter_map(|item| renumbered(item, &numbers, enabled));
                // The copies are new choices: later items must still find the messages of the originals.
                let copies: Vec<Item> = copies.map(|item| Item { step: 0, sent_at: None, ..item }).collect();
                let to = below(length, rng);
                self.items.splice(to..to, copies);
            }
            Change::AskLater => _ = self.ask_later(at),
            Change::Draw if !enabled.draws.is_empty() => {
                let name = below(enabled.draws.len(), rng);
                // 0 is often the shortest timeout, which saves the most ticks.
                let value = if rng.chance(1, 2) { 0 } else { rng.below(enabled.draws[name].max(1)) };
                self.items.insert(at, Item::new(Choice::Draw { node, name: name as u8, value }));
            }
            Change::Replace => {
                self.gaps.push((at, 1 + below(block.len() + 1, rng)));
                self.items.drain(block);
            }
            Change::Keep => {
                let mut later = self.items[at..].iter_mut().map(|item| &mut item.choice);
                if let Some(Choice::Crash { keep, .. } | Choice::CrashAt { keep, .. }) =
                    later.find(|choice| choice.kind() == ChoiceKind::Crash)
                {
                    *keep = if *keep == Keep::ALL { Keep::NONE } else { Keep::ALL };
                }
            }
            Change::Insert | Change::Draw => self.gaps.push((at, block.len())),
        }
    }

    /// Moves a request to the place of its first retry from `at` on.
    fn ask_later(&mut self, at: usize) -> Option<()> {
        let retry = at + self.items[at..].iter().position(|item| item.choice.kind() == ChoiceKind::Retry)?;
        let Choice::Retry { node: asked, client: again } = self.items[retry].choice else { return None };
        let is_request =
            |item: &Item| matches!(item.choice, Choice::Request { client, .. } if client == again);
        let first = self.items[..retry].iter().rposition(is_request)?;
        let mut request = self.items.remove(first).choice;
        if let Choice::Request { node, .. } = &mut request {
            *node = asked;
        }
        self.items[retry - 1].choice = request;
        Some(())
    }

    fn delete(&mut self, span: Range<usize>, goes: impl Fn(Choice) -> bool) {
        self.items.extract_if(span, |item| goes(item.choice)).for_each(drop);
    }

    fn renumber(&mut self, span: Range<usize>, numbers: &[Option<NodeId>], enabled: &Enabled) {
        for item in &mut self.items[span] {
            *item = renumbered(item, numbers, enabled).unwrap_or(*item);
        }
    }
}

pub(super) fn below(bound: usize, rng: &mut Rng) -> usize {
    rng.below(bound as u32) as usize
}

/// The size of a block: often 1, and each order of magnitude up to `length` equally often.
fn size(length: usize, rng: &mut Rng) -> usize {
    let magnitude = rng.below(length.ilog2() + 1);
    1 + below(1 << magnitude, rng)
}

/// The items up to `at`, from there on, or from there to some later one.
fn span(at: usize, length: usize, rng: &mut Rng) -> Range<usize> {
    match rng.below(3) {
        0 => 0..at + 1,
        1 => at..length,
        _ => at..at + 1 + below(length - at, rng),
    }
}

/// Picks the choices for the gaps of one mutant.
pub(super) struct Picker {
    generator: ChoiceGenerator,
    /// The kinds of faults that it may pick, as a bit set.
    faults: u32,
    /// Out of 4 picks, how many prefer deliveries and local steps. It is drawn at a mutant's first pick.
    delivery_bias: Option<u32>,
    /// The largest fresh value of the mutant.
    fresh: u32,
}

/// How often a picker draws before it gives up.
const DRAWS: usize = 8;

impl Picker {
    pub(super) fn new(faults: u32) -> Self {
        let profile = if faults == 0 { FaultProfile::None } else { FaultProfile::Default };
        Self { generator: ChoiceGenerator::new(profile), faults, delivery_bias: None, fresh: 0 }
    }

    /// Call it before each mutant.
    pub(super) fn reset(&mut self, mutant: &Mutant, enabled: &Enabled) {
        let values = mutant.items.iter().filter_map(|item| fresh_value(item.choice, enabled));
        self.fresh = values.max().unwrap_or(0);
        self.delivery_bias = None;
    }

    pub(super) fn pick(&mut self, enabled: &Enabled, rng: &mut Rng) -> Option<Choice> {
        let delivery_bias = *self.delivery_bias.get_or_insert_with(|| {
            self.generator.reset(enabled, rng);
            rng.below(5)
        });
        for _ in 0..DRAWS {
            let kind = if rng.chance(1, 2) { ChoiceKind::Local } else { ChoiceKind::Deliver };
            let prefers_delivery =
                rng.chance(delivery_bias, 4) && enabled.waiting + enabled.locals_enabled > 0;
            let drawn = if prefers_delivery {
                self.generator.of_kind(kind, enabled, rng)
            } else {
                self.generator.pick(enabled, rng)
            };
            // A kind of fault that the failure did not have could lead to another bug.
            let allowed = drawn.filter(|choice| faults([*choice]) & !self.faults == 0);
            if let Some(choice) = allowed.and_then(|choice| self.with_fresh_value(choice, enabled)) {
                return Some(choice);
            }
        }
        None
    }

    /// Gives a request a value that no other request of the mutant has, because checkers rely on unique
    /// values. `None` if no value is left.
    fn with_fresh_value(&mut self, mut choice: Choice, enabled: &Enabled) -> Option<Choice> {
        let is_fresh = fresh_value(choice, enabled).is_some();
        if is_fresh && let Choice::Request { operation, argument, .. } = &mut choice {
            self.fresh = self.fresh.checked_add(1)?;
            let (_, kind) = enabled.operations[usize::from(*operation)];
            *argument = if kind == Argument::Fresh {
                self.fresh
            } else {
                let value = u16::try_from(self.fresh).ok().filter(|value| *value <= Keyed::VALUE_MAX)?;
                Keyed { value, ..Keyed::of(*argument) }.argument()
            };
        }
        Some(choice)
    }
}

/// The value of a request that no other request may use.
fn fresh_value(choice: Choice, enabled: &Enabled) -> Option<u32> {
    let Choice::Request { operation, argument, .. } = choice else { return None };
    match enabled.operations.get(usize::from(operation))?.1 {
        Argument::Fresh => Some(argument),
        Argument::Keyed { values, .. } if values != KeyedValues::None => {
            Some(Keyed::of(argument).value.into())
        }
        _ => None,
    }
}
