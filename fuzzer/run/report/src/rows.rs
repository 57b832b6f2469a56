//! Selects the steps that a failure's report prints.

use crate::choice::Choice;
use crate::repeats::Cycle;
use crate::values::{Failure, Step};
use std::collections::BTreeSet;

/// A schedule up to this length is printed whole. The explanation only guesses which steps matter, while a
/// minimized schedule needs each one.
const SHORT: usize = 20;
/// At most this many of the explanation's steps are printed. Those in the middle are omitted.
const RELEVANT_MAX: usize = 24;
/// More requests than this would bury the other steps.
const REQUESTS_MAX: usize = 12;
/// The same for the deliveries of a recovery.
const MESSAGES_MAX: usize = 10;
/// The same for crashes and restarts.
const CRASHES_MAX: usize = 8;

/// A liveness phase of servers with up to this many steps is not folded.
const ROUNDS_WHOLE: usize = 12;

/// The steps of a report, each list in order.
pub(crate) struct Rows<'a> {
    /// The steps that the explanation names.
    pub(crate) relevant: Vec<&'a Step>,
    pub(crate) printed: Vec<&'a Step>,
    /// The steps in either list. A row names the messages that it sent to these.
    pub(crate) receivers: Vec<&'a Step>,
}

impl<'a> Rows<'a> {
    pub(crate) fn of(failure: &'a Failure, cycle: Option<&Cycle>) -> Self {
        let all = || failure.steps.iter().filter(|step| !step.is_start());
        let number = |step: &Step| step.number;
        // A set, because every fault is relevant, and a schedule that is not minimized may have a million.
        let relevant: BTreeSet<usize> = failure.explanation.steps.iter().copied().collect();
        let mut printed = if relevant.is_empty() {
            both_ends(all().map(number).collect())
        } else {
            both_ends(relevant.iter().copied().collect())
        };
        // A crash in the omitted middle is more often the cause than anything at the ends.
        let crashes = || all().filter(|step| relevant.contains(&step.number) && is_of_crash(step));
        if crashes().count() <= CRASHES_MAX {
            printed.extend(crashes().map(number));
        }
        if all().count() <= SHORT {
            printed.extend(all().map(number));
        } else if failure.scheduled_steps() <= SHORT {
            printed.extend(all().filter(|step| !step.recovery).map(number));
            // If a recovery soon has only timers left, the cause may be a message that changed nothing.
            let is_message = |step: &&Step| step.recovery && step.message().is_some();
            if all().filter(is_message).count() <= MESSAGES_MAX {
                printed.extend(all().filter(is_message).map(number));
                let is_restart = |step: &&Step| matches!(step.typed, Some(Choice::Restart { .. }));
                printed.extend(all().filter(is_restart).filter(|step| !step.sent.is_empty()).map(number));
            }
        }
        printed.extend(all().filter(|step| matches!(step.typed, Some(Choice::Recover { .. }))).map(number));
        add_requests_and_cycle(failure, cycle, &mut printed);
        if failure.steps.iter().filter(|step| step.recovery).count() > ROUNDS_WHOLE {
            fold_rounds(failure, &mut printed);
        }
        let steps = |numbers: &BTreeSet<usize>| {
            failure.steps.iter().filter(|step| numbers.contains(&step.number)).collect()
        };
        Self {
            relevant: steps(&relevant),
            printed: steps(&printed),
            receivers: steps(&(&relevant | &printed)),
        }
    }
}

/// The liveness phase of servers repeats its requests and waits. This leaves out all but the last of each.
fn fold_rounds(failure: &Failure, printed: &mut BTreeSet<usize>) {
    let is_of_round = |step: &&Step| {
        step.recovery
            && step.events.is_some()
            && matches!(step.typed, Some(Choice::Request { .. } | Choice::Wait { .. }))
    };
    let mut later = BTreeSet::new();
    for step in failure.steps.iter().rev().filter(is_of_round) {
        let is_pause = matches!(step.typed, Some(Choice::Wait { time: Some(_) }));
        if !later.insert(if is_pause { "pause" } else { &step.choice }) {
            printed.remove(&step.number);
        }
    }
}

fn is_of_crash(step: &Step) -> bool {
    matches!(step.typed, Some(Choice::Crash { .. } | Choice::CrashAt { .. } | Choice::Restart { .. }))
        || matches!(&step.typed, Some(Choice::Server { fault, .. }) if fault.restarts)
}

/// Keeps more steps at the end, where the violation is.
fn both_ends(mut numbers: Vec<usize>) -> BTreeSet<usize> {
    if let Some(left_out) = numbers.len().checked_sub(RELEVANT_MAX) {
        numbers.drain(RELEVANT_MAX / 3..RELEVANT_MAX / 3 + left_out);
    }
    numbers.into_iter().collect()
}

/// Adds the causes that no field points to: a lost update has changed nothing at the failing node, and a
/// livelock may change nothing at all.
pub(crate) fn add_requests_and_cycle(failure: &Failure, cycle: Option<&Cycle>, shown: &mut BTreeSet<usize>) {
    let hidden: Vec<usize> = requests(failure).filter(|number| !shown.contains(number)).collect();
    if hidden.len() <= REQUESTS_MAX {
        shown.extend(hidden);
    }
    shown.extend(cycle.iter().flat_map(|cycle| &cycle.steps));
}

/// The numbers of the schedule's requests.
pub(crate) fn requests(failure: &Failure) -> impl Iterator<Item = usize> {
    let is_request = |step: &&Step| !step.recovery && matches!(step.typed, Some(Choice::Request { .. }));
    failure.steps.iter().filter(is_request).map(|step| step.number)
}

#[cfg(test)]
mod tests {
    use super::Rows;
    use crate::{Choice, Explanation, Failure, Step, Style, failure};

    /// A failure whose explanation names only the last step. Every tenth step is a request.
    fn found(scheduled: usize, last: usize) -> Failure {
        let request = || Choice::Request { node: 0, operation: "edit".to_owned(), client: None };
        let step = |number: usize| Step {
            number,
            typed: (number % 10 == 1).then(request),
            recovery: number > scheduled,
            ..Step::default()
        };
        let explanation = Explanation { steps: vec![last], ..Explanation::default() };
        Failure { steps: (0..=last).map(step).collect(), explanation, ..Failure::default() }
    }

    fn printed(failure: &Failure) -> Vec<usize> {
        Rows::of(failure, None).printed.iter().map(|step| step.number).collect()
    }

    #[test]
    fn a_short_schedule_is_whole() {
        assert_eq!(printed(&found(20, 20)), (1..=20).collect::<Vec<_>>());
        assert_eq!(printed(&found(2, 5)), [1, 2, 3, 4, 5]);
        assert_eq!(printed(&found(2, 800)), [1, 2, 800]);
    }

    #[test]
    fn a_crash_in_the_middle_of_a_long_explanation_is_printed() {
        let mut failure = found(90, 90);
        failure.explanation.steps = (1..=90).collect();
        failure.steps[44].typed = Some(Choice::Crash { node: 0, keep: None });
        assert_eq!([43, 44].map(|number| printed(&failure).contains(&number)), [false, true]);
    }

    #[test]
    fn requests_are_printed_or_counted() {
        assert_eq!(printed(&found(30, 800)), [1, 11, 21, 800]);
        let text = failure(&found(200, 200), Style::Plain);
        assert!(text.contains("... 199 steps, with 20 requests\n"), "{text}");
    }
}
