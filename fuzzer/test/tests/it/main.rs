//! The crate as a user's tests see it.

extern crate misrule_test as misrule;

mod actors;
mod builder;
mod dependencies;
mod election;
mod election_fixed;
mod interrupted;
mod vary;
