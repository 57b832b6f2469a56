---- MODULE TwoPhaseWire ----
\* Maps the messages of the target two-phase-commit to TwoPhase.tla, without any view. See Commit.tla.
EXTENDS TwoPhase, Sequences, TLC, Misrule
Told(s) == {s.sent[k] : k \in {k \in DOMAIN s.sent : s.sent[k].tag \in {"Vote", "Decision", "Ack"}}}
Copies(s) == {m.args[1] : m \in Told(s)}
Step(s, t) == LET n == s.node IN Assert(DOMAIN s.views = {1} \cup RM, "RM must list the nodes from 2 on") /\
    IF n \in RM THEN Repeat(RMPrepare(n) \/ RMChooseToAbort(n) \/ RMRcvCommitMsg(n) \/ RMRcvAbortMsg(n))
    ELSE Repeat(TMCommit \/ TMAbort \/ \E r \in RM : TMRcvPrepared(r))
Agrees(s, t) == \A m \in Told(s) : m.args[1] = t =>
    CASE m.tag = "Vote" -> rmState[m.from] = IF m.args[2] THEN "prepared" ELSE "aborted"
      [] m.tag = "Ack" -> rmState[m.from] \in {"committed", "aborted"}
      [] OTHER -> [type |-> IF m.args[2] THEN "Commit" ELSE "Abort"] \in msgs
====
