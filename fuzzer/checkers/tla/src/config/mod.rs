//! TLC's configuration files.

mod reader;

use crate::error::Span;
use crate::syntax::Name;

/// A configuration as written. Nothing here is checked against a module.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Config {
    /// `CONSTANT` and `CONSTANTS`, in order.
    pub constants: Vec<Constant>,
    /// `SPECIFICATION`.
    pub specification: Option<Name>,
    /// `INIT`.
    pub init: Option<Name>,
    /// `NEXT`.
    pub next: Option<Name>,
    /// `INVARIANT` and `INVARIANTS`.
    pub invariants: Vec<Name>,
    /// `PROPERTY` and `PROPERTIES`.
    pub properties: Vec<Name>,
    /// `CONSTRAINT` and `CONSTRAINTS`.
    pub constraints: Vec<Name>,
    /// `ACTION_CONSTRAINT` and `ACTION_CONSTRAINTS`.
    pub action_constraints: Vec<Name>,
    /// `SYMMETRY`.
    pub symmetry: Option<Name>,
    /// `VIEW`.
    pub view: Option<Name>,
    /// `CHECK_DEADLOCK`.
    pub check_deadlock: Option<bool>,
    /// `ALIAS`.
    pub alias: Option<Name>,
    /// `POSTCONDITION` and `POSTCONDITIONS`.
    pub postconditions: Vec<Name>,
    /// Keywords that misrule reads and does not act on, such as `_PERIODIC`.
    pub ignored: Vec<Name>,
}

/// One entry below `CONSTANTS`.
#[derive(Clone, Debug, PartialEq)]
pub struct Constant {
    /// The constant or the definition that is replaced.
    pub name: Name,
    /// The arguments in `name(1, a) = value`, which defines one result of an operator.
    pub arguments: Vec<Literal>,
    /// `M` in `name <- [M]other` and `name = [M]value`: the replacement holds for that module.
    pub module: Option<Name>,
    /// The value or operator that replaces the name.
    pub meaning: Meaning,
}

/// The right side of a [`Constant`].
#[derive(Clone, Debug, PartialEq)]
pub enum Meaning {
    /// `name = value`.
    Value(Literal, Span),
    /// `name <- other`.
    Operator(Name),
}

/// A value in a configuration.
#[derive(Clone, Debug, PartialEq)]
pub enum Literal {
    /// `TRUE` or `FALSE`.
    Bool(bool),
    /// An integer, possibly negative.
    Number(i64),
    /// A string without its quotes. As in TLC, backslashes are not escapes.
    String(String),
    /// A model value, written as a bare name.
    Model(String),
    /// `{a, b}`.
    Set(Vec<Literal>),
}
