//! yrs 0.28.2: a difference omits text that its sender shows and its receiver lacks.

use std::process::ExitCode;
use yrs::{Doc, GetString, ReadTxn, Text, Transact, Update, updates::decoder::Decode};

/// Appends a word to a text, and returns the update.
fn append(doc: &Doc, name: &str, word: &str) -> Vec<u8> {
    let text = doc.get_or_insert_text(name);
    let mut txn = doc.transact_mut();
    text.push(&mut txn, word);
    txn.encode_update_v1()
}

fn apply(doc: &Doc, update: &[u8]) {
    doc.transact_mut().apply_update(Update::decode_v1(update).unwrap()).unwrap();
}

fn body(doc: &Doc) -> String {
    doc.get_or_insert_text("body").get_string(&doc.transact())
}

fn main() -> ExitCode {
    let [author, sender, receiver] = [1, 2, 3].map(Doc::with_client_id);
    apply(&receiver, &append(&author, "title", "a"));
    // The sender lacks the title, so its state vector ends before the body.
    apply(&sender, &append(&author, "body", "b"));

    let since = receiver.transact().state_vector();
    apply(&receiver, &sender.transact().encode_state_as_update_v1(&since));
    println!("the sender shows {:?}, and the receiver {:?}", body(&sender), body(&receiver));
    if body(&sender) == "b" && body(&receiver).is_empty() { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}
