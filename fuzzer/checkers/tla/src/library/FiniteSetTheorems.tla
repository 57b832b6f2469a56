---- MODULE FiniteSetTheorems ----
\* Only proofs use this module, and misrule skips proofs.
EXTENDS FiniteSets, Integers, Functions, WellFoundedInduction
FiniteSubsetsOf(S) == UNSUPPORTED
StrictSubsetOrdering(S) == UNSUPPORTED
====
