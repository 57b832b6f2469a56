//! The reader of configurations.

use crate::support::gather;
use misrule_tla::config::{Config, Literal, Meaning};
use misrule_tla::syntax::Name;

fn texts<'a>(names: impl IntoIterator<Item = &'a Name>) -> Vec<&'a str> {
    names.into_iter().map(|name| name.text.as_str()).collect()
}

#[test]
fn reads_every_section() {
    let text = r"(* a (* nested *) comment *) SPECIFICATION Spec INIT I NEXT N \* INIT Other
        INVARIANT A B INVARIANTS INVARIANTS C PROPERTY P PROPERTIES Q CONSTRAINT K ACTION_CONSTRAINTS L
        ALIAS Shown POSTCONDITION X Y _PERIODIC Z SYMMETRY S VIEW V CHECK_DEADLOCK FALSE";
    let config = Config::parse(text, 1).unwrap();
    let single = [&config.specification, &config.init, &config.next, &config.symmetry, &config.view];
    assert_eq!(texts(single.into_iter().flatten()), ["Spec", "I", "N", "S", "V"]);
    assert_eq!(texts(&config.invariants), ["A", "B", "C"]);
    assert_eq!(texts(&config.properties), ["P", "Q"]);
    assert_eq!((texts(&config.constraints), texts(&config.action_constraints)), (vec!["K"], vec!["L"]));
    assert_eq!((texts(&config.alias), texts(&config.postconditions)), (vec!["Shown"], vec!["X", "Y"]));
    assert_eq!(texts(&config.ignored), ["_PERIODIC"]);
    assert_eq!(config.check_deadlock, Some(false));
    assert_eq!(Config::parse(" \n", 1), Ok(Config::default()));
}

#[test]
fn reads_constants() {
    let text =
        r#"CONSTANTS N = -3 S = {r1, {}, "a\\b", TRUE} Nat <- [M] Few CONSTANT I!x = [M] NEW \o <- Join"#;
    let constants = Config::parse(text, 1).unwrap().constants;
    assert_eq!(texts(constants.iter().map(|constant| &constant.name)), ["N", "S", "Nat", "I!x", r"\o"]);
    let scoped: Vec<_> = constants.iter().map(|constant| texts(&constant.module)).collect();
    assert_eq!(scoped, [vec![], vec![], vec!["M"], vec!["M"], vec![]]);
    let meanings = constants.iter().map(|constant| match &constant.meaning {
        Meaning::Value(literal, _) => Ok(literal.clone()),
        Meaning::Operator(name) => Err(name.text.as_str()),
    });
    let model = |name: &str| Literal::Model(name.to_owned());
    let set =
        vec![model("r1"), Literal::Set(Vec::new()), Literal::String(r"a\\b".to_owned()), Literal::Bool(true)];
    assert_eq!(
        meanings.collect::<Vec<_>>(),
        [Ok(Literal::Number(-3)), Ok(Literal::Set(set)), Err("Few"), Ok(model("NEW")), Err("Join")]
    );
}

#[test]
fn an_error_has_its_position() {
    for (text, error) in [
        ("Spec", "1:1: expected a keyword"),
        ("# why", r"1:1: expected a keyword (a comment starts with `\*`), found `#`"),
        ("INIT A\nINIT B", "2:1: `INIT` may stand only once"),
        ("INIT\nNEXT N", "2:1: expected a name, found `NEXT`"),
        ("INVARIANT A, B", "1:12: expected a name, found `,`"),
        ("CHECK_DEADLOCK no", "1:16: expected `TRUE` or `FALSE`, found `no`"),
        ("CONSTANT N 3", "1:12: expected `=` or `<-`, found `3`"),
        ("CONSTANT N =\nINIT I", "2:1: expected a number, a string, a name or a set"),
        ("CONSTANT N = <<1>>", "1:14: expected a number, a string, a name or a set"),
        ("CONSTANT N = {1, 2", "1:19: expected `,` or `}`, found the end of the file"),
        ("CONSTANT N = 1..3", "1:15: expected a name, found `..`"),
        ("CONSTANT N = 2147483648", "1:14: a number here must be decimal and fit in 32 bits"),
        ("CONSTANT F(1) <- G", "1:15: expected `=`, found `<-`"),
        // TLC stops reading at these, and so never checks the invariant.
        ("INIT I; INVARIANT A", "1:7: expected a keyword"),
        ("INIT I (* INVARIANT A", "1:8: this comment is never closed"),
        (&format!("CONSTANT N = {}", "{".repeat(2000)), "1:315: this is nested more than 300 levels deep"),
    ] {
        let found = gather(&[("M", "")], text).unwrap_err().to_string();
        assert!(found.starts_with(&format!("M.cfg:{error}")), "{text}: {found}");
    }
}
