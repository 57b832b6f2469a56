---- MODULE TLC ----
\* Nothing is printed.
Print(out, val) == val
PrintT(out) == TRUE
Assert(val, out) == NATIVE
JavaTime == UNSUPPORTED
TLCGet(i) == NATIVE
TLCSet(i, v) == NATIVE
d :> e == NATIVE
f @@ g == NATIVE
Permutations(S) == NATIVE
SortSeq(s, Op(_, _)) == NATIVE
RandomElement(s) == NATIVE
Any == UNSUPPORTED
ToString(v) == NATIVE
TLCEval(v) == v
====
