//! The first test of the README, the tutorial and the crate's first page.

/// The items as they are, but the `#[test]` is a plain function: it is meant to fail.
macro_rules! not_a_test {
    (#[test] $function:item) => { $function };
    ($item:item $($rest:tt)*) => { $item not_a_test! { $($rest)* } };
}

not_a_test! {
use misrule::{Actor, Campaign, Context, cluster, names};

names! { enum Message { Ask, VoteFor(u8) } enum Timer { Election } }

#[derive(Clone, Debug)]
struct Voter {
    choice: Option<u8>,
    votes: u32,
}

impl Actor for Voter {
    type Message = Message;
    type Timer = Timer;

    fn start(cx: &mut Context<Message>) -> Self {
        cx.set(Timer::Election);
        Voter { choice: None, votes: 0 }
    }

    fn timeout(&mut self, _: Timer, cx: &mut Context<Message>) {
        (0..cx.nodes()).for_each(|to| cx.send(to, Message::Ask));
    }

    fn receive(&mut self, from: u8, message: Message, cx: &mut Context<Message>) {
        match message {
            Message::Ask => cx.send(from, Message::VoteFor(*self.choice.get_or_insert(from))),
            Message::VoteFor(node) => self.votes += u32::from(node == cx.me()),
        }
    }
}

#[test]
fn at_most_one_leader() {
    let election = cluster::<Voter>("election", 3)
        .invariant("one-leader", |nodes| nodes.iter().filter(|node| node.votes >= 2).count() <= 1);
    Campaign::new(election.target()).seed(1).run().assert_ok();
}
}

const CODE: &str = include_str!("election.rs");

fn example() -> &'static str {
    let start = CODE.find("use misrule::").expect("the example starts with its imports");
    let end = CODE.find("}\n\nconst CODE").expect("the constant follows the example");
    &CODE[start..end]
}

#[test]
fn it_has_thirty_lines_and_at_most_seven_names() {
    assert!(example().lines().filter(|line| !line.is_empty()).count() <= 30);
    assert_eq!(example().matches("misrule::").count(), 1);
    assert!(example().lines().next().unwrap().split(',').count() <= 7);
}

#[test]
fn the_first_page_shows_it() {
    assert!(include_str!("../../src/first_page.md").contains(example()));
}

#[test]
fn it_fails_with_a_report_and_replays_the_failure_next_time() {
    // The failure is saved below the current directory. No other test here reads or writes there.
    let directory = tempfile::tempdir().unwrap();
    std::env::set_current_dir(directory.path()).unwrap();
    let report = || *std::panic::catch_unwind(at_most_one_leader).unwrap_err().downcast::<String>().unwrap();
    let first = report();
    let tutorial = include_str!("../../../../docs/tutorials/rust-protocol.md");
    let shown = tutorial.split("```text\n").nth(1).and_then(|rest| rest.split("```").next()).unwrap();
    assert!(shown.starts_with("FAILED  one-leader"), "{shown}");
    assert!(shown.split("...\n").all(|part| first.contains(part)), "{first}");
    assert!(first.contains("saved      misrule-regressions/election/"), "{first}");
    let second = report();
    assert!(second.contains("FAILED  one-leader") && !second.contains("campaign   seed"), "{second}");
    // A failed test keeps its run directory, for the page that its report names.
    let page = first.lines().find_map(|line| line.strip_prefix("page")).unwrap();
    std::fs::remove_dir_all(page.trim().split_once("/run/failures/").unwrap().0).unwrap();
    std::env::set_current_dir(env!("CARGO_MANIFEST_DIR")).unwrap();
}
