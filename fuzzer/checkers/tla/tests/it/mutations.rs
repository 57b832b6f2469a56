//! Seeded mutations of a specification: each ends in a result or in an error at a real position.
//!
//! `MISRULE_MUTATIONS=100` runs a hundred times as many.

use crate::shape::{children, expressions};
use misrule_tla::config::Config;
use misrule_tla::syntax::{Expr, parse};
use misrule_tla::{Error, Explored, Limits, Sources, Span, Spec};
use rand_xoshiro::Xoshiro256PlusPlus;
use rand_xoshiro::rand_core::{Rng, SeedableRng};

const MODULE: &str = include_str!("../seed/Seed.tla");
const CONFIG: &str = include_str!("../seed/Seed.cfg");

/// Words that can take each other's place, so that a mutant gets past the parser.
const ALIKE: [&str; 5] = [
    concat!(
        r#"0 1 2 (-1) 2147483647 TRUE "ask" {} <<>> Nat STRING "#,
        r#"None Nodes Limit Messages queue seen holder queue' vars m x @"#
    ),
    r"+ - * % ^ \div .. = # < >= \in \notin \subseteq \ \cup \X \o ++ :> @@ /\ \/ => <=> \cdot",
    "Len Head Tail Cardinality Seq Permutations Twice Weight Send ToString",
    "SUBSET UNION DOMAIN UNCHANGED ENABLED ~",
    "Init Next Receive Spec TypeOK Bounded Short Live Symmetry vars Twice",
];

struct Mutator(Xoshiro256PlusPlus);

impl Mutator {
    fn below(&mut self, bound: usize) -> usize {
        (self.0.next_u64() % bound as u64) as usize
    }

    /// Changes, drops or copies a few runs of bytes.
    fn bytes(&mut self, text: &str) -> Vec<u8> {
        let mut bytes = text.as_bytes().to_vec();
        for _ in 0..=self.below(3) {
            let (at, from) = (self.below(bytes.len() + 1), self.below(text.len()));
            let end = bytes.len().min(at + self.below(12));
            let piece = &text.as_bytes()[from..text.len().min(from + 1 + self.below(12))];
            match self.below(16) {
                0 => bytes.truncate(at),
                1 => drop(bytes.splice(at..at, piece.repeat(400))),
                2..5 => bytes.insert(at, self.below(256) as u8),
                5..9 => drop(bytes.drain(at..end)),
                9..12 => drop(bytes.splice(at..end, piece.iter().copied())),
                _ => drop(bytes.splice(at..at, piece.iter().copied())),
            }
        }
        bytes
    }

    /// Replaces a word by one of its kind.
    fn word(&mut self, text: &str) -> String {
        let is_name = |byte: u8| byte.is_ascii_alphanumeric();
        loop {
            let words: Vec<_> = ALIKE[self.below(ALIKE.len())].split(' ').collect();
            let (old, new) = (words[self.below(words.len())], words[self.below(words.len())]);
            let whole = |&(at, _): &(usize, &str)| {
                let around = [text.as_bytes()[at - 1], text.as_bytes()[at + old.len()]];
                if is_name(old.as_bytes()[0]) { !around.into_iter().any(is_name) } else { around == *b"  " }
            };
            let places: Vec<_> = text.match_indices(old).filter(|(at, _)| *at > 0).filter(whole).collect();
            if !places.is_empty() {
                let (at, _) = places[self.below(places.len())];
                return [&text[..at], new, &text[at + old.len()..]].concat();
            }
        }
    }
}

/// Calls `check` with `count` seeds, and returns for how many it was true.
fn run(count: u64, check: fn(&mut Mutator) -> bool) -> u64 {
    let factor = std::env::var("MISRULE_MUTATIONS").map_or(1, |factor| factor.parse().expect("a number"));
    let passed = (0..count * factor).filter(|&seed| {
        let result =
            std::panic::catch_unwind(|| check(&mut Mutator(Xoshiro256PlusPlus::seed_from_u64(seed))));
        result.unwrap_or_else(|_| panic!("at the seed {seed}"))
    });
    passed.count() as u64 / factor
}

fn check_span(span: Span, text: &str) {
    assert!(text.get(span.start as usize..span.end as usize).is_some(), "{span:?} in {text}");
}

fn check_spans(expr: &Expr, text: &str) {
    check_span(expr.span, text);
    for child in children(expr) {
        assert!(
            expr.span.start <= child.span.start && child.span.end <= expr.span.end,
            "{:?} in {text}",
            child.span
        );
        check_spans(child, text);
    }
}

fn explore(module: &[u8], config: &[u8], max_states: u64) -> Result<Explored, Error> {
    let sources = Sources::gather(("Seed.tla", module), ("Seed.cfg", config), |_| Ok(None))?;
    Spec::load(&sources)?.explore(&Limits { max_states, ..Limits::default() })
}

/// Whether the mutant could be explored.
fn check_outcome(module: &[u8], config: &[u8]) -> bool {
    let Err(error) = explore(module, config, 8) else { return true };
    assert!(
        !error.message.is_empty() && error.message.len() < 2000 && !error.message.contains('\n'),
        "{error}"
    );
    let own =
        [("Seed.tla", module), ("Seed.cfg", config)].into_iter().find(|(name, _)| *name == error.place.file);
    if let Some((_, bytes)) = own {
        assert!(error.place.line as usize <= bytes.split(|byte| b"\r\n".contains(byte)).count(), "{error}");
    }
    false
}

/// The count is TLC's.
#[test]
fn the_seed_is_a_specification() {
    let explored = explore(MODULE.as_bytes(), CONFIG.as_bytes(), u64::MAX).unwrap();
    assert!(explored.complete && explored.counterexample.is_none());
    assert_eq!(explored.states, 328);
}

#[test]
fn the_parser_survives() {
    let parsed = run(500, |mutator| {
        let text = String::from_utf8_lossy(&mutator.bytes(MODULE)).into_owned();
        let result = parse(&text, 0).map_err(|problem| check_span(problem.span, &text));
        let modules = result.iter().flat_map(|parsed| &parsed.modules);
        for expr in modules.flat_map(|module| expressions(&module.units)) {
            check_spans(expr, &text);
        }
        result.is_ok()
    });
    assert!((25..475).contains(&parsed), "{parsed}");
}

#[test]
fn the_reader_of_configurations_survives() {
    let read = run(2000, |mutator| {
        let text = String::from_utf8_lossy(&mutator.bytes(CONFIG)).into_owned();
        Config::parse(&text, 1).map_err(|problem| check_span(problem.span, &text)).is_ok()
    });
    assert!((100..1900).contains(&read), "{read}");
}

#[test]
fn the_evaluator_survives() {
    let explored = run(120, |mutator| match mutator.below(8) {
        0 => check_outcome(&mutator.bytes(MODULE), CONFIG.as_bytes()),
        1 => check_outcome(MODULE.as_bytes(), &mutator.bytes(CONFIG)),
        2 => check_outcome(MODULE.as_bytes(), mutator.word(CONFIG).as_bytes()),
        _ => check_outcome(mutator.word(MODULE).as_bytes(), CONFIG.as_bytes()),
    });
    assert!((12..108).contains(&explored), "{explored}");
}
