---- MODULE Combinatorics ----
EXTENDS Naturals
LOCAL FoldSet(op(_, _), base, S) == NATIVE

factorial[n \in Nat] == FoldSet(LAMBDA i, product : product * i, 1, 1..n)

\* By the left part of Pascal's triangle, where no entry is larger than the result.
choose(n, k) ==
    LET m == IF k < n - k THEN k ELSE n - k
        Below(i, row) == [j \in 0..m |-> IF j = 0 THEN 1 ELSE row[j - 1] + row[j]]
    IN CASE k >= 0 /\ n >= 0 ->
        IF k > n THEN 0 ELSE FoldSet(Below, [j \in 0..m |-> IF j = 0 THEN 1 ELSE 0], 1..n)[m]
====
