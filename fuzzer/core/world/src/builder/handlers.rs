//! The inputs that a cluster can add to the messages and timers of its [`Actor`].

use super::actor::{Actor, Actors, Request, handler};
use super::enums::Kinds;
use super::requests::{operations_for, request_of};
use super::target_builder::TargetBuilder;
use crate::adapter::context::Context;
use crate::adapter::settings::Setting;
use crate::adapter::setup::SetupError;
use crate::checker::Checker;
use crate::schedule::vocabulary::{Argument, DrawName, Operation, TIMERS_MAX};
use crate::target::Control;
use misrule_models::NodeId;
use serde::de::DeserializeOwned;
use std::any::{Any, TypeId};
use std::ops::RangeInclusive;
use std::sync::Arc;

impl<A: Actor, C: Checker<Actors<A>> + Clone + Send + Sync> TargetBuilder<Actors<A>, C> {
    /// Sends requests to the nodes. `R` is an enum that derives `serde::Deserialize`, with a variant for each
    /// operation. misrule generates, mutates, shrinks and prints each field.
    ///
    /// Numbers are mostly small, and strings and lists are short. [`Below`](crate::Below) is a number in a
    /// range, and [`Peer`](crate::Peer) is another node.
    ///
    /// Integers stay below 256, floats are whole numbers, and strings and lists have at most four items. A
    /// value that the type rejects, such as 0 for a `NonZeroU8`, makes the request do nothing. Any running
    /// member may get a request, and nobody waits for an answer.
    ///
    /// # Panics
    /// If misrule cannot generate the type, because it is recursive, for example.
    #[track_caller]
    pub fn on_request<R: DeserializeOwned>(
        mut self,
        handle: impl Fn(&mut A, R, &mut Context<A::Message>) + Send + Sync + 'static,
    ) -> Self {
        let handle = Arc::new(handle);
        for operation in operations_for::<R>() {
            let handle = Arc::clone(&handle);
            let request = Request::Typed(handler(move |node, value, cx| {
                if let Some(request) = request_of(operation, *value) {
                    handle(node, request, cx);
                }
            }));
            self = self.with_operation(operation, request);
        }
        self
    }

    /// Sets how often a request is made, relative to the others. Each has the weight 1, but `join` has 3.
    pub fn weight(self, request: &'static str, weight: u16) -> Self {
        self.with_system(move |actors, _| {
            let known = actors.vocabulary.operations.iter_mut().find(|it| it.name == request);
            let known =
                known.ok_or_else(|| SetupError(format!("`weight` follows no request `{request}`")))?;
            known.weight = weight;
            Ok(())
        })
    }

    /// Gives each node a [clock](Context::now), and handles the timers that it sets with
    /// [`after`](Context::after). `T` comes from [`names!`](crate::names!), and may carry data.
    ///
    /// A node's timers fire in the order of their deadlines. Unless the contract has a clock, the clocks of
    /// two nodes may drift apart without bound, so any timeout may expire while a message is on its way. A
    /// tick of the contract is a millisecond.
    #[expect(clippy::missing_panics_doc, reason = "the handler gets only timers of its type")]
    pub fn on_timer<T: Kinds + Clone + 'static>(
        self,
        handle: impl Fn(&mut A, T, &mut Context<A::Message>) + Send + Sync + 'static,
    ) -> Self {
        let handle = handler::<A, dyn Any>(move |node, timer, cx| {
            handle(node, timer.downcast_ref::<T>().expect("`after` has checked the type").clone(), cx);
        });
        self.with_target(|target| target.controls(&[Control::Draws])).with_system(move |actors, _| {
            require(actors.on_timer.replace(handle.clone()).is_none(), "a cluster has one `on_timer`")?;
            let timers = &mut actors.vocabulary.timers;
            let are_new = T::NAMES.iter().all(|name| !timers.contains(name));
            require(are_new, "`on_timer` and `Actor::Timer` share a name; write `type Timer = ()`")?;
            timers.extend(T::NAMES);
            require(timers.len() <= TIMERS_MAX, "a node has at most 32 kinds of timers")?;
            actors.vocabulary.draws = vec![DrawName { name: "idle-percent", below: 100 }];
            actors.options.timer = Some(TypeId::of::<T>());
            Ok(())
        })
    }

    /// Puts messages on connections, and tells a node when its connection to a peer has ended.
    ///
    /// The first message to a peer opens a connection. A cut link or a crash breaks it, and loses the
    /// messages on it. Each end notices that later, in a step of its own, and loses what it sends until then.
    /// A node that sends to an unreachable peer gets the same notice. The contract must have `tcp`, which
    /// becomes the default.
    ///
    /// A node reads nothing more from a connection that it has [closed](Context::disconnect). If your
    /// transport closes only its sending half, send a last message instead, and let the peer disconnect when
    /// that arrives.
    pub fn on_disconnect(
        self,
        handle: impl Fn(&mut A, NodeId, &mut Context<A::Message>) + Send + Sync + 'static,
    ) -> Self {
        let handle = handler(move |node, peer, cx| handle(node, *peer, cx));
        self.with_target(|target| target.contract("tcp")).with_system(move |actors, setup| {
            if !setup.contract.connections {
                return Err(SetupError::of_contract("`on_disconnect` needs `tcp`"));
            }
            actors.on_disconnect = Some(handle.clone());
            actors.vocabulary.locals = vec!["disconnected"];
            actors.options.has_connections = true;
            Ok(())
        })
    }

    /// Handles a peer's new connection that arrives before the node has noticed the end of the old one. By
    /// default [`on_disconnect`](Self::on_disconnect) runs then. If your transport replaces the connection
    /// without telling the protocol, pass a closure that does nothing.
    pub fn on_reconnect(
        self,
        handle: impl Fn(&mut A, NodeId, &mut Context<A::Message>) + Send + Sync + 'static,
    ) -> Self {
        let handle = handler(move |node, peer, cx| handle(node, *peer, cx));
        self.with_system(move |actors, _| {
            actors.on_reconnect = Some(handle.clone());
            require(actors.options.has_connections, "call `on_disconnect` before `on_reconnect`")
        })
    }

    /// Lets nodes join and leave. The first `permanent` nodes are always members. The others begin outside,
    /// and get the requests `join` and `leave`.
    ///
    /// Joining [starts](Actor::start) a node anew, with its disk. `leave` may send last messages. After it,
    /// the node has no timers or connections, and ignores all messages.
    ///
    /// A node outside also starts once at the beginning, with incarnation 0, so that properties have a state
    /// to read. misrule discards what it sends and writes then.
    pub fn members(
        self,
        permanent: NodeId,
        leave: impl Fn(&mut A, &mut Context<A::Message>) + Send + Sync + 'static,
    ) -> Self {
        let leave = Request::Leave(handler(move |node, (), cx| leave(node, cx)));
        // Most nodes should be members most of the time.
        let join = Operation { weight: 3, ..Operation::new("join", Argument::None) };
        // The others need a member to contact.
        self.needing(u32::from(permanent > 0))
            .with_operation(join, Request::Join)
            .with_operation(Operation::new("leave", Argument::None), leave)
            .with_system(move |actors, _| {
                actors.options.guests = u64::MAX.unbounded_shl(permanent.into());
                Ok(())
            })
    }

    /// Adds the setting `nodes` with this range. Its default is the number that [`cluster`](crate::cluster)
    /// got.
    ///
    /// # Panics
    /// Unless the range has that number, and lies within 1 to 64.
    #[track_caller]
    pub fn sizes(self, sizes: RangeInclusive<NodeId>) -> Self {
        let default = self.nodes;
        let (min, max) = sizes.into_inner();
        assert!([1, min, default, max, 64].is_sorted(), "sizes lie within 1..=64, and include {default}");
        let setting =
            Setting::integer("nodes", min.into(), max.into(), default.into(), "the number of nodes");
        self.with_target(|target| target.setting(setting)).with_system(|actors, setup| {
            actors.vocabulary.nodes = setup.settings.integer("nodes") as NodeId;
            Ok(())
        })
    }

    fn with_operation(self, operation: Operation, request: Request<A>) -> Self {
        self.with_system(move |actors, _| {
            let operations = &mut actors.vocabulary.operations;
            let name = operation.name;
            let is_new = operations.iter().all(|known| known.name != name);
            require(is_new, &format!("two requests have the name `{name}`"))?;
            require(operations.len() < 64, "a cluster has at most 64 kinds of requests")?;
            operations.push(operation);
            actors.requests.push(request.clone());
            Ok(())
        })
    }
}

fn require(holds: bool, rule: &str) -> Result<(), SetupError> {
    if holds { Ok(()) } else { Err(SetupError(rule.to_owned())) }
}
