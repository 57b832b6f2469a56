//! The integration tests of this package, in one binary.

#![expect(clippy::unwrap_used, reason = "tests")]

mod answers;
mod cases;
#[cfg(all(target_os = "linux", target_env = "gnu", not(misrule_portable)))]
mod differential;
mod http;
mod kind_disk;
mod labels;
mod node;
mod spec;
#[cfg(all(target_os = "linux", target_env = "gnu", not(misrule_portable)))]
mod unmodified;
mod world;
