//! The node of `gossip.py` in Rust, with the same arguments: `rustc -O --edition 2021 gossip.rs`

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};
use std::time::Duration;

/// The JSON text after a key. In this workload no string has an escape and no key occurs twice.
fn after<'a>(line: &'a str, key: &str) -> &'a str {
    let mut values = line.match_indices(key).filter_map(|(at, _)| {
        line[..at].strip_suffix('"')?;
        line[at + key.len()..].strip_prefix('"')?.trim_start().strip_prefix(':')
    });
    values.next().unwrap_or_else(|| panic!("no {key} in {line}"))
}

fn bare(value: &str) -> &str {
    value.trim_matches([' ', '"', '['])
}

/// A string or a number.
fn field<'a>(line: &'a str, key: &str) -> &'a str {
    bare(after(line, key).split([',', '}']).next().unwrap_or_default())
}

/// An array of strings or numbers.
fn list<'a>(line: &'a str, key: &str) -> impl Iterator<Item = &'a str> {
    let items = after(line, key).split(']').next().unwrap_or_default();
    items.split(',').map(bare).filter(|item| !item.is_empty())
}

fn number(text: &str) -> u64 {
    text.parse().expect("a number")
}

#[derive(Default)]
struct Node {
    attempts: u64,
    name: String,
    messages: BTreeSet<u64>,
    /// By neighbor and message: how often it was sent.
    unacknowledged: BTreeMap<String, BTreeMap<u64, u64>>,
}

fn send(source: &str, dest: &str, body: &str) {
    println!(r#"{{"src":"{source}","dest":"{dest}","body":{{{body}}}}}"#);
}

impl Node {
    fn learn(&mut self, message: u64, source: &str) {
        if self.messages.insert(message) {
            for (_, waiting) in self.unacknowledged.iter_mut().filter(|(neighbor, _)| *neighbor != source) {
                waiting.insert(message, 0);
            }
        }
    }

    fn gossip(&mut self) {
        for (neighbor, waiting) in &mut self.unacknowledged {
            if !waiting.is_empty() {
                send(&self.name, neighbor, &format!(r#""type":"gossip","messages":{:?}"#, waiting.keys()));
            }
            waiting.retain(|_, sent| {
                *sent += 1;
                *sent < self.attempts
            });
        }
    }

    fn handle(&mut self, line: &str) {
        let (source, kind) = (field(line, "src"), field(line, "type"));
        let mut reply = format!(r#""type":"{kind}_ok""#);
        match kind {
            "init" => self.name = field(line, "node_id").to_owned(),
            "topology" => {
                for neighbor in list(line, &self.name) {
                    let waiting = self.messages.iter().map(|&message| (message, 0)).collect();
                    self.unacknowledged.insert(neighbor.to_owned(), waiting);
                }
            }
            "broadcast" => self.learn(number(field(line, "message")), source),
            "read" => reply += &format!(r#","messages":{:?}"#, Vec::from_iter(&self.messages)),
            "gossip" => {
                let messages: Vec<u64> = list(line, "messages").map(number).collect();
                for &message in &messages {
                    self.learn(message, source);
                }
                return send(&self.name, source, &format!(r#"{reply},"messages":{messages:?}"#));
            }
            "gossip_ok" => {
                let waiting = self.unacknowledged.get_mut(source).expect("a neighbor");
                for message in list(line, "messages") {
                    waiting.remove(&number(message));
                }
                return;
            }
            _ => {}
        }
        send(&self.name, source, &format!(r#"{reply},"in_reply_to":{}"#, field(line, "msg_id")));
    }
}

fn main() {
    let mut arguments = std::env::args().skip(1);
    let attempts = match arguments.next().as_deref() {
        None | Some("none") => u64::MAX,
        Some("send-once") => 1,
        Some("give-up") => 3,
        Some(_) => panic!("usage: gossip [none|send-once|give-up [MILLISECONDS]]"),
    };
    let interval = Duration::from_millis(arguments.next().map_or(500, |text| number(&text)));
    let node = Arc::new(Mutex::new(Node { attempts, ..Node::default() }));
    let shared = Arc::clone(&node);
    std::thread::spawn(move || {
        loop {
            std::thread::sleep(interval);
            shared.lock().expect("no panic").gossip();
        }
    });
    for line in std::io::stdin().lines() {
        node.lock().expect("no panic").handle(&line.expect("a line"));
    }
}
