//! Runs the corpus of the tonic project of 7a93cb2. Its library and its adapter are one crate here.

extern crate self as tonic_register;

#[path = "examples/tonic-register/src/lib.rs"]
mod library;
#[path = "examples/tonic-register/src/main.rs"]
#[expect(dead_code, reason = "the `main` in it is the program's")]
mod program;

pub use library::*;

fn main() -> std::process::ExitCode {
    misrule::corpus_tests(vec![program::tonic_register()], "corpus")
}
