//! The integration tests of this package, in one binary.

#![expect(clippy::unwrap_used, reason = "tests")]

mod answers;
mod cases;
mod controls;
#[cfg(all(target_os = "linux", target_env = "gnu", not(misrule_portable)))]
mod differential;
mod hosts;
mod http;
mod kind_disk;
mod labels;
mod node;
mod obligations;
#[cfg(all(target_os = "linux", target_env = "gnu", target_arch = "x86_64", not(misrule_portable)))]
mod snapshots;
mod spec;
mod supervisor_log;
#[cfg(all(target_os = "linux", target_env = "gnu", not(misrule_portable)))]
mod unmodified;
mod views;
mod world;
