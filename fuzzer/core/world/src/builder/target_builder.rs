//! A target from a system and closures.

use super::abstraction::{Abstraction, Output};
use super::checks::{BuiltIn, Checks, Declared, goal_of_convergence};
use super::converges::histories;
use super::hidden::whole_clone;
use super::transition::{ClosureMapping, Transition};
use super::word::assert_word;
use crate::adapter::live_nodes::LiveNodes;
use crate::adapter::setup::{Setup, SetupError};
use crate::adapter::system::System;
use crate::checker::Checker;
use crate::simulation::world::CloneNode;
use crate::support::names::kept;
use crate::target::{MakeModel, Target, target_with};
use misrule_models::{Key, Model, NodeId};
use std::any::TypeId;
use std::fmt::Debug;
use std::hash::Hash;
use std::sync::Arc;
use std::time::Duration;

type Make<S> = dyn Fn(&Setup) -> Result<S, SetupError> + Send + Sync;

/// Starts a target from a function that makes its [`System`]. It needs no checker: a panic of a node is a
/// failure by itself.
///
/// ```
/// # use misrule_world::{BootError, Context, Input, Kinds, Setup, System, Vocabulary, names, system};
/// # use misrule_models::fields;
/// names! {
///     enum Message { Count(u32) }
///     enum Timer { Resend }
/// }
///
/// struct Counter(Vocabulary);
///
/// #[derive(Clone, Default)]
/// struct View { count: u32 }
/// fields!(View { count });
///
/// impl System for Counter {
///     type Node = u32;
///     type Message = Message;
///     type View = View;
///
///     fn vocabulary(&self) -> &Vocabulary {
///         &self.0
///     }
///     fn boot(&self, cx: &mut Context<Message>) -> Result<u32, BootError> {
///         cx.set(Timer::Resend);
///         Ok(0)
///     }
///     fn handle(&self, count: &mut u32, input: Input<Message>, cx: &mut Context<Message>) {
///         if let Some(Timer::Resend) = input.timer() {
///             cx.send(1 - cx.me(), Message::Count(*count + 1));
///         } else if let Input::Message { message: Message::Count(number), .. } = input {
///             *count = number;
///         }
///     }
///     fn view(&self, count: &u32, out: &mut View) {
///         out.count = *count;
///     }
///     fn kind(&self, message: &Message) -> u8 {
///         message.number()
///     }
/// }
///
/// let target = system("counter", |_setup| Counter(Vocabulary::of::<Message, Timer>(2)))
///     .invariant("count-bounded", |views| views.iter().all(|view| view.count <= 4))
///     .snapshots()
///     .target();
/// assert_eq!(target.properties[0].0, "count-bounded");
/// ```
///
/// # Panics
/// Unless `name` is one word.
#[track_caller]
pub fn system<S: System>(
    name: &'static str,
    make: impl Fn(&Setup) -> S + Send + Sync + 'static,
) -> TargetBuilder<S> {
    assert_word(name);
    TargetBuilder::new(name, Box::new(move |setup: &Setup| Ok(make(setup))))
}

/// Builds a [`Target`]. Get one from [`system`] or [`cluster`](crate::cluster).
#[must_use = "call `target` to get the target"]
pub struct TargetBuilder<S: System, C = ()> {
    parts: Parts<S>,
    checker: C,
    /// The default size of a cluster; 0 for another system.
    pub(super) nodes: NodeId,
}

struct Parts<S: System> {
    name: &'static str,
    make: Box<Make<S>>,
    declared: Declared<S::View>,
    built_in: Option<Box<BuiltIn<S>>>,
    clone_node: Option<CloneNode<S>>,
    changes: Vec<Box<dyn FnOnce(Target) -> Target + Send + Sync>>,
}

impl<S: System> TargetBuilder<S> {
    fn new(name: &'static str, make: Box<Make<S>>) -> Self {
        let declared = Declared::default();
        let parts = Parts { name, make, declared, built_in: None, clone_node: None, changes: Vec::new() };
        Self { parts, checker: (), nodes: 0 }
    }

    /// Starts a target of another way to attach. `tick` is how long a tick of its timers lasts.
    #[doc(hidden)]
    pub fn attached(
        name: &'static str,
        make: Box<Make<S>>,
        built_in: Box<BuiltIn<S>>,
        tick: Duration,
    ) -> Self {
        let mut builder = Self::new(name, make);
        builder.parts.built_in = Some(built_in);
        builder.parts.declared.eventually.tick = Some(tick);
        builder
    }

    /// Adds a checker, for a property that needs memory or more than the nodes' states. Snapshots clone it.
    /// If it counts over all executions in [`Checker::tally`], it needs its own `save` and `load`.
    pub fn checker<C: Checker<S> + Clone + Send + Sync>(self, checker: C) -> TargetBuilder<S, C> {
        TargetBuilder { parts: self.parts, checker, nodes: self.nodes }
    }
}

impl<S: System, C: Checker<S> + Clone + Send + Sync> TargetBuilder<S, C> {
    /// Adds a property that must hold after every step. `holds` gets the state of each node, by the node's
    /// number. A node that has crashed keeps its last state until it restarts.
    ///
    /// # Panics
    /// Unless `name` is one word of letters, digits, `-` and `_`, and new.
    #[track_caller]
    pub fn invariant(
        mut self,
        name: &'static str,
        holds: impl Fn(&[S::View]) -> bool + Send + Sync + 'static,
    ) -> Self {
        self.assert_new_property(name);
        self.parts.declared.invariants.push((name, Arc::new(holds)));
        self
    }

    /// Adds the property that nodes which have seen the same updates have the same value, even at different
    /// times of an execution.
    ///
    /// `updates` returns a node's [`Updates`](crate::Updates), version vector or the like. It returns `None`
    /// while the node promises nothing, for example while it waits for an earlier update.
    ///
    /// A crate's own version vector may share its bug, so prefer `Updates`. Replicas can also agree on a
    /// wrong value. To catch that, compute the expected value from the received operations, and compare both
    /// in [`after_step`](crate::Actor::after_step).
    ///
    /// # Panics
    /// Unless `name` is one word, and new.
    #[track_caller]
    pub fn converges<K: Ord + Debug + 'static, T: PartialEq + Debug + 'static>(
        mut self,
        name: &'static str,
        updates: impl Fn(&S::View) -> Option<K> + Send + Sync + 'static,
        value: impl Fn(&S::View) -> T + Send + Sync + 'static,
    ) -> Self {
        self.assert_new_property(name);
        let read = move |view: &S::View| Some((updates(view)?, value(view)));
        self.parts.declared.converges.push((name, histories(name, read)));
        self.with_target(move |mut target| {
            target.essential_goals.push(goal_of_convergence(name));
            target
        })
    }

    /// Adds a property that must come true once faults and requests have stopped. The nodes may keep sending
    /// forever, and the property may be false again for moments.
    ///
    /// misrule restarts all nodes, heals all links, and lets no timeout fire early. It first delivers the
    /// messages that the faults have left, and waits for the timers that are due in the first half of the
    /// [time limit](Self::within). After that, the property passes as soon as it is true once.
    ///
    /// # Panics
    /// Unless `name` is one word, and new. A target has at most 64 such properties.
    #[track_caller]
    pub fn eventually(
        mut self,
        name: &'static str,
        holds: impl Fn(&LiveNodes<'_, S::View>) -> bool + Send + Sync + 'static,
    ) -> Self {
        self.assert_new_property(name);
        let properties = &mut self.parts.declared.eventually.properties;
        assert!(properties.len() < 64, "a target has at most 64 eventual properties");
        properties.push((name, Arc::new(holds)));
        self
    }

    /// Sets how much simulated time [`eventually`](Self::eventually) waits. The default is 10 delays of the
    /// slowest kind of timer, or at least 500 of the fastest if that is longer.
    pub fn within(mut self, time: Duration) -> Self {
        self.parts.declared.eventually.within = Some(time);
        self
    }

    /// Like [`within`](Self::within), but for each node of the cluster. If both are set, they add up.
    pub fn within_per_node(mut self, time: Duration) -> Self {
        self.parts.declared.eventually.within_per_node = Some(time);
        self
    }

    /// Requires all [eventual properties](Self::eventually) to stay true together for this long, so that a
    /// protocol that flaps fails. The period only has to begin within the time limit.
    pub fn stays_for(mut self, time: Duration) -> Self {
        self.parts.declared.eventually.stays_for = time;
        self
    }

    /// Lets up to this many nodes stay unreachable while [`eventually`](Self::eventually) waits, as a failure
    /// detector expects. They do not count as members. By default all nodes come back.
    pub fn may_stay_down(mut self, nodes: u8) -> Self {
        self.parts.declared.eventually.may_stay_down = nodes;
        self
    }

    #[track_caller]
    fn assert_new_property(&self, name: &str) {
        assert_word(name);
        let is_new = self.parts.declared.properties().all(|known| known != name);
        assert!(is_new, "two properties have the name `{name}`");
    }

    /// Lets the search return to a state by cloning the nodes, which is faster than a replay. A clone must
    /// share nothing that changes with its original, so no `Rc<RefCell<_>>`. This has no effect on a node
    /// with a [`Hidden`](crate::Hidden) field.
    pub fn snapshots(mut self) -> Self
    where
        S::Node: Clone,
    {
        self.parts.clone_node = Some(whole_clone);
        self
    }

    /// Keeps this bit set of nodes in each recovery.
    #[doc(hidden)]
    pub fn needing(mut self, nodes: u32) -> Self {
        self.parts.declared.eventually.needed = nodes;
        self
    }

    /// Changes each system that the target makes.
    pub(super) fn with_system(
        mut self,
        change: impl Fn(&mut S, &Setup) -> Result<(), SetupError> + Send + Sync + 'static,
    ) -> Self {
        let make = self.parts.make;
        self.parts.make = Box::new(move |setup| {
            let mut system = make(setup)?;
            change(&mut system, setup)?;
            Ok(system)
        });
        self
    }

    /// Changes the target once it is built.
    #[doc(hidden)]
    pub fn with_target(mut self, change: impl FnOnce(Target) -> Target + Send + Sync + 'static) -> Self {
        self.parts.changes.push(Box::new(change));
        self
    }

    /// Builds the target. The methods of [`Target`] then set the [contract](Target::contract), settings and
    /// more.
    ///
    /// # Panics
    /// If it has [`eventually`](Self::eventually), and its checker has a liveness property too.
    #[track_caller]
    pub fn target(self) -> Target {
        let Parts { name, make, declared, built_in, clone_node, changes } = self.parts;
        let checker = self.checker;
        assert!(
            declared.eventually.properties.is_empty() || checker.recovers().is_none(),
            "target {name} has both `eventually` and a checker that `recovers`; a liveness phase checks one"
        );
        let properties: Vec<_> = declared.properties().map(|name| (name, "")).collect();
        let lenses: Vec<_> = declared.abstractions.iter().map(|it| it.name).collect();
        let eventual = declared.eventually.properties.iter().map(|(name, _)| *name).collect();
        let with_facet = |facet| declared.abstractions.iter().filter(move |it| it.facet == facet);
        let guiding = with_facet(STATE).take(1).chain(with_facet(Key::QUANTITY)).map(|it| it.name).collect();
        let make = move |setup: &Setup| {
            let system = make(setup)?;
            let built_in =
                built_in.as_ref().map(|it| it(&system, !declared.eventually.properties.is_empty()));
            Ok((system, Checks::new(declared.clone(), built_in, checker.clone(), setup)))
        };
        let mut target = target_with(name, make, clone_node).properties(&properties).lenses(&lenses);
        target.default_lenses = guiding;
        target.eventual_properties = eventual;
        target.must_talk = true;
        target.has_no_checker = properties.is_empty() && TypeId::of::<C>() == TypeId::of::<()>();
        changes.into_iter().fold(target, |target, change| change(target))
    }
}

/// The facet of abstract states.
const STATE: u8 = 0;

/// Guidance, and a model. Each abstract state and each quantity is a lens, which `--lens` selects by its
/// name. By default the first abstract state and all quantities guide. A name must be one word, and new.
impl<S: System, C: Checker<S> + Clone + Send + Sync> TargetBuilder<S, C> {
    /// Adds an abstract state of one node. The search returns to schedules that reach rare values, so leave
    /// out identities, and cap counters: `|node| (node.role, node.queue.len().min(3))`.
    #[track_caller]
    pub fn cover<T: Hash>(self, name: &str, state: impl Fn(&S::View) -> T + Send + Sync + 'static) -> Self {
        self.lens(name, STATE, move |node, members, out| out.state(&state(&members[node])))
    }

    /// Adds an abstract state of any two nodes, in both orders.
    #[track_caller]
    pub fn cover_pairs<T: Hash>(
        self,
        name: &str,
        state: impl Fn(&S::View, &S::View) -> T + Send + Sync + 'static,
    ) -> Self {
        self.lens(name, STATE, move |node, members, out| out.pairs(node, members, &state))
    }

    /// Adds an abstract state of the whole cluster.
    #[track_caller]
    pub fn cover_cluster<T: Hash>(
        self,
        name: &str,
        state: impl Fn(&LiveNodes<'_, S::View>) -> T + Send + Sync + 'static,
    ) -> Self {
        self.lens(name, STATE, move |_, members, out| out.state(&state(members)))
    }

    /// Declares a [scenario](Target::scenario), which a campaign runs if it has that name as its goal.
    #[track_caller]
    pub fn scenario(self, name: &str, stages: &[impl AsRef<str>]) -> Self {
        assert_word(name);
        let name = name.to_owned();
        let stages: Vec<String> = stages.iter().map(|stage| stage.as_ref().to_owned()).collect();
        self.with_target(move |target| target.scenario(&name, &stages))
    }

    /// Adds an integer for the search to push up, such as hops, lag or the length of a queue. `quantity` gets
    /// the node that has just run, and the cluster.
    #[track_caller]
    pub fn maximize<T: TryInto<i64>>(
        self,
        name: &str,
        quantity: impl Fn(&S::View, &LiveNodes<'_, S::View>) -> T + Send + Sync + 'static,
    ) -> Self {
        self.lens(name, Key::QUANTITY, move |node, members, out| {
            out.quantity(quantity(&members[node], members).try_into().unwrap_or(i64::MAX));
        })
    }

    /// Like [`maximize`](Self::maximize), for an integer to push down, such as the copies of a value.
    #[track_caller]
    pub fn minimize<T: TryInto<i64>>(
        self,
        name: &str,
        quantity: impl Fn(&S::View, &LiveNodes<'_, S::View>) -> T + Send + Sync + 'static,
    ) -> Self {
        self.maximize(name, move |node, all| {
            quantity(node, all).try_into().map_or(i64::MIN, i64::saturating_neg)
        })
    }

    #[track_caller]
    fn lens(
        mut self,
        name: &str,
        facet: u8,
        points: impl Fn(NodeId, &LiveNodes<'_, S::View>, &mut Output<'_>) + Send + Sync + 'static,
    ) -> Self {
        assert_word(name);
        let name = kept(&format!("{name}@impl"));
        let abstractions = &mut self.parts.declared.abstractions;
        assert!(abstractions.iter().all(|known| known.name != name), "two lenses have the name `{name}`");
        abstractions.push(Abstraction { name, facet, points: Arc::new(points) });
        self
    }

    /// Checks each step against a model. `map` gets the step of a node, and a function to call with each
    /// action of the model that the step stands for. A refused action and a broken invariant are failures.
    ///
    /// `model` is a value, or a function of the setup. For more control, pass a [`Mapping`](crate::Mapping)
    /// to [`Target::model`].
    ///
    /// If a node crashes in the middle of a step that has already written or sent something, the model skips
    /// the rest of the execution. Only a mapping with [`project`](crate::Mapping::project) continues there.
    pub fn model<M: Model, Form>(
        self,
        model: impl MakeModel<M, Form>,
        map: impl Fn(&Transition<'_, S>, &mut dyn FnMut(M::Action)) + Send + Sync + 'static,
    ) -> Self {
        let map = Arc::new(map);
        self.with_target(move |target| {
            target.model_with(model, move || ClosureMapping::<S, M>::new(map.clone()))
        })
    }
}
