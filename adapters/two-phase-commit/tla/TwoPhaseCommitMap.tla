-------------------------- MODULE TwoPhaseCommitMap --------------------------
(* Maps the target two-phase-commit to TwoPhaseCommit.tla, with one copy per *)
(* transaction. A transaction is <<lane, round>>. n1 coordinates.            *)
EXTENDS TwoPhaseCommit, Naturals, TLC, Misrule

Sent(s) == {s.sent[k] : k \in DOMAIN s.sent}
Speaks(m) == m.tag \in {"Vote", "Decision", "Ack"}

\* The node's current and previous transactions, and those that its messages name.
Copies(s) ==
    LET lanes == s.now.lanes
        recent == {<<l, lanes[l].round - back>> : l \in DOMAIN lanes, back \in 0..1}
    IN {t \in recent : t[2] > 0} \cup {m.args[1] : m \in {m \in Sent(s) \cup {s.got} : Speaks(m)}}

\* A node that died in the middle of a step shows no new view. Only its messages tell what it did.
Shown(s) == s.kind # "died"
Round(s, t) == s.now.lanes[t[1]].round

Step(s, t) ==
    /\ Assert(DOMAIN s.views = {1} \cup Manager, "Manager in TwoPhaseCommitMap.cfg must list the nodes from 2 on")
    /\ CASE Shown(s) /\ Round(s, t) > t[2] -> Skip
         [] s.node \in Manager -> Repeat(Manages(s.node))
         [] OTHER -> (IF s.got.tag = "Vote" /\ s.got.args = <<t, TRUE>> THEN Count(s.got.from) ELSE Skip)
                     \cdot Repeat(Coordinates)

Shows(n, shown) == IF n \in Manager THEN phase[n] = shown
                   ELSE outcome = IF shown \in Results THEN shown ELSE "Open"
Says(m) == CASE m.tag = "Vote" -> phase[m.from] = IF m.args[2] THEN "Prepared" ELSE "Aborted"
             [] m.tag = "Decision" -> outcome = IF m.args[2] THEN "Committed" ELSE "Aborted"
             [] m.tag = "Ack" -> phase[m.from] \in Results

Agrees(s, t) ==
    /\ \A m \in Sent(s) : Speaks(m) /\ m.args[1] = t => Says(m)
    /\ Shown(s) /\ Round(s, t) = t[2] => Shows(s.node, s.now.lanes[t[1]].phase)
    \* A lane's next round begins only after every manager has recorded the outcome.
    /\ Shown(s) /\ Round(s, t) > t[2] => \A m \in Manager : phase[m] \in Results

Progress == <<outcome, {<<phase[m], m \in counted>> : m \in Manager}>>
==============================================================================
