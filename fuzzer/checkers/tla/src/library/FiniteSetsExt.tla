---- MODULE FiniteSetsExt ----
EXTENDS Integers, FiniteSets, Folds, Functions

\* op(element, accumulator), from the first element to the last.
FoldSet(op(_, _), base, S) == NATIVE
Max(S) == NATIVE
Min(S) == NATIVE

ReduceSet(op(_, _), S, base) == FoldSet(op, base, S)
SumSet(S) == FoldSet(LAMBDA n, sum : sum + n, 0, S)
ProductSet(S) == FoldSet(LAMBDA n, product : product * n, 1, S)
MapThenSumSet(op(_), S) == FoldSet(LAMBDA e, sum : sum + op(e), 0, S)
Quantify(S, P(_)) == FoldSet(LAMBDA e, n : IF P(e) THEN n + 1 ELSE n, 0, S)
FlattenSet(S) == UNION S
SymDiff(S, T) == (S \cup T) \ (S \cap T)
ChooseUnique(S, P(_)) == LET all == {e \in S : P(e)} IN CHOOSE e \in all : all = {e}

\* The sets that result from taking one element of each member of S.
Choices(S) == FoldSet(LAMBDA T, picks : {P \cup {e} : P \in picks, e \in T}, {{}}, S)

\* The accumulator holds how many elements are left, and the subsets that can still reach k elements.
kSubset(k, S) ==
    LET Add(e, acc) ==
            LET grown == {T \cup {e} : T \in {U \in acc[2] : Cardinality(U) < k}}
            IN <<acc[1] - 1, grown \cup {T \in acc[2] : Cardinality(T) + acc[1] > k}>>
    IN IF k \in 0..Cardinality(S) THEN FoldSet(Add, <<Cardinality(S), {{}}>>, S)[2] ELSE {}
====
