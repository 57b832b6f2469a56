//! The integration tests of this package, in one binary: each binary costs seconds to compile and link.

mod false_alarms;
mod golden;
mod rates;
