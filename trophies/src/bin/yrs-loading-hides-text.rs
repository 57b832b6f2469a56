//! yrs 0.28.2: saving and loading hides text behind a gap, until the missing update arrives.

use std::process::ExitCode;
use yrs::{Doc, GetString, ReadTxn, StateVector, Text, Transact, Update, updates::decoder::Decode};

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
    let [author, saved, loaded] = [1, 2, 3].map(Doc::with_client_id);
    let late = append(&author, "title", "a");
    // The first of these waits for the late update. The second needs neither, and shows at once.
    apply(&saved, &append(&author, "title", "b"));
    apply(&saved, &append(&author, "body", "c"));

    apply(&loaded, &saved.transact().encode_state_as_update_v1(&StateVector::default()));
    println!("saved {:?}, loaded {:?}", body(&saved), body(&loaded));
    let is_hidden = body(&saved) != body(&loaded);
    apply(&loaded, &late);
    println!("after the late update: {:?}", body(&loaded));
    if is_hidden { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}
