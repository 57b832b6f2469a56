A small specification with most forms of the language, for the tests that mutate it.
---- MODULE Seed ----
EXTENDS Integers, Sequences, FiniteSets, TLC
CONSTANTS Nodes, Limit, None, Weight(_)
VARIABLES queue, seen, holder
vars == <<queue, seen, holder>>
ASSUME Positive == Limit \in Nat \ {0}

---- MODULE Counter ----
VARIABLE n
Up(by) == n' = (n + by) % 3
====
C(m) == INSTANCE Counter WITH n <- seen[m].count

(* A comment (* in a comment *), and PlusCal: --algorithm a { skip; } *)
RECURSIVE Sum(_, _)
Sum(f, S) == IF S = {} THEN 0 ELSE LET x == CHOOSE y \in S : TRUE IN f[x] + Sum(f, S \ {x})
power[k \in 0..2] == IF k = 0 THEN 1 ELSE 2 * power[k - 1]
a ++ b == a \o b \* An infix operator.
Apply(F(_), x) == F(x)
Twice(x) == x * power[1]
Messages == [from : Nodes, kind : {"ask", "give"}]
Symmetry == Permutations(Nodes)

Init == /\ queue = <<>>
        /\ seen = [m \in Nodes |-> [count |-> 0, last |-> "none"]]
        /\ holder \in {None}
Send(m) == /\ Len(queue) < Limit
           /\ \E kind \in {k \in {"ask", "give"} : k = "ask" <=> holder # m} :
                queue' = queue ++ <<[from |-> m, kind |-> kind]>>
           /\ UNCHANGED <<seen, holder>>
Receive == ∧ queue ≠ ⟨⟩
           ∧ LET m == Head(queue) IN
               /\ seen' = [seen EXCEPT ![m.from].count = (@ + 1) % 3, ![m.from]["last"] = m.kind]
               /\ holder' = CASE m.kind = "ask" -> m.from [] OTHER -> None
           ∧ queue' = Tail(queue)
Next == \/ \E m \in Nodes : Send(m)
        \/ label:: Receive
Spec == Init /\ [][Next]_vars /\ WF_vars(Receive)

TypeOK == /\ queue \in Seq(Messages)
          /\ DOMAIN seen \subseteq UNION SUBSET Nodes
          /\ [m \in Nodes |-> seen[m].count] \in [Nodes -> -1..2]
Bounded == /\ \A <<m, o>> \in Nodes \X Nodes : ~(Weight(seen[m].count) > \h10) \/ m = o
           /\ Sum([m \in Nodes |-> Apply(LAMBDA x : x \div 2, 3)], Nodes) >= Cardinality({1 : m \in Nodes})
           /\ queue # <<>> => ENABLED Receive
Short == Len(SelectSeq(queue, LAMBDA m : (1 :> m @@ 2 :> m)[2].kind = "give")) <= 1
Live == holder = None ~> <><<Receive>>_vars

THEOREM Safe == Spec => []TypeOK
<1>1. ASSUME NEW m \in Nodes PROVE Init => TypeOK BY DEF Init
<1> QED BY <1>1
====
