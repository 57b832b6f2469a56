//! Command lines of Maelstrom, and what they become.

use super::{Fuzz, Test, Translation};
use crate::session::Session;
use crate::toy::toy;
use clap::Parser;
use misrule_world::{Setting, Target};
use std::time::Duration;

#[derive(Debug, Parser)]
struct Line {
    #[command(flatten)]
    test: Test,
}

/// The command line of `fuzz` must parse too.
fn translate(target: &Target, words: &[&str]) -> Translation {
    let line = Line::try_parse_from(["test"].iter().chain(words))
        .unwrap_or_else(|error| panic!("{words:?}: {error}"));
    let (mut out, mut err) = (std::io::sink(), std::io::sink());
    let names = line.test.names(&Session::silent(&[], &mut out, &mut err)).unwrap();
    let translation = Translation::of(&line.test, target, &names).unwrap();
    Fuzz::try_parse_from(&translation.words).unwrap();
    translation
}

fn of(line: &str) -> Translation {
    translate(&toy(), &format!("--bin node {line}").split_whitespace().collect::<Vec<_>>())
}

#[test]
fn the_defaults_are_maelstroms() {
    let Translation { words, pace, notes } = of("");
    let set =
        "--set node=./node --set names=n1 --set nodes=5 --set clients=5 --set overlap=off --set delay=10";
    assert_eq!((words.join(" "), notes), (format!("fuzz toy --time 60s --faults none {set}"), Vec::new()));
    let pace = pace.unwrap();
    assert_eq!((pace.seconds, pace.rate, pace.patience), (60, 5.0, Duration::from_secs(30)));
}

#[test]
fn flags_become_settings() {
    for (line, words) in [
        ("--node-count 3 --concurrency 4n", "names=n0 --set nodes=3 --set clients=12 --set delay="),
        ("--nodes n1 --node-count 2 --concurrency 7", "names=n0 --set nodes=2 --set clients=7 "),
        ("--nodes n1", "names=n1 --set nodes=1 "),
        ("--nodes n0,n1 -n n2 --node n3", "names=n0 --set nodes=4 "),
        ("--time-limit 5 --time-limit 20 --test-count 3", "--time 60s "),
        ("--latency 100", "delay=110 --set latency=100 --set latency-dist=constant"),
        ("--latency 100 --latency-dist uniform", "delay=210 "),
        ("--latency 60000 --latency-dist exponential", "delay=600000 "),
        ("--nemesis partition", "--faults drop=0,duplicate=0,crash=0,disk=0,clog=0,"),
        ("--availability total", "--set availability=total"),
        ("--availability 1", "--set availability=total"),
        ("--set delay=0 --jobs 1 --strict", "overlap=off --set delay=0 --workers=1 --strict"),
    ] {
        let Translation { words: found, notes, .. } = of(line);
        assert!(found.join(" ").contains(words) && notes.is_empty(), "{line}: {found:?} {notes:?}");
    }
    assert_eq!(of("--availability 3/4").pace.unwrap().availability, Some(0.75));
}

#[test]
fn a_workload_gets_the_flags_that_it_reads() {
    let mut target = toy();
    target.settings.extend(["consistency-models", "max-txn-length"].map(|name| Setting::text(name, "")));
    let line = ["--bin", "my node", "--consistency-models", "a, b", "--topology", "line", "--", "--it's", ""];
    let Translation { words, notes, .. } = translate(&target, &line);
    assert!(words.contains(&r"node='./my node' '--it'\''s' ''".to_owned()), "{words:?}");
    assert!(words.join(" ").ends_with("consistency-models=a+b"), "{words:?}");
    assert_eq!(notes, ["--topology has no meaning for the workload toy"]);
}

#[test]
fn what_means_something_else_here_gets_one_line() {
    for (line, note) in [
        ("--nemesis-interval 0.5", "--nemesis-interval has no meaning"),
        ("--username a", "--username has no meaning"),
        ("--password a", "--password has no meaning"),
        ("--ssh-private-key a", "--ssh-private-key has no meaning"),
        ("--strict-host-key-checking", "--strict-host-key-checking has no meaning"),
        ("--no-ssh", "--no-ssh has no meaning"),
        ("--leave-db-running", "--leave-db-running has no meaning"),
        ("--logging-json", "--logging-json has no meaning"),
        ("--nodes a,b", "they are n1 to n2"),
        ("--node-count 25 --concurrency 4n", "100 clients; there are at most 64"),
        ("--rate 0", "leaves out the steady execution"),
        ("\u{2013}-nemesis partition", "goes to the node's program"),
    ] {
        let notes = of(line).notes;
        assert!(matches!(&notes[..], [only] if only.contains(note)), "{line}: {notes:?}");
    }
}

#[test]
fn bad_values_are_refused() {
    let lines = "--rate=-1 --rate=NaN --concurrency=0 --concurrency=n --concurrency=2x --availability=1.5 \
                 --availability=0/0 --nemesis=kill --node-count=0 --time-limit=0 \
                 --latency-dist=normal --speed=1";
    for flag in lines.split_whitespace() {
        assert!(Line::try_parse_from(["test", "--bin", "node", flag]).is_err(), "{flag}");
    }
}
