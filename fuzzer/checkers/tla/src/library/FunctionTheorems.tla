---- MODULE FunctionTheorems ----
\* Only proofs use this module, and misrule skips proofs.
EXTENDS Functions, Integers, FiniteSets
====
