use super::term::{DEPTH_MAX, Kind, Term};
use super::{Fitted, Notation, Unfit, fit, json, printed};
use misrule_tla::{Sources, Spec};
use misrule_world::Rng;
use std::rc::Rc;

fn drawn(rng: &mut Rng, depth: u32) -> Term {
    let items = |rng: &mut Rng| (0..rng.below(4)).map(|_| drawn(rng, depth - 1)).collect();
    match rng.below(if depth == 0 { 5 } else { 9 }) {
        0 => Term::Bool(rng.chance(1, 2)),
        1 => Term::Int(rng.next().cast_signed() >> rng.below(64)),
        2 => Term::Name(Kind::ModelValue, format!("s{}", rng.below(12))),
        3 => {
            let letters = ['a', '"', '\\', '\n', ' ', '>', ')', ',', 'é'];
            Term::Name(Kind::String, (0..rng.below(5)).map(|_| letters[rng.below(9) as usize]).collect())
        }
        4 => Term::Range(i64::from(rng.below(5)) - 2, i64::from(rng.below(5)) - 2),
        5 => Term::Set(items(rng)),
        6 => Term::Sequence(items(rng)),
        7 => Term::Function(
            (0..=rng.below(3)).map(|_| (drawn(rng, depth - 1), drawn(rng, depth - 1))).collect(),
        ),
        _ => Term::Function(vec![(Term::Name(Kind::String, "term".to_owned()), drawn(rng, depth - 1))]),
    }
}

/// The text of a term, with `gap` between its tokens.
fn print(term: &Term, gap: &str) -> String {
    let list = |items: &[Term]| {
        items.iter().map(|item| print(item, gap)).collect::<Vec<_>>().join(&format!(",{gap}"))
    };
    match term {
        Term::Bool(truth) => truth.to_string().to_uppercase(),
        Term::Int(number) => number.to_string(),
        Term::Name(Kind::String, text) => format!("{text:?}"),
        Term::Name(_, name) => name.clone(),
        Term::Range(low, high) => format!("{low}..{high}"),
        Term::Set(items) => format!("{{{gap}{}{gap}}}", list(items)),
        Term::Sequence(items) | Term::List(items) => format!("<<{gap}{}{gap}>>", list(items)),
        Term::Function(pairs) => match &**pairs {
            [(Term::Name(Kind::String, name), value)] if name == "term" => {
                format!("[{gap}term{gap}|->{gap}{}]", print(value, gap))
            }
            _ => {
                let pair = |(key, value): &(Term, Term)| {
                    format!("{}{gap}:>{gap}{}", print(key, gap), print(value, gap))
                };
                format!("({})", pairs.iter().map(pair).collect::<Vec<_>>().join(&format!("{gap}@@{gap}")))
            }
        },
    }
}

#[test]
fn a_printed_value_parses_to_itself_whatever_its_spacing() {
    for seed in 0..500 {
        let term = drawn(&mut Rng::new(seed), 4);
        for gap in ["", " ", "\r\n\t  "] {
            let text = print(&term, gap);
            assert_eq!(printed::parse(&text).as_ref(), Ok(&term), "seed {seed}: {text}");
        }
    }
}

#[test]
fn a_value_in_brackets_that_is_cut_anywhere_is_refused() {
    for seed in 0..100 {
        let text = print(&Term::Set(vec![drawn(&mut Rng::new(seed), 3)]), " ");
        for (end, _) in text.char_indices() {
            assert!(printed::parse(&text[..end]).is_err_and(|error| error.at <= end), "seed {seed}: {end}");
        }
    }
}

#[test]
fn a_damaged_value_is_read_or_refused_at_a_character() {
    for seed in 0..2000 {
        let mut rng = Rng::new(seed);
        let mut chars: Vec<char> = print(&drawn(&mut rng, 3), " ").chars().collect();
        for _ in 0..=rng.below(3) {
            let other = chars[rng.below(chars.len() as u32) as usize];
            let place = rng.below(chars.len() as u32) as usize;
            chars[place] = other;
        }
        let text: String = chars.into_iter().collect();
        assert!(
            printed::parse(&text).err().is_none_or(|error| text.is_char_boundary(error.at)),
            "seed {seed}"
        );
    }
}

#[test]
fn deep_values_and_long_numbers_are_refused() {
    let nested = |open: &str, close: &str, depth| format!("{}1{}", open.repeat(depth), close.repeat(depth));
    assert!(printed::parse(&nested("{", "}", DEPTH_MAX)).is_ok());
    for depth in [DEPTH_MAX + 1, 100_000] {
        for (open, close) in [("{", "}"), ("(", ")"), ("[a |-> ", "]"), ("(1 :> ", ")")] {
            assert!(printed::parse(&nested(open, close, depth)).unwrap_err().message.contains("deep"));
        }
        assert!(json::parse_flattened(&nested("[", "]", depth)).unwrap_err().message.contains("deep"));
        assert!(json::parse_itf(&nested("[", "]", depth), &|_| false).unwrap_err().message.contains("deep"));
    }
    assert!(printed::parse("9223372036854775808").is_err());
    assert!(json::parse_itf(r##"{"#bigint": "9223372036854775808"}"##, &|_| false).is_err());
}

const VOTES: &str = "---- MODULE Votes ----
EXTENDS Naturals
CONSTANTS Node, Value, Nil
VARIABLES vote, wire, chosen
Init == vote = [n \\in Node |-> Nil] /\\ wire = {} /\\ chosen = <<>>
Next == \\E n, m \\in Node, v \\in Value :
    vote' = [vote EXCEPT ![n] = m] /\\ wire' = {[by |-> {n}, path |-> <<m, n>>]} /\\ chosen' = <<v>>
Both == <<vote, wire>>
====";

fn fitted(notation: Notation, views: &[&str], states: &[[&str; 3]]) -> Result<Fitted, Unfit> {
    let config = "CONSTANTS Node = {1, 2} Value = {\"x\", \"y\"} Nil = 0 INIT Init NEXT Next";
    let module = ("Votes.tla", VOTES.as_bytes());
    let sources = Sources::gather(module, ("Votes.cfg", config.as_bytes()), |_| Ok(None)).unwrap();
    let written = states.iter().map(|state| ["vote", "wire", "chosen"].into_iter().zip(*state).collect());
    let views: Vec<String> = views.iter().map(|name| (*name).to_owned()).collect();
    fit(&Rc::new(Spec::load(&sources).unwrap()), &written.collect::<Vec<_>>(), notation, &views)
}

const OWN: [[&str; 3]; 2] =
    [["<<0, 0>>", "{}", "<<>>"], ["<<2, 0>>", "{[by |-> {1}, path |-> <<2, 1>>]}", "<<\"x\">>"]];

#[test]
fn each_notation_and_naming_gives_the_same_parts() {
    let own = fitted(Notation::Tla, &[], &OWN).unwrap();
    assert_eq!(own.renamed, []);
    let model_values = [
        ["(s10 :> None @@ s9 :> None)", "{}", "<<>>"],
        ["(s9 :> s10 @@ s10 :> None)", "{[path |-> <<s10, s9>>, by |-> {s9}]}", "<<v1>>"],
    ];
    let strings = [
        [r#"[a |-> "Nil", b |-> "Nil"]"#, "{}", "<<>>"],
        [r#"[a |-> "b", b |-> "Nil"]"#, r#"{[by |-> {"a"}, path |-> <<"b", "a">>]}"#, r#"<<"x">>"#],
    ];
    let flattened = [
        [r#"{"a": "Nil", "b": "Nil"}"#, "[]", "[]"],
        [r#"{"a": "b", "b": "Nil"}"#, r#"[{"by": ["a"], "path": ["b", "a"]}]"#, r#"["v1"]"#],
    ];
    let itf = [
        [r##"{"#map": [["a_OF_N", {"#bigint": "0"}], ["b_OF_N", 0]]}"##, r##"{"#set": []}"##, "[]"],
        [
            r##"{"#map": [["a_OF_N", "b_OF_N"], ["b_OF_N", "ModelValue_Nil"]]}"##,
            r##"{"#set": [{"by": {"#set": ["a_OF_N"]}, "path": {"#tup": ["b_OF_N", "a_OF_N"]}}]}"##,
            r#"["x"]"#,
        ],
    ];
    let all = [
        (Notation::Tla, model_values),
        (Notation::Tla, strings),
        (Notation::TlcJson, flattened),
        (Notation::Itf, itf),
    ];
    for (notation, states) in all {
        assert_eq!(fitted(notation, &[], &states).unwrap().states, own.states, "{states:?}");
    }
}

#[test]
fn a_tuple_of_functions_has_a_part_for_each_node() {
    let Fitted { layout, states, .. } = fitted(Notation::Tla, &["Both"], &OWN).unwrap();
    assert_eq!(layout.nodes(2), [None, Some(0), Some(1)]);
    assert_eq!(layout.nodes(1), [None, Some(0), None]);
    let changed: Vec<bool> =
        states[0].iter().zip(&states[1]).map(|(before, after)| before != after).collect();
    assert_eq!(changed, [true, true, false]);
}

#[test]
fn what_does_not_fit_is_refused_unless_no_view_reads_it() {
    let message = |state: [&str; 3]| match fitted(Notation::Tla, &[], &[state]) {
        Err(Unfit::Value { message, .. }) => message,
        other => panic!("{other:?}"),
    };
    assert!(message(["(a :> 0 @@ b :> 0 @@ c :> 0)", "{}", "<<>>"]).contains("3 keys here, but {1, 2}"));
    assert!(message(["(0 :> 0 @@ 1 :> 0)", "{}", "<<>>"]).contains("the keys {0, 1} here"));
    assert!(message(["<<0, 0>>", "{}", "<<u, v, w>>"]).contains("no constant for the model value u"));
    assert!(message(["<<0, 0>>", "1..9000000000", "<<>>"]).contains("too large"));
    assert!(fitted(Notation::Tla, &["vote"], &[["<<0, 0>>", "SUBSET Nat", "<<u"]]).is_ok());
}

#[test]
fn a_first_state_in_which_the_specification_cannot_start_is_pointed_out() {
    assert_eq!(fitted(Notation::Tla, &[], &OWN).unwrap().other_start, None);
    let note = fitted(Notation::Tla, &[], &OWN[1..]).unwrap().other_start.unwrap();
    assert!(note.ends_with("`vote` is <<2, 0>>, and not <<0, 0>>"), "{note}");
    assert_eq!(fitted(Notation::Tla, &["wire"], &[["<<2, 0>>", "{}", "<<>>"]]).unwrap().other_start, None);
}

/// Fits two states of a specification with variants: as a variable, as a key, and in a set.
fn enums(variant: &str, unit: &str, notation: Notation, states: &[[(&str, String); 2]; 2]) -> Fitted {
    let module = format!(
        "---- MODULE Enums ----\n{variant}\nVARIABLES main_raft_role, seen
Idle == Variant(\"Idle\", {unit})
Init == main_raft_role = Idle /\\ seen = [role \\in {{Idle}} |-> {{}}]
Next == main_raft_role' = Variant(\"Leads\", [term |-> 1])
    /\\ seen' = [role \\in {{Idle}} |-> {{main_raft_role'}}]\n===="
    );
    let config = ("Enums.cfg", &b"INIT Init NEXT Next"[..]);
    let sources = Sources::gather(("Enums.tla", module.as_bytes()), config, |_| Ok(None)).unwrap();
    let written = states.iter().map(|state| state.iter().map(|(name, text)| (*name, &**text)).collect());
    fit(&Rc::new(Spec::load(&sources).unwrap()), &written.collect::<Vec<_>>(), notation, &[]).unwrap()
}

#[test]
fn quint_s_names_and_variants_fit_each_way_to_write_them() {
    let itf = |unit: &str| {
        let idle = format!(r#"{{"tag": "Idle", "value": {unit}}}"#);
        let leads = r#"{"tag": "Leads", "value": {"term": 1}}"#;
        [(&*idle, ""), (leads, leads)].map(|(role, seen)| {
            let seen = format!(r##"{{"#map": [[{idle}, {{"#set": [{seen}]}}]]}}"##);
            [("main::raft::role", role.to_owned()), ("main::seen", seen)]
        })
    };
    let tlc = |unit: &str| {
        let idle = format!("[Idle |-> {unit}]");
        let leads = "[Leads |-> [term |-> 1]]";
        [(&*idle, ""), (leads, leads)].map(|(role, seen)| {
            [("main_raft_role", role.to_owned()), ("seen", format!("({idle} :> {{{seen}}})"))]
        })
    };
    let record = r#"[tag |-> "UNIT"]"#;
    let string = r#""U_OF_UNIT""#;
    let of_apalache = "UNIT == \"U_OF_UNIT\"\nVariant(name, content) == [key \\in {name} |-> content]";
    for variant in ["EXTENDS Variants", of_apalache] {
        for (unit, printed) in [(record, record), ("UNIT", string), (string, string)] {
            let own = enums(variant, unit, Notation::Tla, &tlc(printed));
            assert_eq!(own.other_start, None, "{variant} {unit}");
            let of_apalache = if unit == record { r#"{"tag": "UNIT"}"# } else { string };
            for written in [r##"{"#tup": []}"##, of_apalache] {
                assert_eq!(enums(variant, unit, Notation::Itf, &itf(written)), own, "{variant} {unit}");
            }
        }
    }
    let tuple = enums("EXTENDS Variants", "<<>>", Notation::Itf, &itf(r#"{"tag": "UNIT"}"#));
    assert_eq!(tuple.other_start, None);
}
