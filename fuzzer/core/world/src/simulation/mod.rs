//! Executes choices. `environment` has the rules of links, disks, clocks and clients, and `world` calls
//! the nodes and their checker.

pub(crate) mod environment;
pub(crate) mod run;
pub(crate) mod trace;
pub(crate) mod world;
