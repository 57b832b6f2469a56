//! Rate ratios: values that are computed by hand, and how often the interval holds the true ratio.

use crate::false_alarms::campaigns;
use misrule_lab::statistics::{Interval, RateRatio, Stratum, Time, rate_ratio};
use misrule_world::Rng;

/// The campaigns of both arms.
type Bug = [Vec<Time>; 2];

/// A time of 10 is a miss.
fn bug(first: &[f64], second: &[f64]) -> Bug {
    [first, second].map(|times| times.iter().map(|&value| Time { value, found: value < 10.0 }).collect())
}

fn rate(bugs: &[Bug]) -> Option<RateRatio> {
    rate_ratio(&bugs.iter().map(|[first, second]| Stratum { first, second }).collect::<Vec<_>>())
}

#[test]
fn the_estimate_is_that_of_mantel_and_haenszel() {
    // (2 * 16/20 + 1 * 3/15) / (1 * 4/20 + 2 * 12/15) = 1, and the third bug adds 3/4 and 1/4 to 1.8 each.
    let bugs = [bug(&[1.0, 3.0], &[6.0, 10.0]), bug(&[2.0, 10.0], &[1.0, 2.0]), bug(&[0.01], &[0.03])];
    assert!((rate(&bugs[..2]).unwrap().value - 1.0).abs() < 1e-12);
    assert!((rate(&bugs).unwrap().value - 2.55 / 2.05).abs() < 1e-12);
}

#[test]
fn unfound_bugs_change_nothing_and_one_bug_has_no_interval() {
    let bugs = [bug(&[1.0], &[3.0]), bug(&[10.0], &[10.0]), bug(&[1.0], &[])];
    assert_eq!(rate(&bugs), Some(RateRatio { value: 3.0, interval: None, bugs: 1 }));
    assert_eq!(rate(&bugs[1..]), None);
}

#[test]
fn an_arm_without_a_find_has_no_interval() {
    for (bug, value) in [(bug(&[10.0], &[1.0]), 0.0), (bug(&[1.0], &[10.0]), f64::INFINITY)] {
        assert_eq!(rate(&[bug.clone(), bug]), Some(RateRatio { value, interval: None, bugs: 2 }));
    }
}

#[test]
fn two_lone_finds_fit_any_ratio() {
    let bugs = [bug(&[1.0, 10.0], &[10.0; 2]), bug(&[10.0; 2], &[1.0, 10.0])];
    assert_eq!(rate(&bugs).unwrap().interval, Some(Interval { low: 0.0, high: f64::INFINITY }));
}

#[test]
fn bugs_that_disagree_widen_the_interval_though_their_campaigns_agree() {
    // A quarter of the resamples has only the first bug, and a quarter only the second.
    let bugs = [bug(&[1.0; 8], &[3.0; 8]), bug(&[1.0; 8], &[7.0; 8])];
    assert_eq!(rate(&bugs).unwrap().interval, Some(Interval { low: 3.0, high: 7.0 }));
}

/// A bug that takes the baseline 0.1 to 26 s of 10 s, and on which the first arm is half to eight times as
/// fast.
fn random_bug(rng: &mut Rng) -> Bug {
    let mean = 0.1 * f64::from(1 << rng.below(9));
    let gain = 0.5 * f64::from(1 << rng.below(5));
    [mean / gain, mean].map(|mean| campaigns(rng, 5, mean, 10.0))
}

#[test]
#[ignore = "slow"]
fn the_interval_holds_the_ratio_of_all_bugs_in_95_of_100_experiments() {
    let mut rng = Rng::new(1);
    // The ratio of very many bugs, by a second implementation.
    let mut sums = [0.0; 2];
    for _ in 0..20_000 {
        let arms = random_bug(&mut rng);
        let costs = arms.each_ref().map(|arm| arm.iter().map(|time| time.value).sum::<f64>());
        for arm in 0..2 {
            let finds: f64 = arms[arm].iter().map(|time| f64::from(time.found)).sum();
            sums[arm] += finds * costs[1 - arm] / (costs[0] + costs[1]);
        }
    }
    let truth = sums[0] / sums[1];
    for (count, expected) in [(10, 92..=99), (3, 82..=96)] {
        let holds = |_: &u32| {
            let bugs: Vec<Bug> = (0..count).map(|_| random_bug(&mut rng)).collect();
            let interval = rate(&bugs).and_then(|rate| rate.interval);
            interval.is_some_and(|Interval { low, high }| (low..=high).contains(&truth))
        };
        let percent = (0..200).filter(holds).count() / 2;
        assert!(expected.contains(&percent), "{percent} % with {count} bugs");
    }
}
