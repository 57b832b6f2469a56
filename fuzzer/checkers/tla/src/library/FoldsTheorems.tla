---- MODULE FoldsTheorems ----
\* Only proofs use this module, and misrule skips proofs.
EXTENDS Folds, FiniteSets
====
