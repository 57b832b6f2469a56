---- MODULE Bags ----
EXTENDS TLC
LOCAL INSTANCE Integers
LOCAL FoldSet(op(_, _), base, S) == NATIVE

IsABag(B) == NATIVE
EmptyBag == NATIVE
SetToBag(S) == NATIVE
B (+) C == NATIVE
B (-) C == NATIVE

BagToSet(B) == DOMAIN B
CopiesIn(e, B) == IF e \in DOMAIN B THEN B[e] ELSE 0
BagIn(e, B) == CopiesIn(e, B) > 0
B \sqsubseteq C == \A e \in DOMAIN B : B[e] <= CopiesIn(e, C)
BagUnion(S) == FoldSet(LAMBDA B, sum : sum (+) B, EmptyBag, S)
BagCardinality(B) == FoldSet(LAMBDA e, n : n + B[e], 0, DOMAIN B)
BagOfAll(F(_), B) == FoldSet(LAMBDA e, sum : sum (+) (F(e) :> B[e]), EmptyBag, DOMAIN B)
SubBag(B) ==
    FoldSet(LAMBDA e, bags : bags \cup {C @@ (e :> n) : C \in bags, n \in 1..B[e]}, {EmptyBag}, DOMAIN B)
====
