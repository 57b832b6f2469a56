---- MODULE FiniteSetsExtTheorems ----
\* Only proofs use this module, and misrule skips proofs.
EXTENDS FiniteSetsExt, FiniteSets, Integers
====
