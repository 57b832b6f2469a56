---- MODULE Counter ----
EXTENDS Naturals
CONSTANT Node
VARIABLE known  \* known[n][m]: how much m has added, as far as n knows

Init == known = [n \in Node |-> [m \in Node |-> 0]]

Add(n, delta) == known' = [known EXCEPT ![n][n] = @ + delta]

Merge(n, m, count) ==
    /\ count >= known[n][m]
    /\ count <= known[m][m]
    /\ known' = [known EXCEPT ![n][m] = count]

Next == \E n, m \in Node : Add(n, 1) \/ \E count \in 0..known[m][m] : Merge(n, m, count)

NobodyIsAhead == \A n, m \in Node : known[n][m] <= known[m][m]
Small == \A n \in Node : known[n][n] <= 1
====
