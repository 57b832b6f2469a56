//! Follows choices that were written for another build, as closely as this build allows.
//!
//! The rules, in order:
//! - A choice that applies is taken as it is, so an unchanged build executes the very same schedule.
//! - A name that this build lacks was probably renamed. It stands for a name that the script does not use.
//! - A choice that cannot apply yet may need steps that are new in this build. The fitter inserts a message
//!   of an unused kind, an unused local step, or one more tick.
//! - If that does not help, the nearest message of the same kind takes its place, or the choice is skipped.

mod script;

pub use script::Script;
pub(crate) use script::renamed;

use misrule_world::{Choice, Enabled, MessageId, NodeId, Rng, bits};
use script::{List, Name, name};

/// The most steps that the rules insert before one choice.
const INSERTED_MAX: u32 = 24;
/// A script ends after this many skipped choices in a row, because the execution has diverged from it.
const MISSES_MAX: u32 = 200;

/// An exception to the rules for one choice. The search for a repair tries these.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Variation {
    #[default]
    None,
    /// Skips the choice.
    Skip,
    /// Inserts this many random steps, drawn with this seed.
    Insert(u32, u64),
    /// Inserts random steps until the choice applies.
    Until(u64),
    /// Takes a random message or name that the choice may stand for.
    Other(u64),
    /// If the choice does not apply, treats its name as renamed. A vocabulary with open kinds cannot detect
    /// that a name is gone.
    Rename,
    /// Inserts all steps that may be new, even if the choice applies.
    Drain,
    /// Fires the choice's timer this many more times.
    Repeat(u32),
}

/// What to execute for a choice of the script.
enum Fit {
    /// This step first, and then the choice gets another try.
    Before(Choice),
    /// The choice itself, or one that stands for it.
    Instead(Choice),
    Skip,
}

/// A position in a [`Script`], and the translations that were learned on the way there.
#[derive(Clone, Debug, Default)]
pub struct Fitter {
    at: usize,
    /// The steps that were inserted before the choice at `at`.
    inserted: u32,
    /// The position of the last choice that was handed out, unless it was inserted, and the number of the
    /// step before it.
    given: Option<(usize, u32)>,
    /// How many choices of the script were executed.
    followed: usize,
    /// The position after the last executed choice.
    reached: usize,
    /// The first choice that was not executed as it is.
    first_mismatch: Option<usize>,
    /// Names that this build lacks, each with its replacement.
    renamed: Vec<(Name, u8)>,
    /// For a link and a message kind, the offset to add to the script's message counts.
    shifts: Vec<((NodeId, NodeId, u8), i64)>,
    /// Nodes whose last step was a timer that sent nothing, each with that timer.
    ticking: Vec<(NodeId, u8)>,
}

impl Fitter {
    /// The next choice; `None` at the end of the script.
    pub fn next(&mut self, script: &Script, enabled: &Enabled) -> Option<Choice> {
        self.next_with(script, &[], enabled)
    }

    /// Like [`next`](Self::next), with a variation for each choice.
    pub(crate) fn next_with(
        &mut self,
        script: &Script,
        variations: &[Variation],
        enabled: &Enabled,
    ) -> Option<Choice> {
        self.observe_last_step(enabled);
        while self.at - self.reached < MISSES_MAX as usize {
            let at = self.at;
            let wanted = *script.choices().get(at)?;
            let variation = variations.get(at).copied().unwrap_or_default();
            let choice = match self.resolve(script, wanted, variation, enabled) {
                Fit::Before(step) => {
                    self.first_mismatch.get_or_insert(at);
                    self.inserted += 1;
                    return Some(step);
                }
                Fit::Instead(choice) => Some(choice),
                Fit::Skip => None,
            };
            if choice != Some(wanted) {
                self.first_mismatch.get_or_insert(at);
            }
            self.at = at + 1;
            self.inserted = 0;
            if choice.is_some() {
                self.given = Some((at, enabled.last().number));
                return choice;
            }
        }
        None
    }

    /// Updates the progress after the world's last step.
    pub(crate) fn observe_last_step(&mut self, enabled: &Enabled) {
        let last = enabled.last();
        if let Some((at, before)) = self.given.take() {
            // The world numbers only the steps that apply, so an unchanged number means that it skipped the
            // choice.
            if before == last.number {
                self.first_mismatch.get_or_insert(at);
            } else {
                self.followed += 1;
                self.reached = at + 1;
            }
        }
        debug_assert!(self.followed <= self.reached && self.reached <= self.at);
        // A timer that sends nothing probably counts ticks, and this build may need more of them.
        self.ticking.retain(|(node, _)| Some(*node) != last.node);
        if last.sent == 0
            && let Some(Choice::Timer { node, timer }) = last.choice
        {
            self.ticking.push((node, timer));
        }
    }

    /// How many choices of the script were executed in some form, and the position after the last of them.
    pub(crate) fn progress(&self) -> (usize, usize) {
        (self.followed, self.reached)
    }

    /// The position of the first choice that was not executed as it is.
    pub(crate) fn first_mismatch(&self) -> Option<usize> {
        self.first_mismatch
    }

    /// Applies the variation, and then the rules of this module.
    fn resolve(&mut self, script: &Script, wanted: Choice, variation: Variation, enabled: &Enabled) -> Fit {
        let ends = wanted.message().map_or([wanted.about().0; 2], |id| [id.from, id.to]);
        // The script may come from a larger cluster.
        if ends.iter().any(|node| *node >= enabled.nodes) {
            return Fit::Skip;
        }
        let is_gone = name(wanted).is_some_and(|name| {
            let is_lacking = script.is_gone(name) || variation == Variation::Rename;
            is_lacking && self.new_name(name).is_none()
        });
        // Each inserted step has its own RNG, so one variation does not shift the draws of another.
        let inserted = self.inserted;
        let random_step = |seed: u64| any_step(ends, enabled, &mut Rng::new(seed ^ u64::from(inserted)));
        let early = match variation {
            Variation::Skip => return Fit::Skip,
            Variation::Insert(count, seed) if inserted < count => random_step(seed),
            Variation::Drain if inserted < INSERTED_MAX => {
                (0..enabled.nodes).find_map(|node| self.new_step(script, [node; 2], enabled))
            }
            Variation::Repeat(count) if inserted < count && matches!(wanted, Choice::Timer { .. }) => {
                self.exact(script, wanted, enabled)
            }
            Variation::Other(seed) => {
                let mut rng = Rng::new(seed);
                if let Some(choice) = self.substitute(script, wanted, is_gone, enabled, Some(&mut rng)) {
                    return Fit::Instead(choice);
                }
                None
            }
            _ => None,
        };
        if let Some(step) = early {
            return Fit::Before(step);
        }
        if let Some(choice) = self.exact(script, wanted, enabled) {
            return Fit::Instead(choice);
        }
        if is_gone && let Some(choice) = self.substitute(script, wanted, is_gone, enabled, None) {
            return Fit::Instead(choice);
        }
        let before = match variation {
            _ if inserted >= INSERTED_MAX => None,
            Variation::Until(seed) => random_step(seed),
            _ => self.enabling_step(script, wanted, ends, enabled),
        };
        if let Some(step) = before {
            return Fit::Before(step);
        }
        // Only a delivery takes another message. Dropping or duplicating another one would be a new fault.
        if !matches!(wanted, Choice::Deliver(_)) {
            return Fit::Skip;
        }
        self.substitute(script, wanted, is_gone, enabled, None).map_or(Fit::Skip, Fit::Instead)
    }

    fn new_name(&self, old: Name) -> Option<u8> {
        self.renamed.iter().find(|(name, _)| *name == old).map(|(_, new)| *new)
    }

    /// Whether a name may be new in this build, and does not yet replace an old one.
    fn is_free(&self, script: &Script, name: Name) -> bool {
        script.is_unused(name) && !self.renamed.iter().any(|(old, new)| (old.0, *new) == name)
    }

    /// The choice with the names and counts that were learned.
    fn translated(&self, choice: Choice) -> Choice {
        let Some(old) = name(choice) else { return choice };
        let new = self.new_name(old).unwrap_or(old.1);
        match (choice, choice.message()) {
            (Choice::Timer { node, .. }, _) => Choice::Timer { node, timer: new },
            (Choice::Local { node, .. }, _) => Choice::Local { node, step: new },
            (_, Some(id)) => {
                let shift = self.shifts.iter().find(|(of, _)| *of == (id.from, id.to, id.kind));
                // The counts of duplicates are a range of their own, which extra messages do not shift.
                let shift = shift.filter(|_| id.count() < MessageId::COPY).map_or(0, |(_, shift)| *shift);
                let count = u32::try_from(i64::from(id.count()) + shift).unwrap_or(0);
                choice.with_message(MessageId::new(id.from, id.to, new, count))
            }
            _ => choice,
        }
    }

    /// The translated choice, unless it is known not to apply.
    fn exact(&self, script: &Script, wanted: Choice, enabled: &Enabled) -> Option<Choice> {
        let choice = self.translated(wanted);
        let applies = match (choice, choice.message()) {
            _ if name(choice).is_some_and(|name| script.is_gone(name)) => false,
            (Choice::Timer { node, timer }, _) => enabled.may_fire(node, timer),
            (Choice::Local { node, step }, _) => {
                bits(enabled.locals[usize::from(node)]).any(|bit| bit == step)
            }
            (_, Some(id)) => {
                enabled.links.position(id).is_some_and(|at| at < enabled.contract.reach().into())
            }
            _ => return Some(enabled.fitted(choice)),
        };
        applies.then_some(choice)
    }

    /// A substitute for the choice: the nearest one, or a random one if there is an `rng`. Later choices are
    /// translated in the same way.
    fn substitute(
        &mut self,
        script: &Script,
        wanted: Choice,
        is_gone: bool,
        enabled: &Enabled,
        rng: Option<&mut Rng>,
    ) -> Option<Choice> {
        let old = name(wanted)?;
        let meant = self.translated(wanted);
        let mut all = match meant.message() {
            Some(id) => deliverable(enabled, id.from, id.to).map(|id| meant.with_message(id)).collect(),
            None => own_steps(enabled, meant.about().0).collect::<Vec<_>>(),
        };
        all.retain(|choice| {
            name(*choice).is_some_and(|new| {
                // A missing name may become any free name of its list. Otherwise only the count may differ.
                if is_gone { new.0 == old.0 && self.is_free(script, new) } else { Some(new) == name(meant) }
            })
        });
        let count = |choice: &Choice| choice.message().map_or(0, MessageId::count);
        let choice = match rng {
            Some(rng) => all.get(rng.below(all.len() as u32) as usize).copied(),
            // A tie goes to the newest message: a schedule mostly delivers what was just sent.
            None => all.into_iter().rev().min_by_key(|choice| count(choice).abs_diff(count(&meant))),
        }?;
        if is_gone {
            debug_assert!(self.new_name(old).is_none(), "a name is renamed once");
            self.renamed.push((old, name(choice)?.1));
        }
        // If this build has sent more or fewer messages of the kind, all later counts are off by as much.
        if let Some(id) = wanted.message().filter(|id| id.count().max(count(&choice)) < MessageId::COPY) {
            let of = (id.from, id.to, id.kind);
            self.shifts.retain(|(known, _)| *known != of);
            self.shifts.push((of, i64::from(count(&choice)) - i64::from(id.count())));
        }
        Some(choice)
    }

    /// A step after which the choice may apply. `ends` are the choice's nodes; the first of them must act
    /// first.
    fn enabling_step(
        &self,
        script: &Script,
        wanted: Choice,
        ends: [NodeId; 2],
        enabled: &Enabled,
    ) -> Option<Choice> {
        match self.translated(wanted) {
            // Extra steps are not worth it for a message that would be lost or copied.
            Choice::Drop(_) | Choice::Duplicate(_) => return None,
            _ if !enabled.is_up(ends[1]) => return None,
            // The message waits, but others are in front of it.
            Choice::Deliver(id) if enabled.links.position(id).is_some() => {
                return deliverable(enabled, id.from, id.to).next().map(Choice::Deliver);
            }
            // A later message of its kind waits, so this one is gone for good.
            Choice::Deliver(id)
                if deliverable(enabled, id.from, id.to)
                    .any(|it| it.kind == id.kind && it.count() > id.count()) =>
            {
                return None;
            }
            // With a clock, timers fire in turn, so another one must go first.
            Choice::Timer { .. } if enabled.contract.clock.within.is_some() => {
                let mut steps = (0..enabled.nodes).flat_map(|node| own_steps(enabled, node));
                return steps.find(|choice| matches!(choice, Choice::Timer { .. }));
            }
            _ => {}
        }
        let awaits_sender = matches!(wanted, Choice::Deliver(_) | Choice::Local { .. });
        let ticking = self.ticking.iter().find(|(node, _)| *node == ends[0] && awaits_sender);
        let tick = ticking.map(|(node, timer)| Choice::Timer { node: *node, timer: *timer });
        let tick = tick.filter(|tick| own_steps(enabled, ends[0]).any(|step| step == *tick));
        self.new_step(script, ends, enabled).or(tick)
    }

    /// A delivery or a local step of these nodes whose name may be new in this build.
    fn new_step(&self, script: &Script, [from, to]: [NodeId; 2], enabled: &Enabled) -> Option<Choice> {
        // A new exchange between the two nodes is the likeliest, so their links come first.
        let others = (0..enabled.nodes).flat_map(|node| [(node, from), (from, node)]);
        let links = [(to, from), (from, to)].into_iter().chain(others);
        let messages = links.flat_map(|(from, to)| deliverable(enabled, from, to)).map(Choice::Deliver);
        let mut steps = own_steps(enabled, from).chain(messages).chain(own_steps(enabled, to));
        // An unused timer is almost always set, and firing it would start an election or the like.
        steps.find(|choice| name(*choice).is_some_and(|it| it.0 != List::Timers && self.is_free(script, it)))
    }
}

/// The messages that may be delivered from a link now.
pub(crate) fn deliverable(enabled: &Enabled, from: NodeId, to: NodeId) -> impl Iterator<Item = MessageId> {
    enabled.links.waiting(from, to).take(enabled.reach(from, to).into()).map(|(id, _)| id)
}

/// The local steps and the timers that a node has now.
fn own_steps(enabled: &Enabled, node: NodeId) -> impl Iterator<Item = Choice> {
    let locals = bits(enabled.locals[usize::from(node)]).map(move |step| Choice::Local { node, step });
    locals.chain(bits(enabled.timers[usize::from(node)]).map(move |timer| Choice::Timer { node, timer }))
}

/// A random delivery, local step or timer, mostly at one of these nodes, and seldom a timer.
fn any_step(near: [NodeId; 2], enabled: &Enabled, rng: &mut Rng) -> Option<Choice> {
    let is_near = rng.chance(3, 4);
    let has_timers = rng.chance(1, 4);
    let nodes = || 0..enabled.nodes;
    let messages = nodes().flat_map(|from| nodes().flat_map(move |to| deliverable(enabled, from, to)));
    let all: Vec<Choice> =
        messages.map(Choice::Deliver).chain(nodes().flat_map(|node| own_steps(enabled, node))).collect();
    let is_preferred = |choice: &&Choice| {
        let sender = choice.message().map(|id| id.from);
        let touches_near = choice.node().into_iter().chain(sender).any(|node| near.contains(&node));
        let is_timer = matches!(choice, Choice::Timer { .. });
        (has_timers || !is_timer) && (!is_near || touches_near)
    };
    let preferred: Vec<Choice> = all.iter().filter(is_preferred).copied().collect();
    let among = if preferred.is_empty() { all } else { preferred };
    among.get(rng.below(among.len() as u32) as usize).copied()
}
