---- MODULE UndirectedGraphs ----
\* A graph is a record with the sets `node` and `edge`. An edge is a set of two nodes, or of one for a loop.
LOCAL INSTANCE Naturals
LOCAL INSTANCE Sequences
LOCAL INSTANCE FiniteSets
LOCAL FoldSet(op(_, _), base, S) == NATIVE

LOCAL HasEdgesOf(G, sizes) ==
    DOMAIN G = {"node", "edge"} /\ \A e \in G.edge : e \subseteq G.node /\ Cardinality(e) \in sizes
IsUndirectedGraph(G) == HasEdgesOf(G, {1, 2})
IsLoopFreeUndirectedGraph(G) == HasEdgesOf(G, {2})
UndirectedGraphs(S) == {[node |-> S, edge |-> E] : E \in SUBSET {{a, b} : a, b \in S}}
LOCAL EdgesIn(G, S) == {e \in G.edge : e \subseteq S /\ Cardinality(e) \in {1, 2}}
UndirectedSubgraph(G) == UNION {{[node |-> S, edge |-> E] : E \in SUBSET EdgesIn(G, S)} : S \in SUBSET G.node}

ConnectedComponents(G) ==
    LET Join(e, parts) == LET met == {P \in parts : P \cap e # {}} IN (parts \ met) \cup {UNION met}
    IN FoldSet(Join, {{n} : n \in G.node}, EdgesIn(G, G.node))
AreConnectedIn(m, n, G) == \E P \in ConnectedComponents(G) : m \in P /\ n \in P
IsStronglyConnected(G) == Cardinality(ConnectedComponents(G)) = 1

\* This set is infinite, so one can only ask whether a sequence is in it.
Path(G) == {p \in Seq(G.node) : Len(p) > 0 /\ \A i \in 2..Len(p) : {p[i - 1], p[i]} \in G.edge}
SimplePath(G) ==
    LET RECURSIVE Onward(_, _)
        Onward(p, free) ==
            {p} \cup UNION {Onward(Append(p, n), free \ {n}) : n \in {m \in free : {p[Len(p)], m} \in G.edge}}
    IN UNION {Onward(<<n>>, G.node \ {n}) : n \in G.node}
====
