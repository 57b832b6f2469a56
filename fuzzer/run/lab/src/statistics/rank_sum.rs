//! The rank-sum test of whether one group has larger values than another.

use super::normal::chi_square_above;
use super::time::real;

/// Up to this many values in both groups together, the test is exact.
const EXACT_MAX: usize = 40;

/// The result of a rank-sum test.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct RankSum {
    /// The chance that a value of the first group is above one of the second, ties counted half.
    pub above: f64,
    /// The two-sided p-value.
    pub p: f64,
}

/// The test of Wilcoxon, Mann and Whitney. `None` if a group is empty, or all values are equal.
///
/// Counts of failures are mostly ties, and a correction for many tests needs small p-values. The normal
/// approximation is poor at both, so small groups get the exact distribution.
pub fn rank_sum(first: &[f64], second: &[f64]) -> Option<RankSum> {
    let mut all = [first, second].concat();
    all.sort_by(f64::total_cmp);
    if first.is_empty() || second.is_empty() || all.first() == all.last() {
        return None;
    }
    // Twice the midrank less one, which is a whole number with the mean `all.len()`.
    let rank = |value: &f64| all.partition_point(|it| it < value) + all.partition_point(|it| it <= value);
    let ranks: Vec<usize> = all.iter().map(rank).collect();
    let sum: usize = first.iter().map(rank).sum();
    let expected = first.len() * all.len();
    let distance = sum.abs_diff(expected);
    let pairs = real(first.len() * second.len());
    let p = if all.len() <= EXACT_MAX {
        let ways = ways_to_sum(&ranks, first.len());
        let extreme = ways.iter().enumerate().filter(|(sum, _)| sum.abs_diff(expected) >= distance);
        extreme.map(|(_, ways)| ways).sum::<f64>() / ways.iter().sum::<f64>()
    } else {
        let squares: f64 = ranks.iter().map(|rank| real(rank.abs_diff(all.len())).powi(2)).sum();
        chi_square_above(real(distance).powi(2) * real(all.len() * (all.len() - 1)) / (pairs * squares))
    };
    Some(RankSum { above: 0.5 + (real(sum) - real(expected)) / (2.0 * pairs), p })
}

/// For each sum, the number of ways to pick `count` of the ascending `ranks` with that sum.
fn ways_to_sum(ranks: &[usize], count: usize) -> Vec<f64> {
    let most: usize = ranks.iter().rev().take(count).sum();
    let mut ways = vec![vec![0.0; most + 1]; count + 1];
    ways[0][0] = 1.0;
    for rank in ranks {
        for picked in (1..=count).rev() {
            for sum in *rank..=most.min(picked * rank) {
                ways[picked][sum] += ways[picked - 1][sum - rank];
            }
        }
    }
    ways.swap_remove(count)
}

#[cfg(test)]
mod tests {
    use super::rank_sum;

    #[test]
    fn p_is_the_share_of_splits_that_are_as_extreme() {
        let apart = rank_sum(&[4.0, 5.0, 6.0], &[1.0, 2.0, 3.0]).unwrap();
        assert!((apart.p - 2.0 / 20.0).abs() < 1e-12 && (apart.above - 1.0).abs() < 1e-12);
        // With two values it is Fisher's exact test.
        let tied = rank_sum(&[0.0, 0.0, 0.0, 1.0], &[0.0, 1.0, 1.0, 1.0]).unwrap();
        assert!((tied.p - 34.0 / 70.0).abs() < 1e-12 && (tied.above - 0.25).abs() < 1e-12);
        assert_eq!(rank_sum(&[1.0], &[1.0]).or(rank_sum(&[], &[1.0, 2.0])), None);
    }

    #[test]
    fn the_approximation_continues_the_exact_test() {
        let values: Vec<f64> = (0..25).map(f64::from).collect();
        let exact = rank_sum(&values[..20], &values[4..24]).unwrap();
        let approximate = rank_sum(&values[..21], &values[4..]).unwrap();
        assert!((exact.p - approximate.p).abs() < 0.01, "{exact:?} {approximate:?}");
    }
}
