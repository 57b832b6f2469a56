---- MODULE OfSets ----
EXTENDS FiniteSetsExt, Sequences, TLC
Digits(n, acc) == 10 * acc + n
ASSUME FoldSet(Digits, 9, {1, 2, 3}) = 9123 /\ ReduceSet(Digits, 1..3, 9) = 9123
ASSUME MapThenFoldSet(Digits, 9, LAMBDA n : n + 1, Min, {1, 2, 3}) = 9432
ASSUME Max({-1, 7, 3}) = 7 /\ Min({-1, 7, 3}) = -1
ASSUME SumSet(1..4) = 10 /\ ProductSet(1..4) = 24 /\ SumSet({}) = 0 /\ ProductSet({}) = 1
ASSUME MapThenSumSet(LAMBDA n : n * n, {-2, 2, 1}) = 9
ASSUME Quantify(1..9, LAMBDA n : n % 2 = 0) = 4
ASSUME FlattenSet({{1}, {1, 2}}) = {1, 2} /\ SymDiff({1, 2}, {2, 3}) = {1, 3}
ASSUME ChooseUnique(1..5, LAMBDA n : n * n = 9) = 3
ASSUME Choices({{1, 2}, {2, 3}}) = {{1, 2}, {1, 3}, {2}, {2, 3}} /\ Choices({}) = {{}} /\ Choices({{}, {1}}) = {}
ASSUME \A k \in -1..5 : \A S \in SUBSET (1..5) : S \in {T : T \in kSubset(k, 1..4)} <=> Cardinality(S) = k /\ 5 \notin S
ASSUME Cardinality(kSubset(29, 1..30)) = 30

f == <<5, 6, 5>>
ASSUME Range(f) = {5, 6} /\ Restrict(f, {2}) = 2 :> 6
ASSUME RestrictDomain(f, LAMBDA k : k < 3) = <<5, 6>> /\ RestrictValues(f, LAMBDA v : v = 5) = (1 :> 5 @@ 3 :> 5)
ASSUME IsRestriction(<<5>>, f) /\ ~IsRestriction(<<6>>, f) /\ ~IsRestriction(f, <<5>>)
ASSUME Pointwise(f, <<1, 2, 3>>, -) = <<4, 4, 2>>
ASSUME Inverse(f, 2..3, 5..7) = (5 :> 3 @@ 6 :> 2 @@ 7 :> 2) /\ AntiFunction(<<2, 3, 1>>) = <<3, 1, 2>>
ASSUME IsInjective(<<1, 2>>) /\ IsInjective(<<>>) /\ ~IsInjective(f)
ASSUME Injection(1..2, 1..2) = {<<1, 2>>, <<2, 1>>} /\ Cardinality(Surjection(1..3, 1..2)) = 6
ASSUME Bijection(1..2, 3..4) = {<<3, 4>>, <<4, 3>>} /\ Bijection(1..2, 1..3) = {}
ASSUME \A m, n \in 0..3 : /\ ExistsInjection(1..m, 1..n) = (Injection(1..m, 1..n) # {})
                          /\ ExistsSurjection(1..m, 1..n) = (Surjection(1..m, 1..n) # {})
                          /\ ExistsBijection(1..m, 1..n) = (m = n)
ASSUME FoldFunction(Digits, 9, <<1, 2, 3>>) = 9123 /\ FoldFunctionOnSet(Digits, 9, f, {2, 3}) = 965
ASSUME SumFunction(f) = 16 /\ SumFunctionOnSet(f, {1, 3}) = 10
====
