//! The built-in modules.
//!
//! They have the names, arities and exports of TLC's standard modules and of the community modules, and give
//! the results of TLC's Java code. A definition whose body is `NATIVE` is implemented in Rust, by its name;
//! one whose body is `UNSUPPORTED` is an error to evaluate. A module declares a native of another module as
//! `LOCAL`, since a user's file may replace that one.

mod identifiers;

pub(crate) use identifiers::identifiers;

macro_rules! modules {
    ($($name:ident)*) => {
        &[$((stringify!($name), include_str!(concat!(stringify!($name), ".tla")))),*]
    };
}

static MODULES: &[(&str, &str)] = modules! {
    Apalache Bags BagsExt BagsTheorems Bitwise CSV Combinatorics DyadicRationals FiniteSetTheorems FiniteSets
    FiniteSetsExt FiniteSetsExtTheorems Folds FoldsTheorems FunctionTheorems Functions GraphTheorems GraphViz
    Graphs IOUtils Integers Json Misrule Naturals NaturalsInduction Quorum QuorumTheorems Randomization
    RealTime Reals Relation SVG SequenceTheorems Sequences SequencesExt SequencesExtTheorems Statistics TLAPS
    TLC TLCExt Toolbox UndirectedGraphs Variants VectorClocks WellFoundedInduction
};

/// The text of the built-in module `name`.
pub(crate) fn text(name: &str) -> Option<&'static str> {
    MODULES.iter().find(|(module, _)| *module == name).map(|(_, text)| *text)
}

/// Whether the built-in module wins over a file. Copies of the standard modules hold dummies that TLC
/// overrides too.
pub(crate) fn is_fixed(name: &str) -> bool {
    matches!(name, "Naturals" | "Integers" | "Sequences" | "FiniteSets" | "Bags" | "TLC" | "Misrule")
}
