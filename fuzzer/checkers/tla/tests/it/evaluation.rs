//! TLC's semantics beyond `tests/library`: errors, instances, replacements, and the limits on bad input.

use crate::support::gather;
use misrule_tla::{Error, ErrorKind, Explored, Limits, Spec};

const HEAD: &str = "EXTENDS SequencesExt ";

fn explore(modules: &[(&str, &str)], config: &str) -> Result<Explored, Error> {
    Spec::load(&gather(modules, config)?)?.explore(&Limits { deadlock: false, ..Limits::default() })
}

fn states(modules: &[(&str, &str)], config: &str) -> u64 {
    let explored = explore(modules, config).unwrap_or_else(|error| panic!("{error}"));
    assert!(explored.complete && explored.counterexample.is_none());
    explored.states
}

/// Each row is the rest of a module on one line, the text at which the error starts, and a part of its
/// message.
#[track_caller]
fn check_errors(kind: ErrorKind, config: &str, rows: &[(&str, &str, &str)]) {
    for (body, at, message) in rows {
        let line = format!("{HEAD}{body}");
        let Err(error) = explore(&[("M", &line)], config) else { panic!("no error in {body}") };
        assert_eq!(
            (error.kind, error.place.file.as_str(), error.place.line),
            (kind, "M.tla", 2),
            "{body}: {error}"
        );
        assert!(line[error.place.column as usize - 1..].starts_with(at), "{body}: {error}");
        assert!(error.message.contains(message) && error.message.len() < 1000, "{body}: {error}");
    }
}

#[test]
fn what_tlc_cannot_evaluate_is_an_error() {
    check_errors(
        ErrorKind::Evaluation,
        "",
        &[
            ("ASSUME 2147483647 + 1 > 0", "2147483647 + 1", "overflows 32 bits"),
            ("ASSUME 0 < 65536 * 32768", "65536 *", "overflows 32 bits"),
            ("ASSUME 0 < 2 ^ 31", "2 ^", "overflows 32 bits"),
            ("ASSUME 0 = 1 % 0", "1 %", "positive"),
            (r#"ASSUME 1 # "a""#, "1 #", r#"cannot compare 1, a number, with "a", a string"#),
            ("ASSUME <<1>> # <<TRUE>>", "<<1>> #", "cannot compare"),
            ("ASSUME {} # <<>>", "{} #", "cannot compare"),
            (r#"ASSUME {} # {1, "a"}"#, "{1,", "cannot compare"),
            (r#"ASSUME "a" \notin Nat"#, "Nat", "a number is needed"),
            (r"ASSUME 1 /\ TRUE", "1", "TRUE or FALSE"),
            ("ASSUME 0 = [a |-> 1].b", "[a", "not in the domain"),
            (r"ASSUME 0 = CHOOSE x \in {1} : x > 1", "CHOOSE", "no element"),
            ("ASSUME CASE FALSE -> TRUE", "CASE", "no OTHER"),
            ("INSTANCE BagsExt ASSUME 0 = SumBag(1 :> -1)", "SumBag", "a bag is needed"),
            ("ASSUME 0 = Last(<<>>)", "Last", "in Last: 0 is not in the domain"),
        ],
    );
}

#[test]
fn an_unbounded_set_is_an_error() {
    check_errors(
        ErrorKind::Unsupported,
        "",
        &[
            (r"ASSUME \A n \in Nat : n >= 0", "Nat :", "infinite"),
            (r"ASSUME {} # {s \in Seq({1}) : Len(s) = 1}", "Seq({", "infinite"),
            (r"ASSUME 1 = CHOOSE n : n = 1", "CHOOSE", "without a set"),
            (r"ASSUME \E f \in [{1} -> STRING] : TRUE", "STRING", "infinite"),
            ("ASSUME TLCGet(1) = 1", "TLCGet", "cannot evaluate TLCGet"),
            (r"A == TRUE /\ TRUE /\ FALSE ASSUME A!2", "A!2", "a part of a definition"),
        ],
    );
    let behavior = [(r"VARIABLE x I == x = 0 N == x' \in Int", "Int", "infinite")];
    check_errors(ErrorKind::Unsupported, "INIT I NEXT N", &behavior);
    check_errors(
        ErrorKind::Limit,
        "",
        &[
            ("ASSUME {} # 1..2000000000", "1..", "more than 1000000 elements"),
            ("ASSUME {} # SUBSET (1..64)", "SUBSET", "more than 1000000 elements"),
            ("ASSUME {} # [1..20 -> 1..20]", "[1..", "more than 1000000 elements"),
            ("ASSUME {} # Permutations(1..30)", "1..", "more than 1000000 elements"),
        ],
    );
}

#[test]
fn a_recursion_without_end_is_an_error() {
    check_errors(
        ErrorKind::Evaluation,
        "",
        &[
            ("RECURSIVE F(_) F(n) == 1 + F(n + 1) ASSUME F(0) = 0", "F(n + 1)", "calls nest more than"),
            (r"f[n \in Int] == f[n - 1] ASSUME f[0] = 0", "f[n - 1]", "calls nest more than"),
            (r"RECURSIVE S S == {1} \cup S ASSUME 2 \in S", "S", "calls nest more than"),
        ],
    );
    let action = [(r"VARIABLE x RECURSIVE N I == x = 0 N == x' = 1 /\ N", "N", "calls nest more than")];
    check_errors(ErrorKind::Evaluation, "INIT I NEXT N", &action);
}

#[test]
fn a_value_that_nests_is_an_error() {
    let message = "nests more than 200 deep";
    check_errors(
        ErrorKind::Limit,
        "",
        &[
            (
                "RECURSIVE F(_) F(n) == IF n = 0 THEN <<>> ELSE <<F(n - 1)>> ASSUME F(9000) = F(9000)",
                "F(n - 1)",
                message,
            ),
            (
                "RECURSIVE F(_, _) F(n, a) == IF n = 0 THEN a = a ELSE F(n - 1, {a}) ASSUME F(9000, {})",
                "{a}",
                message,
            ),
            (r"f[n \in Nat] == IF n = 0 THEN {} ELSE {f[n - 1]} ASSUME f[9000] # {}", "f[n - 1]", message),
            (r"RECURSIVE F(_) F(a) == Len(a) = 2 \/ \E b \in {<<a>>} : F(b) ASSUME F(<<>>)", "b)", message),
            (
                &format!("A == {0}1{1} B == {0}A{1} ASSUME B = B", "{".repeat(150), "}".repeat(150)),
                "{",
                message,
            ),
            ("ASSUME {} # FoldSet(LAMBDA n, a : {a}, {}, 1..1000000)", "FoldSet", message),
        ],
    );
    check_errors(
        ErrorKind::Limit,
        "INIT I NEXT N",
        &[("VARIABLE x I == x = {} N == x' = {x}", "x I", message)],
    );
}

#[test]
fn a_value_that_doubles_is_an_error() {
    let message = "millions of parts";
    check_errors(
        ErrorKind::Limit,
        "",
        &[
            (
                "RECURSIVE F(_) F(n) == IF n = 0 THEN 1..999 ELSE LET a == F(n - 1) IN <<a, a>> \
                 ASSUME F(99) = F(99)",
                "F(n - 1)",
                message,
            ),
            ("D == FoldSet(LAMBDA n, a : <<a, a>>, 1..999, 1..99) ASSUME D # <<>>", "FoldSet", message),
            (
                r#"ASSUME "" # FoldSet(LAMBDA n, a : a \o a, "a", 1..99)"#,
                r"a \o a",
                "more than 1000000 elements",
            ),
        ],
    );
}

#[test]
#[ignore = "slow"]
fn the_memory_of_an_evaluation_is_bounded() {
    let body = r"ASSUME <<>> # [i \in 1..1000000 |-> i..(i + 999999)]";
    check_errors(ErrorKind::Limit, "", &[(body, "i..", "more than 16 million parts")]);
}

#[test]
fn an_action_may_quantify_over_many() {
    let body =
        r"EXTENDS Naturals VARIABLE x  I == x = 0  N == \A i \in 1..20000 : x' = x + 1 /\ i + x < 20002";
    assert_eq!(states(&[("M", body)], "INIT I NEXT N"), 3);
}

#[test]
fn a_constant_takes_a_value_or_a_definition() {
    let body = r"EXTENDS Naturals CONSTANTS Ids, Step(_) VARIABLE x
        Top == 100  Few == 0..5  Double(n) == 2 * n  None == CHOOSE v : v \notin Ids  Now == x
        ASSUME None \notin Ids /\ None # 1
        I == x \in Ids  N == \E n \in Nat : x' = Step(n) /\ x' < Top";
    let config = "CONSTANTS Ids = {1, 3} Step <- Double Nat <- Few Top = 7 None = None INIT I NEXT N";
    assert_eq!(states(&[("M", body)], config), 6);
    for (old, new, message) in [
        ("Ids = {1, 3}", "", "M.tla:2:28: the configuration M.cfg gives the constant Ids no value"),
        ("Ids = {1, 3}", "Ids <- Now", "M.cfg:1:18: this reads a variable, but Ids is a constant"),
        ("Double", "Few", "M.cfg:1:32: this does not have the parameters of Step"),
        ("Top = 7", "Gone <- Few", "M.cfg:1:50: the module has no Gone to replace"),
    ] {
        assert_eq!(explore(&[("M", body)], &config.replace(old, new)).unwrap_err().to_string(), message);
    }
}

const CLOCK: (&str, &str) = (
    "Clock",
    r"EXTENDS Naturals CONSTANT Hours VARIABLE h
    Last == Hours - 1  Init == h = 0  Tick == h' = (IF h = Last THEN 0 ELSE h + 1)
    Spec == Init /\ [][Tick]_h",
);

#[test]
fn each_instance_has_its_own_substitutions() {
    let body = r"VARIABLES a, b  A == INSTANCE Clock WITH Hours <- 2, h <- a
        B(n) == INSTANCE Clock WITH Hours <- n, h <- b
        I == A!Init /\ B(0)!Init  N == (A!Tick /\ UNCHANGED b) \/ (B(3)!Tick /\ UNCHANGED a)  Four == 4";
    assert_eq!(states(&[("M", body), CLOCK], "INIT I NEXT N"), 6);
    assert_eq!(states(&[("M", body), CLOCK], "INIT I NEXT N CONSTANT Last <- [Clock] Four"), 25);
}

#[test]
fn a_specification_may_stand_in_calls_and_instances() {
    for formula in [
        "C(3, x)!Spec",
        "LET n == 3 IN C(n, x)!Init /\\ [][C(n, x)!Tick]_x /\\ WF_x(C(n, x)!Tick)",
        "x \\in 0..9 /\\ Fair(0) /\\ []Steps(3)",
    ] {
        let body = format!(
            r"EXTENDS Naturals VARIABLE x  C(Hours, h) == INSTANCE Clock
            Fair(n) == x = n /\ WF_x(x' = n)  Steps(n) == [C(n, x)!Tick]_x  Spec == {formula}"
        );
        assert_eq!(states(&[("M", &body), CLOCK], "SPECIFICATION Spec"), 3, "{formula}");
    }
    let assumptions =
        r#"EXTENDS TLC Spec == [][TRUE]_<<>> ASSUME TLCGet("-Dtlc2.tool.impl.Tool.cdot") = "true""#;
    assert_eq!(states(&[("M", assumptions)], "SPECIFICATION Spec"), 0);
}

/// `ENABLED` binds the instance's own `x'` and `y'`, so it is true also where both stand for `a`.
#[test]
fn enabled_in_an_instance_is_never_wrong() {
    let pair = ("Pair", r"VARIABLES x, y  Can == ENABLED (x' = 0 /\ y' = 1)");
    let root = |y: &str| {
        format!(r"VARIABLES a, b INSTANCE Pair WITH x <- a, y <- {y}  I == a = 0 /\ b = 0  N == FALSE")
    };
    let config = "INIT I NEXT N INVARIANT Can";
    assert_eq!(states(&[("M", &root("b")), pair], config), 1);
    for y in ["a", "0", "<<b>>"] {
        let found = explore(&[("M", &root(y)), pair], config).unwrap();
        assert!(found.complete && found.counterexample.is_none(), "{y}");
    }
}

#[test]
fn prefixes_compare_as_the_sequences_that_they_are() {
    let body = r"Logs == UNION {[1..n -> 0..1] : n \in 0..3}
        Part(s, m, n) == SubSeq(s, m, n)
        ASSUME \A a, b \in Logs, m \in 1..2 : \A k \in 0..Len(a), n \in 0..Len(b) :
            (SubSeq(a, m, Len(a) - k) = SubSeq(b, 1, n)) <=> (Part(a, m, Len(a) - k) = Part(b, 1, n))";
    assert_eq!(states(&[("M", &format!("{HEAD}{body}"))], ""), 0);
}

const STEPS: &str = "INIT Init NEXT Next";

#[test]
fn a_prime_on_a_parameter_reaches_the_argument() {
    let body = r"EXTENDS Naturals VARIABLES x, d
        Delta(f) == [i \in DOMAIN f |-> f'[i] - f[i]]
        Init == x = <<0, 0, 0>> /\ d = x
        Next == \E i \in 1..3 : x[i] = 0 /\ x' = [x EXCEPT ![i] = 1] /\ d' = Delta(x)";
    assert_eq!(states(&[("M", body)], STEPS), 13);
}

#[test]
fn a_disjunction_stops_early_once_all_variables_have_values() {
    let body = r"EXTENDS Naturals VARIABLE x
        Ok(n) == n = 0 \/ <<1, 2>>[n] > 0
        Init == x \in 0..2 /\ Ok(x)
        Next == x' = (x + 1) % 3 /\ Ok(x') /\ \A j \in 1..60 : Ok(x) \/ j > 0";
    assert_eq!(states(&[("M", body)], STEPS), 3);
}

/// The counts are TLC's.
#[test]
fn a_replacement_reaches_the_instances_that_it_does_in_tlc() {
    let sub =
        ("Sub", r"EXTENDS Naturals VARIABLE x Limit == 5 Init == x = 0 Next == x < Limit /\ x' = x + 1");
    let both = ("M", "EXTENDS Sub I == INSTANCE Sub Two == 2 Again == I!Next");
    assert_eq!(states(&[both, sub], "INIT Init NEXT Again CONSTANT Limit <- Two"), 3);
    let unnamed = ("M", "VARIABLE y INSTANCE Sub WITH x <- y Two == 2 ASSUME Limit = 2");
    assert_eq!(states(&[unnamed, sub], "INIT Init NEXT Next CONSTANT Limit <- Two"), 6);
}

#[test]
fn the_operators_of_a_mapping_have_limits_too() {
    for (rest, message) in [
        (r"Init == x = 0 /\ y = 0 /\ Skip Next == Skip", "no next state"),
        (r#"Init == Deviation("a", x = 0) Next == Skip"#, "no next state"),
        (
            r"Init == x = 0 /\ y = 0 Next == Each([i \in 1..99999 |-> i], LAMBDA i : x' = <<x>> /\ y' = y)",
            "nests",
        ),
    ] {
        let error = explore(&[("M", &format!("EXTENDS Naturals, Misrule VARIABLES x, y {rest}"))], STEPS)
            .unwrap_err();
        assert!(error.message.contains(message), "{rest}: {error}");
    }
}
