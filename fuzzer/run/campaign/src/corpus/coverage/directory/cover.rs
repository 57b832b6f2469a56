//! Picks a few short schedules that reach each coverage point a number of times, by greedy weighted set
//! cover. Each schedule is then cut after the last point that needs it.

use misrule_search::SEVERAL_UNTIL;
use std::cmp::Reverse;
use std::collections::BinaryHeap;

/// A schedule costs this many steps beside its own, so that few long ones win over many short ones.
const OVERHEAD: u64 = 1_000;

/// The distinct points of one schedule, as pairs of the first step that reaches the point and the point's
/// index, ordered by step.
pub(super) type Reached = [(u32, u32)];

/// For each schedule, the length of the prefix of its points that is needed; 0 drops the schedule. Covering
/// the result again changes nothing. Beyond [`SEVERAL_UNTIL`], a schedule is kept only as far as it takes to
/// reach each point once.
pub(super) fn cover(schedules: &[&Reached], points: usize, times: u32) -> Vec<usize> {
    let cut = |lengths: &[usize]| -> Vec<&Reached> {
        schedules.iter().zip(lengths).map(|(reached, length)| &reached[..*length]).collect()
    };
    let mut lengths: Vec<usize> = schedules.iter().map(|reached| reached.len()).collect();
    loop {
        let all = cut(&lengths);
        let early = |reached: &Reached| reached.partition_point(|(step, _)| *step <= SEVERAL_UNTIL);
        let once = cover_each(&all, points, 1);
        let allowed: Vec<usize> =
            all.iter().zip(once).map(|(reached, once)| once.max(early(reached))).collect();
        let shorter = cover_each(&cut(&allowed), points, times);
        if shorter == lengths {
            return lengths;
        }
        lengths = shorter;
    }
}

fn cover_each(schedules: &[&Reached], points: usize, times: u32) -> Vec<usize> {
    let mut kept = greedy(schedules, points, times);
    let mut counts = count(kept.iter().map(|at| schedules[*at]), points);
    let mut lengths = vec![0; schedules.len()];
    kept.sort_by_key(|at| (Reverse(steps(schedules[*at])), *at));
    for at in kept {
        let reached = schedules[at];
        let last = reached.iter().rfind(|(_, point)| counts[*point as usize] <= times);
        lengths[at] = last.map_or(0, |(last, _)| reached.partition_point(|(step, _)| step <= last));
        for (_, point) in &reached[lengths[at]..] {
            counts[*point as usize] -= 1;
        }
    }
    lengths
}

fn steps(reached: &Reached) -> u64 {
    reached.last().map_or(0, |(step, _)| u64::from(*step))
}

/// For each point, how many of the schedules reach it.
fn count<'a>(schedules: impl Iterator<Item = &'a Reached>, points: usize) -> Vec<u32> {
    let mut counts = vec![0; points];
    for (_, point) in schedules.flatten() {
        counts[*point as usize] += 1;
    }
    counts
}

/// Takes the schedules that some point cannot do without, then always the one with the most new points for
/// its cost.
fn greedy(schedules: &[&Reached], points: usize, times: u32) -> Vec<usize> {
    let counts = count(schedules.iter().copied(), points);
    let is_needed = |at: usize| schedules[at].iter().any(|(_, point)| counts[*point as usize] <= times);
    let mut covered = vec![0; points];
    let mut kept = Vec::new();
    let score = |at: usize, covered: &[u32]| {
        let new = schedules[at].iter().filter(|(_, point)| covered[*point as usize] < times).count() as u64;
        (is_needed(at), (new << 24).div_ceil(steps(schedules[at]) + OVERHEAD), Reverse(at))
    };
    let mut heap: BinaryHeap<_> = (0..schedules.len()).map(|at| score(at, &covered)).collect();
    // A schedule's score can only fall, so it is recomputed only at the top of the heap.
    while let Some((.., Reverse(at))) = heap.pop() {
        let now = score(at, &covered);
        if now.1 > 0 && heap.peek().is_some_and(|next| *next > now) {
            heap.push(now);
        } else if now.1 > 0 {
            for (_, point) in schedules[at] {
                covered[*point as usize] += 1;
            }
            kept.push(at);
        }
    }
    kept
}

#[cfg(test)]
mod tests {
    use super::{Reached, count, cover};
    use misrule_world::Rng;
    use std::collections::BTreeSet;

    fn cut<'a>(all: &[&'a Reached], points: usize, times: u32) -> Vec<&'a Reached> {
        let cut = all.iter().zip(cover(all, points, times)).map(|(reached, length)| &reached[..length]);
        cut.filter(|reached| !reached.is_empty()).collect()
    }

    /// How often each point is reached, up to `times`.
    fn points(all: &[&Reached], times: u32) -> Vec<u32> {
        count(all.iter().copied(), 30).into_iter().map(|count| count.min(times)).collect()
    }

    #[test]
    fn a_cover_reaches_all_points_and_is_its_own_cover() {
        for seed in 0..300 {
            let mut rng = Rng::new(seed);
            let mut schedule = |_| {
                let mut step = 0;
                let mut seen = BTreeSet::new();
                let drawn: Vec<_> = (0..rng.below(12)).map(|_| (rng.below(3) * 300, rng.below(30))).collect();
                let timed = drawn.into_iter().filter(|(_, point)| seen.insert(*point)).map(|(gap, point)| {
                    step += gap;
                    (step, point)
                });
                timed.collect::<Vec<_>>()
            };
            let all: Vec<_> = (0..seed % 40).map(&mut schedule).collect();
            let all: Vec<&Reached> = all.iter().map(Vec::as_slice).collect();
            for times in [1, 4] {
                let kept = cut(&all, 30, times);
                assert_eq!(points(&kept, 1), points(&all, 1), "seed {seed}");
                let early: Vec<&Reached> =
                    all.iter().map(|it| &it[..it.partition_point(|(step, _)| *step <= 1_000)]).collect();
                assert_eq!(points(&cut(&early, 30, times), times), points(&early, times), "seed {seed}");
                assert_eq!(cut(&kept, 30, times), kept, "seed {seed}");
            }
        }
    }

    #[test]
    fn one_schedule_wins_over_two_and_a_short_one_over_a_long_one() {
        let all: [&Reached; 4] = [&[(5, 0)], &[(5, 1)], &[(10, 0), (900, 1)], &[(10, 0), (20, 1)]];
        assert_eq!(cover(&all, 2, 1), [0, 0, 0, 2]);
    }

    #[test]
    fn a_late_point_keeps_one_schedule() {
        let all: [&Reached; 2] = [&[(5, 0), (3_000, 1)], &[(6, 0), (2_000, 1)]];
        assert_eq!(cover(&all, 2, 4), [1, 2]);
    }
}
