//! What people see of a campaign while it runs: a block of text on the terminal, metrics for Prometheus, and
//! a page. All of them show a [`Status`](misrule_files::status::Status).

mod charts;
mod forecast;
pub mod http;
pub mod log;
mod metrics;
mod pages;
mod recent;
mod redraw;
mod server;
mod text;

pub use forecast::outlook;
pub use pages::{Pages, REPORT, write_report};
pub use recent::LastMinute;
pub use redraw::{Redraw, Size};
pub use server::{ServeError, Server};
pub(crate) use text::count;
pub use text::{block, duration, faults, line, listing};
