//! Sequence Paxos once more: a slow version for Stateright, written from the pseudocode of the paper (and the
//! authors' `PlusCal` module) with its names, without calling the model. Both must have the same number of
//! reachable states within the same bounds.
//!
//! Variables kept identical, so that states can be counted: as listed in the model's documentation. The
//! paper's `promises`, `accepted`, `maxProm` and `currentRnd` are cleared when a server stops to lead; the
//! suffixes in `promises` are dropped once a majority is reached, since nothing reads them afterwards. A
//! promise on its way says where its suffix starts, or that it has none; in the paper only the leader knows,
//! and states that differ in the start of a promise nobody waits for any more are one (202,505 instead of
//! 204,238 states of three nodes). Recovery, which the `PlusCal` module leaves out, is the paper's:
//! `PrepareReq` to all after a restart and to the other end after a reconnection, state RECOVER when the
//! other end is the leader.

#![expect(clippy::unwrap_used, clippy::print_stdout, reason = "a test")]

use misrule_models::Model as _;
use misrule_models::sequence_paxos::{Bounds, Network, Rules, SequencePaxos};
use rustc_hash::FxHashSet;
use stateright::{Checker, Model, Property};
use std::collections::{BTreeMap, BTreeSet};

type Server = usize;
/// (number, server counted from 1); (0, 0) is nobody's.
type Round = (u32, usize);
type Seq = Vec<u32>;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
enum Msg {
    Prepare { n: Round, acc_rnd: Round, log_idx: usize, dec_idx: usize },
    Promise { n: Round, acc_rnd: Round, log_idx: usize, dec_idx: usize, from: Option<usize>, sfx: Seq },
    AcceptSync { n: Round, sfx: Seq, sync_idx: usize },
    Accept { n: Round, c: u32 },
    Accepted { n: Round, log_idx: usize },
    Decide { n: Round, idx: usize },
    PrepareReq,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum State {
    Follower(Phase),
    Leader(Phase),
    Down,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Phase {
    Initial,
    Prepare,
    Accept,
    Recover,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Prom {
    acc_rnd: Round,
    log_idx: usize,
    dec_idx: usize,
    sfx: Seq,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Vars {
    promised_rnd: Round,
    accepted_rnd: Round,
    log: Seq,
    decided_idx: usize,
    state: State,
    current_rnd: Round,
    promises: BTreeMap<Server, Prom>,
    max_prom: Option<(Round, usize)>,
    accepted: Vec<usize>,
    buffer: Seq,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum Net {
    Queues(BTreeMap<(Server, Server), Vec<Msg>>),
    Ever(BTreeSet<(Server, Server, Msg)>),
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Cluster {
    servers: Vec<Vars>,
    net: Net,
    proposed: u32,
    faults: u8,
    /// A server has replaced an entry that it had decided.
    rewritten: bool,
}

#[derive(Clone, Debug, PartialEq)]
enum Act {
    Lead(Server, Round),
    Receive(Server, Server, Msg),
    Propose(Server),
    Fail(Server),
    Recover(Server),
    SessionDrop(Server, Server),
    Reconnect(Server, Server),
}

struct Naive {
    servers: usize,
    fifo: bool,
    bounds: Bounds,
}

impl Cluster {
    fn send(&mut self, from: Server, to: Server, msg: Msg) {
        match &mut self.net {
            Net::Queues(queues) => queues.entry((from, to)).or_default().push(msg),
            Net::Ever(ever) => {
                ever.insert((from, to, msg));
            }
        }
    }

    fn others(&self, me: Server) -> Vec<Server> {
        (0..self.servers.len()).filter(|&s| s != me).collect()
    }

    fn prepare(&self, me: Server) -> Msg {
        let v = &self.servers[me];
        Msg::Prepare {
            n: v.current_rnd,
            acc_rnd: v.accepted_rnd,
            log_idx: v.log.len(),
            dec_idx: v.decided_idx,
        }
    }

    fn stop_leading(&mut self, me: Server) {
        let v = &mut self.servers[me];
        v.current_rnd = (0, 0);
        v.promises.clear();
        v.max_prom = None;
        v.accepted.fill(0);
    }

    fn leader(&mut self, me: Server, n: Round) {
        self.stop_leading(me);
        if n.1 != me + 1 {
            let State::Leader(phase) = self.servers[me].state else { unreachable!() };
            self.servers[me].state = State::Follower(phase);
            return;
        }
        let v = &mut self.servers[me];
        v.state = State::Leader(Phase::Prepare);
        v.current_rnd = n;
        v.promised_rnd = n;
        let own = Prom { acc_rnd: v.accepted_rnd, log_idx: v.log.len(), dec_idx: v.decided_idx, sfx: vec![] };
        v.promises.insert(me, own);
        for f in self.others(me) {
            self.send(me, f, self.prepare(me));
        }
    }

    fn receive(&mut self, f: Server, me: Server, msg: Msg) {
        match msg {
            Msg::Prepare { n, acc_rnd, log_idx, dec_idx } => {
                self.on_prepare(f, me, n, acc_rnd, log_idx, dec_idx);
            }
            Msg::Promise { n, acc_rnd, log_idx, dec_idx, from: _, sfx } => {
                self.on_promise(f, me, n, Prom { acc_rnd, log_idx, dec_idx, sfx });
            }
            Msg::AcceptSync { n, sfx, sync_idx } => {
                let v = &mut self.servers[me];
                if v.promised_rnd == n && v.state == State::Follower(Phase::Prepare) {
                    v.accepted_rnd = n;
                    v.state = State::Follower(Phase::Accept);
                    let decided = v.log.get(..v.decided_idx).unwrap_or_default().to_vec();
                    v.log.truncate(sync_idx);
                    v.log.extend(sfx);
                    self.rewritten |= !v.log.starts_with(&decided);
                    let log_idx = v.log.len();
                    self.send(me, f, Msg::Accepted { n, log_idx });
                }
            }
            Msg::Accept { n, c } => {
                let v = &mut self.servers[me];
                if v.promised_rnd == n && v.state == State::Follower(Phase::Accept) {
                    v.log.push(c);
                    let log_idx = v.log.len();
                    self.send(me, f, Msg::Accepted { n, log_idx });
                }
            }
            Msg::Accepted { n, log_idx } => self.on_accepted(f, me, n, log_idx),
            Msg::Decide { n, idx } => {
                let v = &mut self.servers[me];
                if v.promised_rnd == n && v.state == State::Follower(Phase::Accept) && idx > v.decided_idx {
                    v.decided_idx = idx;
                }
            }
            Msg::PrepareReq => {
                if matches!(self.servers[me].state, State::Leader(_)) {
                    self.send(me, f, self.prepare(me));
                }
            }
        }
    }

    fn on_prepare(
        &mut self,
        l: Server,
        me: Server,
        n: Round,
        acc_rnd: Round,
        log_idx: usize,
        dec_idx: usize,
    ) {
        let v = &self.servers[me];
        let recovering = v.state == State::Follower(Phase::Recover);
        if !(n > v.promised_rnd || n == v.promised_rnd && recovering) {
            return;
        }
        self.stop_leading(me);
        let v = &mut self.servers[me];
        v.state = State::Follower(Phase::Prepare);
        v.promised_rnd = n;
        let from = if v.accepted_rnd > acc_rnd {
            Some(dec_idx)
        } else if v.accepted_rnd == acc_rnd && v.log.len() > log_idx {
            Some(log_idx)
        } else {
            None
        };
        let sfx = from.map_or(vec![], |from| v.log[from..].to_vec());
        let (acc_rnd, log_idx, dec_idx) = (v.accepted_rnd, v.log.len(), v.decided_idx);
        let msg = Msg::Promise { n, acc_rnd, log_idx, dec_idx, from, sfx };
        self.send(me, l, msg);
    }

    fn on_promise(&mut self, f: Server, me: Server, n: Round, mut prom: Prom) {
        let majority = self.servers.len() / 2 + 1;
        let v = &mut self.servers[me];
        if n != v.current_rnd {
            return;
        }
        if v.state == State::Leader(Phase::Accept) {
            let (max_rnd, max_idx) = v.max_prom.unwrap();
            let sync_idx = if prom.acc_rnd == max_rnd { max_idx.min(prom.log_idx) } else { prom.dec_idx };
            let dec_idx = prom.dec_idx;
            prom.sfx.clear();
            v.promises.insert(f, prom);
            let sfx = v.log.iter().skip(sync_idx).copied().collect();
            let idx = v.decided_idx;
            self.send(me, f, Msg::AcceptSync { n, sfx, sync_idx });
            if idx > dec_idx {
                self.send(me, f, Msg::Decide { n, idx });
            }
            return;
        }
        v.promises.insert(f, prom);
        if v.promises.len() < majority {
            return;
        }
        let max = v.promises.values().max_by_key(|p| (p.acc_rnd, p.log_idx)).unwrap().clone();
        if max.acc_rnd != v.accepted_rnd {
            v.log.truncate(v.decided_idx);
        }
        v.log.extend(&max.sfx);
        v.log.append(&mut v.buffer);
        v.accepted_rnd = n;
        v.accepted[me] = v.log.len();
        v.state = State::Leader(Phase::Accept);
        v.max_prom = Some((max.acc_rnd, max.log_idx));
        let log = v.log.clone();
        v.promises.values_mut().for_each(|p| p.sfx.clear());
        for (p, prom) in v.promises.clone() {
            if p != me {
                let sync_idx = if prom.acc_rnd == max.acc_rnd { prom.log_idx } else { prom.dec_idx };
                let sfx = log.iter().skip(sync_idx).copied().collect();
                self.send(me, p, Msg::AcceptSync { n, sfx, sync_idx });
            }
        }
    }

    fn on_accepted(&mut self, f: Server, me: Server, n: Round, log_idx: usize) {
        let majority = self.servers.len() / 2 + 1;
        let v = &mut self.servers[me];
        if n != v.current_rnd || v.state != State::Leader(Phase::Accept) {
            return;
        }
        v.accepted[f] = log_idx;
        let holders = v.accepted.iter().filter(|&&idx| idx >= log_idx).count();
        if log_idx > v.decided_idx && holders >= majority {
            v.decided_idx = log_idx;
            for p in v.promises.clone().into_keys().filter(|&p| p != me) {
                self.send(me, p, Msg::Decide { n, idx: log_idx });
            }
        }
    }

    fn propose(&mut self, me: Server) {
        self.proposed += 1;
        let c = self.proposed;
        let v = &mut self.servers[me];
        if v.state == State::Leader(Phase::Prepare) {
            v.buffer.push(c);
            return;
        }
        v.log.push(c);
        v.accepted[me] = v.log.len();
        let n = v.current_rnd;
        for p in v.promises.clone().into_keys().filter(|&p| p != me) {
            self.send(me, p, Msg::Accept { n, c });
        }
    }

    fn reconnected(&mut self, me: Server, to: Server) {
        if self.servers[me].state == State::Down {
            return;
        }
        if self.servers[me].promised_rnd.1 == to + 1 {
            self.servers[me].state = State::Follower(Phase::Recover);
        }
        self.send(me, to, Msg::PrepareReq);
    }
}

impl Naive {
    fn arrivals(&self, c: &Cluster) -> Vec<(Server, Server, Msg)> {
        let heads: Vec<_> = match &c.net {
            Net::Queues(queues) => {
                queues.iter().filter_map(|(&(f, t), q)| Some((f, t, q.first()?.clone()))).collect()
            }
            Net::Ever(ever) => ever.iter().cloned().collect(),
        };
        let room = |to: Server| {
            let used = c.servers[to].log.len() + c.servers[to].buffer.len();
            self.fifo || used < self.bounds.entries_max as usize
        };
        heads
            .into_iter()
            .filter(|(_, to, msg)| {
                c.servers[*to].state != State::Down && (!matches!(msg, Msg::Accept { .. }) || room(*to))
            })
            .collect()
    }
}

impl Model for Naive {
    type State = Cluster;
    type Action = Act;

    fn init_states(&self) -> Vec<Cluster> {
        let server = Vars {
            promised_rnd: (0, 0),
            accepted_rnd: (0, 0),
            log: vec![],
            decided_idx: 0,
            state: State::Follower(Phase::Initial),
            current_rnd: (0, 0),
            promises: BTreeMap::new(),
            max_prom: None,
            accepted: vec![0; self.servers],
            buffer: vec![],
        };
        let net = if self.fifo { Net::Queues(BTreeMap::new()) } else { Net::Ever(BTreeSet::new()) };
        vec![Cluster { servers: vec![server; self.servers], net, proposed: 0, faults: 0, rewritten: false }]
    }

    fn actions(&self, c: &Cluster, out: &mut Vec<Act>) {
        let leads = |s: Server| matches!(c.servers[s].state, State::Leader(_));
        for s in 0..self.servers {
            if c.servers[s].state == State::Down {
                out.push(Act::Recover(s));
                continue;
            }
            for n in 1..=self.bounds.ballot_max {
                for owner in 1..=self.servers {
                    let higher = (n, owner) > c.servers[s].promised_rnd;
                    if higher && (owner == s + 1 || leads(s)) {
                        out.push(Act::Lead(s, (n, owner)));
                    }
                }
            }
            if leads(s) && c.proposed < self.bounds.entries_max {
                out.push(Act::Propose(s));
            }
            if c.faults < self.bounds.faults_max {
                out.push(Act::Fail(s));
                for t in c.others(s) {
                    out.push(if self.fifo { Act::SessionDrop(s, t) } else { Act::Reconnect(s, t) });
                }
            }
        }
        out.extend(self.arrivals(c).into_iter().map(|(f, t, msg)| Act::Receive(f, t, msg)));
    }

    fn next_state(&self, last: &Cluster, action: Act) -> Option<Cluster> {
        let mut c = last.clone();
        match action {
            Act::Lead(s, n) => c.leader(s, n),
            Act::Receive(f, t, msg) => {
                if let Net::Queues(queues) = &mut c.net {
                    queues.get_mut(&(f, t)).unwrap().remove(0);
                }
                c.receive(f, t, msg);
            }
            Act::Propose(s) => c.propose(s),
            Act::Fail(s) => {
                c.faults += 1;
                c.stop_leading(s);
                c.servers[s].buffer.clear();
                c.servers[s].state = State::Down;
            }
            Act::Recover(s) => {
                c.servers[s].state = State::Follower(Phase::Recover);
                for t in c.others(s) {
                    c.send(s, t, Msg::PrepareReq);
                }
            }
            Act::SessionDrop(a, b) => {
                c.faults += 1;
                if let Net::Queues(queues) = &mut c.net {
                    queues.retain(|&link, _| link != (a, b) && link != (b, a));
                }
                c.reconnected(a, b);
                c.reconnected(b, a);
            }
            Act::Reconnect(s, t) => {
                c.faults += 1;
                c.reconnected(s, t);
            }
        }
        // An empty queue is no queue.
        if let Net::Queues(queues) = &mut c.net {
            queues.retain(|_, queue| !queue.is_empty());
        }
        Some(c)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        fn agree(_: &Naive, c: &Cluster) -> bool {
            let decided = |v: &Vars| v.log[..v.decided_idx.min(v.log.len())].to_vec();
            let logs: Vec<Seq> = c.servers.iter().map(decided).collect();
            logs.iter().all(|a| logs.iter().all(|b| a.starts_with(b) || b.starts_with(a)))
        }
        // The second keeps the search going after the first is broken.
        vec![Property::always("agreement", agree), Property::always("all", |_, _| true)]
    }
}

/// Of the model: (reachable states, whether agreement holds), and the properties true in some state, or
/// false.
fn ours(servers: usize, fifo: bool, bounds: Bounds) -> ((usize, bool), Vec<(&'static str, bool)>) {
    let network = if fifo { Network::Fifo } else { Network::Tracked };
    let model = SequencePaxos::bounded(servers as u8, Rules::paper(), network, bounds);
    let mut queue = Vec::new();
    model.initial(&mut queue);
    let mut seen: FxHashSet<_> = queue.iter().cloned().collect();
    let (mut values, mut actions) = (BTreeSet::new(), Vec::new());
    while let Some(state) = queue.pop() {
        values.extend(
            model.properties().iter().map(|property| (property.name, (property.holds)(&model, &state))),
        );
        actions.clear();
        model.enabled(&state, &mut actions);
        for action in &actions {
            let mut next = state.clone();
            model.step(&mut next, action);
            if !seen.contains(&next) {
                seen.insert(next.clone());
                queue.push(next);
            }
        }
    }
    ((seen.len(), !values.contains(&("decided-logs-agree", false))), values.into_iter().collect())
}

fn naive(servers: usize, fifo: bool, bounds: Bounds) -> (usize, bool) {
    let checker = Naive { servers, fifo, bounds }.checker().spawn_bfs().join();
    (checker.unique_state_count(), checker.discovery("agreement").is_none())
}

fn compare(servers: usize, fifo: bool, bounds: (u32, u32, u8), expected: (usize, bool)) {
    let bounds = Bounds { ballot_max: bounds.0, entries_max: bounds.1, faults_max: bounds.2 };
    let ((ours, values), naive) = (ours(servers, fifo, bounds), naive(servers, fifo, bounds));
    println!("{servers} nodes, fifo {fifo}, {bounds:?}: model {ours:?}, naive {naive:?}");
    assert_eq!((ours, naive), (expected, expected));
    for name in ["decided-within-log", "one-leader-per-ballot", "decided-needs-accept-quorum"] {
        assert!(!fifo || !values.contains(&(name, false)), "{name}");
    }
    assert!(servers < 3 || values.contains(&("conflicting-suffix-truncated", true)));
}

#[test]
#[ignore = "slow"]
fn nightly_two_nodes() {
    compare(2, true, (1, 1, 0), (174, true));
    compare(2, true, (1, 2, 1), (8_653, true));
    compare(2, true, (2, 2, 1), (174_854, true));
}

#[test]
#[ignore = "slow"]
fn nightly_three_nodes() {
    compare(3, true, (1, 1, 0), (204_238, true));
}

#[test]
#[ignore = "slow"]
fn two_nodes_without_order() {
    compare(2, false, (1, 2, 0), (6_456, false));
    compare(2, false, (1, 1, 1), (12_253, true));
}
