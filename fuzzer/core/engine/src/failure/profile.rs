//! Tells failures with one fingerprint apart by the kinds of steps that their minimized schedules need.
//!
//! Minimized schedules of one bug differ too: one has a heartbeat where another has a request. So the kinds
//! need only be mostly the same, and requests count as alike if one can replace the other.

use crate::bugs::{Faults, Need, name_of, weakenings};
use crate::draw::clients::with_operation;
use crate::execution::Execution;
use crate::fingerprint::Fingerprint;
use crate::watch::watches;
use crate::{examination_of, tactics_of};
use misrule_world::{Choice, Run, Vocabulary};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// Two schedules differ if at least one in this many of their kinds occurs in only one of them. Minimized
/// schedules of one planted bug in `small-raft` or `two-phase-commit` differ in up to two of seven.
const DIFFERING_ONE_IN: usize = 3;

/// The most executions that try other operations for one schedule.
const REPLACEMENTS_MAX: usize = 128;

/// A kind of step. It holds a name, because other settings may number the names differently.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
enum Kind {
    Message(String),
    Timer(String),
    Local(String),
    Request(String),
    Recovery,
}

type Kinds = BTreeSet<Kind>;

/// The kinds of faults and other steps that a failing schedule needs.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Profile {
    faults: Faults,
    /// The kinds in the schedule, and in its variants that still fail with other operations.
    variants: BTreeSet<Kinds>,
}

impl Profile {
    /// The profile of `choices`, which fail with `fingerprint` on `run`.
    pub fn of(run: &mut dyn Run, seed: u64, fingerprint: Fingerprint, choices: &[Choice]) -> Self {
        let faults = Need::of_faults(choices, run.vocabulary());
        if examination_of(run).captures_failures {
            return Self::of_faults(faults);
        }
        let others = with_other_operations(run, seed, fingerprint, choices);
        let all = others.iter().map(Vec::as_slice).chain([choices]);
        Self { faults, variants: all.map(|choices| kinds(run.vocabulary(), choices)).collect() }
    }

    /// The profiles that the bug of a stored schedule may have, since its faults may be harsher than the bug
    /// needs. A schedule that has drifted rules no weaker fault out.
    pub fn of_stored(
        run: &mut dyn Run,
        seed: u64,
        fingerprint: Fingerprint,
        choices: &[Choice],
    ) -> Vec<Self> {
        let mut weaker: Vec<Vec<Choice>> = weakenings(tactics_of(run.enabled()), choices).collect();
        let watches = watches(run);
        let mut fails = |watch, choices: &[Choice]| {
            Execution::of(run, seed, watch, choices).fingerprint() == Some(fingerprint)
        };
        if !weaker.is_empty()
            && let Some(&watch) = watches.iter().find(|watch| fails(**watch, choices))
        {
            weaker.truncate(weaker.iter().take_while(|it| fails(watch, it)).count());
        }
        let all = weaker.iter().map(Vec::as_slice).chain([choices]);
        all.map(|choices| Self::of(run, seed, fingerprint, choices)).collect()
    }

    /// The profile of a failure of processes. Other requests and waits would mostly do as well as its own,
    /// and it costs too much to try them.
    pub fn of_faults(faults: Faults) -> Self {
        Self { faults, variants: [Kinds::new()].into() }
    }

    /// The faults that the schedule needs.
    pub fn faults(&self) -> &Faults {
        &self.faults
    }

    /// Whether both schedules probably show one bug, given that they fail with one fingerprint.
    pub fn is_like(&self, other: &Self) -> bool {
        let has_match = |own| other.variants.iter().any(|theirs| are_alike(own, theirs));
        self.faults == other.faults && self.variants.iter().any(has_match)
    }
}

fn kinds(names: &Vocabulary, choices: &[Choice]) -> Kinds {
    let kind = |choice: &Choice| {
        let name = name_of(*choice, names).map(str::to_owned);
        match choice {
            Choice::Deliver(_) => name.map(Kind::Message),
            Choice::Timer { .. } => name.map(Kind::Timer),
            Choice::Local { .. } => name.map(Kind::Local),
            Choice::Request { .. } => name.map(Kind::Request),
            Choice::Recover { .. } => Some(Kind::Recovery),
            _ => None,
        }
    };
    choices.iter().filter_map(kind).collect()
}

fn are_alike(one: &Kinds, other: &Kinds) -> bool {
    // A recovery delivers messages and fires timers without listing them, so it may stand for those of a
    // schedule without one.
    let only_in = |own: &Kinds, theirs: &Kinds| {
        let may_be_unlisted = theirs.contains(&Kind::Recovery) && !own.contains(&Kind::Recovery);
        let counts = |kind: &&Kind| match kind {
            Kind::Request(_) => true,
            Kind::Recovery => false,
            Kind::Message(_) | Kind::Timer(_) | Kind::Local(_) => !may_be_unlisted,
        };
        own.difference(theirs).filter(counts).count()
    };
    let differing = only_in(one, other) + only_in(other, one);
    differing == 0 || differing * DIFFERING_ONE_IN < one.union(other).count()
}

/// For each operation, the schedule that asks for it in as many requests as the failure allows.
fn with_other_operations(
    run: &mut dyn Run,
    seed: u64,
    fingerprint: Fingerprint,
    choices: &[Choice],
) -> Vec<Vec<Choice>> {
    let names = run.vocabulary().clone();
    if names.operations.len() < 2 {
        return Vec::new();
    }
    let watches = watches(run);
    let mut fails = |watch, choices: &[Choice]| {
        Execution::of(run, seed, watch, choices).fingerprint() == Some(fingerprint)
    };
    let Some(&watch) = watches.iter().find(|watch| fails(**watch, choices)) else { return Vec::new() };
    let mut left = REPLACEMENTS_MAX;
    let mut variants = Vec::new();
    for operation in (0..=u8::MAX).take(names.operations.len()) {
        let replace =
            |(at, choice): (usize, &Choice)| Some((at, with_operation(&names, *choice, operation)?));
        let requests: Vec<_> = choices.iter().enumerate().filter_map(replace).collect();
        // Requests may conflict only if they are of one kind, so all are replaced together first.
        let together = (requests.len() > 1).then_some(&requests[..]);
        let mut variant = choices.to_vec();
        for group in together.into_iter().chain(requests.chunks(1)).take(left) {
            let mut candidate = variant.clone();
            for (at, request) in group {
                candidate[*at] = *request;
            }
            left -= 1;
            if candidate != variant && fails(watch, &candidate) {
                variant = candidate;
            }
        }
        variants.push(variant);
    }
    variants
}
