//! The integration tests of this package, in one binary: each binary costs seconds to compile and link.

mod clients;
mod clock;
mod crash_points;
mod disk_conformance;
mod dropped_nodes;
mod links;
mod log_allocation;
mod numbering;
mod toy;
