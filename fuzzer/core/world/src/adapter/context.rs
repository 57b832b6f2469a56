//! What a node can do during one call: send, answer, set timers and draw.

use crate::adapter::actor_state::ActorState;
use crate::schedule::choice::failpoint::{Functions, KnownFunctions};
use crate::schedule::contract::Contract;
use crate::schedule::vocabulary::Vocabulary;
use crate::state::clients::{Answer, Call};
use crate::state::disk::{self, DiskHandle};
use crate::state::timing::Timing;
use crate::support::budget::{Budget, SENDS_MAX};
use crate::support::panics;
use crate::support::rng::mix;
use crate::support::slab::Slab;
use misrule_models::NodeId;
use std::sync::Arc;

/// A node's access to the world during one call.
#[derive(Debug)]
pub struct Context<M> {
    /// The content of every message in flight. Links hold only numbers, so a message moves in once and out
    /// once.
    pub(crate) contents: Slab<M>,
    pub(crate) call_state: CallState,
}

/// The part of a [`Context`] that does not depend on the message type. The world fills it in before a call,
/// and reads it afterward.
#[derive(Debug)]
pub(crate) struct CallState {
    pub(crate) me: NodeId,
    nodes: NodeId,
    /// The messages of this call: each receiver, and the number of the content.
    pub(crate) outbox: Vec<(NodeId, u32)>,
    /// Bit set of the node's timers that are set.
    pub(crate) timers: u32,
    pub(crate) timer_names: Vec<&'static str>,
    /// Bit set of the node's local steps that are enabled.
    pub(crate) locals: u32,
    pub(crate) answers: Vec<(Call, Answer)>,
    /// Bit set of the timers that were set, or set again, since the last `Run::take_armed`.
    pub(crate) armed: u32,
    /// The default ticks of each timer. `None` if the contract has no clock.
    ticks: Option<Vec<u32>>,
    /// The timers that this call has set, with their ticks. Empty if the contract has no clock.
    pub(crate) timed: Vec<(u8, u32)>,
    /// In the recovery of eventual properties: each timer that has started over, by node and kind, and its
    /// ticks if the node gave them.
    pub(crate) started_over: Option<Vec<(NodeId, u8, Option<u32>)>>,
    pub(crate) draws: Draws,
    /// Whether a choice stops the node in the middle of this call.
    pub(crate) has_crash_point: bool,
    /// Whether the node has run before in this execution.
    pub(crate) restarts: bool,
    /// Bit set of the nodes to or from which a link is cut. Kept only at timers, for systems with long calls.
    pub(crate) cut_off: u64,
    /// The state of the system's own clock, if this call has reported it.
    pub(crate) timing: Option<Timing>,
    pub(crate) functions: KnownFunctions,
    /// Whether a server's last call changed its view.
    pub(crate) has_new_view: bool,
    /// Set if the system is a cluster of actors.
    pub(crate) actors: Option<Box<ActorState>>,
}

const ONLY_ACTORS: &str = "only an `Actor` can call this method";

impl<M> Context<M> {
    /// An address that no node has.
    pub const NOBODY: NodeId = NodeId::MAX;

    /// The node that runs.
    pub fn me(&self) -> NodeId {
        self.call_state.me
    }

    /// In [`System::boot`](crate::System::boot): whether the node has run before in this execution.
    pub fn restarts(&self) -> bool {
        self.call_state.restarts
    }

    /// The number of nodes.
    pub fn nodes(&self) -> NodeId {
        self.call_state.nodes
    }

    /// When a timer fires: whether a link to or from that node is cut. A simulated kernel needs this to time
    /// connections out.
    #[doc(hidden)]
    pub fn is_cut_off(&self, node: NodeId) -> bool {
        self.call_state.cut_off >> node & 1 == 1
    }

    /// The seed of the execution.
    #[doc(hidden)]
    pub fn seed(&self) -> u64 {
        self.call_state.draws.seed
    }

    /// An [answer](Self::answer) that left the node before any crash point.
    #[doc(hidden)]
    pub fn answer_in_time(&mut self, call: Call, answer: Answer) {
        self.call_state.answers.push((call, answer));
    }

    /// Reports the state of the system's own clock to the search.
    #[doc(hidden)]
    pub fn tell_timing(&mut self, timing: Timing) {
        self.call_state.timing = Some(timing);
    }

    /// Tells the functions of servers, along with the timing.
    #[doc(hidden)]
    pub fn tell_functions(&mut self, functions: Arc<dyn Functions>) {
        self.call_state.functions = KnownFunctions(Some(functions));
    }

    /// Says whether this call has changed the view, so that a specification sees an inner choice that did.
    #[doc(hidden)]
    pub fn tell_new_view(&mut self, is_new: bool) {
        self.call_state.has_new_view = is_new;
    }

    /// Like [`draw`](Self::draw), if a choice has fixed the number. Otherwise nothing is drawn.
    #[doc(hidden)]
    pub fn fixed_draw(&mut self, name: u8) -> Option<u32> {
        self.call_state.fixed_draw(name)
    }

    /// The node's disk.
    pub fn disk(&self) -> DiskHandle {
        DiskHandle::CURRENT
    }

    /// Sends a message.
    ///
    /// Sending to a node that does not exist is a failure. Pass [`Context::NOBODY`] if the address does not
    /// fit into a [`NodeId`]. Sending more than [`SENDS_MAX`] messages in one call is a failure too.
    #[inline]
    pub fn send(&mut self, to: NodeId, message: M) {
        if self.call_state.has_crashed() {
            return;
        }
        if self.call_state.outbox.len() >= SENDS_MAX {
            panics::exceed(Budget::Sends);
        }
        disk::note_send();
        let number = self.contents.insert(message);
        self.call_state.outbox.push((to, number));
    }

    /// Answers a client's call. Any node may answer, and the client sees the answer at once.
    ///
    /// If the call was already answered or abandoned, misrule counts the answer and ignores it.
    pub fn answer(&mut self, call: Call, answer: Answer) {
        self.call_state.answer(call, answer);
    }

    /// Sets a timer. It stays set until it fires, the node cancels it, or the node stops.
    ///
    /// Setting it again changes nothing, with two exceptions. If the contract has a clock, the timer starts
    /// over with its [`Vocabulary::timer_ticks`]. In a recovery, it starts over if the
    /// [policy](crate::Recovery::restarting) says so.
    pub fn set_timer(&mut self, timer: u8) {
        self.call_state.set_timer(timer, None);
    }

    /// Sets a timer to fire after `ticks`. If it is already set, it starts over. If the contract has no
    /// clock, this is the same as [`Context::set_timer`].
    pub fn set_timer_after(&mut self, timer: u8, ticks: u32) {
        self.call_state.set_timer(timer, Some(ticks));
        self.call_state.start_over(timer, Some(ticks));
    }

    /// Cancels a timer.
    pub fn cancel_timer(&mut self, timer: u8) {
        self.call_state.timers &= !(1 << timer);
        self.call_state.start_over(timer, None);
    }

    /// Enables a local step. It stays enabled until it runs, the node disables it, or the node stops.
    pub fn enable_local(&mut self, step: u8) {
        self.call_state.locals |= 1 << step;
    }

    /// Disables a local step.
    pub fn disable_local(&mut self, step: u8) {
        self.call_state.locals &= !(1 << step);
    }

    /// A random number below the bound of draw `name`, an index into [`Vocabulary::draws`]. A choice can fix
    /// the number. Otherwise it follows from the schedule's seed.
    ///
    /// # Panics
    /// If the vocabulary has no such draw.
    #[track_caller]
    pub fn draw(&mut self, name: u8) -> u32 {
        assert!(usize::from(name) < self.call_state.draws.bounds.len(), "the vocabulary has no draw {name}");
        self.call_state.draws.draw(self.call_state.me, name)
    }
}

impl CallState {
    pub(crate) fn new(vocabulary: &Vocabulary, contract: &Contract) -> Self {
        Self {
            me: 0,
            nodes: vocabulary.nodes,
            outbox: Vec::new(),
            timers: 0,
            timer_names: vocabulary.timers.clone(),
            locals: 0,
            answers: Vec::new(),
            armed: 0,
            ticks: contract.clock.within.map(|_| vocabulary.timer_ticks.clone()),
            timed: Vec::new(),
            started_over: None,
            draws: Draws::new(vocabulary),
            has_crash_point: false,
            restarts: false,
            cut_off: 0,
            timing: None,
            functions: KnownFunctions::default(),
            has_new_view: false,
            actors: None,
        }
    }

    #[inline]
    #[track_caller]
    pub(crate) fn actors(&self) -> &ActorState {
        self.actors.as_deref().expect(ONLY_ACTORS)
    }

    #[inline]
    #[track_caller]
    pub(crate) fn actors_mut(&mut self) -> &mut ActorState {
        self.actors.as_deref_mut().expect(ONLY_ACTORS)
    }

    pub(crate) fn fixed_draw(&mut self, name: u8) -> Option<u32> {
        let draws = &mut self.draws;
        let is_fixed =
            usize::from(name) < draws.bounds.len() && draws.fixed[draws.sequence(self.me, name)].is_some();
        is_fixed.then(|| draws.draw(self.me, name))
    }

    /// Whether the node has passed its crash point. Its code runs on, but a real process would be dead, so
    /// nothing may leave the node.
    #[inline]
    pub(crate) fn has_crashed(&self) -> bool {
        self.has_crash_point && disk::has_crashed()
    }

    fn answer(&mut self, call: Call, answer: Answer) {
        if self.has_crashed() {
            return;
        }
        if self.answers.len() >= SENDS_MAX {
            panics::exceed(Budget::Sends);
        }
        disk::note_send();
        self.answers.push((call, answer));
    }

    #[inline]
    pub(crate) fn set_timer(&mut self, timer: u8, ticks: Option<u32>) {
        self.timers |= 1 << timer;
        self.armed |= 1 << timer;
        if self.ticks.is_some() {
            self.note_ticks(timer, ticks);
        }
    }

    #[inline]
    fn start_over(&mut self, timer: u8, ticks: Option<u32>) {
        if let Some(timers) = &mut self.started_over {
            timers.push((self.me, timer, ticks));
        }
    }

    fn note_ticks(&mut self, timer: u8, ticks: Option<u32>) {
        self.start_over(timer, None);
        let default = || self.ticks.as_ref()?.get(usize::from(timer)).copied();
        let ticks = ticks.or_else(default).unwrap_or(1);
        self.timed.push((timer, ticks));
    }
}

/// The random draws of all nodes.
///
/// Each node has its own sequence for each name. So a schedule that loses a step of one node leaves the draws
/// of the others as they were.
#[derive(Clone, Debug)]
pub(crate) struct Draws {
    pub(crate) seed: u64,
    /// The bound of each name.
    bounds: Vec<u32>,
    /// For each node and name, the number of draws so far.
    counts: Vec<u32>,
    /// For each node and name, the value that a choice has fixed for the next draw.
    fixed: Vec<Option<u32>>,
    /// The draws of this call.
    pub(crate) made: Vec<Drawn>,
}

/// A draw that a node has made.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Drawn {
    pub(crate) name: u8,
    pub(crate) value: u32,
    /// Whether a choice fixed the value.
    pub(crate) is_fixed: bool,
}

impl Draws {
    fn new(vocabulary: &Vocabulary) -> Self {
        let bounds: Vec<u32> = vocabulary.draws.iter().map(|draw| draw.below).collect();
        let sequences = usize::from(vocabulary.nodes) * bounds.len();
        Self { seed: 0, bounds, counts: vec![0; sequences], fixed: vec![None; sequences], made: Vec::new() }
    }

    pub(crate) fn reset(&mut self, seed: u64) {
        self.seed = seed;
        self.counts.fill(0);
        self.fixed.fill(None);
    }

    /// Fixes the value of the node's next draw of this name.
    pub(crate) fn fix(&mut self, node: NodeId, name: u8, value: u32) {
        debug_assert!(value < self.bounds[usize::from(name)], "the choice was checked");
        let at = self.sequence(node, name);
        self.fixed[at] = Some(value);
    }

    fn draw(&mut self, node: NodeId, name: u8) -> u32 {
        let at = self.sequence(node, name);
        let fixed = self.fixed[at].take();
        let value = fixed.unwrap_or_else(|| {
            let start = mix(self.seed ^ mix(u64::from(node) << 8 | u64::from(name)));
            let hash = mix(start.wrapping_add(u64::from(self.counts[at])));
            let bound = self.bounds[usize::from(name)];
            ((u128::from(hash) * u128::from(bound)) >> 64) as u32
        });
        // A fixed draw counts too, so that fixing one does not shift the later ones.
        self.counts[at] += 1;
        self.made.push(Drawn { name, value, is_fixed: fixed.is_some() });
        value
    }

    fn sequence(&self, node: NodeId, name: u8) -> usize {
        usize::from(node) * self.bounds.len() + usize::from(name)
    }
}
