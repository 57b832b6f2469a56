//! Replicas of an observed-remove set and of a map of such sets, from `crdts`. They broadcast each
//! operation, and now and then their whole state.

use crdts::{CmRDT, CvRDT, Map, Orswot, map, orswot};
use misrule::{Actor, Below, Context, Hidden, Setting, Target, Updates, always, cluster, names};
use std::collections::{BTreeMap, BTreeSet};

type Set = Orswot<u32, u8>;

/// Something that a reader can see.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Item {
    InSet(u32),
    Key(u32),
    InMap(u32, u32),
}

#[derive(Clone, Debug)]
enum Op {
    Set(orswot::Op<u32, u8>),
    Map(map::Op<u32, Set, u8>),
}

/// The specification: for each item, the updates that added it, and those that its removers had seen.
type Spec = BTreeMap<Item, (Updates, Updates)>;

#[derive(Clone, Debug, Default)]
struct State {
    set: Set,
    map: Map<u32, Set, u8>,
    spec: Spec,
    own: Updates,
}

names! {
    // `Op` carries all updates of its author, up to this one.
    enum Message { Op(Updates, Op, Spec), State(Updates, State) }
    enum Timer { Sync }
}

/// Without a key, a request goes to the plain set.
#[derive(serde::Deserialize)]
enum Request {
    Add { key: Option<Below<2>>, members: Vec<Below<3>> },
    Remove { key: Option<Below<2>>, member: Below<3> },
    RemoveKey { key: Below<2> },
}

#[derive(Clone, Debug)]
struct Replica {
    state: Hidden<State>,
    seen: Updates,
    items: BTreeSet<Item>,
}

impl Actor for Replica {
    type Message = Message;
    type Timer = Timer;

    fn start(cx: &mut Context<Message>) -> Self {
        let (seen, state) = cx.stored::<(Updates, State)>().pop().unwrap_or_default();
        cx.set(Timer::Sync);
        Self { state: Hidden::new(state), seen, items: BTreeSet::new() }
    }

    fn timeout(&mut self, _: Timer, cx: &mut Context<Message>) {
        cx.broadcast(Message::State(self.seen.clone(), State::clone(&self.state)));
        cx.set(Timer::Sync);
    }

    fn receive(&mut self, _: u8, message: Message, cx: &mut Context<Message>) {
        let State { set, map, spec, .. } = &mut *self.state;
        let trusts = !cx.settings().is_on("validate");
        let (updates, effects) = match message {
            // `CmRDT` requires each author's order, but no causal order. A state fills the gap later.
            Message::Op(updates, ..) if updates.ahead_of(&self.seen) > 1 => return,
            Message::Op(updates, Op::Set(op), effects) => {
                always!("set-accepts-op", trusts || set.validate_op(&op).is_ok());
                set.apply(op);
                (updates, effects)
            }
            Message::Op(updates, Op::Map(op), effects) => {
                always!("map-accepts-op", trusts || map.validate_op(&op).is_ok());
                map.apply(op);
                (updates, effects)
            }
            Message::State(updates, other) => {
                always!("set-accepts-state", trusts || set.validate_merge(&other.set).is_ok());
                set.merge(other.set);
                map.merge(other.map);
                (updates, other.spec)
            }
        };
        self.seen.merge(&updates);
        for (item, (added, removed)) in effects {
            let known = spec.entry(item).or_default();
            known.0.merge(&added);
            known.1.merge(&removed);
        }
    }

    fn after_step(&mut self, _: &mut Context<Message>) {
        self.items = self.state.set.iter().map(|member| Item::InSet(*member.val)).collect();
        for (&key, set) in self.state.map.iter().map(|entry| entry.val) {
            self.items.insert(Item::Key(key));
            self.items.extend(set.iter().map(|member| Item::InMap(key, *member.val)));
        }
        // A removal does not repeat earlier ones, so the specification is exact only without causal gaps.
        let live = self.state.spec.iter().filter(|(_, (added, removed))| added.ahead_of(removed) > 0);
        always!("observed-remove", self.seen.missing() > 0 || live.map(|(item, _)| item).eq(&self.items));
    }
}

impl Replica {
    fn edit(&mut self, request: Request, cx: &mut Context<Message>) {
        let State { set, map, own, .. } = &mut *self.state;
        let update = self.seen.add(cx);
        own.merge(&update);
        let add = |item| (item, (update.clone(), Updates::default()));
        let remove = |item| (item, (Updates::default(), self.seen.clone()));
        let rm = |set: &Set, member| set.rm(member, set.contains(&member).derive_rm_ctx());
        let in_map = map.read_ctx().derive_add_ctx(cx.me());
        let (op, effects) = match request {
            Request::Add { key: None, members } => {
                let op = set.add_all(members.iter().map(|it| it.0), set.read_ctx().derive_add_ctx(cx.me()));
                (Op::Set(op), members.iter().map(|it| add(Item::InSet(it.0))).collect())
            }
            Request::Add { key: Some(Below(key)), members } => {
                let op = map.update(key, in_map, |set, ctx| set.add_all(members.iter().map(|it| it.0), ctx));
                let items = members.iter().map(|it| Item::InMap(key, it.0));
                (Op::Map(op), items.chain([Item::Key(key)]).map(add).collect())
            }
            Request::Remove { key: None, member } => {
                (Op::Set(rm(set, member.0)), [remove(Item::InSet(member.0))].into())
            }
            Request::Remove { key: Some(Below(key)), member } => {
                let op = map.update(key, in_map, |set, _| rm(set, member.0));
                (Op::Map(op), [add(Item::Key(key)), remove(Item::InMap(key, member.0))].into())
            }
            Request::RemoveKey { key: Below(key) } => {
                let items = (0..3).map(|member| Item::InMap(key, member)).chain([Item::Key(key)]);
                (Op::Map(map.rm(key, map.get(&key).derive_rm_ctx())), items.map(remove).collect())
            }
        };
        let message = Message::Op(own.clone(), op, effects);
        self.receive(cx.me(), message.clone(), cx);
        // An actor must never use a dot twice, even after a crash.
        cx.store((self.seen.clone(), State::clone(&self.state)));
        cx.broadcast(message);
    }
}

pub fn target() -> Target {
    cluster::<Replica>("crdts", 3)
        .sizes(2..=16)
        .on_request(Replica::edit)
        .converges("same-updates-same-items", |node| Some(node.seen.clone()), |node| node.items.clone())
        .eventually("all-agree", |nodes| nodes.agree(|node| &node.items))
        .cover("gaps", |node| (node.seen.missing().min(4), node.items.len()))
        .cover_pairs("lag", |a, b| {
            (a.seen.ahead_of(&b.seen).min(4), a.items.difference(&b.items).count().min(4))
        })
        .cover_cluster("waiting", |nodes| nodes.iter().filter(|node| node.seen.missing() > 0).count())
        .target()
        .setting(Setting::switch("validate", false, "the crate's validators must accept all valid inputs"))
        .version("7.3.2")
        .contract("reorder+loss+dup")
        .steps_max(200)
}
