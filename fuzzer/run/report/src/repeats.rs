//! Finds what the nodes keep doing in a recovery that fails.

use crate::choice::Choice;
use crate::terminal::grouped;
use crate::values::{Failure, Step};
use std::cmp::Reverse;
use std::collections::BTreeMap;

/// The most steps in one turn of a cycle.
const PERIOD_MAX: usize = 12;
/// Fewer repetitions may be ordinary retries.
const TURNS_MIN: usize = 5;
/// Without a cycle, this many of the most frequent inputs are named.
const FREQUENT_MAX: usize = 4;

/// A message by its kind, or a timer or local step by its name.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Input<'a> {
    Message(&'a str),
    Timer(&'a str),
    Local(&'a str),
}

impl<'a> Input<'a> {
    /// `None` outside the recovery, and for the steps of clients, which misrule itself repeats.
    fn of(step: &'a Step) -> Option<Self> {
        match step.typed.as_ref().filter(|_| step.recovery)? {
            Choice::Deliver(sent) => Some(Self::Message(&sent.kind)),
            Choice::Timer { name, .. } => Some(Self::Timer(name)),
            Choice::Local { name, .. } => Some(Self::Local(name)),
            _ => None,
        }
    }
}

/// Inputs that the same nodes get in the same order again and again. The contents of messages may differ.
pub(crate) struct Cycle {
    /// The steps of its last turn, in order.
    pub(crate) steps: Vec<usize>,
    turns: usize,
    since: usize,
}

impl Cycle {
    /// The cycle at the end of the recovery, if there is one that has a message.
    pub(crate) fn of(failure: &Failure) -> Option<Self> {
        let end = failure.violates?;
        let is_input = |step: &&Step| Input::of(step).is_some();
        let all: Vec<&Step> = failure.steps.iter().rev().filter(is_input).collect();
        let middle = all.last()?.number.midpoint(end);
        // Other traffic interleaves with a cycle irregularly, but is not in its chain of messages.
        let chains = all.iter().filter(|step| step.message().is_some()).take(PERIOD_MAX).map(|last| {
            let chain = std::iter::successors(Some(*last), |step| failure.sender(step));
            chain.take_while(is_input).collect::<Vec<_>>()
        });
        let mut cycles = chains.filter_map(|chain| Self::ending(&chain)).chain(Self::ending(&all));
        // An exchange that began late, such as a node catching up, does not explain the whole recovery.
        cycles.find(|cycle| cycle.since <= middle)
    }

    /// The cycle that covers most of these steps, which are given latest first.
    fn ending(steps: &[&Step]) -> Option<Self> {
        let link = |step: &Step| step.message().map(|sent| sent.link);
        let is_same = |a: &Step, b: &Step| (a.node, link(a), Input::of(a)) == (b.node, link(b), Input::of(b));
        let with_period = |period: usize| {
            let (turn, earlier) = steps.split_at_checked(period)?;
            let covered = period + steps.iter().zip(earlier).take_while(|(a, b)| is_same(a, b)).count();
            let turns = covered / period;
            (turns >= TURNS_MIN && turn.iter().any(|step| step.message().is_some())).then(|| Self {
                steps: turn.iter().rev().map(|step| step.number).collect(),
                turns,
                since: steps[covered - 1].number,
            })
        };
        (1..=PERIOD_MAX).filter_map(with_period).min_by_key(|cycle| cycle.since)
    }

    pub(crate) fn describe(&self) -> String {
        let steps: Vec<String> = self.steps.iter().map(usize::to_string).collect();
        let word = if steps.len() == 1 { "step" } else { "the cycle of steps" };
        format!("{word} {}: {} times since step {}", steps.join(", "), grouped(self.turns as u64), self.since)
    }
}

/// The most frequent inputs in the second half of the recovery, when the nodes have had time to settle.
pub(crate) fn frequent(failure: &Failure) -> Option<String> {
    let recovery = &failure.steps[failure.steps.iter().position(|step| step.recovery)?..];
    let late = &recovery[recovery.len() / 2..];
    let mut counts = BTreeMap::<Input<'_>, usize>::new();
    for input in late.iter().filter_map(Input::of) {
        *counts.entry(input).or_default() += 1;
    }
    let mut counts: Vec<_> = counts.into_iter().filter(|(_, count)| *count >= TURNS_MIN).collect();
    counts.sort_by_key(|(_, count)| Reverse(*count));
    let part = |(input, count)| match input {
        Input::Timer(name) => format!("{name} (timer) {} times", grouped(count as u64)),
        Input::Message(name) | Input::Local(name) => format!("{name} {} times", grouped(count as u64)),
    };
    let parts: Vec<String> = counts.into_iter().take(FREQUENT_MAX).map(part).collect();
    (!parts.is_empty()).then(|| format!("since step {}: {}", late[0].number, parts.join(", ")))
}

#[cfg(test)]
mod tests {
    use crate::choice::{Choice, sent};
    use crate::{Explanation, Failure, Step, Style, failure};

    /// The report of a recovery with 100 steps.
    fn report(mut choice: impl FnMut(usize) -> Choice) -> String {
        let step = |number| Step { number, typed: Some(choice(number)), recovery: true, ..Step::default() };
        let stall = Failure {
            checker: "progress".to_owned(),
            steps: (1..=100).map(step).collect(),
            violates: Some(100),
            explanation: Explanation { steps: vec![100], ..Explanation::default() },
            ..Failure::default()
        };
        failure(&stall, Style::Plain)
    }

    fn tick() -> Choice {
        Choice::Timer { node: 0, name: "tick".to_owned() }
    }

    #[test]
    fn a_cycle_of_messages_shows_among_irregular_traffic() {
        let mut previous = 0;
        let mut from = 1;
        let text = report(|number| {
            if number.isqrt().pow(2) == number {
                return Choice::Deliver(sent(2, 0, "Ping", 0));
            }
            from = 1 - from;
            let kind = ["Join", "Leave"][usize::from(from)];
            Choice::Deliver(sent(from, 1 - from, kind, std::mem::replace(&mut previous, number)))
        });
        assert!(text.contains("repeats    the cycle of steps 98, 99: 45 times since step 2\n"), "{text}");
        assert!(text.contains("gets Join@97 from n1") && text.contains("gets Leave@98 from n2"), "{text}");
    }

    #[test]
    fn a_timer_can_drive_a_cycle() {
        let text = report(|at| if at % 2 == 1 { tick() } else { Choice::Deliver(sent(0, 1, "Ask", at - 1)) });
        assert!(text.contains("the cycle of steps 99, 100: 50 times since step 1\n"), "{text}");
    }

    #[test]
    fn a_late_burst_is_counted_but_is_no_cycle() {
        let text = report(|at| if at <= 90 { tick() } else { Choice::Deliver(sent(0, 1, "Ask", at - 1)) });
        assert!(text.contains("repeats    since step 51: tick (timer) 40 times, Ask 10 times\n"), "{text}");
    }
}
