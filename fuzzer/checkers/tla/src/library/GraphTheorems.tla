---- MODULE GraphTheorems ----
\* Only proofs use this module, and misrule skips proofs.
EXTENDS Graphs, Sequences
====
