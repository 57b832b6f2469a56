#![expect(dead_code, reason = "the tests read the fields through `Debug`")]

use super::{Below, Peer, Shape, operations_of};
use crate::support::rng::Rng;
use serde::Deserialize;
use std::collections::{BTreeMap, BTreeSet};

#[derive(Debug, Deserialize)]
enum Mode {
    Plain,
    Shift(i8),
    Both { left: bool, right: char },
}

#[derive(Debug, Deserialize)]
struct Key(u64);

#[derive(Debug, Deserialize)]
enum Request {
    Flush,
    Insert { at: usize, word: String },
    Send(Vec<Peer>, Below<100>),
    Nested { key: Key, mode: Option<Mode>, pair: (bool, ()) },
    Batch(BTreeMap<u8, f32>),
}

fn shape(name: &str) -> Shape {
    operations_of::<Request>().unwrap().into_iter().find(|(own, _)| *own == name).unwrap().1
}

#[test]
fn text_names_the_value_that_the_node_gets() {
    for (name, text, debug) in [
        ("Flush", "", "Flush"),
        ("Insert", " at=255 word=\"az\"", "Insert { at: 255, word: \"az\" }"),
        ("Send", " [n1,n64] 99", "Send([Peer(0), Peer(63)], Below(99))"),
        (
            "Nested",
            " key=7 mode=Some(Shift(-127)) pair=(true,())",
            "Nested { key: Key(7), mode: Some(Shift(-127)), pair: (true, ()) }",
        ),
        ("Batch", " [(1,-2),(3,4)]", "Batch({1: -2.0, 3: 4.0})"),
    ] {
        let shape = shape(name);
        let (value, _) = shape.parse(text).unwrap();
        assert_eq!(shape.print(value), text);
        assert_eq!(format!("{:?}", shape.decode::<Request>(name, value).unwrap()), debug);
        let pasted = text.replace(',', " , ").replace('=', " = ").replace('"', "”").to_uppercase();
        assert_eq!(shape.parse(&pasted), Ok((value, "")));
    }
}

#[test]
fn drawn_values_are_valid_and_read_back_and_a_mutation_changes_one_field() {
    let mut rng = Rng::new(1);
    for (name, shape) in operations_of::<Request>().unwrap() {
        for _ in 0..200 {
            let value = shape.draw(1, 3, &mut rng);
            let mutant = shape.mutate(value, 1, 3, &mut rng);
            assert!(shape.takes(value, 1, 3) && shape.takes(mutant, 1, 3));
            assert!(shape.decode::<Request>(name, value).is_some());
            assert!(shape.parts(value).zip(shape.parts(mutant)).filter(|(a, b)| a.1 != b.1).count() <= 1);
            assert!(shape.simpler(value).iter().all(|simpler| *simpler < value));
            let text = shape.print(value);
            assert_eq!(shape.parse(&text), Ok((value, "")));
            let cut = &text[..rng.below(text.len() as u32) as usize];
            assert!(text.is_empty() || shape.parse(cut) != Ok((value, "")), "{cut}");
        }
    }
}

#[test]
fn named_fields_are_read_in_any_order_but_only_once() {
    let shape = shape("Insert");
    let (value, _) = shape.parse("word=\"ab\" at=3").unwrap();
    assert_eq!(shape.print(value), " at=3 word=\"ab\"");
    assert_eq!(shape.parse("word=\"ab\" word=\"c\"").unwrap_err().expected, "the field `at`");
}

#[test]
fn each_value_of_a_number_is_drawn() {
    let shape = shape("Insert");
    let mut rng = Rng::new(1);
    let positions: BTreeSet<u32> = (0..20_000).map(|_| shape.draw(0, 1, &mut rng) % 256).collect();
    assert_eq!(positions.len(), 256);
}

#[test]
fn listed_numbers_read_back_and_the_first_is_drawn_most_often() {
    let mut rng = Rng::new(1);
    for numbers in [[0, 1, 2, 3, 4, 5], [0, 1, -1, 2, -2, 3]] {
        let shape = Shape::record([("back", Shape::numbers(&numbers))]).unwrap();
        let mut counts = [0; 6];
        for _ in 0..1_000 {
            let value = shape.draw(0, 1, &mut rng);
            let text = format!(" back={}", numbers[value as usize]);
            assert_eq!((shape.print(value), shape.parse(&text)), (text.clone(), Ok((value, ""))));
            counts[value as usize] += 1;
        }
        assert!(counts[5] > 0 && counts[0] > 2 * counts[5], "{counts:?}");
    }
}

#[test]
fn shrinking_keeps_only_what_a_failure_needs() {
    let shape = shape("Insert");
    let fails = |value: &u32| match shape.decode("Insert", *value) {
        Some(Request::Insert { at, word }) => at >= 37 && word.contains('x'),
        _ => false,
    };
    let (start, _) = shape.parse("at=201 word=\"qrxs\"").unwrap();
    let shrunk = std::iter::successors(Some(start), |value| shape.simpler(*value).into_iter().find(fails));
    assert_eq!(shape.print(shrunk.last().unwrap()), " at=37 word=\"x\"");
}

#[test]
fn nodes_are_renumbered_and_changed_fields_are_filled_in() {
    let send = shape("Send");
    let (value, _) = send.parse("[n3,n1] 2").unwrap();
    assert_eq!(send.print(send.renumber(value, &[Some(0), None, Some(1)]).unwrap()), " [n2,n1] 2");
    assert_eq!(send.renumber(value, &[Some(0), Some(1), None]), None);
    let insert = shape("Insert");
    assert_eq!(insert.print(insert.parse_foreign(&["gone=1", "word=\"b\""])), " at=0 word=\"b\"");
}

#[test]
fn a_type_that_cannot_be_generated_is_refused_with_the_reason() {
    #[derive(Deserialize)]
    enum Tree {
        Leaf,
        Branch(Box<Tree>, Box<Tree>),
    }
    #[derive(Deserialize)]
    enum Wide {
        Hash([u8; 32]),
    }
    #[derive(Deserialize)]
    #[serde(untagged)]
    enum Untagged {
        Number(u8),
    }
    assert!(operations_of::<Tree>().unwrap_err().contains("recursive"));
    assert!(operations_of::<Wide>().unwrap_err().contains("`Hash` has over"));
    assert!(operations_of::<Untagged>().unwrap_err().contains("`untagged`"));
    assert!(operations_of::<Key>().unwrap_err().contains("not an enum"));
}
