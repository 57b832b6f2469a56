//! Derives coverage from the views, packets, logs and functions of servers.
//!
//! The default lenses are fine-grained, although a short campaign returns to few of their coverage points.
//! With a fifth as many, campaigns find the public bugs of servers no sooner.

use crate::execution::Execution;
use misrule_models::{Key, stable_hash};
use misrule_world::failpoint;

#[derive(Clone, Copy)]
pub(crate) enum Lens {
    /// The views of all nodes, and the kinds of lines and packets of a step.
    Activity,
    Functions,
    /// The views alone.
    Views(Numbers),
}

/// What a lens keeps of a number in a view. A term or an index only grows, so the number itself would make
/// each state new.
#[derive(Clone, Copy)]
pub(crate) enum Numbers {
    Nothing,
    /// How many nodes have a higher one.
    Rank,
    /// Its distance from the highest, by powers of two.
    Lag,
}

pub(crate) const ACTIVITY: &str = "activity@impl";

pub(crate) const LENSES: [(&str, Lens); 5] = [
    (ACTIVITY, Lens::Activity),
    (failpoint::LENS, Lens::Functions),
    ("words@impl", Lens::Views(Numbers::Nothing)),
    ("ranks@impl", Lens::Views(Numbers::Rank)),
    ("lags@impl", Lens::Views(Numbers::Lag)),
];

impl Numbers {
    /// The abstract state of the running nodes, in any order.
    fn code(self, views: &[&[String]]) -> u64 {
        let abstracted = |(at, value): (usize, &String)| {
            let Ok(own) = value.parse::<i64>() else { return stable_hash(value) };
            let higher = views.iter().filter_map(|view| view[at].parse().ok()).filter(|it: &i64| *it > own);
            match self {
                Self::Nothing => 0,
                Self::Rank => higher.count() as u64,
                Self::Lag => higher.max().map_or(0, |highest| 1 + highest.abs_diff(own).ilog2()).into(),
            }
        };
        let mut views: Vec<Vec<u64>> =
            views.iter().map(|all| all.iter().enumerate().map(abstracted).collect()).collect();
        views.sort_unstable();
        stable_hash(&views)
    }
}

impl Lens {
    /// Those among the names, each with its position.
    pub(crate) fn among(names: &[String]) -> Vec<(u8, Self)> {
        let find = |(at, name)| Some((at, LENSES.iter().find(|(known, _)| known == name)?.1));
        (0..).zip(names).filter_map(find).collect()
    }

    /// `lens` is its position.
    pub(crate) fn add_keys(self, lens: u8, views: &[&[String]], execution: &Execution, keys: &mut Vec<Key>) {
        let key = |facet, code| Key { lens, facet, code };
        match self {
            Self::Activity => {
                keys.extend(execution.coverage.shapes.iter().map(|(facet, code)| key(*facet, *code)));
                keys.push(key(0, Numbers::Rank.code(views)));
            }
            Self::Functions => keys.extend(execution.coverage.new_functions.iter().map(|code| key(0, *code))),
            Self::Views(numbers) => keys.push(key(0, numbers.code(views))),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Numbers;

    #[test]
    fn each_granularity_tells_more_states_apart() {
        let states = [["9", "9"], ["7", "7"], ["9", "8"], ["3", "4"], ["9", "2"], ["9", "x"]];
        let counts = [Numbers::Nothing, Numbers::Rank, Numbers::Lag].map(|numbers| {
            let codes = states.map(|[one, other]| numbers.code(&[&[one.to_owned()], &[other.to_owned()]]));
            std::collections::BTreeSet::from(codes).len()
        });
        assert_eq!(counts, [2, 3, 4]);
    }
}
