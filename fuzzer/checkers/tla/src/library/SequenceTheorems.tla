---- MODULE SequenceTheorems ----
\* Only proofs use this module, and misrule skips proofs.
EXTENDS Sequences, Functions
====
