//! The identifiers in TLC's own modules. TLC sorts a string such as `"b"` by where it first saw that word,
//! also as a parameter in `Naturals`, so these decide what `CHOOSE` picks.

/// The identifiers of TLC's module `name` in order of first appearance, for the modules that specifications
/// use most.
pub(crate) fn identifiers(name: &str) -> Option<impl Iterator<Item = &'static str>> {
    let words = match name {
        "Naturals" => "Naturals Nat a b n TRUE",
        "Integers" => "Integers Naturals Int a",
        "Sequences" => {
            "Sequences Naturals Seq S n Nat Len s t i Append e Head Tail SubSeq m SelectSeq Test F"
        }
        "FiniteSets" => "FiniteSets Naturals Sequences IsFiniteSet S seq Seq s n Len Cardinality CS T x",
        "Bags" => {
            "Bags TLC Naturals IsABag B n Nat BagToSet SetToBag S e BagIn EmptyBag B1 B2 d Sum f DSum elt
             TRUE BagUnion SubBag RemoveFromDom x y Combine BagSet i Biggest Range r s RSB BB BagOfAll F
             BagCardinality CopiesIn"
        }
        "TLC" => {
            "TLC Naturals Sequences FiniteSets Print out val PrintT TRUE Assert v JavaTime n Nat TLCGet i
             TLCSet d e x f g Permutations S w SortSeq s Op Perm p Len j RandomElement Any ToString a b
             STRING TLCEval"
        }
        "Folds" => "Folds MapThenFoldSet op base f choose S iter s x",
        "Functions" => {
            "Functions Integers Folds Restrict f S x RestrictDomain Test RestrictValues IsRestriction
             narrow wide Range Pointwise g T e Inverse t s AntiFunction IsInjective a b Injection M
             Surjection Bijection ExistsInjection ExistsSurjection ExistsBijection FoldFunctionOnSet op
             base fun indices MapThenFoldSet i TRUE FoldFunction SumFunctionOnSet SumFunction"
        }
        "FiniteSetsExt" => {
            "FiniteSetsExt Integers FiniteSets Folds Functions FoldSet op base set MapThenFoldSet x s TRUE
             SumSet ProductSet y ReduceSet acc MapThenSumSet FlattenSet S SymDiff A B Quantify P
             Cardinality kSubset k Max Min Choices Sets ChoiceFunction Ts f T Range ChooseUnique"
        }
        "BagsExt" => {
            "BagsExt Bags Integers Folds BagAdd B x e BagRemove BagRemoveAll MapThenFoldBag op base f
             choose handle pow n Nat MapThenFoldSet S TRUE FoldBag SumBag y ProductBag"
        }
        "SequencesExt" => {
            "SequencesExt Sequences Naturals FiniteSets FiniteSetsExt Folds Functions Bags TLC ToSet s i
             ToBag x Range Cardinality SetToSeq S f IsInjective SetToSeqs D j SetToSortSeq op SortSeq
             SetToAllKPermutations TupleOf set n SeqOf m BoundedSeq Contains e Len IsSorted Reverse Remove
             SelectSeq t ReplaceAll old new SelectInSeq seq Test I Min SelectInSubSeq from to SubSeq
             SelectLastInSeq Max SelectLastInSubSeq InsertAt ReplaceAt RemoveAt RemoveFirst v
             RemoveFirstMatch Cons elt Snoc Append Front Last IsPrefix IsStrictPrefix IsSuffix
             IsStrictSuffix Prefixes l CommonPrefixes P prefix LongestCommonPrefix longest other Suffixes
             SeqMod a b FoldSeq base FoldFunction FoldLeft MapThenFoldSet y FoldRight FoldLeftDomain
             FoldRightDomain FlattenSeq seqs flatten Zip Interleave u SubSeqs AllSubSeqs IndexFirstSubSeq
             last ReplaceSubSeqAt r suffix ReplaceFirstSubSeq ReplaceAllSubSeqs z match comp p q R T g"
        }
        _ => return None,
    };
    Some(words.split_whitespace())
}
