---- MODULE RealTime ----
EXTENDS Reals
VARIABLE now
RTBound(A, v, D, E) == UNSUPPORTED
RTnow(v) == UNSUPPORTED
====
