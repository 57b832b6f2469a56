use super::{campaign, failure, play};
use misrule::{Actor, Actors, Context, Peer, TargetBuilder, cluster, names};
use std::collections::BTreeMap;

names! { enum Message { Data(u32) } }

#[derive(serde::Deserialize)]
enum Request {
    Send(Peer),
    Close(Peer),
    Redial(Peer),
}

/// Numbers the messages of each connection, and so notices any that is lost without a notice.
#[derive(Clone, Debug)]
struct Counting {
    me: u8,
    /// For each connected peer, the messages sent and received.
    counts: BTreeMap<u8, [u32; 2]>,
}

impl Actor for Counting {
    type Message = Message;
    type Timer = ();

    fn start(cx: &mut Context<Message>) -> Self {
        let mut node = Self { me: cx.me(), counts: BTreeMap::new() };
        node.request(&Request::Send(Peer((cx.me() + 1) % cx.nodes())), cx);
        node
    }

    fn receive(&mut self, from: u8, Message::Data(number): Message, _: &mut Context<Message>) {
        let [_, received] = self.counts.entry(from).or_default();
        *received += 1;
        misrule::always!("in-sequence", number == *received);
    }
}

impl Counting {
    fn request(&mut self, request: &Request, cx: &mut Context<Message>) {
        if let Request::Close(Peer(peer)) | Request::Redial(Peer(peer)) = *request {
            self.counts.remove(&peer);
            cx.disconnect(peer);
        }
        if let Request::Send(Peer(peer)) | Request::Redial(Peer(peer)) = *request {
            let [sent, _] = self.counts.entry(peer).or_default();
            *sent += 1;
            cx.send(peer, Message::Data(*sent));
        }
    }
}

fn counting() -> TargetBuilder<Actors<Counting>> {
    cluster::<Counting>("counting", 3)
        .on_request(|node, request, cx| node.request(&request, cx))
        .on_disconnect(|node, peer, cx| {
            assert!(node.counts.contains_key(&peer), "a notice without a connection");
            node.request(&Request::Close(Peer(peer)), cx);
        })
        .eventually("both-ends-agree", |nodes| {
            nodes.all_pairs(|a, b| a.counts.get(&b.me).map(|it| it[0]) == b.counts.get(&a.me).map(|it| it[1]))
        })
        .eventually("only-members", |nodes| {
            nodes.iter().flat_map(|node| node.counts.keys()).all(|peer| nodes.ids().contains(*peer))
        })
}

#[test]
#[ignore = "slow"]
fn no_message_is_lost_without_a_notice_under_any_fault() {
    for strategy in ["random", "frontier"] {
        let target = counting().members(2, |_, _| {}).may_stay_down(1).snapshots().target();
        campaign(target).strategy(strategy).steps(20_000).run().assert_ok();
    }
}

#[test]
fn a_transport_that_reconnects_in_silence_loses_messages() {
    assert_eq!(failure(campaign(counting().on_reconnect(|_, _, _| {}).target())).property, "in-sequence");
}

#[test]
fn a_cut_is_noticed_at_both_ends_before_it_heals() {
    let script =
        "deliver 1->2 Data 1; cut 2->1; local 1 disconnected; request 2 Send n1; local 2 disconnected";
    let trace = play(&counting().target(), script);
    for line in ["disconnected from n2", "Data(1) (lost: link is closed)", "disconnected from n1"] {
        assert!(trace.contains(line), "{trace}");
    }
}

#[test]
fn a_close_is_noticed_after_the_last_message() {
    let target = counting().target();
    let closed = "deliver 1->2 Data 1; request 1 Send n2; request 1 Close n2";
    assert!(play(&target, &format!("{closed}; local 2 disconnected")).starts_with("Skipped"));
    assert!(
        play(&target, &format!("{closed}; deliver 1->2 Data 2; local 2 disconnected")).contains("from n1")
    );
}

#[test]
fn links_that_are_no_connections_are_refused() {
    let target = counting().target();
    let error = target.open(&target.setup(&[], "reorder", &[]).unwrap()).err().unwrap();
    assert!(error.0.contains("needs `tcp`"), "{error}");
}
