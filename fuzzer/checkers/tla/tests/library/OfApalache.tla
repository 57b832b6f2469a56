---- MODULE OfApalache ----
EXTENDS Integers, Apalache, Variants
ASSUME ApaFoldSet(LAMBDA folded, item : folded - item, 10, {1, 2}) = 7
ASSUME ApaFoldSeqLeft(LAMBDA folded, item : 10 * folded + item, 0, <<1, 2>>) = 12
ASSUME MkSeq(2, LAMBDA place : -place) = <<-1, -2>> /\ FunAsSeq([k \in 0..5 |-> k], 2, 4) = <<1, 2>>
ASSUME SetAsFun({<<"a", 1>>, <<"b", 2>>}) = [a |-> 1, b |-> 2] /\ Guess({4}) = 4
ASSUME VariantFilter("A", {Variant("A", 1), Variant("B", 2)}) = {1}
ASSUME VariantGetOrElse("A", Variant("B", 2), 0) = 0 /\ VariantTag(Variant("B", UNIT)) = "B"
====
