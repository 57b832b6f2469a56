//! The wrapper names passes of LLVM, which a release of Rust can change.

#![cfg(unix)]

use std::path::Path;
use std::process::Command;

#[test]
fn only_a_named_crate_gets_counters() {
    let scratch = Path::new(env!("CARGO_TARGET_TMPDIR"));
    let source = scratch.join("halves.rs");
    std::fs::write(&source, "#[inline(never)] pub fn half(whole: u8) -> u8 { whole / 2 }").unwrap();
    for (names, has_counters) in [("other,halves", true), ("other", false)] {
        let mut command = Command::new(concat!(env!("CARGO_MANIFEST_DIR"), "/rustc"));
        command.args(["rustc", "-O", "--crate-name", "halves", "--crate-type", "lib", "--out-dir"]);
        assert!(command.arg(scratch).arg(&source).env("MISRULE_EDGES", names).status().unwrap().success());
        let library = std::fs::read(scratch.join("libhalves.rlib")).unwrap();
        assert_eq!(String::from_utf8_lossy(&library).contains("__sancov_cntrs"), has_counters);
    }
}
