//! Runs the sessions of the tutorials that use this program.

#[path = "../../tests/it/console.rs"]
mod console;

use std::process::Command;

#[test]
fn sessions_print_what_the_tutorials_show() {
    for page in
        [include_str!("../../../docs/tutorials/crdt.md"), include_str!("../../../docs/tutorials/gossip.md")]
    {
        let sessions = console::sessions(page);
        assert!(!sessions.is_empty());
        for session in sessions {
            let mut command = Command::new(env!("CARGO_BIN_EXE_protocols"));
            // The limit only ends a campaign that no longer finds its failure.
            command.args(session.command.split(' ').skip(1)).arg("--time=2m").env_remove("CLICOLOR_FORCE");
            if let Some(problem) = session.problem(&command.output().unwrap()) {
                panic!("{problem}");
            }
        }
    }
}
