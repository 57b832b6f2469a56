//! The integration tests of `misrule-tla`.

mod corpus;
#[allow(dead_code, reason = "not every helper has a user yet")]
mod support;
