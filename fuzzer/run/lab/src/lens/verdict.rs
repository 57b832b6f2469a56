//! Whether a lens is too coarse or too fine.

use misrule_files::lenses::{Facet, Record};

/// A lens with more coverage points gives no guidance. The limit was about 5,000 in the trials that led to
/// `frontier`.
pub(crate) const POINTS_MAX: u64 = 5_000;
/// Shorter runs do not show whether a lens saturates.
pub(crate) const STEPS_MIN: u64 = 1_000_000;
/// The same for a slow target, which would need hours for that many steps.
const EXECUTIONS_MIN: u64 = 20;
/// Coverage grows almost linearly if its growth exponent is at least this. The threshold was chosen, not
/// measured.
pub(crate) const GROWTH_LINEAR: f64 = 0.75;
/// Growth is measured from this share of a run's steps to its end.
const GROWTH_FROM: f64 = 0.25;

/// The verdict on a lens, or on one of its facets.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Verdict {
    /// It produced no coverage point.
    Never,
    /// It has this many coverage points, which is more than [`POINTS_MAX`].
    Many(u64),
    /// Its coverage still grows almost linearly, with this exponent.
    Growing(f64),
    /// Half of its points were each reached by half of the measured executions, so it distinguishes few
    /// executions. Holds the median number of executions per point.
    Coarse(u64),
    /// The run is shorter than [`STEPS_MIN`], or has too few executions.
    NotEnough,
    /// The run of a slow target has measured only this many executions.
    FewExecutions(u64),
    /// Neither too coarse nor too fine.
    Fits,
}

impl Verdict {
    pub(crate) fn is_inconclusive(self) -> bool {
        matches!(self, Self::NotEnough | Self::FewExecutions(_))
    }

    /// The word for people.
    pub(crate) fn label(self) -> &'static str {
        if self.is_inconclusive() { "inconclusive" } else { self.word() }
    }

    /// The word for programs.
    pub(crate) fn word(self) -> &'static str {
        match self {
            Self::Never => "never",
            Self::Many(_) | Self::Growing(_) => "too-fine",
            Self::Coarse(_) => "too-coarse",
            Self::NotEnough | Self::FewExecutions(_) => "unknown",
            Self::Fits => "fits",
        }
    }

    /// The reason, for people.
    pub(crate) fn reason(self) -> String {
        match self {
            Self::Never => "it produced no coverage point".to_owned(),
            Self::Many(cells) => format!("{cells} coverage points, more than {POINTS_MAX}"),
            Self::Growing(power) => {
                format!("still growing: its coverage has a growth exponent of {power:.2}")
            }
            Self::Coarse(median) => {
                format!(
                    "half of its coverage points were each reached by {median} or more executions, which \
                     is at least half of those measured"
                )
            }
            Self::NotEnough => {
                format!("not enough to tell: it takes {STEPS_MIN} steps in several executions")
            }
            Self::FewExecutions(count) => {
                format!("not enough to tell: it takes {EXECUTIONS_MIN} measured executions, and has {count}")
            }
            Self::Fits => "its coverage levels off, and distinguishes executions".to_owned(),
        }
    }
}

/// The measurements and the verdict for one facet, or for all facets of a lens together.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Assessment {
    /// Samples of steps and coverage points.
    pub(crate) over_time: Vec<(u64, u64)>,
    /// The growth exponent at the end of the run; `None` if there is no early sample to compare with.
    pub(crate) growth: Option<f64>,
    pub(crate) verdict: Verdict,
}

impl Assessment {
    /// The coverage points at the end.
    pub(crate) fn points(&self) -> u64 {
        self.over_time.last().map_or(0, |(_, cells)| *cells)
    }

    /// The coverage points at the last sample within this many steps, if there is one.
    pub(crate) fn points_at(&self, steps: u64) -> Option<u64> {
        self.over_time.iter().rev().find(|(at, _)| *at <= steps).map(|(_, cells)| *cells)
    }

    /// The steps until this percentage of the final coverage was reached.
    pub(crate) fn steps_until(&self, percent: u64) -> Option<u64> {
        let cells = self.points();
        let reached = |(_, now): &&(u64, u64)| *now > 0 && *now * 100 >= cells * percent;
        self.over_time.iter().find(reached).map(|(steps, _)| *steps)
    }
}

/// Checks one facet.
pub(crate) fn facet(record: &Record, facet: &Facet, is_slow: bool) -> Assessment {
    inspect(record, &|lens, number| (lens, number) == (facet.lens, facet.number), &[facet], is_slow)
}

/// Checks the facets of a lens together. The lens is too coarse only if every facet is.
pub(crate) fn lens(record: &Record, lens: usize, is_slow: bool) -> Assessment {
    let facets: Vec<&Facet> = record.facets.iter().filter(|facet| usize::from(facet.lens) == lens).collect();
    inspect(record, &|position, _| usize::from(position) == lens, &facets, is_slow)
}

fn inspect(record: &Record, counts: &dyn Fn(u8, u8) -> bool, facets: &[&Facet], is_slow: bool) -> Assessment {
    let over_time: Vec<(u64, u64)> = record
        .samples
        .iter()
        .map(|sample| {
            let cells = sample.cells.iter().filter(|(lens, facet, _)| counts(*lens, *facet));
            (sample.steps, cells.map(|(.., cells)| u64::from(*cells)).sum())
        })
        .collect();
    let growth = if is_slow { share_reached_once(facets) } else { growth(&over_time) };
    let measured = record.run.executions_entering;
    let (steps, cells) = over_time.last().copied().unwrap_or_default();
    let coarse = |facet: &&Facet| facet.median.saturating_mul(2) >= measured;
    let verdict = match growth {
        _ if cells == 0 => Verdict::Never,
        _ if cells > POINTS_MAX => Verdict::Many(cells),
        _ if is_slow && measured < EXECUTIONS_MIN => Verdict::FewExecutions(measured),
        _ if !is_slow && steps < STEPS_MIN => Verdict::NotEnough,
        None => Verdict::NotEnough,
        Some(power) if power >= GROWTH_LINEAR => Verdict::Growing(power),
        Some(_) if facets.iter().all(coarse) => {
            Verdict::Coarse(facets.iter().map(|facet| facet.median).min().unwrap_or(0))
        }
        Some(_) => Verdict::Fits,
    };
    Assessment { over_time, growth, verdict }
}

/// The exponent of coverage over steps at the end of a run: 0 if coverage is flat, and 1 if it grows
/// linearly.
#[expect(clippy::cast_precision_loss, reason = "far below 2^52 steps and cells")]
fn growth(over_time: &[(u64, u64)]) -> Option<f64> {
    let (steps, cells) = *over_time.last()?;
    let from =
        over_time.iter().rev().find(|(at, cells)| *at as f64 <= steps as f64 * GROWTH_FROM && *cells > 0);
    let (steps_from, cells_from) = *from?;
    (steps_from > 0)
        .then(|| (cells as f64 / cells_from as f64).ln() / (steps as f64 / steps_from as f64).ln())
}

/// Estimates the growth exponent without samples, of which a slow target has few. Leaving out one of `n`
/// executions loses `once / n` points on average. That is the slope, so the exponent is `once / points`.
#[expect(clippy::cast_precision_loss, reason = "far below 2^52 cells")]
fn share_reached_once(facets: &[&Facet]) -> Option<f64> {
    let once: f64 = facets.iter().filter_map(|facet| facet.executions.first()).map(|it| *it as f64).sum();
    let points: f64 = facets.iter().flat_map(|facet| &facet.executions).map(|it| *it as f64).sum();
    (points > 0.0).then(|| once / points)
}

#[cfg(test)]
mod tests {
    use super::{Verdict, lens};
    use misrule_files::lenses::{Facet, Record, Run, Sample};

    /// A run of which each sample has these steps and cells, and whose median key was seen by this many of
    /// 100 executions.
    fn run(over_time: &[(u64, u32)], median: u64) -> Record {
        let sample = |(steps, cells): &(u64, u32)| Sample {
            steps: *steps,
            cells: if *cells == 0 { Vec::new() } else { vec![(0, 0, *cells)] },
            ..Sample::default()
        };
        Record {
            run: Run { executions_entering: 100, lens: vec!["l".to_owned()], ..Run::default() },
            samples: over_time.iter().map(sample).collect(),
            facets: vec![Facet { median, ..Facet::default() }],
        }
    }

    #[test]
    fn verdicts_follow_from_cells_growth_and_shares() {
        let saturated = [(1_000, 90), (250_000, 99), (2_000_000, 100)];
        for (over_time, median, word) in [
            (&[(1_000, 0), (2_000_000, 0)][..], 0, "never"),
            (&[(1_000, 10), (2_000, 5_001)][..], 1, "too-fine"),
            (&[(1_000, 10), (999_999, 11)][..], 1, "unknown"),
            (&[(2_000_000, 11)][..], 1, "unknown"),
            (&saturated[..], 49, "fits"),
            (&saturated[..], 50, "too-coarse"),
            (&[(1_000, 1), (500_000, 500), (2_000_000, 2_000)][..], 1, "too-fine"),
            // With the square root of the steps.
            (&[(1_000, 1), (500_000, 500), (2_000_000, 1_000)][..], 1, "fits"),
        ] {
            let assessment = lens(&run(over_time, median), 0, false);
            assert_eq!(assessment.verdict.word(), word, "{over_time:?} {median}");
            assert!(!assessment.verdict.reason().is_empty());
        }
    }

    #[test]
    fn growth_is_the_power_of_the_steps() {
        let assessment = lens(&run(&[(1_000, 1), (500_000, 500), (2_000_000, 2_000)], 1), 0, false);
        assert_eq!(assessment.verdict, Verdict::Growing(assessment.growth.unwrap()));
        assert!((assessment.growth.unwrap() - 1.0).abs() < 1e-9);
        assert_eq!(
            (assessment.steps_until(25), assessment.steps_until(26)),
            (Some(500_000), Some(2_000_000))
        );
        assert_eq!(
            (assessment.points_at(999), assessment.points_at(499_999), assessment.points()),
            (None, Some(1), 2_000)
        );
    }
}
