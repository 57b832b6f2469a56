//! yrs 0.28.2: an update fills a gap, and the edits that wait for it stay hidden.

use std::process::ExitCode;
use yrs::{Doc, GetString, Text, Transact, Update, updates::decoder::Decode};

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
    let [author, reader] = [1, 2].map(Doc::with_client_id);
    let [a, b, c] = ["a", "b", "c"].map(|word| append(&author, "body", word));
    // The title leaves a gap for the body, so the author's clock no longer moves at the reader.
    apply(&reader, &append(&author, "title", "x"));
    apply(&reader, &b);
    // A peer that lacks `b` would send the same. Since `c` must wait, yrs overlooks that `a` has arrived.
    apply(&reader, &yrs::merge_updates_v1([a, c]).unwrap());
    println!("the author shows {:?}, and the reader {:?}", body(&author), body(&reader));
    if body(&author) != body(&reader) { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}
