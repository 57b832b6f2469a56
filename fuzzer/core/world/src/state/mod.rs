//! The data of a simulated world: links, disks, clocks, clients, and the choices that are enabled. The
//! rules that change it are in `simulation`.

pub(crate) mod capabilities;
pub(crate) mod clients;
pub(crate) mod clock;
pub(crate) mod disk;
pub(crate) mod enabled;
pub(crate) mod hosts;
pub(crate) mod last_step;
pub(crate) mod links;
pub(crate) mod servers;
pub(crate) mod timing;
