//! crdts 7.3.2: after `add_all`, a set calls a merge with itself invalid.

use crdts::{CmRDT, CvRDT, Orswot};
use std::process::ExitCode;

fn main() -> ExitCode {
    let mut set = Orswot::new();
    set.apply(set.add_all(["x", "y"], set.read_ctx().derive_add_ctx(1)));
    let verdict = set.validate_merge(&set);
    println!("{verdict:?}");
    if verdict.is_err() { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}
