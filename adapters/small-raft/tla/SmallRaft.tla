------------------------------ MODULE SmallRaft ------------------------------
(* Raft as the target small-raft runs it, with a disk that loses unsynced    *)
(* writes. Replies wait for a sync. A leader sends entries at once, and      *)
(* counts its own copy only when it is synced.                               *)
(*                                                                           *)
(* Left out: reads, membership changes, and the content of entries. An entry *)
(* is just its term.                                                         *)
EXTENDS Naturals, Sequences, FiniteSets

CONSTANT Server     \* positive integers; 0 stands for no vote

VARIABLES
    role,           \* "Follower", "Candidate", "Leader" or "Down"
    term, vote, log, commit,
    ballots,        \* the votes that a candidate has counted
    stored,         \* stored[n][m]: how much of leader n's log is on m's disk
    disk,           \* the images that a crash may leave; just one after a sync
    held,           \* messages that wait for a sync
    net             \* every message sent; each may arrive any number of times

Lesser(a, b) == IF a < b THEN a ELSE b
Greater(a, b) == IF a < b THEN b ELSE a
Majority(servers) == 2 * Cardinality(servers) > Cardinality(Server)
TermAt(n, index) == IF index \in DOMAIN log[n] THEN log[n][index] ELSE 0
LastTerm(n) == TermAt(n, Len(log[n]))
Image(t, v, l) == [term |-> t, vote |-> v, log |-> l]
Synced(n) == Cardinality(disk[n]) = 1
Nothing == [n \in Server |-> 0]

Init ==
    /\ role = [n \in Server |-> "Follower"]
    /\ term = Nothing /\ vote = Nothing /\ commit = Nothing
    /\ log = [n \in Server |-> <<>>]
    /\ ballots = [n \in Server |-> {}]
    /\ stored = [n \in Server |-> Nothing]
    /\ disk = [n \in Server |-> {Image(0, 0, <<>>)}]
    /\ held = [n \in Server |-> {}]
    /\ net = {}

------------------------------------------------------------------------------
(* Writing and sending *)

WriteVote(n, t, v) ==
    /\ term' = [term EXCEPT ![n] = t]
    /\ vote' = [vote EXCEPT ![n] = v]
    /\ disk' = [disk EXCEPT ![n] = @ \cup {Image(t, v, log[n])}]
    /\ UNCHANGED log

\* Cuts the log to `keep` entries and appends `more`. A crash may stop that anywhere.
WriteLog(n, keep, more) ==
    LET new == SubSeq(log[n], 1, keep) \o more
        images == {Image(term[n], vote[n], SubSeq(new, 1, k)) : k \in keep..Len(new)}
    IN /\ log' = [log EXCEPT ![n] = new]
       /\ disk' = [disk EXCEPT ![n] = @ \cup images]
       /\ UNCHANGED <<term, vote>>

NoWrite == UNCHANGED <<term, vote, log, disk>>

Hold(m) == held' = [held EXCEPT ![m.from] = @ \cup {m}]

Sync(n) ==
    /\ role[n] # "Down"
    /\ disk' = [disk EXCEPT ![n] = {Image(term[n], vote[n], log[n])}]
    /\ ballots' = IF role[n] = "Candidate" THEN [ballots EXCEPT ![n] = @ \cup {n}] ELSE ballots
    /\ stored' = IF role[n] = "Leader" THEN [stored EXCEPT ![n][n] = Len(log[n])] ELSE stored
    /\ UNCHANGED <<role, term, vote, log, commit, held, net>>

Release(n) ==
    /\ Synced(n)
    /\ net' = net \cup held[n]
    /\ held' = [held EXCEPT ![n] = {}]
    /\ NoWrite /\ UNCHANGED <<role, commit, ballots, stored>>

Become(n, new) ==
    /\ role' = [role EXCEPT ![n] = new]
    /\ ballots' = [ballots EXCEPT ![n] = {}]
    /\ stored' = [stored EXCEPT ![n] = Nothing]

Crash(n) ==
    /\ Become(n, "Down")
    /\ commit' = [commit EXCEPT ![n] = 0]
    /\ held' = [held EXCEPT ![n] = {}]
    /\ NoWrite /\ UNCHANGED net

Restart(n) ==
    /\ role[n] = "Down"
    /\ Become(n, "Follower")
    /\ \E image \in disk[n] :
        /\ term' = [term EXCEPT ![n] = image.term]
        /\ vote' = [vote EXCEPT ![n] = image.vote]
        /\ log' = [log EXCEPT ![n] = image.log]
        /\ disk' = [disk EXCEPT ![n] = {image}]
    /\ UNCHANGED <<commit, held, net>>

------------------------------------------------------------------------------
(* Elections *)

Campaign(n) ==
    /\ role[n] \in {"Follower", "Candidate"}
    /\ Become(n, "Candidate")
    /\ WriteVote(n, term[n] + 1, n)
    /\ held' = [held EXCEPT ![n] = @ \cup
        {[tag |-> "RequestVote", from |-> n, to |-> other, term |-> term[n] + 1,
          last_index |-> Len(log[n]), last_term |-> LastTerm(n)] : other \in Server \ {n}}]
    /\ UNCHANGED <<commit, net>>

AdoptTerm(m) ==
    /\ m.term > term[m.to]
    /\ Become(m.to, "Follower")
    /\ WriteVote(m.to, m.term, 0)
    /\ UNCHANGED <<commit, held, net>>

Deserves(m) ==
    /\ m.term = term[m.to]
    /\ vote[m.to] \in {0, m.from}
    /\ IF m.last_term = LastTerm(m.to) THEN m.last_index >= Len(log[m.to]) ELSE m.last_term > LastTerm(m.to)

AnswerCandidate(m) ==
    /\ IF Deserves(m) THEN WriteVote(m.to, m.term, m.from) ELSE NoWrite
    /\ Hold([tag |-> "Vote", from |-> m.to, to |-> m.from, term |-> term[m.to], granted |-> Deserves(m)])
    /\ UNCHANGED <<role, commit, ballots, stored, net>>

CountVote(m) ==
    /\ ballots' = IF role[m.to] = "Candidate" /\ m.term = term[m.to] /\ m.granted
                  THEN [ballots EXCEPT ![m.to] = @ \cup {m.from}] ELSE ballots
    /\ NoWrite /\ UNCHANGED <<role, commit, stored, held, net>>

\* A new leader appends an entry, since it commits only entries of its own term.
Lead(n) ==
    /\ role[n] = "Candidate"
    /\ Majority(ballots[n])
    /\ Become(n, "Leader")
    /\ WriteLog(n, Len(log[n]), <<term[n]>>)
    /\ UNCHANGED <<commit, held, net>>

------------------------------------------------------------------------------
(* Replication *)

Propose(n) ==
    /\ role[n] = "Leader"
    /\ WriteLog(n, Len(log[n]), <<term[n]>>)
    /\ UNCHANGED <<role, commit, ballots, stored, held, net>>

\* Sends the entries after `prev` up to `last`. Without any, this is a heartbeat.
Replicate(n, other, prev, last) ==
    /\ role[n] = "Leader"
    /\ other # n
    /\ last <= Len(log[n])
    /\ net' = net \cup {[tag |-> "Append", from |-> n, to |-> other, term |-> term[n], commit |-> commit[n],
                         prev_index |-> prev, prev_term |-> TermAt(n, prev),
                         entries |-> SubSeq(log[n], prev + 1, last)]}
    /\ NoWrite /\ UNCHANGED <<role, commit, ballots, stored, held>>

Fits(m) == m.term = term[m.to] /\ TermAt(m.to, m.prev_index) = m.prev_term

AcceptEntries(m) ==
    LET n == m.to
        last == m.prev_index + Len(m.entries)
        differing == {k \in DOMAIN m.entries : TermAt(n, m.prev_index + k) # m.entries[k]}
        first == CHOOSE k \in differing : \A j \in differing : k <= j
    IN /\ Become(n, "Follower")
       /\ IF differing = {} THEN NoWrite
          ELSE WriteLog(n, m.prev_index + first - 1, SubSeq(m.entries, first, Len(m.entries)))
       /\ commit' = [commit EXCEPT ![n] = Greater(@, Lesser(m.commit, last))]
       /\ Hold([tag |-> "Appended", from |-> n, to |-> m.from, term |-> term[n], index |-> last])
       /\ UNCHANGED net

RejectEntries(m) ==
    /\ IF m.term = term[m.to] THEN Become(m.to, "Follower") ELSE UNCHANGED <<role, ballots, stored>>
    /\ Hold([tag |-> "Rejected", from |-> m.to, to |-> m.from, term |-> term[m.to]])
    /\ NoWrite /\ UNCHANGED <<commit, net>>

CountReply(m) ==
    /\ stored' = IF role[m.to] = "Leader" /\ m.term = term[m.to] /\ m.tag = "Appended"
                 THEN [stored EXCEPT ![m.to][m.from] = Greater(@, m.index)] ELSE stored
    /\ NoWrite /\ UNCHANGED <<role, commit, ballots, held, net>>

Commit(n, index) ==
    /\ role[n] = "Leader"
    /\ index > commit[n]
    /\ TermAt(n, index) = term[n]
    /\ Majority({other \in Server : stored[n][other] >= index})
    /\ commit' = [commit EXCEPT ![n] = index]
    /\ NoWrite /\ UNCHANGED <<role, ballots, stored, held, net>>

------------------------------------------------------------------------------
\* A message of a later term takes two steps: the receiver adopts the term, then handles the message.
Receive(m) ==
    /\ m \in net
    /\ role[m.to] # "Down"
    /\ CASE m.term > term[m.to] -> AdoptTerm(m)
         [] m.tag = "RequestVote" -> AnswerCandidate(m)
         [] m.tag = "Vote" -> CountVote(m)
         [] m.tag = "Append" -> IF Fits(m) THEN AcceptEntries(m) ELSE RejectEntries(m)
         [] OTHER -> CountReply(m)

Next ==
    \/ \E m \in net : Receive(m)
    \/ \E n \in Server :
        \/ Campaign(n) \/ Lead(n) \/ Propose(n) \/ Sync(n) \/ Release(n) \/ Crash(n) \/ Restart(n)
        \/ \E index \in DOMAIN log[n] : Commit(n, index)
        \/ \E other \in Server, prev \in 0..Len(log[n]) : \E last \in prev..Len(log[n]) : Replicate(n, other, prev, last)

------------------------------------------------------------------------------
Leaders == {n \in Server : role[n] = "Leader"}
Covers(n, other) == commit[other] <= Len(log[n]) /\ SubSeq(log[n], 1, commit[other]) = SubSeq(log[other], 1, commit[other])

OneLeaderPerTerm == \A a, b \in Leaders : term[a] = term[b] => a = b
CommitIsInLog == \A n \in Server : commit[n] <= Len(log[n])
CommittedLogsAgree == CommitIsInLog /\ \A a, b \in Server : commit[a] >= commit[b] => Covers(a, b)
LeaderHasCommitted == CommitIsInLog /\ \A l \in Leaders, n \in Server : term[l] >= term[n] => Covers(l, n)

\* Keeps the instance of `model check` finite.
Small == \A n \in Server : term[n] <= 1 /\ Len(log[n]) <= 1
==============================================================================
