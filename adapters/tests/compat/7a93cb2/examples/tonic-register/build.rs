//! Compiles `proto/register.proto`. protox parses it, so the build needs no `protoc`.

fn main() -> Result<(), Box<dyn std::error::Error>> {
    println!("cargo::rerun-if-changed=proto");
    let files = protox::compile(["register.proto"], ["proto"])?;
    tonic_prost_build::configure()
        .btree_map(".")
        .type_attribute("Version", "#[derive(PartialOrd, Ord)]")
        .compile_fds(files)?;
    Ok(())
}
