//! The integration tests of this package, in one binary: each binary costs seconds to compile and link.

#![cfg(all(
    target_os = "linux",
    target_env = "gnu",
    not(target_feature = "crt-static"),
    not(misrule_portable)
))]

#[cfg(target_arch = "x86_64")]
mod exports;
mod fixed;
mod random;
mod snapshots;
