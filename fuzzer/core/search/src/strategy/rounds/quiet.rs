//! Quiet rounds, which a story gets between its kicks. They draw no faults, and work towards the next answer.
//!
//! One client asks the actor, and then the nodes on its side. While it gets no answer, time passes: first at the actor,
//! then at the others. Another client gives up its call only if this one needs its place.

use super::parameters::{Chance, one_of};
use super::{Activity, Parameters, Rounds, armed};
use crate::recipe::Wish;
use misrule_world::{Choice, ChoiceKind, Enabled, NodeId, Rng};

/// A [long call](Enabled::has_long_calls) gets so many rounds before its client asks again.
const LONG_CALL_ROUNDS: u32 = 3;
/// Beside those of the actor, a round fires at most so many timers times the number of nodes.
const NUDGES_MAX: u32 = 12;

#[derive(Clone, Copy, Debug)]
pub(super) struct Quiet {
    /// The parameters afterwards.
    pub(super) usual: Parameters,
    /// Whether clients read in place of writing.
    reads: bool,
    /// Timers fire although the last round had an answer.
    ticks: Chance,
    /// A round begins with another request, so that members change and logs get compacted.
    varies: Chance,
    intent: Intent,
    /// The client whose call is open, and the rounds since it asked.
    client: Option<u8>,
    waited: u32,
    /// Rounds in a row without an answer.
    failures: u32,
    round: Round,
}

/// What the last kick wants.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Intent {
    /// Whether the actor's timers fire before it is asked.
    pub(super) fires: bool,
    /// For so many rounds without an answer, only the actor is asked.
    pub(super) insists: u32,
    /// The node that is cut off. Its timers fire only if a clock demands it.
    pub(super) spared: Option<NodeId>,
}

#[derive(Clone, Copy, Debug, Default)]
struct Round {
    /// Whether the actor's timers fire.
    fires: bool,
    /// Bit set of the nodes whose timers fire first. Some vote only when they have missed their leader.
    nudged: u64,
    /// How many of those are left, and the activity before the first.
    nudges: u32,
    before: Option<Activity>,
    is_varied: bool,
    /// The requests that may follow the first.
    requests: u32,
    /// The node that was asked last.
    asked: Option<NodeId>,
    /// Bit sets of the nodes that did not act on a request, and of those that have written since the first.
    deaf: u64,
    writers: u64,
    has_answer: bool,
}

impl Quiet {
    pub(super) fn fires(self) -> bool {
        self.round.fires
    }

    pub(super) fn is_served(self) -> bool {
        self.failures == 0
    }

    fn insists(self) -> bool {
        self.failures < self.intent.insists
    }

    /// As a bit set.
    pub(super) fn spared(self) -> u64 {
        self.intent.spared.map_or(0, |node| 1 << node)
    }

    /// The client, if its call is open.
    pub(super) fn waiting(self, enabled: &Enabled) -> Option<u8> {
        self.client.filter(|client| enabled.is_waiting(*client))
    }

    /// Call this once after each step.
    pub(super) fn observe(&mut self, enabled: &Enabled) {
        let last = enabled.last();
        // A client that gives up asks again in the next step.
        let gives_up = matches!(last.choice, Some(Choice::Abandon { .. }));
        if self.client.is_some() && !gives_up && self.waiting(enabled).is_none() {
            self.round.has_answer |= last.answered;
            self.client = None;
        }
        let has_written = last.writes > 0 && self.round.asked.is_some();
        self.round.writers |= last.node.map_or(0, |node| u64::from(has_written) << node);
    }

    /// A kick has begun a round.
    pub(super) fn turn_to(&mut self, intent: Intent) {
        *self =
            Self { intent, failures: 0, round: Round { fires: intent.fires, ..Round::default() }, ..*self };
    }
}

impl Rounds {
    /// From now on, rounds are quiet.
    pub(crate) fn hush(&mut self, rng: &mut Rng) {
        let usual = std::mem::replace(&mut self.parameters, Parameters::quiet(rng));
        self.idle = 0;
        self.timed = None;
        self.quiet.get_or_insert(Quiet {
            usual,
            reads: false,
            ticks: Chance(one_of([8, 32, 64], rng)),
            varies: Chance(one_of([0, 16, 48], rng)),
            intent: Intent::default(),
            client: None,
            waited: 0,
            failures: 0,
            // The round that is under way is no failure.
            round: Round { has_answer: true, ..Round::default() },
        });
    }

    /// The same, but clients read.
    pub(crate) fn audit(&mut self, rng: &mut Rng) {
        self.hush(rng);
        self.parameters.requests = 4;
        self.quiet = self.quiet.map(|quiet| Quiet { reads: true, varies: Chance(0), client: None, ..quiet });
    }

    /// Draws faults again.
    pub(crate) fn wake(&mut self) {
        self.parameters = self.quiet.take().map_or(self.parameters, |quiet| quiet.usual);
    }

    /// Bit set of the nodes that run, and that the actor reaches.
    fn side(&self, quiet: Quiet, enabled: &Enabled) -> u64 {
        let is_reached = |node: NodeId| !self.connections.broken()[enabled.link(self.actor, node)];
        let reached: u64 = (0..enabled.nodes).map(|node| u64::from(is_reached(node)) << node).sum();
        reached & enabled.up & !quiet.spared()
    }

    /// Picks the actor, and says where time passes.
    pub(super) fn begin_quiet_round(&mut self, mut quiet: Quiet, enabled: &Enabled, rng: &mut Rng) {
        let Round { asked, has_answer, writers, .. } = std::mem::take(&mut quiet.round);
        let server = asked.filter(|node| self.clients.is_serving(*node));
        // Without clients there are no answers. Then it counts that a second node has stored the request.
        let is_stored = enabled.totals.writes == 0 || writers.count_ones() >= enabled.nodes.min(2).into();
        quiet.round.fires = true;
        quiet.waited += 1;
        if self.idle > 0 {
            // Only time passes.
            self.quiet = Some(quiet);
            return;
        }
        if has_answer || enabled.clients == 0 && server.is_some() && is_stored {
            self.actor = server.unwrap_or(self.actor);
            quiet.failures = 0;
            quiet.round.fires = quiet.ticks.hits(rng);
        } else {
            quiet.failures += 1;
            let others = self.side(quiet, enabled) & !(1 << self.actor);
            if quiet.insists() || others != 0 && rng.chance(1, 2) {
                // The timers of the server would keep it in the lead.
                let nudged = others & !(u64::from(quiet.insists()) << self.clients.last_server);
                let nudges = nudged.count_ones() * quiet.failures.saturating_pow(2).min(NUDGES_MAX);
                quiet.round = Round { nudged, nudges, ..quiet.round };
            } else {
                let any = enabled.up & !quiet.spared() & !(1 << self.actor);
                self.actor = rng.bit_of(others).or_else(|| rng.bit_of(any)).unwrap_or(self.actor);
            }
        }
        self.quiet = Some(quiet);
    }

    /// What comes before the actor's timers: those of other nodes, and seldom a draw.
    pub(super) fn nudge(&mut self, enabled: &Enabled, rng: &mut Rng) -> Option<Choice> {
        let round = &mut self.quiet.as_mut()?.round;
        let now = Activity::of(enabled);
        // Two nodes that react at once would compete.
        let has_reacted = *round.before.get_or_insert(now) != now;
        round.fires &= !has_reacted;
        let Some(node) =
            rng.bit_of(round.nudged & armed(enabled)).filter(|_| round.nudges > 0 && !has_reacted)
        else {
            return rng.chance(1, 4).then(|| self.drawer.of_kind(ChoiceKind::Draw, enabled, rng))?;
        };
        round.nudges -= 1;
        // The stage has one choice, and these do not count.
        self.left += 1;
        rng.bit_of(enabled.timers[usize::from(node)].into()).map(|timer| Choice::Timer { node, timer })
    }

    /// The next request of the round.
    pub(super) fn ask_quietly(&mut self, enabled: &Enabled, rng: &mut Rng) -> Option<Choice> {
        let mut quiet = self.quiet?;
        let choice = self.vary(&mut quiet, enabled, rng).or_else(|| self.ask_on(&mut quiet, enabled, rng));
        self.quiet = Some(quiet);
        // The round counts its own requests.
        self.left += u32::from(choice.is_some());
        choice
    }

    fn vary(&self, quiet: &mut Quiet, enabled: &Enabled, rng: &mut Rng) -> Option<Choice> {
        if std::mem::replace(&mut quiet.round.is_varied, true) || !quiet.varies.hits(rng) {
            return None;
        }
        let node = if rng.chance(3, 4) { self.actor } else { rng.bit_of(enabled.up)? };
        let wish = [Wish::Other, Wish::Any, Wish::Read][rng.below(3) as usize];
        let (abandon, request) = self.wish(wish, None, node, enabled, rng)?;
        (abandon.is_none() && enabled.is_up(node)).then_some(request)
    }

    /// The node to ask next, and whether the client has waited long enough.
    fn next_asked(&self, quiet: &mut Quiet, enabled: &Enabled, rng: &mut Rng) -> Option<(NodeId, bool)> {
        let is_under_way = enabled.has_long_calls() && quiet.waiting(enabled).is_some();
        match quiet.round.asked {
            None if is_under_way && quiet.waited < LONG_CALL_ROUNDS => None,
            None => {
                quiet.round.requests = rng.below(self.parameters.requests + 1);
                Some((self.actor, true))
            }
            Some(node) if self.clients.is_serving(node) => {
                quiet.round.requests = quiet.round.requests.checked_sub(1)?;
                Some((node, false))
            }
            Some(_) if quiet.insists() => None,
            Some(node) => {
                quiet.round.deaf |= 1 << node;
                Some((rng.bit_of(self.side(*quiet, enabled) & !quiet.round.deaf)?, true))
            }
        }
    }

    fn ask_on(&mut self, quiet: &mut Quiet, enabled: &Enabled, rng: &mut Rng) -> Option<Choice> {
        let (node, is_overdue) =
            self.next_asked(quiet, enabled, rng).filter(|(node, _)| enabled.is_up(*node))?;
        quiet.round.asked = Some(node);
        quiet.waited = 0;
        // What a retry returns shows whether the node remembers the call.
        let old = if quiet.reads && rng.chance(1, 3) { rng.bit_of(enabled.clients_waiting) } else { None };
        let own = quiet.waiting(enabled).filter(|_| is_overdue && rng.chance(7, 8));
        if let Some(client) = old.or(own).filter(|_| !enabled.asks_once) {
            quiet.client = Some(client);
            self.clients.note_asked(node, enabled);
            return Some(Choice::Retry { node, client });
        }
        let wanted = if quiet.reads { Wish::Read } else { Wish::Write };
        let wish = self
            .wish(wanted, None, node, enabled, rng)
            .filter(|(abandon, _)| abandon.is_none() || is_overdue)?;
        if let (_, Choice::Request { client, .. }) = wish {
            quiet.client = Some(client).filter(|client| *client < enabled.clients);
        }
        self.clients.note_asked(node, enabled);
        Some(self.grant(wish))
    }
}

#[cfg(test)]
mod tests {
    use super::Rounds;
    use misrule_world::{Choice, FaultProfile, NodeId, Report, Rng, Run, Target, Watch};

    struct Cluster {
        run: Box<dyn Run>,
        rounds: Rounds,
        rng: Rng,
        choices: Vec<Choice>,
    }

    impl Cluster {
        fn quiet(target: &Target, contract: &str, seed: u64) -> Self {
            let mut run = target.open(&target.setup(&[], contract, &[]).unwrap()).unwrap();
            run.reset(seed, Watch::default(), &mut Report::default());
            let mut rng = Rng::new(seed);
            let mut rounds = Rounds::guided(FaultProfile::Default);
            rounds.prolong(run.enabled(), &mut rng);
            rounds.hush(&mut rng);
            Self { run, rounds, rng, choices: Vec::new() }
        }

        /// The node that gives the next answer, within so many rounds.
        fn answer(&mut self, rounds: u32) -> Option<NodeId> {
            let end = self.rounds.ended + rounds;
            while self.rounds.ended < end {
                let choice = self.rounds.next(self.run.enabled(), &mut self.rng)?;
                self.run.step(choice, &mut Report::default());
                self.rounds.observe_for_branches(self.run.enabled());
                self.choices.push(choice);
                if self.run.enabled().last().answered {
                    return self.run.enabled().last().node;
                }
            }
            None
        }
    }

    #[test]
    fn the_others_soon_answer_when_the_server_is_cut_off() {
        for target in [misrule_kv::kv(), misrule_small_raft::small_raft()] {
            for contract in ["", "fifo", "clock=within-10%", "clock=within-10%,delay=5"] {
                let fails_over = |seed: &u64| {
                    let mut it = Cluster::quiet(&target, contract, *seed);
                    let Some(server) = it.answer(16) else { return false };
                    it.rounds.isolate(server, it.run.enabled(), &mut it.rng);
                    it.answer(16).is_some_and(|node| node != server)
                };
                let count = (0..100).filter(fails_over).count();
                assert!(count >= 80, "{}, {contract}: {count}", target.name);
            }
        }
    }

    #[test]
    fn idle_rounds_only_read() {
        let mut it = Cluster::quiet(&misrule_kv::kv(), "clock=within-10%", 1);
        it.answer(16).unwrap();
        it.choices.clear();
        it.rounds.idle(20);
        let end = it.rounds.ended + 19;
        while it.rounds.ended < end {
            it.answer(1);
        }
        let operations = &it.run.vocabulary().operations;
        let asked = it.choices.iter().filter_map(|choice| match choice {
            Choice::Request { operation, .. } => Some(operations[usize::from(*operation)].name),
            _ => None,
        });
        assert_eq!(asked.collect::<Vec<_>>()[..18], ["get"; 18]);
    }
}
