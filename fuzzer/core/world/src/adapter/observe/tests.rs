use super::Datum;
use crate::{Fields, Rng};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;

/// Has each form that `derive(Debug)` prints.
#[derive(Debug)]
enum Tree {
    Unit,
    Scalars(i64, bool, u64, char),
    Words { tag: String, maybe: Option<Box<Tree>> },
    List(Vec<Tree>, (u8,)),
    Keyed(BTreeMap<String, Tree>, BTreeSet<i8>),
}

const LETTERS: [char; 20] = [
    'a', ' ', '"', '\'', '\\', '\n', '\t', '\0', ',', ':', '(', ')', '[', ']', '{', '}', 'ü', '\u{301}',
    '\u{7f}', '7',
];

fn letter(rng: &mut Rng) -> char {
    LETTERS[rng.below(LETTERS.len() as u32) as usize]
}

fn words(rng: &mut Rng, most: u32) -> String {
    (0..rng.below(most)).map(|_| letter(rng)).collect()
}

impl Tree {
    fn draw(rng: &mut Rng, depth: u32) -> Self {
        let below = |rng: &mut Rng| Self::draw(rng, depth - 1);
        match rng.below(if depth == 0 { 2 } else { 5 }) {
            0 => Self::Unit,
            1 => Self::Scalars(
                rng.next().cast_signed() >> rng.below(64),
                rng.chance(1, 2),
                rng.next(),
                letter(rng),
            ),
            2 => Self::Words { tag: words(rng, 6), maybe: rng.chance(2, 3).then(|| below(rng).into()) },
            3 => Self::List((0..rng.below(3)).map(|_| below(rng)).collect(), (rng.next() as u8,)),
            _ => Self::Keyed(
                (0..rng.below(3)).map(|_| (words(rng, 4), below(rng))).collect(),
                (0..rng.below(3)).map(|_| (rng.next() as u8).cast_signed()).collect(),
            ),
        }
    }

    fn datum(&self) -> Datum {
        let variant =
            |tag: &'static str, args: Vec<Datum>| Datum::record([("tag", tag.into()), ("args", args.into())]);
        match self {
            Self::Unit => "Unit".into(),
            Self::Scalars(a, b, c, d) => {
                variant("Scalars", vec![(*a).into(), (*b).into(), (*c).into(), d.to_string().into()])
            }
            Self::Words { tag, maybe } => Datum::record([
                ("tag", "Words".into()),
                ("tag_", tag.clone().into()),
                ("maybe", maybe.as_ref().map(|tree| tree.datum()).into()),
            ]),
            Self::List(items, (one,)) => {
                variant("List", vec![Datum::sequence(items.iter().map(Self::datum)), Datum::sequence([*one])])
            }
            Self::Keyed(map, set) => {
                let pairs = map.iter().map(|(key, tree)| vec![key.clone().into(), tree.datum()]);
                variant("Keyed", vec![Datum::set(pairs), Datum::set(set.iter().copied())])
            }
        }
    }
}

#[test]
fn derived_debug_text_reads_back() {
    for seed in 0..1_000 {
        let tree = Tree::draw(&mut Rng::new(seed), 4);
        assert_eq!(Datum::debug(&tree), tree.datum(), "seed {seed}: {tree:?}");
        assert_eq!(Datum::parse(&format!("{tree:#?}")), tree.datum(), "seed {seed}, pretty");
    }
}

#[test]
fn the_smallest_part_that_does_not_parse_is_a_string() {
    for text in
        ["", "1.5", "007", "-0", "+1", "n2", "10.0.0.1:80", "[1, 2", "a] b", "\"open", "1 + (2)", "a: b"]
    {
        assert_eq!(Datum::parse(text), text.into());
    }
    let expected =
        [("tag", "A".into()), ("b", "3 of [1, 2]".into()), ("c", "<x: y>".into()), ("d", 4.into())];
    assert_eq!(Datum::parse("A { b: 3 of [1, 2], c: <x: y>, d: 4, .. }"), Datum::record(expected));
}

#[test]
fn any_text_parses_without_a_panic_and_deep_text_in_bounded_depth() {
    let mut rng = Rng::new(1);
    for _ in 0..5_000 {
        let text = words(&mut rng, 14);
        if !text.contains(['"', '\'', '(', '[', '{', '7']) {
            assert!(
                matches!(Datum::parse(&text), Datum::Text(same) if same.trim_ascii() == text.trim_ascii())
            );
        }
        Datum::parse(&format!("A({text})"));
    }
    let mut deep = Datum::parse(&("[".repeat(9_000) + &"]".repeat(9_000)));
    let mut depth = 0;
    while let Datum::Sequence(mut items) = deep {
        (deep, depth) = (items.remove(0), depth + 1);
    }
    assert_eq!(depth, 64);
}

#[test]
fn fields_nest_at_dots() {
    struct View;
    impl Fields for View {
        fn fields(&self, visit: &mut dyn FnMut(&str, &dyn Display)) {
            for (name, value) in [("t1.round", "1"), ("up", "true"), ("t1.phase", "Idle"), ("up.since", "-")]
            {
                visit(name, &value);
            }
        }
    }
    let lane = Datum::record([("round", 1.into()), ("phase", "Idle".into())]);
    assert_eq!(
        Datum::fields(&View),
        Datum::record([("t1", lane), ("up", true.into()), ("up.since", "-".into())])
    );
}

#[test]
fn a_message_is_always_a_record_with_tag_and_ends() {
    for (text, expected) in [
        ("Ping", "Ping { args: [], from: 1, to: 3 }"),
        ("Cas { from: 7, to: 8 }", "Cas { from_: 7, to_: 8, from: 1, to: 3 }"),
    ] {
        assert_eq!(Datum::parse(text).into_message("Kind", 0, 2), Datum::parse(expected));
    }
    let bytes =
        [("args", Datum::parse("[[9, 8]]")), ("tag", "Kind".into()), ("from", 1.into()), ("to", 3.into())];
    assert_eq!(Datum::debug(&[9_u8, 8]).into_message("Kind", 0, 2), Datum::record(bytes));
}
