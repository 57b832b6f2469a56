//! Takes the choices that the next stage of a scenario names, and avoids those that it forbids.
//!
//! No measurement of the constants below is on record.

use super::Driver;
use misrule_engine::sampler::{Chance, draw_crash_point, draw_failing_operation, small};
use misrule_engine::{draw_outcome, draw_power_loss, tactics_of};
use misrule_world::scenario::{Subject, Wanted};
use misrule_world::{Choice, ChoiceKind, Enabled, NodeId, On, Run, Vocabulary, bits};

/// The sampler may insist on a forbidden choice. After this many draws it gets its way.
const REDRAWS_MAX: u32 = 12;
/// An answer, a crash point or a failpoint takes effect only some steps after its choice. So the next aimed
/// choice waits for this many steps, plus a random number of at most [`COOLDOWN_BITS`] bits, unless the stage
/// matches sooner.
const COOLDOWN_MIN: u32 = 3;
const COOLDOWN_BITS: u32 = 4;
/// Nothing says how many disk operations a node's next call has. The guess is a power of two, from 2 up to 2
/// to this power.
const GUESSED_WRITES_BITS: u32 = 5;
/// A stage's crash comes inside a call and not between two, since it does not say which it means.
const CRASH_IN_CALL: Chance = Chance::of(1, 4);

#[derive(Clone, Debug)]
pub(super) struct Aim {
    /// It takes the choice in one of this many steps.
    pub(super) one_in: u32,
    /// The stages that had matched at the last aimed choice.
    matched: usize,
    /// The step up to which that choice may still take effect.
    cooldown_until: u32,
}

impl Aim {
    pub(super) fn new(one_in: u32) -> Self {
        Self { one_in, matched: 0, cooldown_until: 0 }
    }
}

impl Driver {
    /// Adds a choice for the next stage to the script, if one is due and enabled.
    pub(super) fn aim_at_stage(&mut self, run: &dyn Run) {
        let enabled = run.enabled();
        let Some((aim, matcher)) = self.aim.clone().zip(enabled.scenario()) else { return };
        let now = enabled.last().number;
        let is_pending = aim.matched == matcher.matched() && now < aim.cooldown_until;
        if is_pending || !self.rng.chance(1, aim.one_in) {
            return;
        }
        let count = matcher.wanted().count() as u32;
        let Some(wanted) = matcher.wanted().nth(self.rng.below(count) as usize) else { return };
        self.script_event(wanted, run);
        if !self.script.is_empty() {
            let cooldown_until = now + COOLDOWN_MIN + small(COOLDOWN_BITS, &mut self.rng);
            self.aim = Some(Aim { matched: matcher.matched(), cooldown_until, ..aim });
        }
    }

    /// Adds the choices for an event to the script, if it is a choice, and is enabled.
    fn script_event(&mut self, wanted: Wanted<'_>, run: &dyn Run) {
        let enabled = run.enabled();
        let vocabulary = run.vocabulary();
        let nodes = wanted.nodes & enabled.all_nodes();
        match wanted.subject {
            Subject::Choice(kind, name) if kind.row().on == On::Message => {
                let name = name.as_deref();
                let has_name = |kind| name.is_none_or(|name| vocabulary.kind_name(kind) == Some(name));
                let links = bits(nodes)
                    .flat_map(|to| bits(wanted.peers & enabled.all_nodes()).map(move |from| (from, to)));
                let open = links.filter(|(from, to)| enabled.reach(*from, *to) > 0);
                let waiting = open.flat_map(|(from, to)| enabled.links.waiting(from, to)).map(|(id, _)| id);
                let fitting: Vec<_> = waiting.filter(|id| has_name(id.kind)).collect();
                if let Some(id) = fitting.get(self.rng.below(fitting.len() as u32) as usize) {
                    let choice = match kind {
                        ChoiceKind::Drop => Choice::Drop(*id),
                        ChoiceKind::Duplicate => Choice::Duplicate(*id),
                        _ => Choice::Deliver(*id),
                    };
                    self.take_message(choice, enabled);
                }
            }
            Subject::Choice(ChoiceKind::Request, name) | Subject::Answer(name) => {
                let operations = vocabulary.operations.iter();
                let offered = operations.map(|operation| (operation.weight > 0).then_some(operation.name));
                let Some(operation) = self.rng.bit_of(named(offered, name.as_deref())) else { return };
                if let Some(node) = self.rng.bit_of(nodes & enabled.up & enabled.takers_of(operation)) {
                    self.request(node, operation, enabled);
                    if let Some(request) = self.script.back_mut() {
                        *request = wanted.with_fields(*request);
                    }
                }
            }
            Subject::Choice(ChoiceKind::Restart, _) => {
                self.script.extend(self.rng.bit_of(nodes & !enabled.up).map(|node| Choice::Restart { node }));
            }
            _ => {
                let Some(node) = self.rng.bit_of(nodes) else { return };
                let choice = self.choice_at(node, wanted, enabled, vocabulary);
                let is_allowed = |it: &Choice| {
                    self.generator.faults().draws_choice(*it) && enabled.exclusion_of(*it).is_none()
                };
                let choice = choice.map(|it| wanted.with_fields(it)).filter(is_allowed);
                self.script.extend(choice);
            }
        }
    }

    fn choice_at(
        &mut self,
        node: NodeId,
        wanted: Wanted<'_>,
        enabled: &Enabled,
        vocabulary: &Vocabulary,
    ) -> Option<Choice> {
        let Self { rng, generator, .. } = self;
        let at = usize::from(node);
        let set =
            |names: &[&str], name: &Option<String>| named(names.iter().copied().map(Some), name.as_deref());
        let writes = u32::from(enabled.changes[at]).max(2 << rng.below(GUESSED_WRITES_BITS));
        let peer = rng.bit_of(wanted.peers & enabled.all_nodes() & !(1 << node));
        let (kind, name) = match wanted.subject {
            Subject::Choice(kind, name) => (*kind, name),
            Subject::CrashPoint => {
                return enabled.has_crashes().then(|| draw_crash_point(node, writes, enabled, rng));
            }
            other => return tactics_of(enabled).fault_for(other, node, enabled, rng),
        };
        match kind {
            ChoiceKind::Timer => {
                let timer = rng.bit_of(u64::from(enabled.timers[at]) & set(&vocabulary.timers, name))?;
                Some(Choice::Timer { node, timer })
            }
            ChoiceKind::Local => {
                let step = rng.bit_of(u64::from(enabled.locals[at]) & set(&vocabulary.locals, name))?;
                Some(Choice::Local { node, step })
            }
            ChoiceKind::Crash if !enabled.may_crash(node) => None,
            ChoiceKind::Crash if enabled.totals.writes > 0 && CRASH_IN_CALL.hits(rng) => {
                Some(draw_crash_point(node, writes, enabled, rng))
            }
            ChoiceKind::Crash => Some(draw_power_loss(node, enabled, rng)),
            ChoiceKind::Disk => {
                let outcome = draw_outcome(enabled, rng)?;
                Some(Choice::Disk { node, outcome, at: draw_failing_operation(writes, rng) })
            }
            ChoiceKind::Cut => Some(Choice::Cut { from: node, to: peer? }),
            ChoiceKind::Heal => Some(Choice::Heal { from: node, to: peer? }),
            ChoiceKind::Clog => Some(Choice::Clog { from: node, to: peer? }),
            ChoiceKind::Unclog => Some(Choice::Unclog { from: node, to: peer? }),
            ChoiceKind::Retry if enabled.is_up(node) => generator.ask(kind, node, enabled, rng),
            _ => generator.of_kind(kind, enabled, rng).filter(|choice| choice.node() == Some(node)),
        }
    }
}

/// Bit set of the positions that have this name, or any.
fn named<'a>(names: impl Iterator<Item = Option<&'a str>>, wanted: Option<&str>) -> u64 {
    let fitting =
        (0..u64::BITS).zip(names).filter(|(_, own)| own.is_some() && (wanted.is_none() || *own == wanted));
    fitting.fold(0, |set, (at, _)| set | 1 << at)
}

/// Draws until the next stage does not forbid the choice.
pub(super) fn unless_forbidden(draw: &mut dyn FnMut() -> Option<Choice>, run: &dyn Run) -> Option<Choice> {
    for _ in 0..REDRAWS_MAX {
        let choice = draw()?;
        if !is_forbidden(choice, run) {
            return Some(choice);
        }
    }
    draw()
}

/// Whether the choice itself is an event that the next stage forbids. What it causes cannot be known.
pub(super) fn is_forbidden(choice: Choice, run: &dyn Run) -> bool {
    let Some(matcher) = run.enabled().scenario() else { return false };
    matcher.forbidden().any(|event| event.is(choice, run.vocabulary()))
        && !matcher.wanted().any(|event| event.is(choice, run.vocabulary()))
}
