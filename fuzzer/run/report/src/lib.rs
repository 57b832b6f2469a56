//! Reports of failures and traces: values in, one string out. The crate uses no files, clock or terminal and
//! knows nothing of the simulator: the caller fills in the plain values defined here.
//!
//! [`failure`] and [`terminal`] write for terminals, [`html_page`] and [`campaign_page`] self-contained
//! pages, [`chart`] charts for other pages, [`export`] files for other tools. [`compare`] shows two traces
//! side by side.
//!
//! ```
//! use misrule_report::{Choice, Failure, Field, Link, Sent, Step, Style, failure};
//!
//! let changes = vec![Field::new("n2.count", "4", "5")];
//! let sent = Sent { link: Link { from: 0, to: 1 }, kind: "Count".into(), step: Some(0), place: None };
//! let typed = Some(Choice::Deliver(sent));
//! let step = Step { number: 1, node: Some(1), typed, changes, ..Step::default() };
//! let found = Failure {
//!     property: "count-bounded".into(),
//!     message: "a node counts 5".into(),
//!     steps: vec![step],
//!     violates: Some(1),
//!     ..Failure::default()
//! };
//! let text = failure(&found, Style::Plain);
//! assert!(text.starts_with("FAILED  count-bounded: a node counts 5"));
//! assert!(text.contains(" >   1  n2  gets Count@0 from n1  count 4 -> 5"));
//! ```

mod campaign;
pub mod chart;
mod choice;
mod clauses;
pub mod compare;
mod contrast;
mod crashes;
mod events;
mod excerpt;
mod explained;
pub mod export;
mod functions;
mod html;
mod indices;
pub mod junit;
mod page_step;
mod repeats;
mod rows;
mod share;
pub mod terminal;
mod timeline;
mod values;
pub mod words;

pub use campaign::{Advice, Campaign, Exercised, FailureEntry, campaign_page};
pub use choice::{Choice, Link, Sent, ServerFault, Span};
pub use events::{Event, EventKind, Events, Outcome};
pub use explained::{failure, known, note};
pub use functions::Package;
pub use html::{escape, html_page, live_data, live_page, page_start, prose};
pub use share::wilson;
pub use terminal::Style;
pub use values::{Explanation, Failure, Field, Late, Message, MessageOutcome, Passing, Step};
