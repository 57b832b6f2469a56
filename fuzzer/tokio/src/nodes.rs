//! A service as a [`System`], with the user's own view of each node.

use crate::system::{Cluster, Server};
use crate::view::View;
use misrule_kernel::net::Packet;
use misrule_models::Fields;
use misrule_world::observe::Datum;
use misrule_world::{BootError, Context, Hosts, Input, System, Vocabulary, tagged_datum, visit_debug};
use std::any::TypeId;
use std::fmt::{Debug, Display};
use std::marker::PhantomData;
use std::ops::Deref;
use std::rc::Rc;

/// The [`System`] that [`Service::view`](crate::Service::view) makes.
pub struct ServiceNodes<V> {
    pub(crate) cluster: Cluster,
    pub(crate) view: PhantomData<V>,
}

/// A node after its last step. It dereferences to what [`Service::view`](crate::Service::view) has returned.
#[derive(Debug, Default)]
pub struct NodeView<V> {
    pub(crate) status: View,
    own: Rc<V>,
}

impl<V> Clone for NodeView<V> {
    fn clone(&self) -> Self {
        Self { status: self.status.clone(), own: Rc::clone(&self.own) }
    }
}

impl<V> Deref for NodeView<V> {
    type Target = V;

    fn deref(&self) -> &V {
        &self.own
    }
}

/// Whether the service has no view of its own.
fn is_unit<V: 'static>() -> bool {
    TypeId::of::<V>() == TypeId::of::<()>()
}

impl<V: Debug + 'static> Fields for NodeView<V> {
    fn fields(&self, visit: &mut dyn FnMut(&str, &dyn Display)) {
        if !is_unit::<V>() {
            visit_debug(&*self.own, visit);
        }
        self.status.fields(visit);
    }
}

impl<V: Debug + Default + 'static> System for ServiceNodes<V> {
    type Node = Server;
    type Message = Packet;
    type View = NodeView<V>;

    fn vocabulary(&self) -> &Vocabulary {
        &self.cluster.vocabulary
    }

    fn boot(&self, cx: &mut Context<Packet>) -> Result<Server, BootError> {
        self.cluster.boot(cx.restarts(), cx)
    }

    fn handle(&self, server: &mut Server, input: Input<Packet>, cx: &mut Context<Packet>) {
        self.cluster.handle(server, input, cx);
    }

    fn view(&self, server: &Server, out: &mut NodeView<V>) {
        if server.view != out.status {
            out.status.clone_from(&server.view);
        }
        if !is_unit::<V>() {
            out.own = server.seen.clone().and_then(|seen| seen.downcast().ok()).unwrap_or_default();
        }
    }

    fn view_datum(&self, view: &NodeView<V>) -> Datum {
        if is_unit::<V>() { Datum::fields(view) } else { tagged_datum(view) }
    }

    fn has_long_calls(&self) -> bool {
        true
    }

    fn hosts(&self) -> Hosts {
        self.cluster.hosts.clone()
    }

    fn kind(&self, packet: &Packet) -> u8 {
        packet.kind()
    }
}
