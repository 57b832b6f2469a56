//! crdts 7.3.2: removing a key forgets a deferred removal, so two valid orders of operations disagree.

use crdts::{CmRDT, Map, Orswot};
use std::process::ExitCode;

fn main() -> ExitCode {
    let [mut one, mut two, mut three] = <[Map<&str, Orswot<&str, u8>, u8>; 3]>::default();
    let add = one.update("key", one.read_ctx().derive_add_ctx(1), |set, ctx| set.add("x", ctx));
    one.apply(add.clone());
    two.apply(add.clone());
    let ctx = two.read_ctx().derive_add_ctx(2);
    let remove = two.update("key", ctx, |set, _| set.rm("x", set.contains(&"x").derive_rm_ctx()));
    two.apply(remove.clone());

    // Each actor makes one operation, so `CmRDT` allows any order.
    three.apply(remove);
    let remove_key = three.rm("key", three.get(&"key").derive_rm_ctx());
    three.apply(remove_key.clone());
    three.apply(add);
    two.apply(remove_key);
    let [two, three] = [two, three].map(|map| map.get(&"key").val.unwrap().read().val);
    println!("after the same operations: {two:?} and {three:?}");
    if two != three { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}
