//! Counts the faults, requests and goals of a campaign, and warns about gaps in them.

use crate::goals::{self, Unreached};
use crate::options::vary;
use crate::plan::Plan;
use misrule_engine::{Combination, Subject};
use misrule_report::Exercised;
use misrule_report::terminal::grouped;
use misrule_search::{Campaign, RecoveryWhen, Summary};
use misrule_world::{
    Batches, ChoiceKind, FaultCount, FaultKind, FaultProfile, FaultWeights, Survive, Target, Traffic,
    whole_core,
};
use std::collections::BTreeMap;

/// Campaigns of fewer steps are too short to say that something was never seen.
const LONG_CAMPAIGN_STEPS: u64 = 1_000_000;

/// After this many steps, some message should have arrived, and each property should have checked
/// something.
const WARM_UP_STEPS: u64 = 10_000;

/// One success in this many requests is worth a warning.
const RARELY: u64 = 100;

/// Fewer requests of one kind are too few to say that none succeeds.
const REQUESTS_MIN: u64 = 30;

/// Warnings about undecided checks, rare successes and, in a long campaign, goals and faults that never
/// occurred.
pub(crate) fn missed(summary: &Summary, faults_asked: FaultProfile, unreached: &Unreached) -> Vec<String> {
    let mut problems = Vec::new();
    for (name, executions) in undecided(summary) {
        problems.push(format!(
            "the checker `{name}` could not decide in {} of {} executions",
            grouped(executions),
            grouped(summary.executions)
        ));
    }
    let calls = summary.calls;
    let succeeded = calls.succeeded();
    if succeeded > 0 && succeeded * RARELY <= calls.asked {
        problems.push(format!(
            "only {} of {} requests succeeded, so the checkers saw little",
            grouped(succeeded),
            grouped(calls.asked)
        ));
    }
    let steps = grouped(summary.steps);
    for name in &unreached.expected {
        let steps_min = if unreached.essential.contains(name) { WARM_UP_STEPS } else { unreached.steps_min };
        if summary.steps >= steps_min {
            problems.push(format!("the goal `{name}` was never reached in {steps} steps"));
        }
    }
    if summary.steps < LONG_CAMPAIGN_STEPS {
        return problems;
    }
    if unreached.lacks_model {
        problems.push("no goal of the model could be reached: the model was never on".to_owned());
    }
    for (kind, count) in faults(summary) {
        if count.drawn > 0 && count.applied == 0 {
            let word = kind.word();
            problems
                .push(format!("the fault `{word}` was drawn {} times and never had an effect", count.drawn));
        }
    }
    for (name, kind) in asked(faults_asked) {
        if summary.choices[kind as usize].drawn == 0 {
            problems.push(format!("the fault profile names `{name}`, and `{}` was never drawn", kind.word()));
        }
    }
    problems
}

/// A warning if no request of a client succeeded. The checkers then had nothing to check.
fn nothing_succeeded(summary: &Summary, traffic: &[&Traffic]) -> Option<String> {
    let requests = || traffic.iter().flat_map(|traffic| &traffic.requests);
    let calls = summary.calls;
    // Processes count their requests themselves, also those of the steady execution.
    let (asked, succeeded) = match requests().map(|requests| requests.asked).sum() {
        0 => (calls.asked, calls.succeeded()),
        asked => (asked, requests().map(|requests| requests.succeeded).sum()),
    };
    (asked > 0 && succeeded == 0).then(|| {
        format!(
            "no request of a client ever succeeded ({} asked, {} failed): this campaign tested next to \
             nothing",
            grouped(asked),
            grouped(calls.failed)
        )
    })
}

/// The kinds of requests that were asked often, and never succeeded.
pub(crate) fn never_succeeded<'a>(traffic: impl Iterator<Item = &'a Traffic>) -> Vec<String> {
    let mut sums: BTreeMap<&str, (u64, u64)> = BTreeMap::new();
    for requests in traffic.flat_map(|traffic| &traffic.requests) {
        let (asked, succeeded) = sums.entry(requests.name).or_default();
        *asked += requests.asked;
        *succeeded += requests.succeeded;
    }
    sums.retain(|_, (asked, succeeded)| *asked >= REQUESTS_MIN && *succeeded == 0);
    let sentence =
        |(name, (asked, _))| format!("no `{name}` request ever succeeded ({} asked)", grouped(asked));
    sums.into_iter().map(sentence).collect()
}

/// Why a campaign without a failure is inconclusive. For nodes that are processes, the liveness phase is the
/// main check.
pub(crate) fn decided_nothing(summary: &Summary, plan: &Plan<'_>, traffic: &[&Traffic]) -> Option<String> {
    let target = plan.target;
    let recovery = summary.recovery;
    // The driver of a test template may check assertions forever, so its successes are no measure.
    let has_only_commands = target.is_of_servers() && summary.calls.asked == 0;
    let traffic = if has_only_commands { &[] } else { traffic };
    // If the user configures the requests, as for servers, one that never succeeds is misconfigured. Other
    // targets pass with a warning.
    let never = never_succeeded(traffic.iter().copied())
        .pop()
        .filter(|_| target.capabilities().has_configured_requests);
    let why = if summary.executions == 0 {
        "no execution finished; give the campaign more time"
    } else if target.capabilities().is_slow && recovery.inconclusive > 0 && recovery.progressed == 0 {
        "no liveness phase finished"
    } else if let Some(never) = &never {
        never
    } else {
        return nothing_succeeded(summary, traffic).or_else(|| progress_unchecked(summary, plan));
    };
    Some(format!("inconclusive: {why}"))
}

/// Why the campaign has never seen the progress that its target promises.
fn progress_unchecked(summary: &Summary, plan: &Plan<'_>) -> Option<String> {
    let recovery = summary.recovery;
    // A scenario puts off liveness phases until it is complete, and the summary says so if it never is.
    let is_put_off = plan.attached.watched().is_some() && summary.staged.completed == 0;
    if plan.search.recovery == RecoveryWhen::Never
        || recovery.progressed > 0
        || is_stuck(summary)
        || is_put_off
    {
        return None;
    }
    let why = if recovery.executions > 0 && !plan.attached.eventual_properties.is_empty() {
        "finished; raise the campaign's budget, or give `eventually` a shorter `within` or `stays_for`"
            .to_owned()
    } else if recovery.executions > 0 {
        "finished; raise the campaign's budget, or the limits of the target's `Recovery`".to_owned()
    } else {
        let run = plan.open(Combination::default()).ok()?;
        let nodes = run.vocabulary().nodes;
        match run.recovery()?.refusal(whole_core(nodes), nodes) {
            Some(why) => format!("ran, because the target's `Recovery` accepts no core: {why}"),
            None => "ran, although the target promises progress".to_owned(),
        }
    };
    Some(format!("inconclusive: no liveness phase {why}"))
}

/// Whether no execution could take a step.
fn is_stuck(summary: &Summary) -> bool {
    summary.exhausted && summary.steps == 0
}

/// A cluster in which nobody ever sent or asked anything has tested little. Usually a node lacks its first
/// timer.
pub(crate) fn silence(summary: &Summary, plan: &Plan<'_>) -> Option<String> {
    const ADVICE: &str = "does a node send or set a timer when it starts?";
    if is_stuck(summary) {
        return Some(format!("no step was possible; {ADVICE}"));
    }
    let happened = |kind: ChoiceKind| summary.choices[kind as usize].applied > 0;
    if summary.steps < WARM_UP_STEPS || happened(ChoiceKind::Deliver) || happened(ChoiceKind::Request) {
        return None;
    }
    let vocabulary = plan.vocabulary(Combination::default()).ok()?;
    // The kinds of processes are open whether or not they send anything.
    let has_open_kinds = vocabulary.open_kinds && !plan.target.capabilities().starts_programs;
    let should_talk = vocabulary.nodes > 1 && (has_open_kinds || !vocabulary.kinds.is_empty());
    should_talk.then(|| format!("no node got a message in {} steps; {ADVICE}", grouped(summary.steps)))
}

/// Whether [`silence`] leaves the campaign without a verdict. Other targets may be silent on purpose, such as
/// services that only use their files.
pub(crate) fn is_silence_inconclusive(summary: &Summary, target: &Target) -> bool {
    is_stuck(summary) || target.must_talk
}

/// A target that has no property passes almost whatever its nodes do. It may check with `assert!` and
/// `always!`, so this does not fail `--strict`.
pub(crate) fn unchecked(target: &Target) -> Option<String> {
    let is_unchecked = target.has_no_checker && !target.has_model() && !target.has_observer();
    is_unchecked.then(|| {
        "the target has no invariant and no checker, so it checks little but panics and `always!`".to_owned()
    })
}

/// For a service that writes files: a warning if its default disk never tears or reorders a write. A user who
/// named another disk gets no warning.
pub(crate) fn lenient_disk(plan: &Plan<'_>) -> Option<String> {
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

/// Warnings about values of `--vary` that got no execution, or no liveness phase despite `--liveness always`.
pub(crate) fn never_drawn(summary: &Summary, plan: &Plan<'_>) -> Vec<String> {
    if plan.wants_to_vary && plan.search.varied.is_empty() {
        return vec![
            "nothing varied: the target names no values with `survives`, or all are fixed".to_owned(),
        ];
    }
    let mut missing = Vec::new();
    let mut unchecked = Vec::new();
    for (at, axis) in plan.search.varied.axes.iter().enumerate() {
        for value in 0..axis.values.len() {
            let counts = summary.covered.of(at, value);
            if counts.executions == 0 {
                // The value may need another unusual one.
                let can_run =
                    || vary::probes(&plan.search.varied).any(|it| plan.open(it.with(at, value)).is_ok());
                let refusal = plan.open(Combination::default().with(at, value)).err().filter(|_| !can_run());
                missing.push(axis.assignment(value) + &refusal.map_or_default(|why| format!(" ({why})")));
            } else if counts.recoveries == 0 && plan.search.recovery == RecoveryWhen::Always {
                unchecked.push(axis.assignment(value));
            }
        }
    }
    let lists = [("execution", missing), ("liveness phase", unchecked)].into_iter();
    lists
        .filter(|(_, list)| !list.is_empty())
        .map(|(what, list)| format!("no {what} ran with {}", list.join(", ")))
        .collect()
}

/// A warning if batches are on but the adapter never defers, so that the setting has no effect. Any other
/// local step suppresses the warning.
pub(crate) fn never_deferred(summary: &Summary, plan: &Plan<'_>) -> Option<String> {
    let axes = &plan.search.varied.axes;
    let steps = match axes.iter().position(|axis| axis.subject == Subject::Setting(Batches::SETTING)) {
        Some(at) => summary.covered.of(at, axes[at].values.iter().position(|value| value == "on")?).steps,
        None => Batches::are_on(&plan.setup.settings).then_some(summary.steps)?,
    };
    if steps < WARM_UP_STEPS || summary.choices[ChoiceKind::Local as usize].applied > 0 {
        return None;
    }
    let has_batches = plan.vocabulary(Combination::default()).ok()?.locals.contains(&Batches::STEP);
    has_batches.then(|| {
        format!("no batch ended in {} steps with batches; does `handle` call `defers`?", grouped(steps))
    })
}

/// A warning that the search had to replay prefixes instead of using snapshots. That costs time, but no
/// coverage.
pub(crate) fn lost_snapshots(summary: &Summary) -> Option<String> {
    let cause = summary.snapshots.off.as_ref()?;
    Some(format!("snapshots are off, which slows the search down: {cause}"))
}

/// Warnings about lenses that have reached their limit of coverage points, and no longer guide the search.
pub(crate) fn full_lenses(lenses: &[String], summary: &Summary) -> Vec<String> {
    let full = lenses.iter().zip(&summary.keys_beyond).filter(|(_, beyond)| **beyond > 0);
    full.map(|(lens, _)| format!("the lens `{lens}` is full: a coarser one would guide the search better"))
        .collect()
}

/// Counts of faults, requests, goals and model steps, with the reason for each fault that never happened.
pub(crate) fn exercised(summary: &Summary, campaign: &Campaign<'_>) -> Vec<Exercised> {
    let contracts = vary::contracts(&campaign.options.varied, campaign.setup.contract);
    let is_allowed = |kind| contracts.iter().any(|contract| contract.allows(kind));
    let why = |kind: ChoiceKind, drawn: u64| match drawn {
        _ if !is_allowed(kind) => "the contract excludes it".to_owned(),
        _ if !campaign.options.faults.draws(kind) => "the fault profile leaves it out".to_owned(),
        0 if campaign.target.is_of_servers() => "it was never drawn".to_owned(),
        0 => "it was never possible".to_owned(),
        drawn => format!("drawn {} times, without an effect", grouped(drawn)),
    };
    let faults = faults(summary).map(|(kind, count)| {
        let why = if count.applied > 0 { String::new() } else { why(kind, count.drawn) };
        (kind.word().to_owned(), count.applied, why)
    });
    let of_servers = summary.tally.servers.faults.clone().into_iter();
    let faults = faults.chain(of_servers.map(|(kind, count)| (kind.word().to_owned(), count, String::new())));
    let named = |counts: &[(&'static str, u64)]| {
        counts.iter().map(|(name, count)| ((*name).to_owned(), *count, String::new())).collect()
    };
    let tally = &summary.tally;
    let calls = summary.calls;
    // `status.json` has these names, in this order.
    let requests = [("asked", calls.asked), ("asked again", calls.retried), ("succeeded", calls.succeeded())];
    let is_followed = tally.steps_followed > 0;
    let groups: [(bool, &str, Vec<_>); 4] = [
        (summary.steps > 0, "Faults that had an effect", faults.collect()),
        (calls.asked > 0, "Requests of clients", named(&requests)),
        (true, "Goals, by executions that reached them", named(&goals::counted(campaign.target, tally))),
        (is_followed, "Steps of the model", named(&tally.transitions)),
    ];
    let groups = groups.into_iter().filter(|(is_shown, _, counts)| *is_shown && !counts.is_empty());
    groups.map(|(_, what, counts)| Exercised { what: what.to_owned(), counts }).collect()
}

/// The properties that were sometimes undecided, each with the number of such executions.
pub fn undecided(summary: &Summary) -> impl Iterator<Item = (&'static str, u64)> {
    summary.tally.undecided.iter().copied().filter(|(_, executions)| *executions > 0)
}

/// The faults that a profile of the user's asks for by name, with the choices that they draw.
fn asked(profile: FaultProfile) -> impl Iterator<Item = (&'static str, ChoiceKind)> {
    let weights = match profile {
        FaultProfile::Custom(weights) => weights,
        _ => FaultWeights::default(),
    };
    FaultKind::all().filter_map(move |kind| {
        let asked = weights.of(kind) > 0 && weights.of(kind) != FaultWeights::default().of(kind);
        kind.choice().filter(|_| asked).map(|choice| (kind.name(), choice))
    })
}

/// How often each kind of fault was drawn, and had an effect.
pub fn faults(summary: &Summary) -> impl Iterator<Item = (ChoiceKind, FaultCount)> {
    ChoiceKind::all().filter(|kind| kind.is_fault()).map(|kind| (kind, summary.choices[kind as usize]))
}

#[cfg(test)]
mod tests {
    use crate::goals::Unreached;
    use misrule_search::Outcome;
    use misrule_world::{ChoiceKind, FaultKind, FaultProfile, FaultWeights, Requests, Traffic};

    fn missed(outcome: &Outcome, faults: FaultProfile) -> Vec<String> {
        let unreached = outcome.summary.tally.sometimes.iter().filter(|(_, count)| *count == 0);
        let unreached = Unreached {
            expected: unreached.map(|(name, _)| *name).collect(),
            names: Vec::new(),
            essential: Vec::new(),
            lacks_model: false,
            steps_min: misrule_engine::Numbers::USUAL.steps_to_reach_goals,
        };
        super::missed(&outcome.summary, faults, &unreached)
    }

    #[test]
    fn a_long_campaign_should_have_seen_everything() {
        let mut outcome = Outcome::default();
        outcome.summary.steps = 1_000_000;
        assert_eq!(missed(&outcome, FaultProfile::Default), [""; 0]);
        outcome.summary.choices[ChoiceKind::Crash as usize].drawn = 3;
        outcome.summary.tally.steps_followed = 5;
        outcome.summary.tally.sometimes = vec![("elects", 0), ("commits", 1)];
        let problems = missed(&outcome, FaultProfile::Default);
        assert!(problems[0].contains("`elects` was never reached"), "{problems:?}");
        assert!(problems[1].contains("`crash` was drawn 3 times"), "{problems:?}");
        assert_eq!(problems.len(), 2);
        outcome.summary.steps = 999_999;
        assert_eq!(missed(&outcome, FaultProfile::Default), [""; 0], "too short to tell");
    }

    #[test]
    fn a_campaign_without_a_request_that_succeeds_is_no_pass() {
        let mut outcome = Outcome::default();
        for (asked, answered, failed, is_shown) in
            [(100, 7, 7, true), (1, 0, 0, true), (100, 8, 7, false), (0, 0, 0, false)]
        {
            outcome.summary.calls.asked = asked;
            outcome.summary.calls.answered = answered;
            outcome.summary.calls.failed = failed;
            let sentence = super::nothing_succeeded(&outcome.summary, &[]);
            let counts = format!("no request of a client ever succeeded ({asked} asked, {failed} failed)");
            assert_eq!(sentence.map(|sentence| sentence.starts_with(&counts)), is_shown.then_some(true));
            let is_rare = missed(&outcome, FaultProfile::Default)
                == ["only 1 of 100 requests succeeded, so the checkers saw little"];
            assert_eq!(is_rare, answered > failed);
        }
    }

    #[test]
    fn a_kind_of_request_that_never_succeeds_is_named_once_there_are_enough() {
        let traffic = |asked, succeeded| {
            let requests = [("send", 0), ("poll", succeeded)].map(|(name, succeeded)| Requests {
                name,
                asked,
                succeeded,
            });
            Traffic { requests: requests.into(), ..Traffic::default() }
        };
        let sentence = |all: &[Traffic]| super::never_succeeded(all.iter());
        assert_eq!(sentence(&[traffic(29, 0)]), [""; 0]);
        assert_eq!(
            sentence(&[traffic(29, 0), traffic(1, 1)]),
            ["no `send` request ever succeeded (30 asked)"]
        );
    }

    #[test]
    fn a_fault_that_was_asked_for_and_never_drawn_is_told() {
        let mut outcome = Outcome::default();
        outcome.summary.steps = 1_000_000;
        let asked =
            FaultWeights::default().with(FaultKind::Swizzle, 40).with(FaultKind::One(ChoiceKind::Drop), 0);
        let faults = FaultProfile::of(asked.with(FaultKind::Slow, 5_000));
        let problems = missed(&outcome, faults);
        assert_eq!(problems, ["the fault profile names `swizzle`, and `clog` was never drawn"]);
        outcome.summary.choices[ChoiceKind::Clog as usize].drawn = 3;
        let problems = missed(&outcome, faults);
        assert_eq!(problems, ["the fault `clog` was drawn 3 times and never had an effect"]);
        outcome.summary.choices[ChoiceKind::Clog as usize].applied = 1;
        assert_eq!(missed(&outcome, faults), [""; 0]);
    }
}
