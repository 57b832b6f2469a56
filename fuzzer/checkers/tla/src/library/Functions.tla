---- MODULE Functions ----
EXTENDS Integers, Folds
LOCAL Cardinality(S) == NATIVE
LOCAL FoldSet(op(_, _), base, S) == NATIVE

Range(f) == {f[k] : k \in DOMAIN f}
Restrict(f, S) == [k \in S |-> f[k]]
RestrictDomain(f, Test(_)) == [k \in {j \in DOMAIN f : Test(j)} |-> f[k]]
RestrictValues(f, Test(_)) == [k \in {j \in DOMAIN f : Test(f[j])} |-> f[k]]
IsRestriction(f, g) == \A k \in DOMAIN f : k \in DOMAIN g /\ f[k] = g[k]
Pointwise(f, g, op(_, _)) == [k \in DOMAIN f |-> op(f[k], g[k])]

\* What f never yields is mapped to the first element of S.
Inverse(f, S, T) ==
    LET yields == Range(f) IN [v \in T |-> CHOOSE k \in S : v \notin yields \/ f[k] = v]
AntiFunction(f) == [v \in Range(f) |-> CHOOSE k \in DOMAIN f : f[k] = v]

IsInjective(f) == Cardinality(Range(f)) = Cardinality(DOMAIN f)
Injection(S, T) == {f \in [S -> T] : IsInjective(f)}
Surjection(S, T) == {f \in [S -> T] : T \subseteq Range(f)}
Bijection(S, T) == IF Cardinality(S) = Cardinality(T) THEN Injection(S, T) ELSE {}
ExistsInjection(S, T) == Cardinality(S) <= Cardinality(T)
ExistsSurjection(S, T) == IF T = {} THEN S = {} ELSE Cardinality(S) >= Cardinality(T)
ExistsBijection(S, T) == Cardinality(S) = Cardinality(T)

FoldFunctionOnSet(op(_, _), base, f, S) == FoldSet(LAMBDA k, acc : op(f[k], acc), base, S)
FoldFunction(op(_, _), base, f) == FoldSet(LAMBDA k, acc : op(f[k], acc), base, DOMAIN f)
SumFunctionOnSet(f, S) == FoldSet(LAMBDA k, sum : sum + f[k], 0, S)
SumFunction(f) == SumFunctionOnSet(f, DOMAIN f)
====
