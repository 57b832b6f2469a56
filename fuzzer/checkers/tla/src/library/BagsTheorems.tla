---- MODULE BagsTheorems ----
\* Only proofs use this module, and misrule skips proofs.
EXTENDS Bags
Scaling(n, B) == UNSUPPORTED
SeqToBag(s) == UNSUPPORTED
====
