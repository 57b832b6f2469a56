//! Selects the steps for a failure's page: all steps of a short trace, or the relevant and the last steps of
//! a long one.

use crate::choice::Choice;
use crate::page_step::PageStep;
use crate::repeats::Cycle;
use crate::rows::add_requests_and_cycle;
use crate::values::{Failure, Field, Step};
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};

/// A page has at most this many steps and bytes of steps, so that it opens quickly.
const STEPS_MAX: usize = 2000;
const BYTES_MAX: usize = 6 << 20;
/// A short schedule is shown whole if no explanation says which steps matter.
const SHORT: usize = 30;

/// A step, or the combined changes of several omitted steps.
#[derive(Serialize)]
#[serde(untagged)]
pub(crate) enum Entry<'a> {
    Step(PageStep<'a>),
    Gap { number: usize, left_out: usize, changes: Vec<Field>, model: Vec<Field> },
}

/// The numbers of the relevant steps. If the explanation names none, these are all steps of a short schedule,
/// or else the crashes and the chain of messages that led to the violation.
pub(crate) fn relevant_steps(failure: &Failure) -> Vec<usize> {
    let scheduled = || failure.steps.iter().filter(|step| !step.recovery && step.number > 0);
    let mut relevant: BTreeSet<usize> = failure.explanation.steps.iter().copied().collect();
    if relevant.is_empty() && scheduled().count() <= SHORT {
        relevant.extend(scheduled().map(|step| step.number));
    } else if relevant.is_empty() {
        let last = failure.violates.and_then(|number| failure.step(number));
        relevant.extend(std::iter::successors(last, |step| failure.sender(step)).map(|step| step.number));
        let crashes =
            |step: &&Step| matches!(step.typed, Some(Choice::Crash { .. } | Choice::CrashAt { .. }));
        relevant.extend(scheduled().filter(crashes).map(|step| step.number).take(SHORT));
    }
    relevant
        .extend(failure.explanation.late.iter().flat_map(|late| [late.sent, late.newer_taken, late.taken]));
    relevant.extend(failure.violates);
    add_requests_and_cycle(failure, Cycle::of(failure).as_ref(), &mut relevant);
    relevant.into_iter().collect()
}

/// The start, the steps that matter, and then as many as there is room for, the last ones first.
pub(crate) fn excerpt<'a>(steps: &'a [Step], relevant: &[usize]) -> Vec<Entry<'a>> {
    let mut kept = BTreeSet::new();
    let mut bytes = 0;
    let first = (0..steps.len()).filter(|at| *at == 0 || relevant.binary_search(&steps[*at].number).is_ok());
    for at in first.chain((0..steps.len()).rev()) {
        if kept.insert(at) {
            bytes += size(&steps[at]);
        }
        if kept.len() >= STEPS_MAX || bytes > BYTES_MAX {
            break;
        }
    }
    // The page opens on the last step, even if a long log in earlier ones has used up the room.
    kept.extend(steps.len().checked_sub(1));
    let mut entries = Vec::with_capacity(kept.len());
    let mut next = 0;
    for at in kept {
        if at > next {
            entries.push(gap(&steps[next..at]));
        }
        entries.push(Entry::Step(PageStep::of(&steps[at])));
        next = at + 1;
    }
    entries
}

fn size(step: &Step) -> usize {
    let fields = step.changes.iter().chain(&step.model);
    let fields = fields.map(|field| field.name.len() + field.before.len() + field.after.len() + 40);
    let lines = step.effects.iter().chain(&step.log).map(String::len);
    200 + fields.chain(lines).sum::<usize>() + 40 * step.sent.len()
}

fn gap<'a>(steps: &[Step]) -> Entry<'a> {
    let last = |fields: fn(&Step) -> &[Field]| {
        let mut changed: BTreeMap<&str, Field> = BTreeMap::new();
        for field in steps.iter().flat_map(fields) {
            let known = changed.entry(&field.name).or_insert_with(|| field.clone());
            known.after.clone_from(&field.after);
        }
        changed.into_values().collect()
    };
    Entry::Gap {
        number: steps[0].number,
        left_out: steps.len(),
        changes: last(|step| &step.changes),
        model: last(|step| &step.model),
    }
}

#[cfg(test)]
mod tests {
    use super::{Entry, STEPS_MAX, excerpt, relevant_steps};
    use crate::choice::{Choice, sent};
    use crate::values::{Explanation, Failure, Field, Step};

    fn steps(count: usize) -> Vec<Step> {
        let count_up = |number: usize| Field::new("n1.count", number.to_string(), (number + 1).to_string());
        let step = |number| Step { number, changes: vec![count_up(number)], ..Step::default() };
        (0..count).map(step).collect()
    }

    #[test]
    fn long_traces_keep_the_start_the_cause_and_the_end() {
        let steps = steps(100_000);
        let entries = excerpt(&steps, &[50_000, 99_999]);
        let shown = entries.iter().filter(|entry| matches!(entry, Entry::Step(_))).count();
        assert_eq!(shown, STEPS_MAX);
        let [
            Entry::Step(start),
            Entry::Gap { number: 1, left_out: 49_999, changes, .. },
            Entry::Step(cause),
            ..,
        ] = &entries[..]
        else {
            panic!("start, gap, cause");
        };
        assert_eq!((start.step.number, cause.step.number), (0, 50_000));
        assert_eq!(changes[..], [Field::new("n1.count", "1", "50000")], "the state behind the gap is right");
        assert!(matches!(entries.last(), Some(Entry::Step(last)) if last.step.number == 99_999));
    }

    #[test]
    fn large_steps_leave_room_for_the_cause() {
        let mut steps = steps(50);
        for step in &mut steps {
            step.effects = vec!["x".repeat(1 << 20)];
        }
        let entries = excerpt(&steps, &[7]);
        let shown: Vec<_> = entries
            .iter()
            .filter_map(|entry| if let Entry::Step(one) = entry { Some(one.step.number) } else { None })
            .collect();
        assert_eq!(shown, [0, 7, 46, 47, 48, 49]);
    }

    #[test]
    fn without_an_explanation_faults_and_the_path_of_messages_matter() {
        let mut steps = steps(60);
        for (number, choice) in [
            (9, Choice::Crash { node: 0, keep: None }),
            (20, Choice::Timer { node: 0, name: "tick@7".to_owned() }),
            (40, Choice::Deliver(sent(0, 1, "Ask", 20))),
            (59, Choice::Deliver(sent(1, 0, "Tell", 40))),
        ] {
            steps[number].typed = Some(choice);
        }
        let mut failure = Failure { steps, violates: Some(59), ..Failure::default() };
        assert_eq!(relevant_steps(&failure), [9, 20, 40, 59]);
        failure.explanation = Explanation { steps: vec![3], ..Explanation::default() };
        assert_eq!(relevant_steps(&failure), [3, 59]);
        failure = Failure { steps: self::steps(5), ..Failure::default() };
        assert_eq!(relevant_steps(&failure), [1, 2, 3, 4]);
        assert!(relevant_steps(&Failure::default()).is_empty());
    }
}
