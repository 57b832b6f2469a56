//! Records where cargo took the sources from. A package or a checkout in cargo's cache never changes, so this
//! runs once. The commit of a clone does change: `adapters/build.rs` stamps it into the binary alone.

#[path = "src/build/detect.rs"]
mod detect;

fn main() {
    println!("cargo:rerun-if-changed=build.rs");
    let package = std::env::var_os("CARGO_MANIFEST_DIR").expect("cargo sets it");
    let found = detect::detect(package.as_ref());
    println!("cargo:rustc-env=MISRULE_ORIGIN={}", found.origin);
    println!("cargo:rustc-env=MISRULE_PLACE={}", found.place);
    println!("cargo:rustc-env=MISRULE_COMMIT={}", found.commit);
}
