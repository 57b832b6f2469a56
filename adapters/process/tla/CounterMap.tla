---- MODULE CounterMap ----
EXTENDS Counter, Misrule

Step(s) == CASE s.name = "add" -> Add(s.node, s.got.args[1])
             [] s.name = "count" -> Merge(s.node, s.got.from, s.got.count) \/ Skip
             [] OTHER -> Skip

Agrees(s) ==
    /\ known[s.node] = s.now.known
    /\ \A k \in DOMAIN s.sent : s.sent[k].count = known[s.node][s.node]
====
