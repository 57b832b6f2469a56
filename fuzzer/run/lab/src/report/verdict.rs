//! Comparisons in a sentence each.

use super::figures::{CAMPAIGNS_TO_TEST, CellFigures, Comparison};
use crate::experiment::row::End;
use crate::page::{Verdict, VerdictKind};
use crate::statistics::SIGNIFICANT;

impl Comparison<'_> {
    /// The outcome of the comparison.
    pub(crate) fn kind(&self) -> VerdictKind {
        if self.first.times.len() < 2 || self.second.times.len() < 2 {
            return VerdictKind::Missing;
        }
        match self.corrected {
            Some(p) if p < SIGNIFICANT && self.test.hazard_ratio > 1.0 => VerdictKind::Sooner,
            Some(p) if p < SIGNIFICANT => VerdictKind::Later,
            _ => VerdictKind::Unknown,
        }
    }

    /// The outcome, with a sentence that explains it.
    pub(crate) fn verdict(&self) -> Verdict {
        let kind = self.kind();
        let first = self.first;
        let second = self.second;
        let arm = &first.cell.arm.name;
        let against = &second.cell.arm.name;
        let text = match kind {
            VerdictKind::Missing => format!(
                "`{arm}` against `{against}`: {} and {} of {} campaigns have a result; {} were lost.",
                first.times.len(),
                second.times.len(),
                first.planned,
                first.count(End::Lost) + second.count(End::Lost)
            ),
            VerdictKind::Sooner | VerdictKind::Later => format!(
                "`{arm}` finds it {} than `{against}`: {}{}; {}.",
                kind.words(),
                self.medians(),
                self.times(),
                self.test_words()
            ),
            VerdictKind::Unknown => format!("`{arm}` against `{against}`: {}.", self.unknown()),
        };
        Verdict { kind, about: first.cell.bug.name.clone(), text }
    }

    /// Explains why there is no verdict, and how to get one.
    fn unknown(&self) -> String {
        let first = self.first;
        let second = self.second;
        let sizes = format!("{} and {} campaigns", first.times.len(), second.times.len());
        if first.count(End::Found) + second.count(End::Found) == 0 {
            let budget = first.cell.bug.budget.shown();
            return format!("none of {sizes} found it within {budget}; a larger budget is needed to tell");
        }
        let medians = self.medians();
        if self.corrected.is_none() {
            return format!(
                "{sizes} are too few for a test ({medians}); it takes {CAMPAIGNS_TO_TEST} a side"
            );
        }
        format!("{medians}; {}; more campaigns may show a difference", self.test_words())
    }

    fn medians(&self) -> String {
        let unit = self.first.cell.bug.budget.unit();
        format!("median {} {unit} against {} {unit}", median(self.first), median(self.second))
    }

    /// ` (5.1 times shorter)`: the ratio of the medians.
    fn times(&self) -> String {
        let horizon = self.first.cell.bug.budget.horizon();
        let one = self.first.median();
        let other = self.second.median();
        let at_least = if one.is_none() || other.is_none() { "at least " } else { "" };
        let one = one.unwrap_or(horizon);
        let other = other.unwrap_or(horizon);
        if one < other {
            format!(" ({at_least}{} times shorter)", short(other / one))
        } else if one > other {
            format!(" ({at_least}{} times longer)", short(one / other))
        } else {
            String::new()
        }
    }

    fn test_words(&self) -> String {
        let corrected =
            self.corrected.map_or_else(String::new, |p| format!(", corrected {}", probability(p)));
        format!(
            "log-rank p {}{corrected}, {} and {} campaigns",
            probability(self.test.p),
            self.first.times.len(),
            self.second.times.len()
        )
    }
}

/// The median, or that it is beyond the budget.
pub(crate) fn median(cell: &CellFigures<'_>) -> String {
    cell.median().map_or_else(|| format!("over {}", short(cell.cell.bug.budget.horizon())), short)
}

/// Formats a number with three significant digits.
pub(crate) fn short(value: f64) -> String {
    if !value.is_finite() {
        return "-".to_owned();
    }
    let digits = if value == 0.0 { 0.0 } else { value.abs().log10().floor() };
    #[expect(clippy::cast_sign_loss, reason = "not below 0")]
    let behind = (2.0 - digits).clamp(0.0, 6.0) as usize;
    format!("{value:.behind$}")
}

/// Formats a p-value: with three decimals, or in scientific notation below 0.001.
pub(crate) fn probability(p: f64) -> String {
    if p < 1e-3 { format!("{p:.0e}") } else { format!("{p:.3}") }
}

#[cfg(test)]
mod tests {
    use super::{probability, short};
    use crate::experiment::file::File;
    use crate::experiment::row::tests::row;
    use crate::experiment::row::{End, Row};
    use crate::page::VerdictKind;
    use crate::report::figures::{cells, comparisons};

    const FILE: &str = "question = \"q\"\nseed = 1\ncampaigns = 20\nbudget = \"20s\"\n[[bug]]\n\
                        target = \"b\"\n\
                        [[arm]]\nstrategy = \"random\"\n[[arm]]\nstrategy = \"frontier\"\n";

    /// Campaigns of both arms: `None` is censored.
    fn verdict(random: &[Option<f64>], frontier: &[Option<f64>]) -> (VerdictKind, String) {
        let experiment = File::read("x", FILE.to_owned()).unwrap().experiment;
        let of = |arm: &str, times: &[Option<f64>]| -> Vec<Row> {
            let one = |(at, time): (usize, &Option<f64>)| {
                let end = if time.is_some() { End::Found } else { End::Censored };
                Row { seconds: time.unwrap_or(20.0), ..row("b", arm, at as u32 + 1, end) }
            };
            times.iter().enumerate().map(one).collect()
        };
        let mut rows = of("random", random);
        rows.extend(of("frontier", frontier));
        let cells = cells(&experiment, &rows);
        let comparisons = comparisons(&experiment, &cells);
        assert_eq!(comparisons.len(), 1);
        let verdict = comparisons[0].verdict();
        (verdict.kind, verdict.text)
    }

    fn around(time: f64) -> Vec<Option<f64>> {
        (0..20).map(|at| Some(time * (0.5 + f64::from(at) / 20.0))).collect()
    }

    #[test]
    fn a_clear_difference_is_told() {
        let (kind, text) = verdict(&around(8.0), &around(1.0));
        assert_eq!(kind, VerdictKind::Sooner);
        let start = "`frontier` finds it sooner than `random`: median 0.950 s against 7.60 s (8.00 times \
                     shorter); log-rank p ";
        assert!(text.starts_with(start), "{text}");
        let (kind, text) = verdict(&around(1.0), &[None; 20]);
        assert_eq!(kind, VerdictKind::Later);
        assert!(text.contains("median over 20.0 s against 0.950 s (at least 21.1 times longer)"), "{text}");
    }

    #[test]
    fn too_little_is_said_to_be_too_little() {
        let (kind, text) = verdict(&around(8.0)[..4], &around(7.0)[..4]);
        assert_eq!(kind, VerdictKind::Unknown);
        assert!(text.contains("4 and 4 campaigns are too few for a test"), "{text}");
        let (kind, text) = verdict(&around(8.0), &around(7.0));
        assert_eq!(kind, VerdictKind::Unknown);
        assert!(text.contains("more campaigns may show a difference"), "{text}");
        let (kind, text) = verdict(&[None; 20], &[None; 20]);
        assert_eq!(kind, VerdictKind::Unknown);
        assert!(text.contains("none of 20 and 20 campaigns found it within 20 s; a larger budget"), "{text}");
        let (kind, text) = verdict(&around(1.0), &[]);
        assert_eq!(kind, VerdictKind::Missing);
        assert!(text.contains("0 and 20 of 20 campaigns have a result; 0 were lost"), "{text}");
    }

    #[test]
    fn no_figure_has_a_median_if_most_campaigns_found_nothing() {
        let experiment = File::read("x", FILE.to_owned()).unwrap().experiment;
        let miss = |campaign| Row { seconds: 20.0, steps: 10, ..row("b", "random", campaign, End::Censored) };
        let rows = [Row { seconds: 1.0, steps: 99, ..row("b", "random", 1, End::Found) }, miss(2), miss(3)];
        let steps = |rows| cells(&experiment, rows)[0].median_of(|row| Some(f64::from(row.steps as u32)));
        assert_eq!((steps(&rows[..1]), steps(&rows)), (Some(99.0), None));
    }

    #[test]
    fn numbers_have_three_digits() {
        for (value, text) in
            [(0.001_234_5, "0.00123"), (1.2345, "1.23"), (45.67, "45.7"), (1234.5, "1234"), (0.0, "0.00")]
        {
            assert_eq!(short(value), text);
        }
        assert_eq!((probability(0.0345), probability(3.4e-7)), ("0.035".into(), "3e-7".into()));
    }
}
