//! The integration tests of this package, in one binary: each binary costs seconds to compile and link.

#[cfg(all(target_os = "linux", target_env = "gnu", target_arch = "x86_64", not(misrule_portable)))]
mod exports;
mod fixed;
mod random;
#[cfg(all(target_os = "linux", target_env = "gnu", not(misrule_portable)))]
mod snapshots;
