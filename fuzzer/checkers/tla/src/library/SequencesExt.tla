---- MODULE SequencesExt ----
EXTENDS Sequences, Naturals, FiniteSets, FiniteSetsExt, Folds, Functions, Bags, TLC
\* What uses only Len, SubSeq and \o works on strings too.

SetToSeq(S) == NATIVE
IsPrefix(s, t) == NATIVE
\* op(accumulator, element), from the first element to the last.
FoldLeft(op(_, _), base, s) == NATIVE

LOCAL Indices(s) == [i \in 1..Len(s) |-> i]
LOCAL From(s, i) == SubSeq(s, i, Len(s))
\* The first of m..n that passes the test, or 0.
LOCAL First(m, n, Test(_)) == IF \E i \in m..n : Test(i) THEN CHOOSE i \in m..n : Test(i) ELSE 0
LOCAL Occurs(s, t, i) == SubSeq(t, i, i + Len(s) - 1) = s
LOCAL Starts(s, t) == 1..(Len(t) + 1 - Len(s))

Cons(e, s) == <<e>> \o s
Snoc(e, s) == Append(s, e)
Front(s) == SubSeq(s, 1, Len(s) - 1)
Last(s) == s[Len(s)]
Reverse(s) == LET n == Len(s) IN [i \in 1..n |-> s[n + 1 - i]]
SeqMod(a, b) == ((a - 1) % b) + 1

FoldSeq(op(_, _), base, s) == FoldSet(LAMBDA i, acc : op(s[i], acc), base, DOMAIN s)
FoldRight(op(_, _), s, base) == FoldLeft(LAMBDA acc, e : op(e, acc), base, Reverse(s))
FoldLeftDomain(op(_, _), base, s) == FoldLeft(op, base, Indices(s))
FoldRightDomain(op(_, _), s, base) == FoldRight(op, Indices(s), base)

ToSet(s) == {s[i] : i \in DOMAIN s}
ToBag(s) == FoldSeq(LAMBDA e, B : B (+) (e :> 1), EmptyBag, s)
SetToSortSeq(S, op(_, _)) == SortSeq(SetToSeq(S), op)
SetToSeqs(S) == LET s == SetToSeq(S) IN {[i \in 1..Len(s) |-> p[s[i]]] : p \in Permutations(S)}
SetToAllKPermutations(S) == UNION {SetToSeqs(T) : T \in SUBSET S}
TupleOf(S, n) == [1..n -> S]
SeqOf(S, n) == UNION {TupleOf(S, m) : m \in 0..n}
BoundedSeq(S, n) == SeqOf(S, n)

Contains(s, e) == \E i \in 1..Len(s) : e = s[i]
IsSorted(s, op(_, _)) == \A i \in 1..Len(s) : \A j \in (i + 1)..Len(s) : op(s[i], s[j])

\* These return an index of s itself, as TLC does, or 0.
SelectInSubSeq(s, m, n, Test(_)) ==
    LET part == SubSeq(s, m, n)
        found == First(1, Len(part), LAMBDA i : Test(part[i]))
    IN IF found = 0 THEN 0 ELSE m - 1 + found
SelectLastInSubSeq(s, m, n, Test(_)) ==
    LET part == SubSeq(s, m, n)
        back == First(1, Len(part), LAMBDA i : Test(part[Len(part) + 1 - i]))
    IN IF back = 0 THEN 0 ELSE n + 1 - back
SelectInSeq(s, Test(_)) == First(1, Len(s), LAMBDA i : Test(s[i]))
SelectLastInSeq(s, Test(_)) == SelectLastInSubSeq(s, 1, Len(s), Test)

InsertAt(s, i, e) == Append(SubSeq(s, 1, i - 1), e) \o From(s, i)
ReplaceAt(s, i, e) == [s EXCEPT ![i] = e]
RemoveAt(s, i) == SubSeq(s, 1, i - 1) \o From(s, i + 1)
Remove(s, e) == SelectSeq(s, LAMBDA d : d # e)
ReplaceAll(s, old, new) == [i \in 1..Len(s) |-> IF s[i] # old THEN s[i] ELSE new]
RemoveFirstMatch(s, Test(_)) == LET i == SelectInSeq(s, Test) IN IF i = 0 THEN s ELSE RemoveAt(s, i)
RemoveFirst(s, e) == RemoveFirstMatch(s, LAMBDA d : d = e)

IsStrictPrefix(s, t) == Len(s) < Len(t) /\ IsPrefix(s, t)
IsSuffix(s, t) == Len(s) <= Len(t) /\ s = From(t, Len(t) + 1 - Len(s))
IsStrictSuffix(s, t) == Len(s) < Len(t) /\ IsSuffix(s, t)
Prefixes(s) == {SubSeq(s, 1, n) : n \in 0..Len(s)}
Suffixes(s) == {From(s, i) : i \in 1..(Len(s) + 1)}
LongestCommonPrefix(S) ==
    LET s == CHOOSE t \in S : TRUE
        differs == First(1, Len(s), LAMBDA i : \E t \in S : i > Len(t) \/ SubSeq(t, i, i) # SubSeq(s, i, i))
    IN IF differs = 0 THEN s ELSE SubSeq(s, 1, differs - 1)
CommonPrefixes(S) == IF S = {} THEN {} ELSE Prefixes(LongestCommonPrefix(S))

FlattenSeq(s) == IF Len(s) = 0 THEN s ELSE FoldLeft(LAMBDA all, t : all \o t, Head(s), Tail(s))
Zip(s, t) == [i \in 1..Min({Len(s), Len(t)}) |-> <<s[i], t[i]>>]
\* Each element is wrapped in a sequence of its own. The lengths must be equal.
Interleave(s, t) ==
    CASE Len(s) = Len(t) ->
        IF Len(s) = 0 THEN << <<>>, <<>> >>
        ELSE [i \in 1..(2 * Len(s)) |-> <<(IF i % 2 = 1 THEN s ELSE t)[(i + 1) \div 2]>>]

\* Those without gaps, and those with gaps too.
SubSeqs(s) == UNION {Prefixes(t) : t \in Suffixes(s)}
AllSubSeqs(s) == FoldLeft(LAMBDA all, e : all \cup {Append(t, e) : t \in all}, {<<>>}, s)

\* These look for s in t, and put r in its place.
IndexFirstSubSeq(s, t) == CHOOSE i \in Starts(s, t) : Occurs(s, t, i)
ReplaceSubSeqAt(i, r, s, t) == SubSeq(t, 1, i - 1) \o r \o From(t, i + Len(s))
ReplaceFirstSubSeq(r, s, t) ==
    IF \E i \in Starts(s, t) : Occurs(s, t, i) THEN ReplaceSubSeqAt(IndexFirstSubSeq(s, t), r, s, t) ELSE t
\* The accumulator holds the result so far, and the first index of t that it does not cover.
ReplaceAllSubSeqs(r, s, t) ==
    LET Scan(i, acc) ==
            IF i >= acc[2] /\ Occurs(s, t, i) THEN <<acc[1] \o SubSeq(t, acc[2], i - 1) \o r, i + Len(s)>> ELSE acc
        scanned == FoldSet(Scan, <<SubSeq(t, 1, 0), 1>>, IF Len(s) = 0 THEN 1..Len(t) ELSE Starts(s, t))
    IN IF s = t THEN r ELSE scanned[1] \o From(t, scanned[2])
====
