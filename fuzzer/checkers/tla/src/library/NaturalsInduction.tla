---- MODULE NaturalsInduction ----
\* Only proofs use this module, and misrule skips proofs.
EXTENDS Integers
NatInductiveDefHypothesis(f, base, Def(_, _)) == UNSUPPORTED
NatInductiveDefConclusion(f, base, Def(_, _)) == UNSUPPORTED
FiniteNatInductiveDefHypothesis(f, base, Def(_, _), m, n) == UNSUPPORTED
FiniteNatInductiveDefConclusion(f, base, Def(_, _), m, n) == UNSUPPORTED
====
