//! The names of the operators whose body is `NATIVE`. `eval/natives.rs` evaluates them.

macro_rules! natives {
    ($($variant:ident $name:literal)*) => {
        /// An operator of a built-in module that is written in Rust.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub(crate) enum Native { $($variant),* }

        impl Native {
            pub(crate) fn named(name: &str) -> Option<Self> {
                match name {
                    $($name => Some(Self::$variant),)*
                    _ => None,
                }
            }

            pub(crate) fn name(self) -> &'static str {
                match self {
                    $(Self::$variant => $name,)*
                }
            }
        }
    };
}

natives! {
    Nat "Nat" Int "Int" Plus "+" Minus "-" Times "*" Power "^" Modulo "%" Divide "\\div" Negate "-."
    Range ".." Less "<" AtMost "<=" Greater ">" AtLeast ">="
    Seq "Seq" Len "Len" Concat "\\o" Append "Append" Head "Head" Tail "Tail" SubSeq "SubSeq"
    SelectSeq "SelectSeq"
    IsFiniteSet "IsFiniteSet" Cardinality "Cardinality" Max "Max" Min "Min" FoldSet "FoldSet"
    Pair ":>" Merge "@@" Assert "Assert" Permutations "Permutations" SortSeq "SortSeq" ToString "ToString"
    SetToSeq "SetToSeq" IsPrefix "IsPrefix" FoldLeft "FoldLeft"
    EmptyBag "EmptyBag" BagPlus "(+)" BagMinus "(-)" SetToBag "SetToBag" BagAdd "BagAdd" FoldBag "FoldBag"
    IsABag "IsABag" BitAnd "&"
    Get "TLCGet" GetOr "TLCGetOrDefault" Put "TLCSet" ModelValue "TLCModelValue"
    RandomElement "RandomElement" RandomSubset "RandomSubset" RandomSubsets "RandomSetOfSubsets"
    Environment "IOEnv" Number "atoi" ToJson "ToJson" Json "JsonDeserialize" JsonLines "ndJsonDeserialize"
    Write "WriteText" Run "IOEnvExec" Format "FormatText"
    Repeat "Repeat" Skip "Skip" Each "Each" Deviation "Deviation"
}

impl Native {
    pub(crate) fn draws(self) -> bool {
        matches!(self, Self::RandomElement | Self::RandomSubset | Self::RandomSubsets)
    }

    /// Whether its result may depend on the search so far, or it has an effect.
    pub(crate) fn is_impure(self) -> bool {
        matches!(self, Self::Get | Self::GetOr | Self::Put | Self::Write | Self::Run)
    }
}
