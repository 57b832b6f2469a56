---------------------------- MODULE SmallRaftMap -----------------------------
(* Maps the target small-raft to SmallRaft.tla. *)
EXTENDS SmallRaft, TLC, Misrule

\* The specification has no rounds of heartbeats, and no hint in a rejection.
Msg(m) == LET extra == IF m.tag = "Rejected" THEN "index" ELSE "round" IN [f \in DOMAIN m \ {extra} |-> m[f]]
Tags == {"RequestVote", "Vote", "Append", "Appended", "Rejected"}

\* misrule delivers only messages that were sent, so `net` need not remember them.
Network(messages) == Deviation("misrule is the network", net' = messages)
Deliver(m) == Network({m}) \cdot (IF m.term > term[m.to] THEN Receive(m) ELSE Skip) \cdot Receive(m) \cdot Network({})
Offer(m) == IF m.tag = "Append" THEN Replicate(m.from, m.to, m.prev_index, m.prev_index + Len(m.entries)) ELSE Skip
WasSent(m) == Msg(m) \in net /\ Skip

\* The view shows whether A happened, unless a crash or a disk error cut the step short.
Cut(s) == s.kind = "died" \/ s.now.halted
When(s, shown, A) == IF Cut(s) THEN A \/ Skip ELSE IF shown THEN A ELSE Skip

Run(s, n, now) ==
    (CASE s.got.tag \in Tags -> \E m \in {Msg(s.got)} : Deliver(m)
       [] s.name = "election" -> When(s, now.term > term[n], Campaign(n))
       [] s.name = "sync" -> When(s, TRUE, Sync(n))
       [] s.name = "append" -> When(s, Len(now.log) > Len(log[n]), Propose(n))
       [] OTHER -> Skip)
    \cdot When(s, now.role = "Leader" /\ role[n] # "Leader", Lead(n))
    \cdot When(s, now.role = "Leader" /\ now.commit > commit[n],
               \E index \in IF Cut(s) THEN DOMAIN log[n] ELSE {now.commit} : Commit(n, index))
    \cdot (IF Synced(n) /\ held[n] # {} THEN Release(n) ELSE Skip)
    \cdot Each(s.sent, Offer)
    \cdot Each(s.sent, WasSent)
    \cdot (IF net = {} THEN Skip ELSE Network({}))

Step(s) ==
    /\ Assert(s.name \notin {"add-server", "remove-server"}, "SmallRaft.tla does not cover membership=on")
    /\ Assert(s.now.members = Server, "Server in SmallRaftMap.cfg must list the target's nodes")
    /\ CASE s.kind = "restart" -> Restart(s.node)
         [] role[s.node] = "Down" -> Skip
         [] s.kind = "crash" -> Crash(s.node)
         [] Cut(s) -> Run(s, s.node, s.now) \cdot Crash(s.node)
         [] OTHER -> Run(s, s.node, s.now)

Agrees(s) == role[s.node] # "Down" =>
    /\ role[s.node] = s.now.role
    /\ term[s.node] = s.now.term
    /\ vote[s.node] = s.now.vote
    /\ log[s.node] = s.now.log
    /\ commit[s.node] = s.now.commit

------------------------------------------------------------------------------
(* Views, from coarse to fine *)

\* How many servers have each role.
Roles == [r \in {role[n] : n \in Server} |-> Cardinality({n \in Server : role[n] = r})]

\* How the servers compare, pair by pair, whatever their names and numbers.
Compare(a, b) == IF a < b THEN "<" ELSE IF a = b THEN "=" ELSE ">"
Relations == {<<role[a], role[b], Compare(term[a], term[b]), Compare(LastTerm(a), LastTerm(b)),
                Compare(Len(log[a]), Len(log[b])), Compare(commit[a], commit[b])>> : a, b \in Server}

\* Every term and entry.
Logs == <<role, term, log, commit>>
==============================================================================
