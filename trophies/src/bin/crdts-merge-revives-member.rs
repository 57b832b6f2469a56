//! crdts 7.3.2: a merge brings back a member of a removed key, although the remover had seen it.

use crdts::{CmRDT, CvRDT, Map, Orswot};
use std::process::ExitCode;

fn main() -> ExitCode {
    let mut one = Map::<&str, Orswot<&str, u8>, u8>::new();
    one.apply(one.update("key", one.read_ctx().derive_add_ctx(1), |set, ctx| set.add("old", ctx)));
    let mut two = one.clone();
    two.apply(two.rm("key", two.get(&"key").derive_rm_ctx()));
    let add = one.update("key", one.read_ctx().derive_add_ctx(1), |set, ctx| set.add("new", ctx));
    one.apply(add.clone());

    one.merge(two.clone());
    two.apply(add);
    let [merged, applied] = [one, two].map(|map| map.get(&"key").val.unwrap().read().val);
    println!("by state: {merged:?}; by operation: {applied:?}");
    if merged.contains("old") && !applied.contains("old") { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}
