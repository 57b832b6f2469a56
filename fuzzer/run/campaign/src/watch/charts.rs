//! Charts of a campaign's progress.

use misrule_files::status::Sample;
use misrule_report::chart::{Chart, Curve, CurvePoint, Vertical};

/// A chart is a few hundred pixels wide.
const POINTS_MAX: f64 = 400.0;
/// Fewer points show no trend.
const POINTS_MIN: usize = 3;
/// Speed is noisy from second to second, so its chart averages over fewer points.
const RATES_MAX: f64 = 40.0;

/// Coverage and speed over time. `samples` are ordered by time; `found` are the moments of failures in
/// seconds, with labels. A chart is left out if it would show nothing: the campaign was too short, or the
/// figure stayed 0.
pub(super) fn charts(samples: &[Sample], found: &[(f64, String)]) -> Vec<Chart> {
    let end = samples.last().map_or(0.0, |last| last.seconds);
    let units = [("days", 86_400.0), ("hours", 3_600.0), ("minutes", 60.0)];
    let (unit, length) =
        units.into_iter().find(|(_, length)| end >= 2.0 * length).unwrap_or(("seconds", 1.0));
    let chart = |title: &str, points: Vec<(f64, f64)>| {
        let point = |(seconds, y)| CurvePoint { x: seconds / length, y, low: y, high: y };
        let points = points.into_iter().map(point).collect();
        Chart {
            title: title.to_owned(),
            horizontal: unit.to_owned(),
            horizontal_end: end / length,
            linear: true,
            vertical: Vertical::Count,
            curves: vec![Curve { look: 1, points, ..Curve::default() }],
            moments: found.iter().map(|(seconds, label)| (seconds / length, label.clone())).collect(),
            ..Chart::default()
        }
    };
    let coverage = thin(samples, end / POINTS_MAX);
    let coverage = coverage.iter().map(|sample| (sample.seconds, float(sample.cells))).collect();
    let all =
        [("Coverage points", coverage), ("Executions per second", rates(&thin(samples, end / RATES_MAX)))];
    let has_line = |points: &[(f64, f64)]| points.len() >= POINTS_MIN && points.iter().any(|(_, y)| *y > 0.0);
    all.into_iter()
        .filter(|(_, points)| has_line(points))
        .map(|(title, points)| chart(title, points))
        .collect()
}

/// The samples without those that follow another one closely, but with the last one.
fn thin(samples: &[Sample], distance: f64) -> Vec<Sample> {
    let mut kept: Vec<Sample> = Vec::new();
    for (at, sample) in samples.iter().enumerate() {
        let is_far = kept.last().is_none_or(|last| sample.seconds - last.seconds >= distance);
        if is_far || at + 1 == samples.len() {
            kept.push(*sample);
        }
    }
    kept
}

/// Executions per second between each two samples.
fn rates(samples: &[Sample]) -> Vec<(f64, f64)> {
    let rate = |pair: &[Sample]| {
        let executions = pair[1].executions.saturating_sub(pair[0].executions);
        (pair[1].seconds, float(executions) / (pair[1].seconds - pair[0].seconds).max(0.1))
    };
    samples.windows(2).map(rate).collect()
}

#[expect(clippy::cast_precision_loss, reason = "a pixel needs no 52 bits")]
fn float(count: u64) -> f64 {
    count as f64
}

#[cfg(test)]
mod tests {
    use super::charts;
    use misrule_files::status::Sample;
    use misrule_report::{Campaign, campaign_page};

    fn page(samples: &[Sample]) -> String {
        let charts = charts(samples, &[(0.0, "1".to_owned()), (1_800.0, "2".to_owned())]);
        campaign_page(&Campaign { charts, ..Campaign::default() })
    }

    #[test]
    fn a_long_campaign_has_small_charts() {
        let sample = |second: u32| Sample {
            seconds: second.into(),
            cells: second.into(),
            executions: second.into(),
            ..Sample::default()
        };
        let page = page(&(0..=3_600).map(sample).collect::<Vec<_>>());
        assert_eq!(
            (page.matches("<figure>").count(), page.matches("<path class=\"moment\"").count()),
            (2, 4)
        );
        assert!(page.contains(">minutes</text>"), "{page}");
        // 400 points for a curve and its band.
        assert!(page.len() < 50_000, "{}", page.len());
    }

    #[test]
    fn no_chart_is_empty() {
        let titles = |count: u32, cells: u64| {
            let sample =
                |at: u32| Sample { seconds: at.into(), executions: at.into(), cells, ..Sample::default() };
            let charts = charts(&(1..=count).map(sample).collect::<Vec<_>>(), &[]);
            charts.into_iter().map(|chart| chart.title).collect::<Vec<_>>()
        };
        assert!(titles(0, 5).is_empty() && titles(2, 5).is_empty());
        assert_eq!(titles(3, 5), ["Coverage points"]);
        assert_eq!(titles(4, 0), ["Executions per second"]);
        assert_eq!(titles(4, 5).len(), 2);
    }

    #[test]
    fn odd_samples_still_give_a_page() {
        let odd = Sample { seconds: -1e300, executions: u64::MAX, ..Sample::default() };
        let late = Sample { seconds: 1e300, cells: u64::MAX, ..Sample::default() };
        for samples in [&[][..], &[Sample::default()], &[odd], &[odd, late]] {
            let page = page(samples);
            assert!(page.ends_with("</html>\n") && !page.contains("NaN"), "{page}");
        }
    }
}
