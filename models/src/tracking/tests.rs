use super::{Granularity, ModelPart, PredicateName, StepFacts, Tracker, of_log};
use crate::presets::{Durable, Members};
use crate::two_phase_commit::{Switches, TwoPhaseCommit};
use crate::{Key, LogRelation, Model, NodeId, Predicates, Replica, Replicas, Step};
use std::collections::BTreeSet;

/// Logs conflict if they end in different terms at the same index.
struct Three([Replica; 3]);

impl Replicas for Three {
    fn count(&self) -> NodeId {
        3
    }
    fn replica(&self, node: NodeId) -> Replica {
        self.0[usize::from(node)]
    }
    fn logs(&self, a: NodeId, b: NodeId) -> LogRelation {
        let (a, b) = (self.replica(a), self.replica(b));
        if a.length == b.length && a.log_term != b.log_term {
            LogRelation::Conflict
        } else {
            LogRelation::Prefix
        }
    }
}

fn tracker(lens: &str, names: &[PredicateName]) -> Tracker {
    let mut tracker = Tracker::default();
    tracker.push(7, Granularity::parse(lens, names).unwrap());
    tracker.reset(3);
    tracker
}

/// The role and the predicates of a key of facets 0 to 2.
fn spelled(key: &Key, names: &[PredicateName]) -> String {
    let bytes = &key.code.to_be_bytes()[6 - usize::from(key.facet)..];
    let predicates: Vec<_> = bytes[1..].iter().map(|at| names[usize::from(*at)].name).collect();
    format!("{}:{}", bytes[0], predicates.join("+"))
}

/// Three nodes with four committed entries; n1 leads term 2.
struct Script(Three, Tracker);

impl Script {
    fn new(lens: &str) -> Self {
        let follower = Replica {
            up: true,
            term: 2,
            log_term: 2,
            length: 4,
            commit: 4,
            members: Members::first(3),
            ..Replica::default()
        };
        let leader = Replica { leads: true, vote: Some(0), ..follower };
        let (nodes, mut tracker) =
            (Three([leader, follower, follower].map(Replica::synced)), tracker(lens, &of_log()));
        tracker.load(&nodes);
        Self(nodes, tracker)
    }

    /// The cells of a step. Changes are synced, unless they write to `durable` themselves.
    fn step(&mut self, facts: StepFacts, change: impl FnOnce(&mut Replica)) -> Vec<String> {
        let node = &mut self.0.0[usize::from(facts.node)];
        let durable = node.durable;
        change(node);
        if node.durable == durable {
            *node = node.synced();
        }
        let mut keys = Vec::new();
        self.1.step_of_log(&StepFacts { moved: true, ..facts }, &self.0, &(), &mut keys);
        assert!(keys.iter().all(|key| key.lens == 7));
        keys.iter().filter(|key| key.facet < 3).map(|key| spelled(key, &of_log())).collect()
    }

    fn at(&mut self, node: NodeId, change: impl FnOnce(&mut Replica)) -> Vec<String> {
        self.step(StepFacts { node, ..StepFacts::default() }, change)
    }
}

#[test]
fn a_leader_is_deposed_by_the_step_of_another_node() {
    let mut script = Script::new("predicates");
    assert!(script.at(1, |it| (it.term, it.vote) = (3, Some(1))).is_empty());
    assert_eq!(script.at(1, |it| it.leads = true), ["2:became-leader", "2:deposed"]);
    let cells = script.at(1, |it| (it.log_term, it.length, it.commit) = (3, 5, 5));
    assert_eq!(cells, ["2:committed", "2:deposed+lacks-committed", "2:lacks-committed"]);
    let answer = StepFacts { answered: true, ..StepFacts::default() };
    let with = ["", "+deposed", "+deposed+lacks-committed", "+lacks-committed"];
    assert_eq!(script.step(answer, |_| ()), with.map(|rest| format!("2:answered-client{rest}")));
    assert!(script.step(answer, |_| ()).is_empty(), "once per execution");
}

#[test]
fn each_change_of_a_replica_has_its_name() {
    type Case = (NodeId, fn(&mut Replica), &'static [&'static str]);
    let cases: [Case; 11] = [
        (1, |it| it.vote = Some(0), &["0:granted-vote"]),
        (1, |it| (it.term, it.vote) = (3, Some(2)), &["0:backs-older-term", "0:granted-vote"]),
        (0, |it| (it.leads, it.vote) = (false, Some(1)), &["0:changed-vote", "0:stepped-down"]),
        (1, |it| (it.length, it.commit) = (3, 3), &["0:lacks-committed", "0:truncated"]),
        (1, |it| it.log_term = 1, &["0:conflicts"]),
        (0, |it| it.length = 12, &["2:long-backlog"]),
        (0, |it| (it.length, it.commit) = (6, 6), &["2:committed", "2:committed-several"]),
        (0, |it| it.members.voters = 0b110, &["2:non-voter", "2:leads-two", "2:reconfigured"]),
        (0, |it| it.members.outgoing = 0b11, &["2:leads-joint", "2:reconfigured"]),
        (1, |it| it.durable.commit = 4, &["0:durable-commit", "0:stored-commit"]),
        (1, |it| it.durable = Durable::default(), &["0:vote-unsynced", "0:committed-unsynced"]),
    ];
    for (node, change, cells) in cases {
        assert_eq!(Script::new("predicates:1").at(node, change), cells);
    }
}

#[test]
fn a_vote_for_a_worse_log_and_a_repair_are_seen() {
    let mut script = Script::new("predicates:1");
    script.at(2, |it| (it.length, it.commit) = (3, 3));
    let grants = StepFacts { node: 1, sent_to: Some(2), ..StepFacts::default() };
    let cells = ["0:backs-older-log", "0:backs-incomplete-log", "0:granted-vote", "0:wrote-to-candidate"];
    assert_eq!(script.step(grants, |it| it.vote = Some(2)), cells);
    script.at(2, |it| (it.length, it.log_term) = (4, 1));
    assert_eq!(script.at(2, |it| it.log_term = 2), ["0:truncated"]);
}

#[test]
fn an_old_message_counts_only_if_the_node_reacts() {
    let mut script = Script::new("predicates:1");
    assert!(script.at(1, |it| it.up = false).is_empty());
    let start = StepFacts { node: 1, number: 9, restarted: true, ..StepFacts::default() };
    let cells = script.step(start, |it| (it.up, it.term) = (true, 1));
    assert_eq!(cells, ["0:restarted", "0:deposed", "0:restart-lost-state"]);
    let old = StepFacts { node: 1, sent_at: Some(8), got_stale: true, ..StepFacts::default() };
    assert!(script.step(old, |_| ()).is_empty());
    let cells = script.step(StepFacts { sent_to: Some(0), ..old }, |_| ());
    assert_eq!(cells, ["0:message-predates-restart", "0:handled-older-term"]);
}

/// The same sets at every node.
struct Sets(u64, u64, u8);

impl ModelPart for Sets {
    fn states(&self, _: NodeId) -> u64 {
        self.0
    }
    fn deeds(&self) -> u64 {
        self.1
    }
    fn role(&self, _: NodeId) -> u8 {
        self.2
    }
}

#[test]
fn leaving_out_repeats_loses_no_cell() {
    let mut random = 1_u64;
    let (mut long, mut reported, mut expected) =
        (tracker("predicates", &of_log()), BTreeSet::new(), BTreeSet::new());
    for _ in 0..500 {
        random = random.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        let sets = Sets(
            random >> 56 & random >> 48,
            (random >> 44 & random >> 40 & 15) << 8,
            (random >> 39 & 1) as u8,
        );
        let (step, mut keys) = (StepFacts { up: 1, moved: true, ..StepFacts::default() }, Vec::new());
        long.step(&step, &sets, &mut keys);
        reported.extend(keys.drain(..));
        tracker("predicates", &of_log()).step(&step, &sets, &mut keys);
        let n = (sets.0 | sets.1).count_ones() as usize;
        assert_eq!(keys.len(), (n * n * n + 5 * n) / 6, "the subsets of one, two and three");
        expected.extend(keys);
        assert_eq!(reported.len(), expected.len());
    }
    assert_eq!(reported, expected);
}

#[test]
fn a_spelling_picks_predicates_and_classes() {
    let names = of_log();
    let picked = |lens: &str| {
        let Granularity { counted, combined } = Granularity::parse(lens, &names).unwrap();
        let picked = (0..).zip(&names).filter(|(at, _)| counted >> at & 1 != 0).map(|(_, it)| it.name);
        (picked.collect::<Vec<_>>(), combined)
    };
    assert_eq!(
        picked("predicates:deposed+client:2"),
        (vec!["answered-client", "handled-retry", "deposed"], 2)
    );
    assert_eq!(picked("predicates:client+not-handled-retry"), (vec!["answered-client"], 3));
    assert_eq!(picked("predicates:not-client").0.len(), names.len() - 2);
    assert_eq!((picked("predicates:1").0.len(), picked("predicates:1").1), (names.len(), 1));
    for wrong in
        ["", "0", "4", "999", "nope", "log+", "log:", "log:+2", "2:log", "log:1:1", "log+not-log", "not-"]
    {
        assert!(Granularity::parse(&format!("predicates:{wrong}"), &names).is_err(), "{wrong}");
    }
    assert!(Granularity::parse("predicates", &[names[0]; 64]).is_ok());
    assert!(Granularity::parse("predicates", &[names[0]; 65]).is_err());
}

/// The predicates that held in random walks through a model, through the same calls as in a campaign, and the
/// branches taken.
fn walked<M: Model>(
    model: &M,
    nodes: NodeId,
    actor: fn(&M::Action) -> NodeId,
) -> [BTreeSet<&'static str>; 2] {
    let (table, mut random) = (Predicates::<M>::declared(), 1_u64);
    let (names, mut keys, mut branches) = (table.names(false), Vec::new(), BTreeSet::new());
    for _ in 0..40 {
        let (mut states, mut tracker, mut actions) =
            (Vec::new(), tracker("predicates:1", &names), Vec::new());
        model.initial(&mut states);
        let mut state = states.remove(0);
        tracker.reset(nodes.into());
        table.replicas(&state).inspect(|log| tracker.load(*log));
        for _ in 0..80 {
            actions.clear();
            model.enabled(&state, &mut actions);
            random = random.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
            let Some(action) = actions.get((random >> 33) as usize % actions.len().max(1)) else { break };
            let taken = table.taken(&state, action);
            branches.insert(table.branch_of(&state, action));
            assert!(matches!(model.step(&mut state, action), Step::Taken));
            let got_stale = table.got_stale(&state);
            let step =
                StepFacts { node: actor(action), up: !0, moved: true, got_stale, ..StepFacts::default() };
            match table.replicas(&state) {
                Some(log) => tracker.step_of_log(&step, log, &table.with(&state, taken), &mut keys),
                None => tracker.step(&step, &table.with(&state, taken), &mut keys),
            }
        }
    }
    [
        keys.iter().filter(|key| key.facet == 0).map(|key| names[usize::from(key.code as u8)].name).collect(),
        branches,
    ]
}

#[test]
fn every_predicate_of_two_phase_commit_can_hold() {
    let model = TwoPhaseCommit::new(2, Switches { crash: true, timeout: true }).unwrap();
    let [held, branches] = walked(&model, 3, |_| 0);
    let own = &Predicates::<TwoPhaseCommit>::declared().names(false)[super::OF_STEPS.len()..];
    assert_eq!(held, own.iter().map(|it| it.name).collect());
    assert!(branches.contains("the last vote") && branches.contains("in doubt"), "{branches:?}");
}

#[test]
fn a_model_of_a_log_has_its_predicates_without_an_implementation() {
    use crate::sequence_paxos::{Action, Bounds, Network, Rules, SequencePaxos};
    let bounds = Bounds { ballot_max: 2, entries_max: 3, faults_max: 1 };
    let model = SequencePaxos::bounded(3, Rules::crate_0_2(), Network::Fifo, bounds);
    let [held, branches] = walked(&model, 3, |action| match *action {
        Action::Deliver { to: node, .. }
        | Action::Cut { a: node, .. }
        | Action::Elect { node, .. }
        | Action::Append { node, .. }
        | Action::Resend { node }
        | Action::Tick { node, .. }
        | Action::Reconnected { node, .. }
        | Action::Crash { node }
        | Action::Restart { node } => node,
    });
    for name in
        ["became-leader", "deposed", "committed", "lacks-committed", "recovering", "holds-entries-back"]
    {
        assert!(held.contains(name), "{name}: {held:?}");
    }
    for name in ["older ballot", "promises an equal log", "decides", "in order"] {
        assert!(branches.contains(name), "{name}: {branches:?}");
    }
}
