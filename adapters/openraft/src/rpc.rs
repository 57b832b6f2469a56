//! Requests and their answers: a request goes out as a message, and its future waits for the message that
//! answers it.

use crate::image::{SharedImage, lock};
use crate::message::{Body, Wire};
use crate::request::{RequestId, RequestInfo};
use crate::types::{LogId, node};
use misrule_executor::{OneshotReceiver, OneshotSender, oneshot};
use misrule_models::NodeId;
use std::sync::{Arc, Mutex};

/// A node's outgoing messages, and its requests that wait for a response.
pub(crate) struct Endpoint {
    /// The image, whose journal records each send.
    image: SharedImage,
    last: u64,
    outbox: Vec<(NodeId, Wire)>,
    waiting: Vec<(RequestId, OneshotSender<Body>)>,
}

/// A node's endpoint, shared by its network clients and the tasks that answer requests.
#[derive(Clone)]
pub(crate) struct SharedEndpoint(Arc<Mutex<Endpoint>>);

impl Endpoint {
    fn send(&mut self, to: NodeId, wire: Wire) {
        let mut image = lock(&self.image);
        let before = image.journal.len();
        image.sends.push(before);
        self.outbox.push((to, wire));
    }
}

impl SharedEndpoint {
    /// The endpoint of the node with this image.
    pub(crate) fn new(image: SharedImage) -> Self {
        Self(Arc::new(Mutex::new(Endpoint { image, last: 0, outbox: Vec::new(), waiting: Vec::new() })))
    }

    /// Sends a request. `members` is the membership entry for which the network client was made.
    pub(crate) fn ask(&self, to: u64, members: Option<LogId>, body: Body) -> OneshotReceiver<Body> {
        let (sender, receiver) = oneshot();
        let mut rpc = lock(&self.0);
        rpc.last += 1;
        let request_id = RequestId(Arc::new(rpc.last));
        rpc.waiting.push((request_id.clone(), sender));
        let asked = RequestInfo { members, ..body.request_info() };
        rpc.send(node(to).unwrap_or(NodeId::MAX), Wire { request_id, asked, body });
        receiver
    }

    /// Sends the answer to a request.
    pub(crate) fn answer(&self, to: NodeId, answer: Wire) {
        lock(&self.0).send(to, answer);
    }

    /// Hands a response to the task that waits for it. Returns false if no task does, as after a timeout, a
    /// restart or an earlier copy of the response.
    pub(crate) fn deliver_response(&self, answer: Wire) -> bool {
        let sender = {
            let mut rpc = lock(&self.0);
            let asked = rpc.waiting.iter().position(|(request_id, _)| *request_id == answer.request_id);
            asked.map(|at| rpc.waiting.remove(at))
        };
        // A request whose timeout has passed is gone.
        sender.is_some_and(|(_, sender)| sender.send(answer.body).is_ok())
    }

    /// Calls `send` with each outgoing message, in order.
    pub(crate) fn send_all(&self, mut send: impl FnMut(NodeId, Wire)) {
        let mut rpc = lock(&self.0);
        for (to, wire) in rpc.outbox.drain(..) {
            send(to, wire);
        }
        rpc.waiting.retain(|(_, sender)| !sender.is_closed());
    }
}
