------------------------------- MODULE RaftMap -------------------------------
(* Maps the target raft, the crate of that name, to etcdraft.tla of          *)
(* github.com/etcd-io/raft. Copy that file here.                             *)
(*                                                                           *)
(* Covers every setting but `membership`. etcdraft has no reads, so nothing  *)
(* checks them. A pre-candidate counts as a follower, and a leader transfer  *)
(* as a timeout. etcdraft keeps the entries that a snapshot replaces.        *)
(*                                                                           *)
(* A leader sends before its sync only with flush=later. Commit indexes and  *)
(* truncations go unsynced with flush=later or sync=must-sync. A step in     *)
(* which a node stops goes unchecked.                                        *)
EXTENDS etcdraft, Misrule

Role(now) == IF now.role = "PreCandidate" THEN Follower ELSE now.role
TermAt(i, k) == IF k \in DOMAIN log[i] THEN log[i][k].term ELSE 0
Entries(es) == [k \in DOMAIN es |-> [term |-> es[k].term, type |-> ValueEntry, value |-> [val |-> es[k].value]]]
Known(m) == m.tag \in {"RequestVote", "RequestVoteResponse", "Append", "AppendResponse", "Heartbeat", "HeartbeatResponse", "Snapshot"}
App(m, subtype, prev, prevTerm, entries, commit) ==
    [mtype |-> AppendEntriesRequest, mterm |-> m.term, msource |-> m.from, mdest |-> m.to, msubtype |-> subtype,
     mprevLogIndex |-> prev, mprevLogTerm |-> prevTerm, mentries |-> entries, mcommitIndex |-> commit]
Ack(m, subtype, success, match) ==
    [mtype |-> AppendEntriesResponse, mterm |-> m.term, msource |-> m.from, mdest |-> m.to, msubtype |-> subtype,
     msuccess |-> success, mmatchIndex |-> match]
Vote(term, from, to, granted) == [mtype |-> RequestVoteResponse, mterm |-> term, msource |-> from, mdest |-> to, mvoteGranted |-> granted]
Msg(m) ==
    CASE m.tag = "Heartbeat" -> App(m, "heartbeat", 0, 0, <<>>, m.commit)
      [] m.tag = "HeartbeatResponse" -> Ack(m, "heartbeat", TRUE, 0)
      [] m.tag = "Append" -> App(m, "app", m.index, m.log_term, Entries(m.entries), Min({m.commit, m.index + Len(m.entries)}))
      \* The crate tells a stale leader the term by acknowledging index 0.
      [] m.tag = "AppendResponse" -> IF m.reject \/ m.index = 0 THEN Ack(m, "app", FALSE, 0) ELSE Ack(m, "app", TRUE, m.index)
      [] m.tag = "Snapshot" -> App(m, "snapshot", 0, 0, SubSeq(log[m.from], 1, m.index), m.index)
      [] m.tag = "RequestVoteResponse" -> Vote(m.term, m.from, m.to, ~m.reject)
      [] m.tag = "RequestVote" -> [mtype |-> RequestVoteRequest, mterm |-> m.term, msource |-> m.from, mdest |-> m.to,
                                   mlastLogTerm |-> m.log_term, mlastLogIndex |-> m.index]

(* Receiving *)
Network(bag) == Deviation("misrule is the network", messages' = bag)
Handle == \E m \in DOMAIN messages : Receive(m)
Drain == Handle \cdot (IF messages = EmptyBag THEN Skip ELSE Repeat(Handle) \cdot (messages = EmptyBag /\ Skip))
\* etcdraft ignores a snapshot once anything is committed.
Install(i, m) == LET c == Min({commitIndex[i], m.index}) IN
    /\ TermAt(m.from, m.index) = m.log_term
    /\ Deviation("a snapshot extends the committed log",
                 messages' = SetToBag({App(m, "app", c, TermAt(m.from, c), SubSeq(log[m.from], c + 1, m.index), m.index)}))
Deliver(i, m, now) ==
    CASE now.term < m.term \/ m.tag = "RequestPreVote" \/ (m.tag = "RequestPreVoteResponse" /\ ~m.reject) -> Skip
      [] ~Known(m) -> IF m.term <= currentTerm[i] THEN Skip
                      ELSE Deviation("other messages carry terms", BecomeFollowerOfTerm(i, m.term))
      [] m.tag = "RequestVote" /\ m.term = currentTerm[i] /\ votedFor[i] = Nil /\ now.leader # 0 ->
            Deviation("a follower of a leader refuses its vote", Send(Vote(m.term, i, m.from, FALSE)))
      [] m.tag = "Snapshot" -> Install(i, m) \cdot Drain
      [] OTHER -> Network(SetToBag({Msg(m)})) \cdot Drain
\* The index and term of a committed entry that a message names.
Hint(m) == IF m.tag = "ReadIndexResponse" THEN <<m.index, m.term>> ELSE <<m.commit, m.commit_term>>
Learn(i, m) ==
    IF m.tag = "Heartbeat" THEN Deviation("a heartbeat commits the first entries", commitIndex[i] = 0 /\ CommitTo(i, m.commit))
    ELSE IF Hint(m)[2] = 0 THEN Skip
    ELSE Deviation("votes and read replies carry the commit index", TermAt(i, Hint(m)[1]) = Hint(m)[2] /\ CommitTo(i, Hint(m)[1]))

(* Sending and syncing *)
\* Next allows AppendEntries only above the match index. A late rejection takes the crate below it.
Rewind(m) == IF m.index >= matchIndex[m.from][m.to] THEN Skip ELSE Deviation("a leader resends acknowledged entries", UNCHANGED log)
Offer(m) ==
    /\ Hint(m)[1] <= commitIndex[m.from]
    /\ CASE m.tag = "Heartbeat" -> Heartbeat(m.from, m.to)
         [] m.tag = "Append" -> Rewind(m) \cdot AppendEntries(m.from, m.to, <<m.index + 1, m.index + 1 + Len(m.entries)>>)
         [] m.tag = "Snapshot" -> m.index <= commitIndex[m.from] /\ TermAt(m.from, m.index) = m.log_term /\ SendSnapshot(m.from, m.to, m.index)
         [] OTHER -> Skip
Leave(m) == LET x == Msg(m) IN x \in DOMAIN messages /\ DropMessage(x)
Hurry(m) == LET x == Msg(m) IN
    /\ state[m.from] = Leader
    /\ x \in DOMAIN pendingMessages
    /\ Deviation("a leader sends before its sync", pendingMessages' = WithoutMessage(x, pendingMessages))
Durable(i) == LET d == durableState[i] IN
    d.currentTerm = currentTerm[i] /\ d.votedFor = votedFor[i] /\ d.log = Len(log[i]) /\ d.commitIndex = commitIndex[i]
Persist(i) == Ready(i) \cdot Each(SetToSeq({m \in DOMAIN messages : m.mdest = i}), Receive)
Flush(i, now, sent) ==
    IF now.dirty THEN Each(sent, Hurry)
    ELSE (IF pendingMessages = EmptyBag /\ Durable(i) THEN Skip ELSE Persist(i))
         \cdot Each(sent, Leave) \cdot (IF messages = EmptyBag THEN Skip ELSE Network(EmptyBag))
Lag(i, synced) ==
    IF durableState[i].log <= synced.last /\ durableState[i].commitIndex <= synced.commit THEN Skip
    ELSE Deviation("commit indexes and truncations are written without a sync",
                   durableState' = [durableState EXCEPT ![i].log = Min({@, synced.last}), ![i].commitIndex = Min({@, synced.commit})])

(* Crashes *)
Stop(i) == Deviation("a node stops in the middle of a step", state' = [state EXCEPT ![i] = "Stopped"])
Recover(i, now) == LET d == durableState[i]  last == now.base + Len(now.log) IN
    /\ now.term >= d.currentTerm
    /\ now.term = d.currentTerm => d.votedFor \in {Nil, now.vote}
    /\ now.commit >= d.commitIndex
    /\ state[i] # "Stopped" => last >= d.log /\ now.term <= currentTerm[i] /\ now.commit <= commitIndex[i]
    /\ \E j \in Server : TermAt(j, now.base) = now.base_term /\ Deviation("a crash keeps some unsynced writes",
        /\ log' = [log EXCEPT ![i] = SubSeq(log[j], 1, now.base) \o Entries(now.log)]
        /\ durableState' = [durableState EXCEPT ![i] = [@ EXCEPT !.currentTerm = now.term, !.votedFor = now.vote, !.log = last, !.commitIndex = now.commit]])

Lead(i, now) ==
    (IF state[i] = Leader THEN Skip ELSE BecomeLeader(i))
    \cdot Each(SubSeq(now.log, Max({1, Len(log[i]) - now.base + 1}), Len(now.log)), LAMBDA e : ClientRequest(i, e.value))
    \cdot (IF ~now.dirty /\ matchIndex[i][i] < Len(log[i]) THEN AppendEntriesToSelf(i) \cdot Persist(i) ELSE Skip)
    \cdot (IF now.commit > commitIndex[i] THEN AdvanceCommitIndex(i) ELSE Skip)
Run(s, i, now) ==
    (IF s.kind = "deliver" THEN Deliver(i, s.got, now) ELSE Skip)
    \cdot (IF now.term > currentTerm[i] THEN Timeout(i) \cdot Each(SetToSeq(Server), LAMBDA j : RequestVote(i, j)) ELSE Skip)
    \cdot (IF Role(now) = Follower /\ state[i] # Follower THEN StepDownToFollower(i) ELSE Skip)
    \cdot (IF now.role = Leader THEN Lead(i, now) ELSE IF s.kind = "deliver" /\ now.commit > commitIndex[i] THEN Learn(i, s.got) ELSE Skip)
    \cdot Each(s.sent, Offer)
    \cdot Flush(i, now, SelectSeq(s.sent, Known))
    \cdot Lag(i, now.synced)

Step(s) == LET i == s.node  now == s.now IN
    /\ Assert(now.voters = Server /\ ~now.joint, "RaftMap.tla needs membership=off, and Server in RaftMap.cfg must list the target's nodes")
    /\ CASE s.kind = "died" \/ now.halted -> Stop(i)
         [] s.kind = "crash" -> Skip
         [] s.kind = "restart" -> (IF state[i] # "Stopped" /\ Durable(i) THEN Skip ELSE Recover(i, now)) \cdot Restart(i)
         [] OTHER -> Run(s, i, now)
Agrees(s) == LET i == s.node  now == s.now IN state[i] # "Stopped" =>
    /\ state[i] = Role(now)
    /\ currentTerm[i] = now.term
    /\ votedFor[i] = now.vote
    /\ commitIndex[i] = now.commit
    /\ now.applied <= commitIndex[i]
    /\ TermAt(i, now.base) = now.base_term
    /\ SubSeq(log[i], now.base + 1, Len(log[i])) = Entries(now.log)
==============================================================================
