//! The tokens of modules and configurations.

use super::operators::Operator;

/// The kind of a token.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Tok {
    Name,
    Number,
    String,
    Operator(&'static Operator),
    /// `<1>a.` in a proof.
    Step,
    /// `WF_` or `SF_`.
    Fair,
    /// `---- MODULE`.
    Header,
    /// `----`.
    Rule,
    /// `====`.
    Footer,
    /// The end of the text.
    End,
    /// An invalid token. No token follows it.
    Bad(Flaw),
    /// Replaces a token that is too far left to belong to the current item of a `/\` or `\/` list.
    Outdented,
    Action,
    Assume,
    Axiom,
    By,
    Case,
    Choose,
    Constant,
    Def,
    Define,
    Else,
    Except,
    Extends,
    Have,
    Hide,
    If,
    In,
    Instance,
    Lambda,
    Let,
    Local,
    Module,
    New,
    Obvious,
    Only,
    Other,
    Pick,
    Proof,
    Prove,
    Qed,
    Recursive,
    State,
    Suffices,
    Take,
    Temporal,
    Then,
    Theorem,
    Use,
    Variable,
    With,
    Witness,
    Comma,
    Colon,
    Label,
    Dot,
    Blank,
    Defines,
    Bang,
    Arrow,
    Gets,
    MapsTo,
    Paren,
    ParenEnd,
    Square,
    SquareEnd,
    SquareSub,
    Brace,
    BraceEnd,
    Angle,
    AngleEnd,
    AngleSub,
    Forall,
    Exists,
    Hiding,
}

/// Why a token is invalid.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Flaw {
    Character,
    OpenComment,
    OpenString,
    LongWord,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Token {
    pub kind: Tok,
    pub start: u32,
    pub end: u32,
    /// From 1, as SANY counts: in UTF-16 units, with a tab stop every 8.
    pub column: u32,
    /// Of an opening bracket, the index of the token that closes it.
    pub closer: Option<u32>,
}

/// Punctuation, with its spellings separated by spaces.
pub(super) const MARKS: &[(Tok, &str)] = &[
    (Tok::Comma, ","),
    (Tok::Colon, ":"),
    (Tok::Label, ":: ∷"),
    (Tok::Dot, "."),
    (Tok::Blank, "_"),
    (Tok::Defines, "== ≜"),
    (Tok::Bang, "!"),
    (Tok::Arrow, "-> →"),
    (Tok::Gets, "<- ←"),
    (Tok::MapsTo, "|-> ↦"),
    (Tok::Paren, "("),
    (Tok::ParenEnd, ")"),
    (Tok::Square, "["),
    (Tok::SquareEnd, "]"),
    (Tok::SquareSub, "]_"),
    (Tok::Brace, "{"),
    (Tok::BraceEnd, "}"),
    (Tok::Angle, "<< ⟨"),
    (Tok::AngleEnd, ">> ⟩"),
    (Tok::AngleSub, ">>_ ⟩_"),
    (Tok::Forall, r"\A \forall ∀"),
    (Tok::Exists, r"\E \exists ∃"),
    (Tok::Hiding, r"\AA \EE"),
    (Tok::Assume, "[]ASSUME"),
    (Tok::Prove, "[]PROVE"),
    (Tok::Name, "@ ℕ ℤ ℝ"),
];

/// The keyword that `word` is, unless it is an operator.
pub(super) fn keyword(word: &str) -> Option<Tok> {
    Some(match word {
        "ACTION" | "ACTIONS" => Tok::Action,
        "ASSUME" => Tok::Assume,
        "ASSUMPTION" | "AXIOM" => Tok::Axiom,
        "BY" => Tok::By,
        "CASE" => Tok::Case,
        "CHOOSE" => Tok::Choose,
        "CONSTANT" | "CONSTANTS" => Tok::Constant,
        "DEF" | "DEFS" => Tok::Def,
        "DEFINE" => Tok::Define,
        "ELSE" => Tok::Else,
        "EXCEPT" => Tok::Except,
        "EXTENDS" => Tok::Extends,
        "HAVE" => Tok::Have,
        "HIDE" => Tok::Hide,
        "IF" => Tok::If,
        "IN" => Tok::In,
        "INSTANCE" => Tok::Instance,
        "LAMBDA" => Tok::Lambda,
        "LET" => Tok::Let,
        "LOCAL" => Tok::Local,
        "MODULE" => Tok::Module,
        "NEW" => Tok::New,
        "OBVIOUS" | "OMITTED" => Tok::Obvious,
        "ONLY" => Tok::Only,
        "OTHER" => Tok::Other,
        "PICK" => Tok::Pick,
        "PROOF" => Tok::Proof,
        "PROVE" => Tok::Prove,
        "QED" => Tok::Qed,
        "RECURSIVE" => Tok::Recursive,
        "STATE" => Tok::State,
        "SUFFICES" => Tok::Suffices,
        "TAKE" => Tok::Take,
        "TEMPORAL" | "TEMPORALS" => Tok::Temporal,
        "THEN" => Tok::Then,
        "THEOREM" | "PROPOSITION" | "LEMMA" | "COROLLARY" => Tok::Theorem,
        "USE" => Tok::Use,
        "VARIABLE" | "VARIABLES" => Tok::Variable,
        "WITH" => Tok::With,
        "WITNESS" => Tok::Witness,
        _ => return None,
    })
}
