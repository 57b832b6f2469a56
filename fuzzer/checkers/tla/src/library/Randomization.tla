---- MODULE Randomization ----
RandomSubset(k, S) == UNSUPPORTED
RandomSetOfSubsets(k, n, S) == UNSUPPORTED
TestRandomSetOfSubsets(k, n, S) == UNSUPPORTED
====
