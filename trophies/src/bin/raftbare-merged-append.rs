//! raftbare 0.2.2: when pending actions are merged, a node acknowledges an entry that it never asks to save.

use misrule_trophies::raftbare_nodes::{deliver, start, talk};
use raftbare::{Action, Node};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::process::ExitCode;

fn main() -> ExitCode {
    let [mut one, mut two, mut three] = start();
    talk(&mut one, &mut three);

    // Node 1 saves a command that reaches nobody. It takes a second one, and has yet to save that.
    let saved = one.propose_command();
    one.actions_mut().for_each(drop::<Action>);
    one.propose_command();

    // Node 3 wins term 2. Its first entry replaces both commands.
    three.handle_election_timeout();
    deliver(&mut three, &mut two);
    deliver(&mut two, &mut three);
    let has_panicked = catch_unwind(AssertUnwindSafe(|| deliver(&mut three, &mut one))).is_err();

    // With debug assertions, the crate panics. Without them, the entries to save begin too late.
    let to_save = one.actions().append_log_entries.as_ref();
    let skips = to_save.is_some_and(|entries| entries.prev_position() == saved)
        && !one.log().entries().contains(saved);
    println!("panics: {has_panicked}; the replaced entry stays on the disk: {skips}");
    if has_panicked || skips { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}
