//! Compiles the protocol of the tonic project of b62cabf, as that project's own build script does.

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    #[cfg(feature = "released")]
    {
        let files = protox::compile(["register.proto"], ["b62cabf/examples/tonic-register/proto"]);
        tonic_prost_build::configure()
            .btree_map(".")
            .type_attribute("Version", "#[derive(PartialOrd, Ord)]")
            .compile_fds(files.expect("the protocol is valid"))
            .expect("the build directory is writable");
    }
}
