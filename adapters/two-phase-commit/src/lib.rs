//! Two-phase commit as a target: a sample implementation of our own, well written, with planted bugs.
//!
//! One coordinator (n1) and some resource managers run a few transactions at once. Each occupies a slot,
//! called a lane, and the successive transactions of a lane are its rounds. Nodes log their state and sync it
//! before they send anything that depends on it. The sync is a local step `flush`, which may cover several
//! transactions (group commit). Each message is resent until it is answered, so transactions end despite
//! loss, duplication, reordering and the crash of any node.
//!
//! `state` has the messages and a node's state, and `coordinator` and `manager` the protocol. [`model`] is
//! the abstract protocol, and `mapping` translates steps into its actions. `properties` checks safety without
//! the model, `recovery` checks liveness, and `projection` feeds the lenses. [`BUGS`] lists the planted bugs.
//!
//! What this implementation leaves out: clients are told nothing; the log is never cut; a manager never
//! decides alone once it has voted yes, so that a coordinator that stays away blocks it.
//!
//! ```
//! use misrule_two_phase_commit::two_phase_commit;
//! use misrule_world::{Choice, MessageId, NO_CLIENT, Report, Watch};
//!
//! let target = two_phase_commit();
//! let setup = target.setup(&[("managers", "2")], "", &["pairs@model"]).unwrap();
//! let mut run = target.open(&setup).unwrap();
//! let mut report = Report::default();
//! run.reset(1, Watch { keys: true, model: true, ..Watch::default() }, &mut report);
//! // A client asks, the coordinator writes that a transaction begins, and asks the managers to prepare.
//! run.step(Choice::Request { node: 0, operation: 0, argument: 0, client: NO_CLIENT }, &mut report);
//! run.step(Choice::Local { node: 0, step: 0 }, &mut report);
//! // The first message of kind 1, `Prepare`, from the first node to the second.
//! run.step(Choice::Deliver(MessageId::new(0, 1, 1, 1)), &mut report);
//! assert!(report.violation.is_none());
//! assert_eq!(run.about().tally.steps_walked, 3);
//! ```

mod bugs;
mod checker;
mod coordinator;
mod datum;
mod inbox;
mod manager;
mod mapping;
pub mod model;
mod projection;
mod properties;
mod recovery;
mod state;
mod system;
mod whole;

pub use bugs::{BUGS, Bug};
pub use checker::TwoPhaseChecker;
pub use mapping::Steps;
pub use state::{LANES_MAX, Lane, Message, Node, Phase, Record, Txn, View};
pub use system::TwoPhaseCommit;

use misrule_world::{Control, Setting, Setup, SetupError, Target, target};
use model::Transactions;

/// The number of managers, and of transactions at once.
fn sizes(setup: &Setup) -> (u8, u8) {
    (setup.settings.integer("managers") as u8, setup.settings.integer("transactions") as u8)
}

fn model(setup: &Setup) -> Result<Transactions, SetupError> {
    let (managers, transactions) = sizes(setup);
    Transactions::new(managers, transactions)
        .ok_or_else(|| SetupError(format!("no model of {managers} managers and {transactions} at once")))
}

/// The target `two-phase-commit`.
pub fn two_phase_commit() -> Target {
    let bugs = BUGS.map(|(_, name, sentence)| (name, sentence));
    target("two-phase-commit", |setup| {
        let (managers, transactions) = sizes(setup);
        let bug = Bug::named(setup.settings.word("bug"));
        let checker = TwoPhaseChecker::new(managers, transactions, &setup.lenses)?;
        Ok((TwoPhaseCommit::new(managers, transactions, bug), checker))
    })
    .version(env!("CARGO_PKG_VERSION"))
    .description("a coordinator and resource managers commit transactions, with a log and group commit")
    .setting(Setting::integer("managers", 2, 6, 3, "how many resource managers"))
    .setting(Setting::integer("transactions", 1, LANES_MAX as u64, 2, "how many transactions at once"))
    .survives("managers", &["2", "4", "6"])
    .survives("transactions", &["1", "3", "4"])
    .bugs(&bugs)
    .properties(&[
        ("commit-needs-every-yes", "A transaction commits only if every manager has voted yes."),
        ("one-outcome", "All nodes have the same outcome of a transaction."),
        ("outcome-kept", "An outcome does not change, not even by a crash."),
        ("prepared-kept", "A manager that has voted yes stays prepared until it knows the outcome."),
    ])
    .contract("reorder+loss+dup,ordered")
    .model(model, Steps::default())
    .lenses(&checker::LENSES)
    .controls(&[Control::Disk, Control::Draws])
}
