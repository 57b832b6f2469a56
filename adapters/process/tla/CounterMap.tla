---- MODULE CounterMap ----
EXTENDS Counter
Agrees(s) ==
    /\ known[s.node] = s.now.known
    /\ \A k \in DOMAIN s.sent : s.sent[k].count = known[s.node][s.node]
====
