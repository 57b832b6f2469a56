//! Follows choices that were written for another build, as closely as this build allows.
//!
//! A choice that applies is taken as it is, so an unchanged build executes the very same schedule. A name that is gone stands
//! for one that the script does not use. Before a choice that cannot apply yet come steps that may be new: a message of an
//! unused kind, an unused local step, one more tick. If that does not help, the nearest message of its kind takes its place, or
//! it is left out.

mod script;

pub use script::Script;

use misrule_world::{Choice, Enabled, MessageId, NodeId, Rng, bits};
use script::{List, Name, name};

/// Steps that may be put in before one choice.
const INSERTED_MAX: u32 = 24;
/// A script is cut after this many choices in a row that were left out.
const MISSES_MAX: u32 = 200;

/// A departure from the usual treatment of one choice. A search for a repair tries them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Variation {
    #[default]
    None,
    /// Leaves it out.
    Skip,
    /// Puts in this many steps that are drawn with this seed.
    Insert(u32, u64),
    /// Puts in such steps until it applies.
    Until(u64),
    /// Takes any message or name that it may stand for.
    Other(u64),
    /// If it does not apply, takes its name for one that is gone. Where kinds are open, no name is known to be.
    Rename,
    /// Puts in all steps that may be new, although it applies.
    Drain,
    /// Fires its timer this many more times.
    Repeat(u32),
}

/// A place in a [`Script`], and what was learned on the way there.
#[derive(Clone, Debug, Default)]
pub struct Fitter {
    at: usize,
    /// Steps that were put in before the choice at `at`.
    inserted: u32,
    /// The choice that was given last, if it is of the script, and the number of the step before it.
    given: Option<(usize, u32)>,
    /// How many choices were executed, and the position after the last of them.
    followed: usize,
    reached: usize,
    /// The first choice that was not executed as it is.
    first_misfit: Option<usize>,
    /// Names that are gone, and what they stand for.
    renamed: Vec<(Name, u8)>,
    /// For a link and a kind, what to add to the counts of the script.
    shifts: Vec<((NodeId, NodeId, u8), i64)>,
    /// Nodes whose last step was a timer that sent nothing, each with that timer.
    ticking: Vec<(NodeId, u8)>,
}

impl Fitter {
    /// The next choice; `None` at the end of the script.
    pub fn next(&mut self, script: &Script, enabled: &Enabled) -> Option<Choice> {
        self.next_with(script, &[], enabled)
    }

    /// The same, with a variation for each choice.
    pub(crate) fn next_with(
        &mut self,
        script: &Script,
        variations: &[Variation],
        enabled: &Enabled,
    ) -> Option<Choice> {
        self.look(enabled);
        while self.at - self.reached < MISSES_MAX as usize {
            let (at, wanted) = (self.at, *script.choices().get(self.at)?);
            let variation = variations.get(at).copied().unwrap_or_default();
            let (choice, is_inserted) = self.resolve(script, wanted, variation, enabled);
            if is_inserted || choice != Some(wanted) {
                self.first_misfit.get_or_insert(at);
            }
            if is_inserted {
                self.inserted += 1;
                return choice;
            }
            (self.at, self.inserted) = (at + 1, 0);
            if choice.is_some() {
                self.given = Some((at, enabled.last().number));
                return choice;
            }
        }
        None
    }

    /// Takes note of the last step.
    pub(crate) fn look(&mut self, enabled: &Enabled) {
        let last = enabled.last();
        match self.given.take() {
            Some((at, before)) if before != last.number => {
                (self.followed, self.reached) = (self.followed + 1, at + 1);
            }
            Some((at, _)) => _ = self.first_misfit.get_or_insert(at),
            None => {}
        }
        self.ticking.retain(|(node, _)| Some(*node) != last.node);
        if let (Some(Choice::Timer { node, timer }), 0) = (last.choice, last.sent) {
            self.ticking.push((node, timer));
        }
    }

    /// How many choices of the script were executed in some form, and the position after the last of them.
    pub(crate) fn progress(&self) -> (usize, usize) {
        (self.followed, self.reached)
    }

    /// The position of the first choice that was not executed as it is.
    pub(crate) fn first_misfit(&self) -> Option<usize> {
        self.first_misfit
    }

    /// What to execute for a choice, if anything, and whether that comes before it and not in its place.
    fn resolve(
        &mut self,
        script: &Script,
        wanted: Choice,
        variation: Variation,
        enabled: &Enabled,
    ) -> (Option<Choice>, bool) {
        let ends = wanted.message().map_or([wanted.about().0; 2], |id| [id.from, id.to]);
        if ends.iter().any(|node| *node >= enabled.nodes) {
            return (None, false);
        }
        let is_gone = name(wanted).is_some_and(|name| {
            (script.is_gone(name) || variation == Variation::Rename) && self.new_name(name).is_none()
        });
        let drawn = |seed: u64| any_step(ends, enabled, &mut Rng::new(seed ^ u64::from(self.inserted)));
        let early = match variation {
            Variation::Skip => return (None, false),
            Variation::Insert(count, seed) if self.inserted < count => drawn(seed),
            Variation::Drain if self.inserted < INSERTED_MAX => {
                (0..enabled.nodes).find_map(|node| self.new_step(script, [node; 2], enabled))
            }
            Variation::Repeat(count) if self.inserted < count && matches!(wanted, Choice::Timer { .. }) => {
                self.exact(script, wanted, enabled)
            }
            Variation::Other(seed) => {
                match self.other(script, wanted, is_gone, enabled, Some(&mut Rng::new(seed))) {
                    Some(choice) => return (Some(choice), false),
                    None => None,
                }
            }
            _ => None,
        };
        if early.is_some() {
            return (early, true);
        }
        if let Some(choice) = self.exact(script, wanted, enabled) {
            return (Some(choice), false);
        }
        if is_gone && let Some(choice) = self.other(script, wanted, is_gone, enabled, None) {
            return (Some(choice), false);
        }
        let before = match variation {
            _ if self.inserted >= INSERTED_MAX => None,
            Variation::Until(seed) => any_step(ends, enabled, &mut Rng::new(seed ^ u64::from(self.inserted))),
            _ => self.enabling(script, wanted, ends, enabled),
        };
        match (before, wanted) {
            (Some(before), _) => (Some(before), true),
            (None, Choice::Deliver(_)) => (self.other(script, wanted, is_gone, enabled, None), false),
            (None, _) => (None, false),
        }
    }

    fn new_name(&self, old: Name) -> Option<u8> {
        self.renamed.iter().find(|(name, _)| *name == old).map(|(_, new)| *new)
    }

    /// Whether a name may be new in this build, and stands for no other yet.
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
        let has = |sets: &[u32], node: NodeId, at: u8| bits(sets[usize::from(node)]).any(|bit| bit == at);
        let applies = match (choice, choice.message()) {
            _ if name(choice).is_some_and(|name| script.is_gone(name)) => false,
            (Choice::Timer { node, timer }, _) => has(&enabled.timers, node, timer),
            (Choice::Local { node, step }, _) => has(&enabled.locals, node, step),
            (_, Some(id)) => {
                enabled.links.position(id).is_some_and(|at| at < enabled.contract.reach().into())
            }
            _ => return Some(enabled.fitted(choice)),
        };
        applies.then_some(choice)
    }

    /// What else the choice may stand for: the nearest such thing, or a random one. Later choices are translated likewise.
    fn other(
        &mut self,
        script: &Script,
        wanted: Choice,
        is_gone: bool,
        enabled: &Enabled,
        rng: Option<&mut Rng>,
    ) -> Option<Choice> {
        let (old, meant) = (name(wanted)?, self.translated(wanted));
        let mut all = match meant.message() {
            Some(id) => deliverable(enabled, id.from, id.to).map(|id| meant.with_message(id)).collect(),
            None => own_steps(enabled, meant.about().0).collect::<Vec<_>>(),
        };
        all.retain(|choice| {
            name(*choice).is_some_and(|new| {
                if is_gone { new.0 == old.0 && self.is_free(script, new) } else { Some(new) == name(meant) }
            })
        });
        let count = |choice: &Choice| choice.message().map_or(0, MessageId::count);
        let choice = match rng {
            Some(rng) => all.get(rng.below(all.len() as u32) as usize).copied(),
            // Of equals the newest: a schedule mostly delivers what was just sent.
            None => all.into_iter().rev().min_by_key(|choice| count(choice).abs_diff(count(&meant))),
        }?;
        if is_gone {
            self.renamed.push((old, name(choice)?.1));
        }
        if let Some(id) = wanted.message().filter(|id| id.count().max(count(&choice)) < MessageId::COPY) {
            let of = (id.from, id.to, id.kind);
            self.shifts.retain(|(known, _)| *known != of);
            self.shifts.push((of, i64::from(count(&choice)) - i64::from(id.count())));
        }
        Some(choice)
    }

    /// A step after which the choice may apply. It is about the nodes `ends`, the one that must act first.
    fn enabling(
        &self,
        script: &Script,
        wanted: Choice,
        ends: [NodeId; 2],
        enabled: &Enabled,
    ) -> Option<Choice> {
        match self.translated(wanted) {
            Choice::Drop(_) | Choice::Duplicate(_) => return None,
            _ if !enabled.is_up(ends[1]) => return None,
            Choice::Deliver(id) if enabled.links.position(id).is_some() => {
                return deliverable(enabled, id.from, id.to).next().map(Choice::Deliver);
            }
            // It was sent already, and is gone.
            Choice::Deliver(id)
                if deliverable(enabled, id.from, id.to)
                    .any(|it| it.kind == id.kind && it.count() > id.count()) =>
            {
                return None;
            }
            Choice::Timer { .. } if enabled.contract.clock.within.is_some() => {
                let timers = (0..enabled.nodes).flat_map(|node| own_steps(enabled, node));
                return timers.into_iter().find(|choice| matches!(choice, Choice::Timer { .. }));
            }
            _ => {}
        }
        let awaits_sender = matches!(wanted, Choice::Deliver(_) | Choice::Local { .. });
        let ticking = self.ticking.iter().find(|(node, _)| *node == ends[0] && awaits_sender);
        let tick = ticking.map(|(node, timer)| Choice::Timer { node: *node, timer: *timer });
        self.new_step(script, ends, enabled)
            .or(tick.filter(|tick| own_steps(enabled, ends[0]).any(|step| step == *tick)))
    }

    /// A delivery or a local step of these nodes whose name may be new in this build.
    fn new_step(&self, script: &Script, [from, to]: [NodeId; 2], enabled: &Enabled) -> Option<Choice> {
        let others = (0..enabled.nodes).flat_map(|node| [(node, from), (from, node)]);
        let links = [(to, from), (from, to)].into_iter().chain(others);
        let messages = links.flat_map(|(from, to)| deliverable(enabled, from, to)).map(Choice::Deliver);
        let mut steps = own_steps(enabled, from).chain(messages).chain(own_steps(enabled, to));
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
    let (is_near, has_timers) = (rng.chance(3, 4), rng.chance(1, 4));
    let nodes = || 0..enabled.nodes;
    let messages = nodes().flat_map(|from| nodes().flat_map(move |to| deliverable(enabled, from, to)));
    let all: Vec<Choice> =
        messages.map(Choice::Deliver).chain(nodes().flat_map(|node| own_steps(enabled, node))).collect();
    let is_liked = |choice: &&Choice| {
        let at = choice.node().into_iter().chain(choice.message().map(|id| id.from));
        (has_timers || !matches!(choice, Choice::Timer { .. }))
            && (!is_near || at.into_iter().any(|node| near.contains(&node)))
    };
    let liked: Vec<Choice> = all.iter().filter(is_liked).copied().collect();
    let among = if liked.is_empty() { all } else { liked };
    among.get(rng.below(among.len() as u32) as usize).copied()
}
