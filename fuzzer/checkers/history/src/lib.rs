//! Histories of client operations, and consistency checkers for them. This crate uses no files, clock or
//! threads, and does not depend on the simulator.
//!
//! [`check`] decides whether a [`History`] is linearizable, or sequentially consistent, against a
//! [`Specification`]. [`specifications`] has the built-in ones. [`read`] and [`print()`] handle misrule's
//! text format, and [`jepsen`] handles Jepsen's formats. [`transactions`] checks isolation by finding
//! dependency cycles, and [`workloads`] checks the reads of banks, counters and sets. Two more checkers need
//! no history: [`cycle`] and [`survival`].
//!
//! ```
//! use misrule_history::{Limits, Order, Verdict, read, specifications::Named};
//!
//! // A client reads 1, which nobody ever wrote.
//! let text = r#"{"process":0,"type":"invoke","f":"write","value":2}
//! {"process":1,"type":"invoke","f":"read"}
//! {"process":1,"type":"ok","f":"read","value":1}
//! {"process":0,"type":"ok","f":"write"}
//! "#;
//! let history = read(text).unwrap();
//! let limits = Limits { stop_after_steps: 1_000_000, expired: &mut || false };
//! let checked = Named::Register.check(&history, Order::RealTime, limits).unwrap();
//! assert_eq!(checked.verdict, Verdict::Fail);
//! let explanation = checked.explanation.unwrap();
//! assert_eq!(history.operations()[explanation.misplaced].to_string(), "process 1: read -> 1");
//! assert_eq!(explanation.allowed, ["null"]);
//! ```

mod check;
pub mod cycle;
mod history;
pub mod jepsen;
mod limits;
mod online;
mod plan;
mod read;
mod search;
#[doc(hidden)]
pub mod sort;
mod specification;
pub mod specifications;
pub mod survival;
pub mod transactions;
mod value;
mod whole;
pub mod workloads;

pub use check::{Checked, Explanation, Order, Verdict, check};
pub use history::{History, Operation, OrderError, Outcome};
pub use limits::Limits;
pub use online::{Online, OnlineState, OnlineVerdict};
pub use plan::{Item, Plan, Turn, Turns};
pub use read::{BYTES_MAX, ReadError, column, print, read};
pub use specification::{Misfit, Specification};
pub use value::Value;
