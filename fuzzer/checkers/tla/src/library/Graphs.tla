---- MODULE Graphs ----
\* A graph is a record with the sets `node` and `edge`. An edge is a pair.
EXTENDS Naturals, Sequences, FiniteSets, SequencesExt, Relation

EmptyGraph == [node |-> {}, edge |-> {}]
Graphs(S) == {[node |-> S, edge |-> E] : E \in SUBSET (S \X S)}
Transpose(G) == [node |-> G.node, edge |-> {<<b, a>> : <<a, b>> \in G.edge}]
GraphUnion(G, H) == [node |-> G.node \cup H.node, edge |-> G.edge \cup H.edge]
IsDirectedGraph(G) == DOMAIN G = {"node", "edge"} /\ \A e \in G.edge : e \in G.node \X G.node
IsUndirectedGraph(G) == IsDirectedGraph(G) /\ G = Transpose(G)
DirectedSubgraph(G) ==
    UNION {{[node |-> S, edge |-> E] : E \in SUBSET (G.edge \cap (S \X S))} : S \in SUBSET G.node}
UndirectedSubgraph(G) == {H \in DirectedSubgraph(G) : H = Transpose(H)}

AllSuccessors(G, S) == {b \in G.node : \E a \in S : <<a, b>> \in G.edge}
AllPredecessors(G, S) == {a \in G.node : \E b \in S : <<a, b>> \in G.edge}
Successors(G, n) == AllSuccessors(G, {n})
Predecessors(G, n) == AllPredecessors(G, {n})
OutDegree(G, n) == Cardinality(Successors(G, n))
InDegree(G, n) == Cardinality(Predecessors(G, n))
Roots(G) == G.node \ AllSuccessors(G, G.node)
Leaves(G) == G.node \ AllPredecessors(G, G.node)

LOCAL Reached(G, S) ==
    LET RECURSIVE Grow(_, _)
        Grow(old, new) == IF new = {} THEN old ELSE Grow(old \cup new, AllSuccessors(G, new) \ (old \cup new))
    IN Grow({}, S)
Descendants(G, n) == Reached(G, Successors(G, n))
Ancestors(G, n) == Descendants(Transpose(G), n)
AreConnectedIn(m, n, G) == m \in G.node /\ n \in Reached(G, {m})
ConnectionsIn(G) == ReflexiveTransitiveClosure([a, b \in G.node |-> <<a, b>> \in G.edge], G.node)
IsStronglyConnected(G) == \A n \in G.node : Reached(G, {n}) = G.node
HasCycle(G) == \E n \in G.node : n \in Descendants(G, n)
IsDag(G) == IsDirectedGraph(G) /\ ~ HasCycle(G)

\* Edges lead toward the root.
IsTreeWithRoot(G, r) ==
    /\ IsDirectedGraph(G)
    /\ r \in G.node
    /\ \A n \in G.node : OutDegree(G, n) = IF n = r THEN 0 ELSE 1
    /\ Reached(Transpose(G), {r}) = G.node
IsBipartiteWithPartitions(G, U, V) ==
    /\ \A n \in G.node : n \in U \/ n \in V
    /\ \A n \in U : n \notin V
    /\ G.edge \subseteq (U \X V) \cup (V \X U)

\* This set is infinite, so one can only ask whether a sequence is in it.
Path(G) == {p \in Seq(G.node) : Len(p) > 0 /\ \A i \in 2..Len(p) : <<p[i - 1], p[i]>> \in G.edge}
SimplePath(G) ==
    LET RECURSIVE Onward(_)
        Onward(p) == {p} \cup UNION {Onward(Append(p, n)) : n \in Successors(G, Last(p)) \ ToSet(p)}
    IN UNION {Onward(<<n>>) : n \in G.node}
====
