---- MODULE Apalache ----
\* Apalache's `Repeat` is left out, since `Misrule` has another.
LOCAL INSTANCE Naturals
LOCAL FoldSet(Op(_, _), base, set) == NATIVE
LOCAL FoldLeft(Op(_, _), base, items) == NATIVE

\* Hints to the symbolic checker.
left := right == left = right
Skolem(formula) == formula
Expand(set) == set
ConstCardinality(formula) == formula

Guess(set) == CHOOSE element \in set : TRUE
SetAsFun(pairs) == [key \in {pair[1] : pair \in pairs} |-> (CHOOSE pair \in pairs : pair[1] = key)[2]]
MkSeq(length, Item(_)) == [place \in 1..length |-> Item(place)]
FunAsSeq(function, length, capacity) == MkSeq(IF length < capacity THEN length ELSE capacity, LAMBDA place : function[place])
ApaFoldSet(Op(_, _), base, set) == FoldSet(LAMBDA element, folded : Op(folded, element), base, set)
ApaFoldSeqLeft(Op(_, _), base, items) == FoldLeft(Op, base, items)

\* It stands for all values up to a size.
Gen(size) == UNSUPPORTED
====
