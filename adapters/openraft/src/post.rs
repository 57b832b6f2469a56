//! Requests and their answers: a request goes out as a message, and its future waits for the message that answers it.

use crate::image::{SharedImage, lock};
use crate::message::{Body, Wire};
use crate::ticket::{Asked, Ticket};
use crate::types::{LogId, node};
use misrule_executor::{OneshotReceiver, OneshotSender, oneshot};
use misrule_models::NodeId;
use std::sync::{Arc, Mutex};

/// What a node sends, and who waits for answers.
pub(crate) struct Post {
    /// Its journal is told what is sent.
    image: SharedImage,
    last: u64,
    outbox: Vec<(NodeId, Wire)>,
    waiting: Vec<(Ticket, OneshotSender<Body>)>,
}

/// A node's post, shared by its clients and the tasks that answer.
#[derive(Clone)]
pub(crate) struct SharedPost(Arc<Mutex<Post>>);

impl Post {
    fn send(&mut self, to: NodeId, wire: Wire) {
        let mut image = lock(&self.image);
        let before = image.deeds.len();
        image.sends.push(before);
        self.outbox.push((to, wire));
    }
}

impl SharedPost {
    /// The post of the node that keeps this.
    pub(crate) fn new(image: SharedImage) -> Self {
        Self(Arc::new(Mutex::new(Post { image, last: 0, outbox: Vec::new(), waiting: Vec::new() })))
    }

    /// Sends a request of a client that was made with these members.
    pub(crate) fn ask(&self, to: u64, members: Option<LogId>, body: Body) -> OneshotReceiver<Body> {
        let (sender, receiver) = oneshot();
        let mut post = lock(&self.0);
        post.last += 1;
        let ticket = Ticket(Arc::new(post.last));
        post.waiting.push((ticket.clone(), sender));
        let asked = Asked { members, ..body.asks() };
        post.send(node(to).unwrap_or(NodeId::MAX), Wire { ticket, asked, body });
        receiver
    }

    /// Sends the answer to a request.
    pub(crate) fn answer(&self, to: NodeId, answer: Wire) {
        lock(&self.0).send(to, answer);
    }

    /// Hands an answer to who waits for it; nobody does after a timeout, a restart, or a first answer. Returns whether
    /// somebody did.
    pub(crate) fn take_in(&self, answer: Wire) -> bool {
        let sender = {
            let mut post = lock(&self.0);
            let asked = post.waiting.iter().position(|(ticket, _)| *ticket == answer.ticket);
            asked.map(|at| post.waiting.remove(at))
        };
        // A request whose timeout has passed is gone.
        sender.is_some_and(|(_, sender)| sender.send(answer.body).is_ok())
    }

    /// Calls `send` with all that is to be sent, in order.
    pub(crate) fn send_all(&self, mut send: impl FnMut(NodeId, Wire)) {
        let mut post = lock(&self.0);
        for (to, wire) in post.outbox.drain(..) {
            send(to, wire);
        }
        post.waiting.retain(|(_, sender)| !sender.is_closed());
    }
}
