--------------------------- MODULE TwoPhaseCommit ----------------------------
(* One transaction of the target two-phase-commit. The variables hold what   *)
(* is on the disks, so a crash changes none of them. A node may act on       *)
(* anything that another node has recorded: messages are left out.           *)
CONSTANT Manager

VARIABLES
    outcome,    \* the coordinator's record: "Open", "Committed" or "Aborted"
    phase,      \* each manager's record: "Idle", "Prepared", "Committed" or "Aborted"
    willing,    \* the managers that have voted yes
    counted     \* those whose vote has reached the coordinator

Init ==
    /\ outcome = "Open"
    /\ phase = [m \in Manager |-> "Idle"]
    /\ willing = {}
    /\ counted = {}

Vote(m, yes) ==
    /\ phase[m] = "Idle"
    /\ phase' = [phase EXCEPT ![m] = IF yes THEN "Prepared" ELSE "Aborted"]
    /\ willing' = IF yes THEN willing \cup {m} ELSE willing
    /\ UNCHANGED <<outcome, counted>>

Count(m) ==
    /\ m \in willing
    /\ counted' = counted \cup {m}
    /\ UNCHANGED <<outcome, phase, willing>>

\* The coordinator may give up at any time, but commits only with every vote.
Decide(result) ==
    /\ outcome = "Open"
    /\ result = "Committed" => counted = Manager
    /\ outcome' = result
    /\ UNCHANGED <<phase, willing, counted>>

Learn(m) ==
    /\ outcome # "Open"
    /\ phase[m] \in {"Idle", "Prepared"}
    /\ phase' = [phase EXCEPT ![m] = outcome]
    /\ UNCHANGED <<outcome, willing, counted>>

Results == {"Committed", "Aborted"}
Coordinates == \E result \in Results : Decide(result)
Manages(m) == Vote(m, TRUE) \/ Vote(m, FALSE) \/ Learn(m)
Next == Coordinates \/ \E m \in Manager : Manages(m) \/ Count(m)

Records == {outcome} \cup {phase[m] : m \in Manager}
OneOutcome == ~(Results \subseteq Records)
CommitNeedsEveryYes == "Committed" \in Records => willing = Manager
==============================================================================
