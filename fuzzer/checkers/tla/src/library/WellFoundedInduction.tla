---- MODULE WellFoundedInduction ----
\* Only proofs use this module, and misrule skips proofs.
EXTENDS NaturalsInduction
IsTransitivelyClosedOn(R, S) == UNSUPPORTED
IsWellFoundedOn(R, S) == UNSUPPORTED
SetLessThan(e, R, S) == UNSUPPORTED
WFDefOn(R, S, Def(_, _)) == UNSUPPORTED
OpDefinesFcn(f, S, Def(_, _)) == UNSUPPORTED
WFInductiveDefines(f, S, Def(_, _)) == UNSUPPORTED
WFInductiveUnique(S, Def(_, _)) == UNSUPPORTED
TransitiveClosureOn(R, S) == UNSUPPORTED
OpToRel(op(_, _), S) == UNSUPPORTED
PreImage(f(_), S, R) == UNSUPPORTED
LexPairOrdering(R1, R2, S1, S2) == UNSUPPORTED
LexProductOrdering(R, S, n) == UNSUPPORTED
====
