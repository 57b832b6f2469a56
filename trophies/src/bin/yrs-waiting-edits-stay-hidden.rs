//! yrs 0.28.2: two replicas have got all four updates, and show different texts.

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
    let [one, two, ordered, late] = [1, 2, 3, 4].map(Doc::with_client_id);
    let a = append(&one, "body", "a");
    apply(&two, &a);
    let b = append(&two, "body", "b");
    apply(&one, &b);
    let c = append(&one, "body", "c");
    let title = append(&two, "title", "x");

    for update in [&a, &b, &c, &title] {
        apply(&ordered, update);
    }
    // The title makes yrs try `b` and `c` again, and forget that they wait for the first author.
    for update in [&b, &c, &title, &a] {
        apply(&late, update);
    }
    println!("in order: {:?}; with the first update last: {:?}", body(&ordered), body(&late));
    if body(&ordered) != body(&late) { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}
