//! Implements [`System`] for servers.

use super::node::{Message, Node, PACKETS, Role, Turn};
use super::patterns::{datum, shape, tell_operator};
use super::plan::{Act, Plan};
use super::session::{Session, Stage, TICK};
use crate::counts::Counts;
use misrule_kernel::State;
use misrule_kernel::net::{Body, KINDS, Packet};
use misrule_models::stable_hash;
use misrule_tracer::{Inexact, Series};
use misrule_world::observe::Datum;
use misrule_world::{
    BootError, Choice, Cluster, Context, Enabled, Fields, Input, Messages, NodeId, System, Timing,
    Vocabulary, bits, cancel, mix, outside,
};
use std::cell::RefCell;
use std::fmt::Display;
use std::mem::take;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

pub(super) struct Servers {
    pub(super) plan: Rc<Plan>,
    pub(super) session: Rc<RefCell<Session>>,
    /// The world's numbers for the kinds of packets.
    kinds: [u8; KINDS.len()],
}

/// The fields that the setting `view` has found.
#[derive(Clone, Default)]
pub(super) struct View {
    /// Each name begins with the node's name, since one step changes the views of all nodes.
    names: Vec<String>,
    pub(super) values: Vec<String>,
}

impl Fields for View {
    fn fields(&self, visit: &mut dyn FnMut(&str, &dyn Display)) {
        for (name, value) in self.names.iter().zip(&self.values) {
            visit(name, if value.is_empty() { &"-" } else { value });
        }
    }
}

impl Servers {
    pub(super) fn new(plan: Plan) -> Self {
        let session = Rc::new(RefCell::new(Session::new(&plan, Counts::default())));
        Self {
            kinds: KINDS.map(|name| plan.vocabulary.kind(name).unwrap_or_default()),
            plan: plan.into(),
            session,
        }
    }
}

impl Turn<'_> {
    fn take_draws(&mut self) {
        if let Some(time) = self.cx.fixed_draw(Cluster::STALL) {
            self.node.stalled_until = self.session.now + Duration::from_millis(time.into());
        }
        if let Some(draw) = self.cx.fixed_draw(Cluster::DISORDER) {
            self.node.disorder = Some((draw, self.session.waits));
        }
    }

    /// Calls a function on a node's kernel. `None` if the node is down.
    fn of<R>(&self, node: NodeId, ask: impl FnOnce(&mut State) -> R) -> Option<R> {
        Some(self.session.seats[usize::from(node)].machine.upgrade()?.with(ask))
    }

    fn operate(&mut self, act: &Act, argument: u32) {
        let now = self.session.now;
        match act {
            Act::Kill => {
                self.kill(Role::Server);
                self.node.starts_at = Some(now);
                self.session.is_disturbed = true;
            }
            Act::ShiftDate(sign) => {
                let by = sign * i64::from(argument) * 1_000_000_000;
                self.session.seat(self.node.me).jumped += by;
                _ = self.node.clock.shift_date(by);
            }
            Act::Run(name, programs) => {
                let patience = self.plan.patience;
                if self.program(Role::Command).as_ref().is_none_or(|last| last.started + patience < now) {
                    self.kill(Role::Command);
                    self.launch(Role::Command, programs);
                    self.node.operator = name;
                }
            }
        }
    }

    fn transmit(&mut self, to: NodeId, mut packet: Packet) {
        let me = self.node.me;
        let session = &mut *self.session;
        session.labels.name(&mut packet);
        let bytes = if let Body::Data(bytes) | Body::Datagram { bytes, .. } = &packet.body {
            &bytes[..]
        } else {
            &[]
        };
        session.note((me, to, packet.kind(), bytes));
        let port = packet.from.port().min(packet.to.port());
        let kind = (packet.kind(), port, packet.label.as_deref().map(shape), bytes.len().checked_ilog(4));
        session.shapes.insert((PACKETS, stable_hash(&kind)));
        session.seat(me).sent += u32::from(!bytes.is_empty());
        session.counts.sent(true);
        if self.plan.logs_packets {
            session.log(me, format_args!("sends n{} {packet:?}", to + 1));
        }
        // Each link has its latency for the whole execution, so packets keep their order.
        let latency = TICK * (1 + mix(self.cx.seed() ^ u64::from(me) << 8 ^ u64::from(to)) % 2) as u32;
        self.cx.send(to, Message { packet, due: session.now + latency });
    }

    /// Puts the node's outgoing packets on the links, and reports its timers to the world.
    fn end(&mut self) {
        let (sent, mut given_up) =
            self.node.machine.with(|state| (state.sent().collect::<Vec<_>>(), state.take_given_up()));
        // The peer of a connection that has timed out gets a reset only if it probes.
        given_up.retain(|(node, reset)| self.of(*node, |state| state.would_get(reset)) == Some(true));
        for (to, packet) in sent.into_iter().chain(given_up) {
            self.transmit(to, packet);
        }
        self.session.seat(self.node.me).due = self.due();
        (0..Cluster::WAITS.len() as u8).for_each(|timer| self.cx.set_timer(timer));
        let Session { now, digest, inexact, ref seats, .. } = *self.session;
        let busiest = (0..).zip(seats).max_by_key(|(_, seat)| seat.sent).map_or(0, |(node, _)| node);
        let cluster = Some(Cluster {
            digest,
            busiest,
            read: self.plan.read_operation(),
            kill: self.plan.entry.operations.len() as u8,
        });
        let inexact = inexact.map(Inexact::text);
        self.cx.tell_timing(Timing { now: now.as_micros() as u64, inexact, cluster, ..Timing::default() });
    }

    fn take_in(&mut self, input: Input<Message>) {
        let is_inner = take(&mut self.session.is_inner);
        let me = self.node.me;
        match input {
            Input::Message { from, message } => {
                self.of(from, |state| state.acknowledge(&message.packet));
                self.node.machine.with(|state| state.arrive(from, message.packet));
                if is_inner {
                    // Run the node once, after all packets for this time have arrived.
                    self.session.seat(me).due = Some(self.session.now);
                    return;
                }
            }
            Input::Timer(_) if is_inner => {
                let is_silent = |node| {
                    self.cx.is_cut_off(node)
                        || self.session.seats[usize::from(node)].machine.strong_count() == 0
                };
                self.node.machine.with(|state| state.lose_touch(is_silent));
            }
            Input::Timer(timer) => {
                let (_, time) = Cluster::WAITS[usize::from(timer)];
                self.session.wait =
                    Some((self.session.now + Duration::from_millis(time), timer == Cluster::REPLIES));
                self.session.seats.iter_mut().for_each(|seat| seat.sent >>= time / 500);
                return self.cx.set_timer(timer);
            }
            Input::Request { operation, argument, call, .. } => {
                match (usize::from(operation).checked_sub(self.plan.entry.operations.len()), call) {
                    (Some(act), _) => self.operate(&self.plan.acts[act], argument),
                    (None, Some(call)) => self.ask(call, operation, argument),
                    (None, None) => self.session.give_up("a request to a server needs `client=`".to_owned()),
                }
            }
            Input::Local(_) => {}
        }
        self.settle();
        self.end();
    }
}

/// The packet that arrives next or the node that runs next, and when.
fn next_event(
    session: &Session,
    enabled: &Enabled,
    links: &Messages<'_, Message>,
) -> Option<(Duration, Choice)> {
    let open = enabled
        .deliverable
        .iter()
        .enumerate()
        .filter(|(_, count)| **count > 0)
        .map(|(link, _)| enabled.ends(link));
    let packets = open.filter_map(|(from, to)| {
        let id = enabled.links.message(from, to, 0)?;
        Some((links.get(id)?.due, Choice::Deliver(id)))
    });
    let timers = bits(enabled.awake())
        .filter_map(|node| Some((session.seats[usize::from(node)].due?, Choice::Timer { node, timer: 0 })));
    packets.chain(timers).min_by_key(|(time, _)| *time)
}

fn inner_choice(session: &mut Session, enabled: &Enabled, links: &Messages<'_, Message>) -> Option<Choice> {
    session.is_unwatched |= cancel::requested();
    if session.is_over() {
        return None;
    }
    session.open.retain(|_, open| enabled.is_up(open.node));
    let is_lost = |client: &u8| session.asked.get(client).is_none_or(|id| !session.open.contains_key(id));
    if let Some(client) = bits(enabled.clients_waiting).find(is_lost) {
        return Some(Choice::Abandon { client });
    }
    let until = match session.wait {
        _ if session.stage != Stage::Ready => Duration::MAX,
        Some((_, true)) if enabled.clients_waiting == 0 => session.now,
        wait => wait?.0,
    };
    // Only a node's step can report the time to the world, so the wait ends with one.
    let last = || {
        bits(enabled.awake())
            .next()
            .filter(|_| session.now < until)
            .map(|node| (until, Choice::Timer { node, timer: 0 }))
    };
    let Some((time, choice)) =
        next_event(session, enabled, links).filter(|(time, _)| *time <= until).or_else(last)
    else {
        session.now = session.now.max(until);
        session.wait = None;
        session.waits += 1;
        return None;
    };
    session.now = session.now.max(time);
    session.is_inner = true;
    Some(choice)
}

impl System for Servers {
    type Node = Node;
    type Message = Message;
    type View = View;

    fn vocabulary(&self) -> &Vocabulary {
        &self.plan.vocabulary
    }

    fn boot(&self, cx: &mut Context<Message>) -> Result<Node, BootError> {
        let plan = &*self.plan;
        let session = &mut *self.session.borrow_mut();
        let me = cx.me();
        if me == 0 && !cx.restarts() {
            *session = Session::new(plan, take(&mut session.counts));
            plan.patterns.declare();
            for act in &plan.acts {
                if let Act::Run(name, _) = act {
                    tell_operator(name, false);
                }
            }
        }
        Ok(outside(|| {
            let mut node = Node::new(plan, session.now, cx);
            _ = node.clock.shift_date(session.seat(me).jumped);
            session.seat(me).machine = Arc::downgrade(&node.machine);
            let mut turn = Turn { node: &mut node, plan, session, cx };
            if turn.cx.restarts() {
                // Reset the connections on which peers still send to the node as it was before the crash.
                for other in 0..turn.cx.nodes() {
                    for reset in turn.of(other, |state| state.resets_from(me)).unwrap_or_default() {
                        turn.transmit(other, reset);
                    }
                }
                turn.begin();
                turn.settle();
            } else {
                turn.install_files();
            }
            turn.end();
            node
        }))
    }

    fn handle(&self, node: &mut Node, input: Input<Message>, cx: &mut Context<Message>) {
        let mut turn = Turn { node, plan: &self.plan, session: &mut self.session.borrow_mut(), cx };
        outside(|| {
            // If the call unwinds, that ends the series.
            let series = turn.session.series.take();
            turn.take_draws();
            turn.begin();
            turn.take_in(input);
            turn.session.series = series;
        });
    }

    fn inner_choice(&self, enabled: &Enabled, links: &Messages<'_, Message>) -> Option<Choice> {
        let session = &mut *self.session.borrow_mut();
        let choice = inner_choice(session, enabled, links);
        session.series = choice.map(|_| session.series.take().unwrap_or_else(Series::begin));
        choice
    }

    fn view(&self, node: &Node, out: &mut View) {
        if out.names.is_empty() {
            out.names
                .extend(self.plan.patterns.view.iter().map(|(name, _)| format!("n{}.{name}", node.me + 1)));
        }
        out.values.clone_from(&node.fields);
    }

    fn view_datum(&self, view: &View) -> Datum {
        let names = self.plan.patterns.view.iter().map(|(name, _)| name.clone());
        Datum::record(
            names.zip(
                view.values.iter().map(|value| if value.is_empty() { Datum::None } else { datum(value) }),
            ),
        )
    }

    fn has_long_calls(&self) -> bool {
        true
    }

    fn kind(&self, message: &Message) -> u8 {
        self.kinds[usize::from(message.packet.kind())]
    }
}
