//! Whether a campaign is worth continuing.

use super::text::{count, duration, moment, short};
use misrule_files::status::{Sample, Status};
use misrule_report::Advice;

/// Shorter campaigns find only what is easy to find.
pub(super) const SECONDS_MIN: f64 = 600.0;
/// If the second half of a campaign found less than one in this many coverage points, doubling the time finds
/// few more.
const FEW: u64 = 20;
/// If a larger percentage of executions fails, those failures hide deeper bugs.
const PERCENT_MAX: u64 = 10;

/// Advice on whether to continue, followed by the campaign's warnings. `samples` are ordered by time.
pub fn outlook(status: &Status, samples: &[Sample]) -> Vec<Advice> {
    let warning = |text: &String| {
        let (first, rest) = text.split_at(text.chars().next().map_or(0, char::len_utf8));
        Advice { answer: format!("{}{rest}.", first.to_uppercase()), ..Advice::default() }
    };
    std::iter::once(answer(status, samples)).chain(status.warnings.iter().map(warning)).collect()
}

fn answer(status: &Status, samples: &[Sample]) -> Advice {
    let last = samples.last().copied().unwrap_or_default();
    let first_half = samples.iter().take_while(|sample| sample.seconds <= last.seconds / 2.0);
    let middle = first_half.last().copied();
    let half = middle.unwrap_or_default();
    let cells = last.cells.saturating_sub(half.cells);
    let failures = last.failures.saturating_sub(half.failures);
    let failing = status.failures.iter().fold(0_u64, |sum, failure| sum.saturating_add(failure.count));
    let percent = failing.saturating_mul(100) / status.executions.max(1);

    let ran = if last.seconds < 1.0 { "a moment".to_owned() } else { duration(last.seconds) };
    let short_time = format!("Yes: it has run for only {ran}.");
    let (is_good, answer, next) = if status.exhausted {
        (
            false,
            "No: every schedule in the scope of its strategy has run.",
            "Another strategy searches further.",
        )
    } else if percent > PERCENT_MAX {
        (false, "Not before these failures are fixed.", "")
    } else if last.seconds < SECONDS_MIN {
        (true, short_time.as_str(), "Give it ten minutes at least.")
    } else if last.cells == 0 {
        (false, "Unknown: without a lens it measures no coverage.", "Choose one with `--lens`.")
    } else if failures > 0 || cells >= last.cells / FEW {
        (true, "Yes: it still finds something new.", "")
    } else {
        let next = "Another seed, lens or contract is likely to find more than more time.";
        (false, "Hardly: it finds almost nothing new.", next)
    };
    let share =
        (percent > 0).then(|| format!("{percent} % of all executions end in a failure, and get no further."));
    let failures = if failures == 0 { "no new failure".to_owned() } else { count(failures, "new failure") };
    // Measured with three targets: 7 to 19 points in one half were followed by 1 to 16 in as much time again.
    let again = if cells > 0 { "; as much time again is likely to find as many or fewer" } else { "" };
    let found = format!(
        "Its second half found {failures} and {} of {} coverage points{again}.",
        short(cells),
        short(last.cells)
    );
    // The halves of a short campaign predict nothing. Each half needs a sample.
    let found = if middle.is_some() && last.seconds >= SECONDS_MIN { found } else { String::new() };
    let reason = [share.unwrap_or_default(), found, latest(status), next.to_owned()];
    let reason: Vec<String> = reason.into_iter().filter(|part| !part.is_empty()).collect();
    Advice { is_good, answer: answer.to_owned(), reason: reason.join(" ") }
}

/// When the last state and the last failure were new, if there were any.
fn latest(status: &Status) -> String {
    let new = status.failures.iter().filter(|failure| !failure.known);
    let failure = new.map(|failure| failure.seconds_found).reduce(f64::max);
    let point = (status.cells > 0).then_some(status.seconds - status.seconds_since_new);
    let sentence = |what: &str, seconds: f64| format!("the last new {what} came {}", moment(seconds));
    let parts = [point.map(|at| sentence("coverage point", at)), failure.map(|at| sentence("failure", at))];
    let text = parts.into_iter().flatten().collect::<Vec<_>>().join(", ");
    if text.is_empty() { text } else { text.replacen("the", "The", 1) + "." }
}

#[cfg(test)]
mod tests {
    use super::outlook;
    use misrule_files::status::{FailureStatus, Sample, Status};

    /// A campaign that finds a state a second up to some moment, and failures at others.
    fn samples(seconds: u32, states_until: u32, failures_at: &[u32]) -> Vec<Sample> {
        let sample = |second: u32| Sample {
            seconds: second.into(),
            cells: second.min(states_until).into(),
            failures: failures_at.iter().filter(|at| **at <= second).count() as u64,
            ..Sample::default()
        };
        (0..=seconds).map(sample).collect()
    }

    fn first(status: &Status, samples: &[Sample]) -> (String, String) {
        let advice = outlook(status, samples).swap_remove(0);
        (advice.answer, advice.reason)
    }

    #[test]
    fn growth_decides_whether_to_go_on() {
        for (seconds, states_until, failures_at, answer, reason) in [
            (
                3_600,
                3_600,
                &[][..],
                "Yes: it still",
                "found no new failure and 1,800 of 3,600 coverage points;",
            ),
            (
                3_600,
                1_800,
                &[10, 2_000],
                "Yes: it still",
                "found 1 new failure and 0 of 1,800 coverage points.",
            ),
            (3_600, 1_850, &[10], "Hardly: ", "Another seed, lens or contract is likely"),
            (9, 9, &[], "Yes: it has run for only", "Give it ten minutes"),
            (3_600, 0, &[], "Unknown", "`--lens`"),
            (0, 0, &[], "Yes: it has run for only", ""),
        ] {
            let sentence = first(&Status::default(), &samples(seconds, states_until, failures_at));
            assert!(sentence.0.starts_with(answer) && sentence.1.contains(reason), "{sentence:?}");
        }
    }

    #[test]
    fn failures_that_hide_others_are_to_be_fixed_first() {
        let found = |seconds_found, count, known| FailureStatus {
            seconds_found,
            count,
            known,
            ..FailureStatus::default()
        };
        let mut status = Status {
            executions: 1_000,
            seconds: 90.0,
            cells: 7,
            seconds_since_new: 60.0,
            ..Status::default()
        };
        status.failures = vec![found(5.0, 100, false), found(80.0, 50, true)];
        let samples = samples(3_600, 3_600, &[10]);
        let (answer, reason) = first(&status, &samples);
        assert!(answer.starts_with("Not before these failures are fixed"), "{answer}");
        assert!(reason.starts_with("15 % of all executions end in a failure,"), "{reason}");
        assert!(
            reason.contains(
                "The last new coverage point came after 30 s, the last new failure came after 5 s."
            ),
            "{reason}"
        );
        status.failures.truncate(1);
        assert!(first(&status, &samples).0.starts_with("Yes"));
        status.exhausted = true;
        assert!(first(&status, &samples).0.starts_with("No: every schedule"));
    }

    #[test]
    fn only_long_halves_with_a_sample_each_are_compared() {
        let late = [400.0, 700.0].map(|seconds| Sample { seconds, cells: 29, ..Sample::default() });
        assert_eq!(first(&Status::default(), &late).1, "");
        assert_eq!(first(&Status::default(), &samples(9, 2, &[])).1, "Give it ten minutes at least.");
    }

    #[test]
    fn warnings_follow_the_answer() {
        let warnings = vec!["the lens `x` is full".to_owned(), String::new()];
        let advice = outlook(&Status { warnings, ..Status::default() }, &[]);
        assert_eq!((advice.len(), advice[1].answer.as_str()), (3, "The lens `x` is full."));
    }
}
