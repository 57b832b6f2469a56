---- MODULE VectorClocks ----
EXTENDS Naturals, Sequences, Functions
LOCAL FoldSet(op(_, _), base, S) == NATIVE
LOCAL SetToSeq(S) == NATIVE

\* Each entry's clock is ahead of every earlier one somewhere. A missing node counts as 0.
IsCausalOrder(log, clock(_)) ==
    \A i \in 1..Len(log) : \A j \in 1..(i - 1) :
        LET late == clock(log[i])
            early == clock(log[j])
        IN \E n \in DOMAIN late : late[n] > IF n \in DOMAIN early THEN early[n] ELSE 0

\* The clock of a cause has a smaller sum than that of its effect. TLC may put concurrent entries in another order.
CausalOrder(log, clock(_), node(_), domain(_)) ==
    LET Time(c) == FoldSet(LAMBDA n, sum : sum + c[n], 0, domain(c))
        order == SetToSeq({<<Time(clock(log[i])), i>> : i \in DOMAIN log})
    IN [k \in DOMAIN log |-> log[order[k][2]]]
====
