//! The ratio of two rates of finds, over several bugs.

use super::{Interval, Time};
use misrule_world::Rng;

const RESAMPLES: usize = 2_000;

/// The campaigns of two arms on one bug. Their times are costs in any one unit.
#[derive(Clone, Copy, Debug)]
pub struct Stratum<'a> {
    /// The campaigns of the arm that is compared.
    pub first: &'a [Time],
    /// The campaigns of the baseline.
    pub second: &'a [Time],
}

/// How many times as many finds the first arm has per unit of cost.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct RateRatio {
    /// The estimate. It is 0 if only the second arm has finds, and infinite if only the first one has.
    pub value: f64,
    /// The interval over bugs, whose upper end may be infinite. There is none for one bug, or if an arm has
    /// no find.
    pub interval: Option<Interval>,
    /// How many bugs it rests on: both arms ran on them, and at least one found them.
    pub bugs: usize,
}

/// The Mantel-Haenszel rate ratio, or `None` if no bug says anything about it.
///
/// A bug with `a` finds at cost `s` against `b` finds at cost `t` adds `a t / (s + t)` to the numerator and
/// `b s / (s + t)` to the denominator. So its weight depends on its finds, and not on how long they took.
///
/// The interval is a percentile bootstrap that draws bugs, and then each arm's campaigns within them. Its
/// seed is fixed.
pub fn rate_ratio(strata: &[Stratum<'_>]) -> Option<RateRatio> {
    let strata: Vec<Stratum<'_>> = strata.iter().copied().filter(Stratum::is_informative).collect();
    let value = ratio(&strata, total);
    let has_interval = strata.len() > 1 && value > 0.0 && value.is_finite();
    let interval = has_interval.then(|| bootstrap(&strata));
    (!value.is_nan()).then_some(RateRatio { value, interval, bugs: strata.len() })
}

impl Stratum<'_> {
    fn is_informative(&self) -> bool {
        let first = total(self.first);
        let second = total(self.second);
        first.cost > 0.0 && second.cost > 0.0 && first.finds + second.finds > 0.0
    }
}

#[derive(Clone, Copy, Default)]
struct Total {
    finds: f64,
    cost: f64,
}

impl Total {
    fn with(self, time: Time) -> Self {
        Self { finds: self.finds + f64::from(time.found), cost: self.cost + time.value }
    }
}

fn total(times: &[Time]) -> Total {
    times.iter().copied().fold(Total::default(), Total::with)
}

fn ratio(strata: &[Stratum<'_>], mut total: impl FnMut(&[Time]) -> Total) -> f64 {
    let mut numerator = 0.0;
    let mut denominator = 0.0;
    for stratum in strata {
        let first = total(stratum.first);
        let second = total(stratum.second);
        let cost = first.cost + second.cost;
        numerator += first.finds * second.cost / cost;
        denominator += second.finds * first.cost / cost;
    }
    numerator / denominator
}

fn resample<T: Copy>(items: &[T], rng: &mut Rng) -> impl Iterator<Item = T> {
    items.iter().map(|_| items[rng.below(items.len() as u32) as usize])
}

fn bootstrap(strata: &[Stratum<'_>]) -> Interval {
    let mut rng = Rng::new(1);
    let draw = |_| {
        let bugs: Vec<Stratum<'_>> = resample(strata, &mut rng).collect();
        ratio(&bugs, |times| resample(times, &mut rng).fold(Total::default(), Total::with))
    };
    let mut ratios: Vec<f64> = (0..RESAMPLES).map(draw).filter(|ratio| !ratio.is_nan()).collect();
    ratios.sort_by(f64::total_cmp);
    // A resample without a find fits any ratio, so it counts toward both tails.
    match (RESAMPLES / 40).checked_sub(RESAMPLES - ratios.len()) {
        Some(tail) => Interval { low: ratios[tail], high: ratios[ratios.len() - 1 - tail] },
        None => Interval { low: 0.0, high: f64::INFINITY },
    }
}
