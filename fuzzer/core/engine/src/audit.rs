//! The persistence audit: the same operations and crash choices under several contracts, to see which
//! failures a contract that promises too much would hide.

use crate::execute::{IfDisabled, Mode, TailChooser, execute};
use crate::execution::{Execution, Unwatched};
use crate::fingerprint::Fingerprint;
use misrule_world::{Choice, Contract, FaultProfile, Report, Run, Tail, Violation, Watch, mix};

/// The options of an audit. They are the same for each contract.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AuditOptions {
    /// Seed of all schedules.
    pub seed: u64,
    /// Executions under each contract.
    pub executions: u64,
    /// Steps per execution.
    pub steps: u32,
    /// How many faults are drawn.
    pub faults: FaultProfile,
}

/// A failure and where it appeared.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AuditRow {
    /// The first such violation.
    pub violation: Violation,
    /// Its fingerprint.
    pub fingerprint: Fingerprint,
    /// The first of the contracts under which it appeared, by position.
    pub contract: usize,
    /// The choices that showed it there.
    pub choices: Vec<Choice>,
    /// For each contract, in how many executions it appeared.
    pub executions: Vec<u64>,
    /// For each contract, the first execution with this failure, counted from 1; `None` if there is none.
    pub first: Vec<Option<u64>>,
}

/// The result of an audit.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Audit {
    /// Completed executions per contract.
    pub executions: u64,
    /// For each contract, executed steps.
    pub steps: Vec<u64>,
    /// The failures, in the order found.
    pub rows: Vec<AuditRow>,
}

/// Executes the same schedules under several contracts, given as worlds of one target.
///
/// Each schedule is drawn under the last contract, which should permit the most. The other contracts execute
/// its choices again, without those that they exclude; a crash keeps whatever the contract makes it keep. If
/// such an execution gets past the violation that ended the drawn one, the rest is drawn.
///
/// `should_continue` is called after each schedule. If it returns false, the audit covers the schedules so
/// far.
pub fn audit(
    runs: &mut [Box<dyn Run>],
    options: AuditOptions,
    should_continue: &mut dyn FnMut(&Audit) -> bool,
) -> Audit {
    let mut audit = Audit { steps: vec![0; runs.len()], ..Audit::default() };
    let mut execution = Execution::default();
    for number in 1..=options.executions {
        let mut drawn: Option<Vec<Choice>> = None;
        // The last contract goes first, because it draws the schedule.
        for (at, run) in runs.iter_mut().enumerate().rev() {
            let choices = match &drawn {
                None => Vec::new(),
                Some(drawn) => allowed_choices(drawn, &run.enabled().contract),
            };
            execute_one(&mut **run, options, number, &choices, &mut execution);
            audit.steps[at] += u64::from(execution.steps());
            record_violation(&mut audit, at, number, &mut execution);
            drawn.get_or_insert_with(|| std::mem::take(&mut execution.choices));
        }
        audit.executions = number;
        if !should_continue(&audit) {
            break;
        }
    }
    audit
}

/// Executes choices, and then draws more until the execution has its full length.
fn execute_one(
    run: &mut dyn Run,
    options: AuditOptions,
    number: u64,
    choices: &[Choice],
    out: &mut Execution,
) {
    let seed = mix(options.seed ^ number);
    let left = options.steps.saturating_sub(choices.len() as u32);
    let tail = Tail { seed: mix(seed ^ choices.len() as u64), steps: left, faults: options.faults };
    let watch = Watch { model: true, ..Watch::default() };
    let mode = Mode { seed: options.seed, watch, if_disabled: IfDisabled::Repair };
    execute(
        run,
        mode,
        choices,
        Some(&mut TailChooser::new(tail)),
        &mut Unwatched,
        &mut Report::default(),
        out,
    );
}

/// Counts the violation of an execution, if there is one.
fn record_violation(audit: &mut Audit, contract: usize, number: u64, execution: &mut Execution) {
    let Some(violation) = execution.violation.take() else { return };
    let fingerprint = Fingerprint::of(&violation);
    let contracts = audit.steps.len();
    let known = audit.rows.iter().position(|row| row.fingerprint == fingerprint);
    let at = known.unwrap_or_else(|| {
        audit.rows.push(AuditRow {
            violation,
            fingerprint,
            contract,
            choices: execution.choices.clone(),
            executions: vec![0; contracts],
            first: vec![None; contracts],
        });
        audit.rows.len() - 1
    });
    let row = &mut audit.rows[at];
    // The earliest contract promises the most, so its schedule is the strongest evidence.
    if contract < row.contract {
        row.contract = contract;
        row.choices.clone_from(&execution.choices);
    }
    row.executions[contract] += 1;
    row.first[contract].get_or_insert(number);
    assert!(row.executions[contract] <= number, "a schedule runs once under each contract");
}

/// The choices that the contract allows. The world would skip the others, but then a stricter contract would
/// get fewer steps. Removing them here lets the tail make up for them.
fn allowed_choices(choices: &[Choice], contract: &Contract) -> Vec<Choice> {
    let allowed = |choice: &&Choice| match choice {
        Choice::Disk { outcome, .. } => contract.disk.allows(*outcome),
        _ => true,
    };
    choices.iter().filter(allowed).copied().collect()
}
