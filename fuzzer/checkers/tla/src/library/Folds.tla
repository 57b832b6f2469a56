---- MODULE Folds ----
\* The element that `choose` picks first is folded in last.
MapThenFoldSet(op(_, _), base, f(_), choose(_), S) ==
    LET RECURSIVE Over(_)
        Over(rest) == IF rest = {} THEN base ELSE LET e == choose(rest) IN op(f(e), Over(rest \ {e}))
    IN Over(S)
====
