---- MODULE Randomization ----
RandomSubset(k, S) == NATIVE
RandomSetOfSubsets(k, n, S) == NATIVE
TestRandomSetOfSubsets(k, n, S) == UNSUPPORTED
====
