//! Replays the schedules in `corpus/`, one test each.

#[path = "../src/main.rs"]
#[expect(dead_code, reason = "the `main` in it is the program's")]
mod program;

fn main() -> std::process::ExitCode {
    misrule::corpus_tests(vec![program::tokio_register()], "corpus")
}
