//! Pins draws while steps are deleted.
//!
//! A node's n-th draw depends only on the seed and on n, so deleting a step that draws changes all later
//! draws of that node. If most steps draw, hardly any deletion would keep the failure. So the minimizer then
//! puts a *pin* before each such step: a [`Choice::Draw`] with the value that the step had. Pins do not count
//! as steps, and are deleted with their step. In the end, the failure needs few of them.

use super::item::Item;
use super::{Executor, Minimizer};
use crate::replay::{Step, replay};
use misrule_world::{Choice, Schedule, Vocabulary};

/// How many steps at the start of a schedule are sampled to see whether most steps draw.
const PROBE_STEPS: usize = 64;

impl Minimizer<'_> {
    /// Whether most steps draw.
    pub(super) fn draws_often(&mut self) -> bool {
        if self.run.enabled().draws.is_empty() {
            return false;
        }
        let choices = self.choices();
        let start = &choices[..choices.len().min(PROBE_STEPS)];
        // Each pin adds an item, so this asks for more than one pin per two steps.
        self.pinned(start).len() * 2 > start.len() * 3
    }

    /// Reduces with pinned draws. Then deletes the pins that are not needed.
    pub(super) fn reduce_pinned(&mut self) {
        let pinned = self.pinned(&self.choices());
        if self.exhausted() || !self.fails_as_is(&pinned) {
            return;
        }
        self.accept();
        self.is_pinned = true;
        self.reduce();
        self.is_pinned = false;
        self.delete(is_draw, 1);
        // The pins that are left may have made the schedule longer than it was.
        self.current.clone_from(&self.best);
    }

    /// The choices with their pins; nothing if the search must end.
    fn pinned(&mut self, choices: &[Choice]) -> Vec<Item> {
        let Executor::InProcess(wanted) = self.executor else { return Vec::new() };
        if self.exhausted() {
            return Vec::new();
        }
        let vocabulary = self.run.vocabulary().clone();
        let schedule = Schedule { choices: choices.to_vec(), tail: None };
        let mut pinned = Vec::new();
        replay(self.run, wanted.seed, &schedule, wanted.watch, false, &mut |_, step| {
            // Earlier pins are dropped: the trace has their values too.
            let Some(choice) = step.choice.filter(|choice| !step.recovery && !is_draw(*choice)) else {
                return;
            };
            pinned.extend(pins(step, &vocabulary).chain([choice]).map(Item::new));
        });
        self.spend(choices.len() as u64);
        pinned
    }

    pub(super) fn is_pin(&self, item: &Item) -> bool {
        self.is_pinned && is_draw(item.choice)
    }
}

/// The first value that a step drew under each name. A choice cannot fix later ones.
fn pins(step: &Step, vocabulary: &Vocabulary) -> impl Iterator<Item = Choice> {
    (0..).zip(&vocabulary.draws).filter_map(|(name, draw)| {
        let value = |line: &String| {
            line.strip_prefix("draw ")?.strip_prefix(draw.name)?.strip_prefix(" = ")?.parse().ok()
        };
        let node = step.choice?.caller()?;
        let value = step.details.effects.iter().find_map(value)?;
        Some(Choice::Draw { node, name, value })
    })
}

fn is_draw(choice: Choice) -> bool {
    matches!(choice, Choice::Draw { .. })
}

/// Whether `candidate` is shorter than `current`, pins aside.
pub(super) fn fewer_steps(candidate: &[Item], current: &[Item]) -> bool {
    let steps = |items: &[Item]| items.iter().filter(|item| !is_draw(item.choice)).count();
    steps(candidate) < steps(current)
}

/// The items without the pins whose step is gone.
pub(super) fn without_orphaned_pins(mut items: Vec<Item>) -> Vec<Item> {
    // Walking backward, a pin stays if the item that followed it in its execution has stayed.
    let mut next: Option<Item> = None;
    items.reverse();
    items.retain(|item| {
        let is_next = |next: Item| next.step == item.step + 1 && next.choice.node() == item.choice.node();
        let stays = !is_draw(item.choice) || next.is_some_and(is_next);
        next = stays.then_some(*item);
        stays
    });
    items.reverse();
    items
}
