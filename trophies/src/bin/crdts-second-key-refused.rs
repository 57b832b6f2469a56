//! crdts 7.3.2: a map calls its own next operation out of order, if that edits another key.

use crdts::{CmRDT, Map, Orswot};
use std::process::ExitCode;

fn main() -> ExitCode {
    let mut map = Map::<&str, Orswot<&str, u8>, u8>::new();
    map.apply(map.update("first", map.read_ctx().derive_add_ctx(1), |set, ctx| set.add("x", ctx)));
    let next = map.update("second", map.read_ctx().derive_add_ctx(1), |set, ctx| set.add("x", ctx));
    let verdict = map.validate_op(&next);
    println!("{verdict:?}");
    if verdict.is_err() { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}
