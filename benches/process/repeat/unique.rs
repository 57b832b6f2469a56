//! A node for unique-ids that shows its chance: see `../repeat.py`.

use std::hash::{BuildHasher, RandomState};
use std::thread::{sleep, spawn};
use std::time::{Duration, SystemTime};

fn field<'a>(line: &'a str, name: &str) -> Option<&'a str> {
    line.split_once(&format!("\"{name}\":"))?.1.trim_start_matches('"').split(['"', ',', '}']).next()
}

fn below(bound: u64) -> u64 {
    RandomState::new().hash_one(0) % bound
}

fn send(src: &str, dest: &str, fields: &str) {
    let id = format!("{} {} {:?} {:p}", below(u64::MAX), std::process::id(), SystemTime::now(), Box::new(0));
    println!(r#"{{"src":"{src}","dest":"{dest}","body":{{{fields},"id":"{id}"}}}}"#);
}

fn handle(line: &str) -> Option<()> {
    let kind = field(line, "type")?;
    let me = field(line, "dest")?;
    let fields = format!(r#""type":"{kind}_ok","in_reply_to":{}"#, field(line, "msg_id")?);
    sleep(Duration::from_micros(below(4_000)));
    send(me, field(line, "src")?, &fields);
    if kind != "init" {
        return None;
    }
    loop {
        sleep(Duration::from_millis(150 + below(150)));
        send(me, &format!("n{}", 1 + below(3)), r#""type":"tick""#);
    }
}

fn main() {
    for line in std::io::stdin().lines().map_while(Result::ok) {
        spawn(move || handle(&line));
    }
}
