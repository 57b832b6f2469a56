//! crdts 7.3.2: removing a key gives two deferred removals the same clock, and one of them is lost.

use crdts::{CmRDT, Map, Orswot};
use std::process::ExitCode;

fn main() -> ExitCode {
    let [one, mut two, mut three, mut four] = <[Map<&str, Orswot<&str, u8>, u8>; 4]>::default();
    let late = one.update("key", one.read_ctx().derive_add_ctx(1), |set, ctx| set.add_all(["x", "y"], ctx));
    let add = two.update("key", two.read_ctx().derive_add_ctx(2), |set, ctx| set.add("x", ctx));
    for map in [&mut two, &mut three, &mut four] {
        map.apply(add.clone());
    }
    two.apply(late.clone());
    for member in ["x", "y"] {
        let ctx = two.read_ctx().derive_add_ctx(2);
        let remove = two.update("key", ctx, |set, _| set.rm(member, set.contains(&member).derive_rm_ctx()));
        two.apply(remove.clone());
        four.apply(remove);
    }

    // This covers only the dot in which the clocks of the two removals differ.
    let remove_key = three.rm("key", three.get(&"key").derive_rm_ctx());
    two.apply(remove_key.clone());
    four.apply(remove_key);
    four.apply(late);
    let [two, four] = [two, four].map(|map| map.get(&"key").val.unwrap().read().val);
    println!("after the same operations: {two:?} and {four:?}");
    if two != four { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}
