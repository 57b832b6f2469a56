---- MODULE VectorClocks ----
EXTENDS Naturals, Sequences, Functions

\* Each entry's clock is ahead of every earlier one somewhere. A missing node counts as 0.
IsCausalOrder(log, clock(_)) ==
    \A i \in 1..Len(log) : \A j \in 1..(i - 1) :
        LET late == clock(log[i])
            early == clock(log[j])
        IN \E n \in DOMAIN late : late[n] > IF n \in DOMAIN early THEN early[n] ELSE 0
CausalOrder(log, clock(_), node(_), domain(_)) == UNSUPPORTED
====
