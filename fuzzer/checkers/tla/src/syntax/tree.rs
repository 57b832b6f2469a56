//! A module as written. Names are not resolved, and proofs are left out.

use crate::error::Span;

/// An identifier, or an operator's symbol in its canonical spelling: the ASCII one listed at [`Kind::Apply`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Name {
    /// The identifier or symbol.
    pub text: String,
    /// Its position in the source.
    pub span: Span,
}

/// `---- MODULE name ---- ... ====`.
#[derive(Clone, Debug, PartialEq)]
pub struct Module {
    /// Its name.
    pub name: Name,
    /// `EXTENDS`.
    pub extends: Vec<Name>,
    /// The declarations and definitions, in order.
    pub units: Vec<Unit>,
}

/// The modules of one file.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Parsed {
    /// The file's main module, then any modules that follow it.
    pub modules: Vec<Module>,
    /// Every identifier and string, once, in order of first appearance.
    pub words: Vec<String>,
    /// Like `words`, but without the strings.
    pub identifiers: Vec<String>,
    /// The modules named in `EXTENDS` and `INSTANCE`, except inner modules and those in proofs.
    pub needs: Vec<Need>,
    /// For each `label:: e`, the label and where `e` stands.
    pub labels: Vec<Name>,
}

/// A module that another one names.
#[derive(Clone, Debug, PartialEq)]
pub struct Need {
    /// Its name.
    pub module: Name,
    /// Whether it is extended. If not, it is instantiated.
    pub extends: bool,
}

/// One item of a module or of a `LET`.
#[derive(Clone, Debug, PartialEq)]
pub enum Unit {
    /// `CONSTANTS a, F(_)`.
    Constants(Vec<Declared>),
    /// `VARIABLES a, b`.
    Variables(Vec<Name>),
    /// `RECURSIVE F(_)`.
    Recursive(Vec<Declared>),
    /// `F(a) == e`, `a + b == e` or `f[x \in S] == e`.
    Definition(Definition),
    /// `INSTANCE M WITH a <- e`, perhaps with a name.
    Instance(Instance),
    /// `ASSUME e` or `ASSUME name == e`.
    Assume(Option<Name>, Expr),
    /// `THEOREM name == e`. One without a name is left out; `ASSUME ... PROVE` is [`Kind::Unsupported`].
    Theorem(Name, Expr),
    /// A module inside this one.
    Module(Module),
}

/// A constant or a parameter: `x`, `F(_, _)` or `_ + _`.
#[derive(Clone, Debug, PartialEq)]
pub struct Declared {
    /// Its name or symbol.
    pub name: Name,
    /// How many arguments it takes.
    pub arity: usize,
}

/// An operator or function definition.
#[derive(Clone, Debug, PartialEq)]
pub struct Definition {
    /// Whether it is `LOCAL`.
    pub local: bool,
    /// Its name or symbol.
    pub name: Name,
    /// The parameters; empty for a function definition.
    pub parameters: Vec<Declared>,
    /// Whether it is written `f[x \in S] == e`. The body is then a [`Kind::Function`], and may mention `f`.
    pub function: bool,
    /// The right side.
    pub body: Expr,
}

/// `LOCAL name(parameters) == INSTANCE module WITH substitutions`.
#[derive(Clone, Debug, PartialEq)]
pub struct Instance {
    /// Whether it is `LOCAL`.
    pub local: bool,
    /// None if the module's definitions keep their names.
    pub name: Option<Name>,
    /// The parameters of a named instance.
    pub parameters: Vec<Declared>,
    /// The module.
    pub module: Name,
    /// `a <- e`. An operator on the right is an `Apply` without arguments, or a `Lambda`.
    pub substitutions: Vec<(Name, Expr)>,
}

/// An expression. Parentheses and labels leave no node.
#[derive(Clone, Debug, PartialEq)]
pub struct Expr {
    /// The form of the expression.
    pub kind: Kind,
    /// All of its text.
    pub span: Span,
}

/// `x \in S` or `<<x, y>> \in S`. `x, y \in S` is two of these.
#[derive(Clone, Debug, PartialEq)]
pub struct Bound {
    /// The bound names: exactly one, unless `tuple` is set.
    pub names: Vec<Name>,
    /// Whether the names take a tuple apart.
    pub tuple: bool,
    /// None in `\A x : e` and `CHOOSE x : e`.
    pub set: Option<Expr>,
}

/// `name(arguments)`: all of an application, or its part between two `!`.
#[derive(Clone, Debug, PartialEq)]
pub struct Segment {
    /// The name or symbol.
    pub name: Name,
    /// An operator that is passed on is an `Apply` without arguments, or a `Lambda`.
    pub arguments: Vec<Expr>,
}

impl Segment {
    /// Whether it is the `:` of `Op!:` or the `2` of `Op!2`.
    pub fn selects(&self) -> bool {
        self.name.text == ":" || self.name.text.bytes().all(|byte| byte.is_ascii_digit())
    }
}

/// One `![a].b = e` of an `EXCEPT`. `.b` is `["b"]`, and `[a, b]` is `[<<a, b>>]`.
#[derive(Clone, Debug, PartialEq)]
pub struct Update {
    /// The keys.
    pub path: Vec<Expr>,
    /// The new value, which may mention `@`.
    pub value: Expr,
}

/// The forms of an expression.
#[derive(Clone, Debug, PartialEq)]
pub enum Kind {
    /// An integer in any base. An integer that overflows, or a decimal fraction, is [`Kind::Unsupported`].
    Number(i64),
    /// A string, unquoted and unescaped.
    String(String),
    /// `x`, `F(a)`, `I(a)!F(b)`, `@`, `TRUE`, `FALSE`, `BOOLEAN`, `STRING`, and every prefix, infix and
    /// postfix operator that has no form below. Of several spellings the canonical one is `~`, `-.`
    /// (negation), `[]`, `<>`, `=>`, `<=>`, `/=`, `<=`, `>=`, `\cup`, `\cap`, `\`, `\o`, `(+)`, `(-)`, `(.)`,
    /// `(/)`, `(\X)`, `%`, `..`, `'`; Unicode becomes ASCII.
    Apply(Vec<Segment>),
    /// A list of `/\`, or a chain of the infix operator. A list may have one item.
    And(Vec<Expr>),
    /// A list of `\/`, or a chain of the infix operator.
    Or(Vec<Expr>),
    /// `A \X B \X C`: one node, unless there are parentheses.
    Product(Vec<Expr>),
    /// `A \cdot B \cdot C`.
    Compose(Vec<Expr>),
    /// `IF a THEN b ELSE c`.
    If(Box<[Expr; 3]>),
    /// `CASE a -> b [] OTHER -> c`.
    Case(Vec<(Expr, Expr)>, Option<Box<Expr>>),
    /// `LET units IN e`, with `Recursive`, `Definition` and `Instance` units.
    Let(Vec<Unit>, Box<Expr>),
    /// `\A bounds : e`.
    Forall(Vec<Bound>, Box<Expr>),
    /// `\E bounds : e`.
    Exists(Vec<Bound>, Box<Expr>),
    /// `\AA names : e` or `\EE names : e`.
    TemporalQuantifier(Vec<Name>, Box<Expr>),
    /// `CHOOSE bound : e`.
    Choose(Box<Bound>, Box<Expr>),
    /// `{a, b}`.
    Set(Vec<Expr>),
    /// `{bound : e}`.
    Filter(Box<Bound>, Box<Expr>),
    /// `{e : bounds}`.
    Map(Vec<Bound>, Box<Expr>),
    /// `<<a, b>>`.
    Tuple(Vec<Expr>),
    /// `[bounds |-> e]`.
    Function(Vec<Bound>, Box<Expr>),
    /// `[S -> T]`.
    Functions(Box<[Expr; 2]>),
    /// `[a |-> e]`.
    Record(Vec<(Name, Expr)>),
    /// `[a : S]`.
    Records(Vec<(Name, Expr)>),
    /// `f[a]`. `r.b` is `r["b"]`, and `f[a, b]` is `f[<<a, b>>]`.
    Index(Box<[Expr; 2]>),
    /// `[f EXCEPT updates]`.
    Except(Box<Expr>, Vec<Update>),
    /// `LAMBDA names : e`.
    Lambda(Vec<Name>, Box<Expr>),
    /// `[A]_v`.
    MayStep(Box<[Expr; 2]>),
    /// `<<A>>_v`.
    MustStep(Box<[Expr; 2]>),
    /// `WF_v(A)`, as `[v, A]`.
    WeakFairness(Box<[Expr; 2]>),
    /// `SF_v(A)`, as `[v, A]`.
    StrongFairness(Box<[Expr; 2]>),
    /// Valid TLA+ without a meaning here, such as `Op!<<`. The text completes "misrule cannot evaluate ...".
    Unsupported(&'static str),
}
