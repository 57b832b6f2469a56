//! Statistics of times until something is found. A campaign that found nothing is *censored* at its budget:
//! it says that the time is longer, and not how long. Nothing here reads a file or a clock.
//!
//! All intervals are for 95 %. Values other than bootstraps, rates and rank sums are compared with scipy,
//! statsmodels and lifelines by `tests/golden/make.py`.
//!
//! ```
//! use misrule_lab::statistics::{Time, log_rank, median};
//!
//! let guided = [Time::found(0.4), Time::found(0.9), Time::found(1.3), Time::censored(20.0)];
//! let random = [Time::found(3.0), Time::found(8.0), Time::censored(20.0), Time::censored(20.0)];
//! assert_eq!(median(&guided), Some(0.9));
//! assert!(log_rank(&guided, &random).p > 0.05, "four campaigns do not tell");
//! ```

mod holm;
mod kaplan_meier;
mod log_rank;
mod normal;
mod rank_sum;
mod rate;
mod restricted;
mod time;
mod wilson;

pub use holm::holm;
pub use kaplan_meier::{Point, median, median_interval, survival};
pub use log_rank::{LogRank, log_rank};
pub use rank_sum::{RankSum, rank_sum};
pub use rate::{RateRatio, Stratum, rate_ratio};
pub use restricted::{RestrictedMean, restricted_mean};
pub(crate) use time::real;
pub use time::{Interval, Time};
pub use wilson::wilson;

/// A difference is called significant when p is below this.
pub const SIGNIFICANT: f64 = 0.05;
