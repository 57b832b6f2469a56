//! How each arm compares over all bugs.

use super::csv::Named;
use super::figures::Comparison;
use super::verdict::short;
use crate::experiment::Experiment;
use crate::experiment::row::End;
use crate::page::{Table, VerdictKind};
use crate::statistics::{Interval, geometric_mean};
use serde_json::json;

/// With fewer bugs a bootstrap interval is far too narrow.
const BUGS_MIN: usize = 5;

/// The geometric mean of an arm's "times sooner".
pub(crate) struct Overall<'a> {
    arm: &'a str,
    against: &'a str,
    bugs: usize,
    sooner: f64,
    interval: Interval,
    /// Campaigns of the arm, and of the other one, that found nothing.
    censored: (usize, usize),
}

/// One for each arm that was compared on enough bugs. A bug that neither arm found says nothing about their
/// ratio.
pub(crate) fn overall<'a>(experiment: &'a Experiment, comparisons: &[Comparison<'_>]) -> Vec<Overall<'a>> {
    let of_arm = |arm: &'a str| {
        let own = comparisons.iter().filter(|it| {
            let is_found = it.first.count(End::Found) + it.second.count(End::Found) > 0;
            it.first.cell.arm.name == arm && it.kind() != VerdictKind::Missing && is_found
        });
        let ratios: Vec<f64> = own.clone().filter_map(|it| Some(it.sooner?.0)).collect();
        let (sooner, interval) = geometric_mean(&ratios).filter(|_| ratios.len() >= BUGS_MIN)?;
        let censored =
            own.fold((0, 0), |(first, second), it| (first + it.first.misses(), second + it.second.misses()));
        Some(Overall { arm, against: &experiment.against, bugs: ratios.len(), sooner, interval, censored })
    };
    experiment.arms.iter().filter_map(|arm| of_arm(&arm.name)).collect()
}

impl Overall<'_> {
    pub(crate) fn sentence(&self) -> String {
        let Self { arm, against, bugs, censored: (first, second), .. } = self;
        let Interval { low, high } = self.interval;
        let (word, factors) = if self.sooner >= 1.0 {
            ("sooner", [self.sooner, low, high])
        } else {
            ("later", [self.sooner, high, low].map(f64::recip))
        };
        let [mean, least, most] = factors.map(short);
        let doubt = if (low..=high).contains(&1.0) { ", which may be chance" } else { "" };
        format!(
            "`{arm}` against `{against}`: {mean} [{least}, {most}] times {word} in the geometric mean of \
             {bugs} bugs{doubt}; {first} of its campaigns and {second} of the other's found nothing and \
             count as their budget."
        )
    }

    pub(crate) fn named(&self) -> Named {
        vec![
            ("arm", json!(self.arm)),
            ("against", json!(self.against)),
            ("bugs", json!(self.bugs)),
            ("times_sooner", json!(self.sooner)),
            ("times_sooner_low", json!(self.interval.low)),
            ("times_sooner_high", json!(self.interval.high)),
            ("censored", json!(self.censored.0)),
            ("censored_against", json!(self.censored.1)),
        ]
    }
}

/// The table for the page, if there is a row.
pub(crate) fn table(overall: &[Overall<'_>]) -> Option<Table> {
    let row = |it: &Overall<'_>| {
        let ratio = format!("{} [{}, {}]", short(it.sooner), short(it.interval.low), short(it.interval.high));
        let censored = format!("{} and {}", it.censored.0, it.censored.1);
        vec![it.arm.to_owned(), it.against.to_owned(), it.bugs.to_string(), ratio, censored]
    };
    (!overall.is_empty()).then(|| Table {
        title: "All bugs together".to_owned(),
        caption: "Geometric means with 95 % intervals, bootstrapped over bugs. A campaign that found \
                  nothing counts as its budget."
            .to_owned(),
        columns: ["arm", "against", "bugs", "times sooner", "found nothing"].map(str::to_owned).to_vec(),
        rows: overall.iter().map(row).collect(),
        words: 2,
    })
}

#[cfg(test)]
mod tests {
    use super::{Interval, Overall, overall};
    use crate::experiment::file::File;
    use crate::experiment::row::tests::row;
    use crate::experiment::row::{End, Row};
    use crate::report::figures::{cells, comparisons};

    /// `pct` finds the first `found` of six bugs in 5 s. `random` finds nothing in 20 s.
    fn sentences(found: usize) -> Vec<String> {
        let bugs = ["a", "b", "c", "d", "e", "f"];
        let head = "question = 'q'\nseed = 1\ncampaigns = 2\nbudget = '20s'\n[[arm]]\n\
                    guidance = ['random', 'pct']\n";
        let text = head.to_owned() + &bugs.map(|bug| format!("[[bug]]\ntarget = '{bug}'\n")).concat();
        let experiment = File::read("x", text).unwrap().experiment;
        let mut rows = Vec::new();
        for arm in ["pct", "random"] {
            for (at, bug) in bugs.iter().enumerate() {
                let (seconds, end) =
                    if arm == "pct" && at < found { (5.0, End::Found) } else { (20.0, End::Censored) };
                rows.extend([1, 2].map(|campaign| Row { seconds, ..row(bug, arm, campaign, end) }));
            }
        }
        let cells = cells(&experiment, &rows);
        overall(&experiment, &comparisons(&experiment, &cells)).iter().map(Overall::sentence).collect()
    }

    #[test]
    fn a_slower_arm_is_later_and_an_interval_around_1_may_be_chance() {
        let interval = Interval { low: 0.25, high: 1.25 };
        let text =
            Overall { arm: "a", against: "b", bugs: 5, sooner: 0.5, interval, censored: (0, 0) }.sentence();
        assert!(text.contains("2.00 [0.800, 4.00] times later") && text.contains("may be chance"), "{text}");
    }

    #[test]
    fn only_found_bugs_count_and_four_are_too_few() {
        let expected = "`pct` against `random`: 4.00 [4.00, 4.00] times sooner in the geometric mean of 5 \
                        bugs; 0 of its campaigns and 10 of the other's found nothing and count as \
                        their budget.";
        assert_eq!(sentences(5), [expected]);
        assert!(sentences(4).is_empty());
    }
}
