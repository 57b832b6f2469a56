---- MODULE OfGraphs ----
EXTENDS Graphs, Quorum, VectorClocks
U == INSTANCE UndirectedGraphs
S == 1..3
Next == [a, b \in S |-> b = a + 1]
Less == [a, b \in S |-> a < b]
AtMost == [a, b \in S |-> a <= b]
ASSUME TransitiveClosure(Next, S) = Less /\ ReflexiveTransitiveClosure(Next, S) = AtMost
ASSUME IsReflexive(AtMost, S) /\ ~IsReflexive(Less, S) /\ IsIrreflexive(Less, S) /\ ~IsIrreflexive(AtMost, S)
ASSUME IsSymmetricUnder(#, S) /\ ~IsSymmetric(Less, S) /\ IsAsymmetric(Less, S) /\ ~IsAsymmetric(AtMost, S)
ASSUME IsAntiSymmetric(AtMost, S) /\ ~IsAntiSymmetricUnder(#, S) /\ IsTransitive(Less, S) /\ ~IsTransitive(Next, S)
ASSUME IsStrictlyPartiallyOrdered(Less, S) /\ ~IsStrictlyPartiallyOrdered(AtMost, S)
ASSUME IsPartiallyOrdered(AtMost, S) /\ ~IsPartiallyOrdered(Less, S)
ASSUME IsStrictlyTotallyOrdered(Less, S) /\ IsTotallyOrdered(AtMost, S) /\ ~IsTotallyOrderedUnder(=, S)
ASSUME IsConnected([a, b \in S |-> b = (a % 3) + 1], S) /\ ~IsConnected(Next, S)

Chain == [node |-> S, edge |-> {<<1, 2>>, <<2, 3>>}]
Ring == GraphUnion(Chain, [node |-> {1, 3}, edge |-> {<<3, 1>>}])
ASSUME IsDirectedGraph(Chain) /\ ~IsDirectedGraph([Chain EXCEPT !.node = {1}]) /\ IsDirectedGraph(EmptyGraph)
ASSUME ~IsUndirectedGraph(Chain) /\ IsUndirectedGraph(GraphUnion(Chain, Transpose(Chain)))
ASSUME Cardinality(Graphs(1..2)) = 16 /\ Cardinality(DirectedSubgraph(Chain)) = 13
ASSUME Cardinality(UndirectedSubgraph(Chain)) = 8
ASSUME Successors(Chain, 2) = {3} /\ Predecessors(Chain, 2) = {1} /\ InDegree(Chain, 1) = 0 /\ OutDegree(Chain, 1) = 1
ASSUME Roots(Chain) = {1} /\ Leaves(Chain) = {3} /\ Descendants(Chain, 1) = {2, 3} /\ Ancestors(Ring, 1) = S
ASSUME AreConnectedIn(1, 3, Chain) /\ ~AreConnectedIn(3, 1, Chain) /\ ConnectionsIn(Chain) = AtMost
ASSUME IsStronglyConnected(Ring) /\ ~IsStronglyConnected(Chain) /\ HasCycle(Ring) /\ IsDag(Chain) /\ ~IsDag(Ring)
ASSUME IsTreeWithRoot(Chain, 3) /\ ~IsTreeWithRoot(Chain, 1) /\ ~IsTreeWithRoot(Ring, 3)
ASSUME IsBipartiteWithPartitions(Chain, {1, 3}, {2}) /\ ~IsBipartiteWithPartitions(Ring, {1, 3}, {2})
ASSUME SimplePath(Chain) = SubSeqs(<<1, 2, 3>>) \ {<<>>}
ASSUME <<3, 1, 2, 3>> \in Path(Ring) /\ <<3, 1>> \notin Path(Chain)

Pair == [node |-> S, edge |-> {{1, 2}, {3}}]
ASSUME U!IsUndirectedGraph(Pair) /\ ~U!IsLoopFreeUndirectedGraph(Pair) /\ ~U!IsStronglyConnected(Pair)
ASSUME U!ConnectedComponents(Pair) = {{1, 2}, {3}} /\ U!AreConnectedIn(2, 1, Pair) /\ ~U!AreConnectedIn(2, 3, Pair)
ASSUME U!SimplePath(Pair) = {<<1>>, <<2>>, <<3>>, <<1, 2>>, <<2, 1>>} /\ <<3, 3>> \in U!Path(Pair)
ASSUME Cardinality(U!UndirectedGraphs(1..2)) = 8 /\ Cardinality(U!UndirectedSubgraph(Pair)) = 15

ASSUME QuorumSystem(1..2) = {{1..2}, {{1}, 1..2}, {{2}, 1..2}}
ASSUME CausalOrder(<< <<2, 2>>, 2 :> 1, <<2, 1>>, 1 :> 1>>, LAMBDA c : c, LAMBDA c : 1, LAMBDA c : DOMAIN c) = <<2 :> 1, 1 :> 1, <<2, 1>>, <<2, 2>> >>
ASSUME IsCausalOrder(<<1 :> 1, 2 :> 1, <<2, 1>> >>, LAMBDA c : c) /\ ~IsCausalOrder(<< <<1, 1>>, 1 :> 1>>, LAMBDA c : c)
====
