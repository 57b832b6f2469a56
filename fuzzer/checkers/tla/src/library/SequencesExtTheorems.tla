---- MODULE SequencesExtTheorems ----
\* Only proofs use this module, and misrule skips proofs.
EXTENDS Sequences, SequencesExt, Functions, Integers, WellFoundedInduction
StrictPrefixesDetermineDef(S, Def(_, _)) == UNSUPPORTED
StrictSuffixesDetermineDef(S, Def(_, _)) == UNSUPPORTED
TailInductiveDefHypothesis(f, S, base, Def(_, _)) == UNSUPPORTED
TailInductiveDefConclusion(f, S, base, Def(_, _)) == UNSUPPORTED
FrontInductiveDefHypothesis(f, S, base, Def(_, _)) == UNSUPPORTED
FrontInductiveDefConclusion(f, S, base, Def(_, _)) == UNSUPPORTED
====
