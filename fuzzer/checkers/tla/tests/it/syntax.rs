//! Trees, errors and limits of the parser.

use crate::shape::{children, expressions, shape};
use crate::support::{gather, module};
use misrule_tla::syntax::{MAX_DEPTH, Parsed, Unit, parse};
use misrule_tla::{ErrorKind, Fallible};

fn parsed(body: &str) -> Fallible<Parsed> {
    parse(&module("M", body), 0)
}

fn shapes(body: &str) -> Vec<String> {
    let parsed = parsed(body).unwrap_or_else(|problem| panic!("{body}: {problem:?}"));
    expressions(&parsed.modules[0].units).into_iter().map(shape).collect()
}

#[track_caller]
fn check(table: &[(&str, &str)]) {
    for (text, tree) in table {
        assert_eq!(shapes(&format!("op ==\n{text}")), [*tree], "{text}");
    }
}

#[test]
fn operators_bind_as_in_sany() {
    check(&[
        ("-a % b", "(% (-. a) b)"),
        ("-a * b", "(-. (* a b))"),
        ("a * -b + c", "(+ (* a (-. b)) c)"),
        ("a - b - c + d", "(+ (- (- a b) c) d)"),
        ("a + b - c", "(+ a (- b c))"),
        (r"A \X B \times C", "(Product A B C)"),
        (r"(A \X B) \X C", "(Product (Product A B) C)"),
        (r"A \cdot B \cdot C /\ D", "(And (Compose A B C) D)"),
        (r"~a = b /\ c => d", "(=> (And (~ (= a b)) c) d)"),
        (r"DOMAIN f \cup S", r"(\cup (DOMAIN f) S)"),
        ("1 :> a @@ 2 :> b", "(@@ (:> 1 a) (:> 2 b))"),
        ("x'[1].a' = 1..2", r#"(= (' (Index (Index (' x) 1) "a")) (.. 1 2))"#),
        ("UNCHANGED f[1, 2]", "(UNCHANGED (Index f (Tuple 1 2)))"),
        ("a + IF b THEN c ELSE d + e", "(+ a (If b c (+ d e)))"),
        ("P(1)!Op(2) + +(3, 4)", "(+ (P 1)!(Op 2) (+ 3 4))"),
        (r"-(\E a, b \in S : a) - -(c, d)", "(- (-. (Exists a:S b:S a)) (- c d))"),
        (r"a /\ here(x):: b = c /\ d", "(And a (= b c) d)"),
        (r"F(+, \cup, -., /\, LAMBDA x, y : x)", r"(F + \cup -. /\ (Lambda x y x))"),
    ]);
}

#[test]
fn spellings_become_canonical() {
    check(&[
        (r"a # b \equiv \lnot c =< d", "(<=> (/= a b) (~ (<= c d)))"),
        (r"a \union b \oplus c \circ d", r"(\cup a ((+) b (\o c d)))"),
        ("∀ x ∈ ℕ : ⟨x⟩ ≠ [y ∈ ℤ ↦ y] ∧ ¬ z", "(Forall x:Nat (And (/= (Tuple x) (Function y:Int y)) (~ z)))"),
        (r"<<\b101, \o17, \hfF, 1a, 1.5, 99999999999999999999, Op!(x)>>", "(Tuple 5 15 255 1a ? ? ?)"),
        (r#""a\"\\\n (* é""#, r#""a\"\\\n (* é""#),
        ("a (* x (* y *) \\* *) + \\* (*\n b", "(+ a b)"),
    ]);
}

#[test]
fn brackets_are_told_apart() {
    check(&[
        (r"{x \in S : x \in T}", r"(Filter x:S (\in x T))"),
        (r"{<<x, y>> \in S : x}", "(Filter <x y>:S x)"),
        (r"{x \in S /\ p}", r"(Set (And (\in x S) p))"),
        (r"{x \in CHOOSE s : s}", r"(Set (\in x (Choose s s)))"),
        (r"{x \in CHOOSE s : s : p}", "(Filter x:(Choose s s) p)"),
        (r"{(x \in S) : x, y \in T}", r"(Map x:T y:T (\in x S))"),
        (r"[x, y \in S, <<a, b>> \in T |-> x]", "(Function x:S y:S <a b>:T x)"),
        (r"[][x \in S]_<<x>>", r"([] (MayStep (\in x S) (Tuple x)))"),
        ("[S -> [a : T]]", "(Functions S (Records a T))"),
        ("[STATE |-> r.NEW]", r#"(Record STATE (Index r "NEW"))"#),
        ("[f EXCEPT ![1, 2].a = @, !.b = c = d]", r#"(Except f (Tuple 1 2) "a" @ "b" (= c d))"#),
        (
            r"WF_v(A) /\ SF_I!v(1)(<<A>>_v)",
            "(And (WeakFairness v A) (StrongFairness I!(v 1) (MustStep A v)))",
        ),
    ]);
}

#[test]
fn lists_follow_their_columns() {
    check(&[
        ("/\\ a\n/\\ \\/ b\n   \\/ c\n/\\ d", "(And a (Or b c) d)"),
        ("/\\ \\E x : a\n/\\ b", "(And (Exists x a) b)"),
        ("/\\ \\E x : a\n /\\ b", "(And (Exists x (And a b)))"),
        (" /\\ a\n /\\ b\n => c", "(=> (And a b) c)"),
        (" /\\ a\n /\\ b\n  => c", "(And a (=> b c))"),
        ("/\\ IF a THEN b ELSE c\n/\\ CASE d -> e\n   [] OTHER -> f", "(And (If a b c) (Case d e f))"),
        // A tab moves to the next multiple of 8, and a comment or a symbol is as wide as its characters.
        ("  \t\\/ a => b\n        \\/ c", "(Or (=> a b) c)"),
        ("(* é *) ∨ a ⇒ b\n        \\/ c", "(Or (=> a b) c)"),
    ]);
}

#[test]
fn proofs_end_where_the_next_unit_starts() {
    let text = r"
THEOREM T == ASSUME NEW x \in S, NEW P(_) PROVE P(x)
<1>1. a == 1
      b(c) == 2
<1>2. CASE x
  <2> DEFINE d == INSTANCE Elsewhere
  <2> QED BY <1>1, SMT DEF a, \prec
<1> QED BY DEF +
x ++ y == 3
USE DEF -
z == 4
LEMMA 5 OBVIOUS
f[n \in S] == 6";
    assert_eq!(shapes(text), ["?", "3", "4", "(Function n:S 6)"]);
    assert_eq!(parsed(text).unwrap().needs, []);
}

#[test]
fn text_around_modules_is_a_comment() {
    let text = "it's \"open (* \n----- MODULE A -----\nx == \"s\"\n\
        ---- MODULE Inner ----\n====\n=====\n` \"\n\
                ---- MODULE Broken ----\n? ====\n---- MODULE B ----\ny == x\n====\n(* never closed";
    let parsed = parse(text, 0).unwrap();
    let names: Vec<_> = parsed.modules.iter().map(|module| module.name.text.as_str()).collect();
    assert_eq!(names, ["A", "B"]);
    assert!(matches!(&parsed.modules[0].units[1], Unit::Module(inner) if inner.name.text == "Inner"));
    assert_eq!(parsed.words, ["A", "x", "s", "Inner", "B", "y"]);
}

#[test]
fn a_span_is_the_text_of_its_expression() {
    let text = module("M", r"op == (a + b) * f[1].c' \* no");
    let parsed = parse(&text, 7).unwrap();
    let product = expressions(&parsed.modules[0].units)[0];
    let spans = std::iter::once(product).chain(children(product)).map(|expr| expr.span);
    let texts: Vec<_> =
        spans.map(|span| (span.file, &text[span.start as usize..span.end as usize])).collect();
    assert_eq!(texts, [(7, "(a + b) * f[1].c'"), (7, "a + b"), (7, "f[1].c'")]);
}

#[test]
fn an_error_has_its_position() {
    for (body, error) in [
        (r"x == a /\ b \/ c", r"2:13: the precedence of `\/` conflicts with that of `/\`; add parentheses"),
        ("x == a = b = c", "2:12: the precedence of `=` conflicts with that of `=`"),
        ("x == a + b % c", "2:12: the precedence of `%` conflicts with that of `+`"),
        (r"x == a \div -b * c", "2:16: the precedence of `*` conflicts with that of `-`"),
        ("x == a * l:: b + c", "2:11: this label hides whether `*` or `+` comes first"),
        ("x == a +\ny == 1", "3:1: expected an expression, found the start of a definition"),
        ("x == (a\ny == 1", "3:1: expected `)`, found the start of a definition"),
        ("x = 1", "2:3: expected `==` to define `x`, found `=`"),
        ("x == IF a THEN b", "3:1: expected `ELSE`, found the end of the module"),
        ("x == /\\ F(a,\n  b)", "3:3: expected an expression, found `b`, which ends the item"),
        ("x == \"é\" \\o \"a\ny == 1", "2:13: this string is not closed on its line"),
        ("x == 1 (* a (* b *)", "2:8: this comment is never closed"),
        ("x ==\u{a0}1", "2:5: the character U+00A0 may stand only in comments and strings"),
        (&"x".repeat(201), "2:1: a name or number may have at most 200 characters"),
        ("x == 1_000", "2:6: expected an expression, found `1_000`"),
        (r"x == {f[1] \in S : p}", r"2:18: `{a \in S : ...}` needs a name"),
        (r"x == \A a \in S, b : c", r"2:20: expected `\in`, found `:`"),
        ("x == LAMBDA a : a", "2:6: `LAMBDA` may stand only as the argument of an operator"),
        ("VARIABLE x\nEXTENDS TLC", "3:1: `EXTENDS` may stand only once"),
        ("VARIABLES x, STATE", "2:14: expected a name, found `STATE`"),
        ("THEOREM a\n<1>1. b\nx == 1", "4:1: expected a step `<1>`"),
        ("---- MODULE Inner ----", "4:1: expected the module's last line, `====`, found the end of the file"),
    ] {
        let found = gather(&[("M", body)], "").unwrap_err();
        assert_eq!(found.kind, ErrorKind::Syntax);
        assert!(found.to_string().starts_with(&format!("M.tla:{error}")), "{body}: {found}");
    }
}

/// A test's thread has a stack of 2 MiB.
#[test]
fn depth_is_bounded() {
    let forms = [
        ("(", ")"),
        ("{", "}"),
        ("[a |-> ", "]"),
        ("F(", ")"),
        ("~", ""),
        ("", "'"),
        ("", "[1]"),
        ("", " + 1"),
        ("l:: ", ""),
        (r"/\ ", ""),
        (r"{x \in ", " : x}"),
        ("LET a == ", " IN a"),
        ("CASE a -> ", ""),
    ];
    let nest =
        |(open, close): (&str, &str), depth| format!("x == {}a{}", open.repeat(depth), close.repeat(depth));
    for form in forms {
        assert_eq!(parsed(&nest(form, MAX_DEPTH as usize - 2)).map(drop), Ok(()), "{form:?}");
        assert_eq!(parsed(&nest(form, 2000)).unwrap_err().kind, ErrorKind::Limit, "{form:?}");
    }
    // Chains inside chains add up, although the parser's own stack stays flat.
    let chains = nest(("(", &format!("{})", " + 1".repeat(100))), 4);
    let modules = "---- MODULE I ----\n".repeat(2000);
    let proofs = format!("THEOREM a {}", "<+> a ".repeat(2000));
    let assumptions = format!("THEOREM {}", "ASSUME ".repeat(2000));
    let subscripts = format!("x == {}v", "[A]_".repeat(2000));
    let copies = nest((r"\E a, b \in ", " : a"), 60);
    for body in [chains, modules, proofs, assumptions, subscripts, copies] {
        assert_eq!(parsed(&body).unwrap_err().kind, ErrorKind::Limit, "{}", &body[..30]);
    }
}

#[test]
fn long_lists_are_not_deep() {
    for body in [format!("x == a{}", r" /\ a".repeat(5000)), format!("x == {{a{}}}", ", a".repeat(5000))] {
        assert_eq!(children(expressions(&parsed(&body).unwrap().modules[0].units)[0]).len(), 5001);
    }
}
