//! Random properties of random graphs, against the meaning of the formulas on each short behavior.

use crate::support::explore;
use misrule_tla::Value;
use rand_xoshiro::Xoshiro256PlusPlus;
use rand_xoshiro::rand_core::{Rng, SeedableRng};

const STATES: usize = 3;
/// The longest behavior that is tried, up to where it repeats.
const LENGTH: usize = 6;

type Action = Vec<(usize, usize)>;

enum Formula {
    In(Vec<usize>),
    May(Action),
    Must(Action),
    Fair(bool, Action),
    Not(Box<Self>),
    Both(bool, Box<Self>, Box<Self>),
    Always(Box<Self>),
    Eventually(Box<Self>),
}

fn below(rng: &mut impl Rng, bound: usize) -> usize {
    rng.next_u32() as usize % bound
}

fn some<T: Copy>(rng: &mut impl Rng, all: &[T]) -> Vec<T> {
    all.iter().copied().filter(|_| below(rng, 2) == 0).collect()
}

fn draw(rng: &mut impl Rng, next: &Action, depth: usize) -> Formula {
    let kind = below(rng, if depth == 0 { 5 } else { 14 });
    let mut inner = || Box::new(draw(rng, next, depth - 1));
    match kind {
        0 | 1 => Formula::In(some(rng, &[0, 1, 2])),
        2 => Formula::Always(Box::new(Formula::May(some(rng, next)))),
        3 => Formula::Eventually(Box::new(Formula::Must(some(rng, next)))),
        4 => Formula::Fair(below(rng, 2) == 0, some(rng, next)),
        5 => Formula::Not(inner()),
        6..=8 => Formula::Both(kind == 6, inner(), inner()),
        9..=11 => Formula::Eventually(inner()),
        _ => Formula::Always(inner()),
    }
}

fn action(steps: &Action) -> String {
    steps.iter().fold("FALSE".to_owned(), |text, (from, to)| format!(r"{text} \/ (x = {from} /\ x' = {to})"))
}

/// The states, and the place of the one that follows the last.
struct Lasso<'a>(&'a [usize], usize);

impl Lasso<'_> {
    fn step(&self, place: usize) -> (usize, usize) {
        (self.0[place], *self.0.get(place + 1).unwrap_or(&self.0[self.1]))
    }
}

impl Formula {
    fn text(&self) -> String {
        match self {
            Self::In(states) => format!(r"(x \in {{{}}})", format!("{states:?}").trim_matches(['[', ']'])),
            Self::May(steps) => format!("[{}]_x", action(steps)),
            Self::Must(steps) => format!("<<{}>>_x", action(steps)),
            Self::Fair(strong, steps) => format!("{}F_x({})", if *strong { 'S' } else { 'W' }, action(steps)),
            Self::Not(inner) => format!("(~{})", inner.text()),
            Self::Both(all, a, b) => {
                format!("({} {} {})", a.text(), if *all { r"/\" } else { r"\/" }, b.text())
            }
            Self::Always(inner) => format!("([]{})", inner.text()),
            Self::Eventually(inner) => format!("(<>{})", inner.text()),
        }
    }

    fn holds(&self, lasso: &Lasso<'_>, place: usize) -> bool {
        let (from, to) = lasso.step(place);
        let mut future = place.min(lasso.1)..lasso.0.len();
        match self {
            Self::In(states) => states.contains(&from),
            Self::May(steps) => from == to || steps.contains(&(from, to)),
            Self::Must(steps) => from != to && steps.contains(&(from, to)),
            Self::Fair(strong, steps) => {
                let cycle = || (lasso.1..lasso.0.len()).map(|place| lasso.step(place));
                let is_enabled = |(state, _)| steps.iter().any(|(from, to)| *from == state && from != to);
                let is_due = if *strong { cycle().any(is_enabled) } else { cycle().all(is_enabled) };
                !is_due || cycle().any(|(from, to)| from != to && steps.contains(&(from, to)))
            }
            Self::Not(inner) => !inner.holds(lasso, place),
            Self::Both(true, a, b) => a.holds(lasso, place) && b.holds(lasso, place),
            Self::Both(false, a, b) => a.holds(lasso, place) || b.holds(lasso, place),
            Self::Always(inner) => future.all(|later| inner.holds(lasso, later)),
            Self::Eventually(inner) => future.any(|later| inner.holds(lasso, later)),
        }
    }
}

/// Whether some behavior that starts with `states` is `wanted`.
fn any_lasso(next: &Action, states: &[usize], wanted: &dyn Fn(&Lasso<'_>) -> bool) -> bool {
    let last = states[states.len() - 1];
    let closes = |place: &usize| place + 1 == states.len() || next.contains(&(last, states[*place]));
    let mut longer = next.iter().filter(|(from, to)| *from == last && from != to && states.len() < LENGTH);
    (0..states.len()).filter(closes).any(|place| wanted(&Lasso(states, place)))
        || longer.any(|(_, to)| any_lasso(next, &[states, &[*to]].concat(), wanted))
}

#[test]
#[ignore = "slow"]
fn a_property_is_violated_exactly_if_a_fair_behavior_breaks_it() {
    let mut rng = Xoshiro256PlusPlus::seed_from_u64(1);
    let all: Action = (0..STATES * STATES).map(|pair| (pair / STATES, pair % STATES)).collect();
    let mut counts = [0; 2];
    for _ in 0..1500 {
        let next: Action = all.iter().copied().filter(|_| below(&mut rng, 3) > 0).collect();
        let fairness: Vec<_> = (0..below(&mut rng, 4))
            .map(|_| Formula::Fair(below(&mut rng, 2) == 0, some(&mut rng, &next)))
            .collect();
        let property = draw(&mut rng, &next, 3);
        let conditions =
            fairness.iter().fold(String::new(), |text, part| format!(r"{text} /\ {}", part.text()));
        let module = format!(
            "VARIABLE x\nSpec == x = 0 /\\ [][{}]_x{conditions}\nP == {}",
            action(&next),
            property.text()
        );
        let found = explore(&[("M", &module)], "SPECIFICATION Spec PROPERTY P").unwrap();
        assert_eq!(found.unchecked, [], "{module}");
        let breaks =
            |lasso: &Lasso<'_>| fairness.iter().all(|part| part.holds(lasso, 0)) && !property.holds(lasso, 0);
        let Some(found) = found.counterexample else {
            assert!(!any_lasso(&next, &[0], &breaks), "a false pass:\n{module}");
            counts[0] += 1;
            continue;
        };
        let number = |value: &Value| value.to_string().parse::<usize>().unwrap();
        let mut states: Vec<_> = found.behavior.iter().map(|stage| number(&stage.state[0])).collect();
        assert!(
            states[0] == 0 && states.windows(2).all(|step| next.contains(&(step[0], step[1]))),
            "{module}"
        );
        let Some(place) = found.cycle else {
            assert!(!property.holds(&Lasso(&states, states.len() - 1), 0), "{states:?}:\n{module}");
            continue;
        };
        if place + 1 < states.len() {
            assert_eq!(states.pop(), Some(states[place]), "{module}");
        }
        assert!(breaks(&Lasso(&states, place)), "{states:?} back to {place} is no counterexample:\n{module}");
        counts[1] += 1;
    }
    assert!(counts.iter().all(|count| *count > 300), "{counts:?}");
}
