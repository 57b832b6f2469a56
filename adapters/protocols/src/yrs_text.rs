//! Replicas of a yrs document with two texts. They broadcast each edit, and pull what they have missed.

use misrule::{Actor, Below, Context, Hidden, Setting, Target, Updates, always, cluster, names};
use yrs::updates::{decoder::Decode, encoder::Encode};
use yrs::{Doc, GetString, ReadTxn, StateVector, Text, Transact, Update};

const TEXTS: [&str; 2] = ["title", "body"];

names! {
    enum Message { Edit(Updates, Vec<u8>), Pull(u32, Vec<u8>), Diff(u32, Updates, Vec<u8>) }
    enum Timer { Sync }
}

#[derive(serde::Deserialize)]
enum Request {
    Splice { text: Below<2>, at: u32, delete: u32, insert: String },
}

#[derive(Clone, Debug, Default)]
struct Replica {
    doc: Hidden<Doc>,
    seen: Updates,
    texts: [String; 2],
}

impl Actor for Replica {
    type Message = Message;
    type Timer = Timer;

    fn start(cx: &mut Context<Message>) -> Self {
        let mut node = Self { doc: Hidden::new(Doc::with_client_id(cx.unique().into())), ..Self::default() };
        if let Some((saved, bytes)) = cx.stored::<(Self, Vec<u8>)>().pop() {
            node.apply(&saved.seen, &bytes);
            let may_postpone = saved.seen.missing() > 0 && !cx.settings().is_on("exact");
            always!("loads-what-it-saved", may_postpone || node.texts == saved.texts);
        }
        cx.set(Timer::Sync);
        node
    }

    fn timeout(&mut self, _: Timer, cx: &mut Context<Message>) {
        let since = self.doc.transact().state_vector().encode_v1();
        cx.send((cx.me() + 1) % cx.nodes(), Message::Pull(cx.incarnation(), since));
        cx.set(Timer::Sync);
    }

    fn receive(&mut self, from: u8, message: Message, cx: &mut Context<Message>) {
        match message {
            // This difference is relative to a state that a crash has lost.
            Message::Diff(asker, ..) if asker != cx.incarnation() => {}
            Message::Edit(updates, bytes) | Message::Diff(_, updates, bytes) => self.apply(&updates, &bytes),
            Message::Pull(asker, since) => {
                let since = StateVector::decode_v1(&since).expect("a state vector decodes");
                let diff = self.doc.transact().encode_state_as_update_v1(&since);
                cx.send(from, Message::Diff(asker, self.seen.clone(), diff));
            }
        }
    }
}

impl Replica {
    fn apply(&mut self, updates: &Updates, bytes: &[u8]) {
        let update = Update::decode_v1(bytes).expect("an update decodes");
        self.doc.transact_mut().apply_update(update).expect("an update applies");
        self.seen.merge(updates);
        self.texts = TEXTS.map(|name| self.doc.get_or_insert_text(name).get_string(&self.doc.transact()));
    }

    fn edit(&mut self, Request::Splice { text, at, delete, insert }: Request, cx: &mut Context<Message>) {
        let shared = self.doc.get_or_insert_text(TEXTS[text.0 as usize]);
        let mut txn = self.doc.transact_mut();
        let length = shared.len(&txn);
        let at = at.min(length);
        shared.remove_range(&mut txn, at, delete.min(length - at));
        shared.insert(&mut txn, at, &insert);
        self.texts[text.0 as usize] = shared.get_string(&txn);
        let edit = Message::Edit(self.seen.add(cx), txn.encode_update_v1());
        drop(txn);
        cx.store((self.clone(), self.doc.transact().encode_state_as_update_v1(&StateVector::default())));
        cx.broadcast(edit);
    }
}

pub fn target() -> Target {
    cluster::<Replica>("yrs", 3)
        .sizes(2..=64)
        .on_request(Replica::edit)
        .converges("same-edits-same-text", |node| node.seen.complete(), |node| node.texts.clone())
        .eventually("all-agree", |nodes| nodes.agree(|node| &node.texts))
        .cover("gaps", |node| (node.seen.missing().min(4), node.texts.each_ref().map(|it| it.len().min(4))))
        .cover_pairs("lag", |a, b| {
            (a.seen.ahead_of(&b.seen).min(4), a.seen.missing().min(4), a.texts == b.texts)
        })
        .cover_cluster("waiting", |nodes| nodes.iter().filter(|node| node.seen.missing() > 0).count())
        .target()
        .setting(Setting::switch("exact", false, "text behind a gap must load too; yrs does not promise it"))
        .version("0.28.2")
        .contract("reorder+loss+dup")
        .steps_max(500)
}
