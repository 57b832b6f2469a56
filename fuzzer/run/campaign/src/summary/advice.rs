//! Advice on how to get more out of a campaign. It never changes the verdict.

use crate::options::Purpose;
use crate::plan::Plan;
use misrule_engine::Subject;
use misrule_search::Summary;
use misrule_world::{ChoiceKind, Survive};

const UNPREEMPTED: &str = "the service starts threads, but their code is not instrumented for \
    preemption, so races between locks or atomic operations were not tested; see docs/guides/services.md in \
    misrule's manual";

/// What slows the search down, or no longer guides it.
pub(crate) fn on_search(plan: &Plan<'_>, summary: &Summary) -> Vec<String> {
    let full = plan.setup.lenses.iter().zip(&summary.keys_beyond).filter(|(_, beyond)| **beyond > 0);
    let full = full
        .map(|(lens, _)| format!("the lens `{lens}` is full: a coarser one would guide the search better"));
    let off = summary.snapshots.off.iter();
    full.chain(off.map(|cause| format!("snapshots are off, which slows the search down: {cause}"))).collect()
}

/// What else a campaign without a failure could test.
pub(crate) fn on_pass(plan: &Plan<'_>, summary: &Summary, purpose: Purpose) -> impl Iterator<Item = String> {
    let service = &summary.tally.service;
    let all = [
        skipped_seeds(plan, summary).filter(|_| purpose == Purpose::Search),
        unchecked(plan),
        lenient_disk(plan).filter(|_| service.has_file_write),
        (service.has_threads && !service.has_preemption).then(|| UNPREEMPTED.to_owned()),
    ];
    all.into_iter().flatten()
}

fn skipped_seeds(plan: &Plan<'_>, summary: &Summary) -> Option<String> {
    let all = plan.search.seeds.len() as u64;
    let replayed = summary.seeds.replayed;
    (replayed < all).then(|| {
        format!(
            "there was time to replay only {replayed} of the {all} schedules of the coverage corpus; give \
             the campaign more, or shrink the corpus with `corpus minimize --per-point 1`"
        )
    })
}

/// A target that has no property passes almost whatever its nodes do. But it may check with `assert!` and
/// `always!`.
fn unchecked(plan: &Plan<'_>) -> Option<String> {
    let target = &plan.attached;
    let is_unchecked = target.has_no_checker && !target.has_model() && !target.has_observer();
    is_unchecked.then(|| {
        "the target has no invariant and no checker, so it checks little but panics and `always!`".to_owned()
    })
}

/// The default disk of a service never tears or reorders a write. A user who named another disk gets no
/// warning.
fn lenient_disk(plan: &Plan<'_>) -> Option<String> {
    let contract = &plan.setup.contract;
    let is_default = contract.disk == plan.target.contract.disk
        && plan.search.varied.axes.iter().all(|axis| axis.subject != Subject::Contract);
    let is_lenient = contract.disk.survive == Survive::None;
    (is_default && is_lenient && contract.allows(ChoiceKind::Crash)).then(|| {
        format!(
            "the service writes files, and under `{}` a crash never tears or reorders a write; run \
             `--contract posix-min` too",
            contract.disk.preset.word()
        )
    })
}
