---- MODULE OfBags ----
EXTENDS Integers, FiniteSets, Bags, BagsExt
B == 3 :> 2 @@ 5 :> 1
ASSUME IsABag(B) /\ IsABag(EmptyBag) /\ ~IsABag(3 :> 0) /\ ~IsABag(3 :> -1) /\ ~IsABag(<<"a">>) /\ ~IsABag(TRUE)
ASSUME BagToSet(B) = {3, 5} /\ SetToBag({3, 5}) = (3 :> 1 @@ 5 :> 1)
ASSUME BagIn(3, B) /\ ~BagIn(4, B) /\ ~BagIn(3, 3 :> 0)
ASSUME CopiesIn(3, B) = 2 /\ CopiesIn(4, B) = 0
ASSUME B (+) (5 :> 1 @@ 7 :> 1) = (3 :> 2 @@ 5 :> 2 @@ 7 :> 1)
ASSUME B (-) (3 :> 1 @@ 5 :> 4 @@ 7 :> 1) = 3 :> 1
ASSUME (3 :> 2) \sqsubseteq B /\ ~((3 :> 3) \sqsubseteq B) /\ ~((4 :> 1) \sqsubseteq B)
ASSUME BagUnion({B, 3 :> 1, EmptyBag}) = (3 :> 3 @@ 5 :> 1) /\ BagUnion({}) = EmptyBag
ASSUME BagCardinality(B) = 3 /\ BagCardinality(EmptyBag) = 0
ASSUME BagOfAll(LAMBDA n : n % 2, B) = 1 :> 3
ASSUME SubBag(3 :> 2) = {EmptyBag, 3 :> 1, 3 :> 2} /\ Cardinality(SubBag(B)) = 6
ASSUME BagAdd(B, 3) = (3 :> 3 @@ 5 :> 1) /\ BagAdd(EmptyBag, 3) = 3 :> 1
ASSUME BagRemove(B, 3) = (3 :> 1 @@ 5 :> 1) /\ BagRemove(B, 5) = 3 :> 2 /\ BagRemove(B, 4) = B
ASSUME BagRemoveAll(B, 3) = 5 :> 1
ASSUME SumBag(B) = 11 /\ ProductBag(B) = 45
ASSUME FoldBag(LAMBDA acc, n : 10 * acc + n, 1, B) = 1335
ASSUME MapThenFoldBag(+, 100, LAMBDA n : 2 * n, LAMBDA S : 0, B) = 322
====
