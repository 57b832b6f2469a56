---- MODULE BagsExt ----
LOCAL INSTANCE Integers
LOCAL FoldSet(op(_, _), base, S) == NATIVE

BagAdd(B, e) == NATIVE
\* op(accumulator, element), once for each copy.
FoldBag(op(_, _), base, B) == NATIVE

BagRemoveAll(B, e) == [d \in DOMAIN B \ {e} |-> B[d]]
BagRemove(B, e) ==
    IF e \notin DOMAIN B THEN B ELSE IF B[e] = 1 THEN BagRemoveAll(B, e) ELSE [B EXCEPT ![e] = @ - 1]
SumBag(B) == FoldBag(+, 0, B)
ProductBag(B) == FoldBag(LAMBDA product, n : product * n, 1, B)

\* As in TLC, `choose` has no effect, and the copies of each element are folded from `base` on their own.
MapThenFoldBag(op(_, _), base, f(_), choose(_), B) ==
    LET Copies(e) == FoldSet(LAMBDA n, acc : op(acc, f(e)), base, 1..B[e])
        RECURSIVE Over(_)
        Over(rest) == IF rest = {} THEN base ELSE LET e == CHOOSE d \in rest : TRUE IN op(Copies(e), Over(rest \ {e}))
    IN Over(DOMAIN B)
====
