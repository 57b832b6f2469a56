//! foca's SWIM membership over UDP. Nodes join through n1, and take a new identity when declared down.

use foca::{AccumulatingRuntime, Codec, Config, Foca, Identity, Member, Message, NoCustomBroadcast};
use foca::{OwnedNotification as Note, PeriodicParams, PostcardCodec, State};
use misrule::{Actor, Context, Hidden, Target, always, cluster, names};
use rand::{SeedableRng, rngs::StdRng};
use std::collections::{BTreeMap, BTreeSet};
use std::{num::NonZero, time::Duration};

/// The node, its starts, and its renewals since the last start. So a later identity is always greater.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, serde::Serialize, serde::Deserialize)]
struct Id(u8, u32, u32);

impl Identity for Id {
    type Addr = u8;

    fn addr(&self) -> u8 {
        self.0
    }

    fn renew(&self) -> Option<Self> {
        Some(Id(self.0, self.1, self.2 + 1))
    }

    fn win_addr_conflict(&self, other: &Self) -> bool {
        self > other
    }
}

names! {
    struct Wire((Message<Id>, Vec<u8>)) {
        Ping, Ack, PingReq, IndirectPing, IndirectAck, ForwardedAck, Announce, Feed, TurnUndead, _ => Gossip
    }
    struct Timer(Option<foca::Timer<Id>>) {
        ProbeRandomMember, SendIndirectProbe, ChangeSuspectToDown,
        PeriodicAnnounce, PeriodicAnnounceDown, PeriodicGossip, _ => Contact
    }
}

#[derive(Clone, Debug)]
struct Node {
    foca: Hidden<Foca<Id, PostcardCodec, StdRng, NoCustomBroadcast>>,
    out: Hidden<AccumulatingRuntime<Id>>,
    id: Id,
    /// The active peers, going by the notifications alone.
    up: BTreeSet<Id>,
    known: BTreeMap<u8, Member<Id>>,
}

impl Actor for Node {
    type Message = Wire;
    type Timer = ();

    fn start(cx: &mut Context<Wire>) -> Self {
        // All extensions of `Config::new_lan`, with periods that short schedules reach.
        let every = |s| {
            Some(PeriodicParams { frequency: Duration::from_secs(s), num_members: NonZero::<usize>::MIN })
        };
        let config = Config {
            periodic_gossip: every(1),
            periodic_announce: every(5),
            periodic_announce_to_down_members: every(7),
            remove_down_after: None,
            ..Config::new_lan(u32::from(cx.nodes()).try_into().unwrap())
        };
        let id = Id(cx.me(), cx.incarnation(), 0);
        let foca = Hidden::new(Foca::new(id, config, StdRng::seed_from_u64(cx.random_seed()), PostcardCodec));
        let mut node = Self { foca, out: Hidden::default(), id, up: [].into(), known: [].into() };
        node.contact(cx);
        node
    }

    fn receive(&mut self, _: u8, Wire((_, bytes)): Wire, _: &mut Context<Wire>) {
        self.foca.handle_data(&bytes, &mut *self.out).expect("foca accepts its own packets");
    }

    fn after_step(&mut self, cx: &mut Context<Wire>) {
        while let Some(note) = self.out.to_notify() {
            match note {
                Note::MemberUp(id) => always!("up-only-once", self.up.insert(id)),
                Note::MemberDown(id) => always!("down-only-after-up", self.up.remove(&id)),
                Note::Rename(old, new) if self.up.remove(&old) => _ = self.up.insert(new),
                Note::Rejoin(id) => self.id = id,
                _ => {}
            }
        }
        always!("notified-of-all", self.up == self.foca.iter_members().map(|m| *m.id()).collect());
        always!("not-its-own-peer", self.up.iter().all(|id| id.0 != cx.me()));
        // SWIM's order of precedence, below that of identities.
        let rank = |m: &Member<Id>| (*m.id(), m.state() == State::Down, m.incarnation(), m.state() as u8);
        for new in self.foca.iter_membership_state() {
            let old = self.known.insert(new.id().0, new.clone());
            always!("newer-state-wins", old.is_none_or(|old| rank(&old) <= rank(new)));
        }
        while let Some((to, bytes)) = self.out.to_send() {
            let message = PostcardCodec.decode_header(&bytes[..]).unwrap().message;
            always!("told-down-only-if-down", message != Message::TurnUndead || !self.up.contains(&to));
            cx.send(to.0, Wire((message, bytes.into())));
        }
        while let Some((delay, timer)) = self.out.to_schedule() {
            cx.after(delay, Timer(Some(timer)));
        }
    }
}

impl Node {
    /// foca leaves it to its user to repeat a lost announcement, and to find a seed that has restarted.
    fn contact(&mut self, cx: &mut Context<Wire>) {
        if cx.me() != 0 {
            self.foca.announce(Id(0, 0, 0), &mut *self.out).unwrap();
            cx.after(Duration::from_secs(10), Timer(None));
        }
    }

    /// The state that this node has for the peer, and whether that is about its current identity.
    fn opinion(&self, peer: &Self) -> Option<(u8, bool)> {
        self.known.get(&peer.id.0).map(|m| (m.state() as u8, *m.id() == peer.id))
    }
}

pub fn target() -> Target {
    cluster::<Node>("foca", 3)
        .sizes(2..=16)
        .members(1, |node, _| node.foca.leave_cluster(&mut *node.out).unwrap())
        .on_timer(|node, Timer(timer), cx| match timer {
            Some(timer) => node.foca.handle_timer(timer, &mut *node.out).expect("timers fire in order"),
            None => node.contact(cx),
        })
        .eventually("members-listed", |nodes| nodes.all_pairs(|a, b| a.up.contains(&b.id)))
        .eventually("others-dropped", |nodes| {
            nodes.iter().flat_map(|a| &a.up).all(|id| nodes.ids().contains(id.0))
        })
        // Enough for several rounds of probes in the largest cluster.
        .within(Duration::from_secs(120))
        .cover_pairs("opinions", |a, b| (a.opinion(b), b.opinion(a)))
        .cover("counts", |node| (node.up.len(), node.known.len()))
        .cover_cluster("matrix", |nodes| {
            nodes.iter().flat_map(|a| nodes.iter().map(|b| a.opinion(b))).collect::<Vec<_>>()
        })
        .target()
        .contract("reorder+loss+dup")
        .version("2.0.0")
}
