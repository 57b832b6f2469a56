---- MODULE QuorumTheorems ----
\* Only proofs use this module, and misrule skips proofs.
EXTENDS Quorum, Integers, FiniteSets
====
