---- MODULE OfTheLanguage ----
EXTENDS Integers, Sequences, FiniteSets, TLC

\* Other readers of TLA+ get these three wrong.
ASSUME -7 % 3 = 2 /\ -7 \div 2 = -3 /\ (-7) \div 2 = -4
ASSUME ({1} \X {2}) \X {3} = {<< <<1, 2>>, 3>>} /\ {1} \X {2} \X {3} = {<<1, 2, 3>>}
---- MODULE Scaled ----
CONSTANT k
Op == 10 * k
Plus(n) == k + n
====
P(n) == INSTANCE Scaled WITH k <- n + 1
ASSUME P(1)!Op = 20 /\ P(2)!Plus(P(0)!Op) = 13
Apply(F(_, _)) == F(1, 5)
ASSUME Apply(P!Plus) = 7

\* There is one kind of function.
ASSUME [i \in 1..2 |-> 5 * i] = <<5, 10>> /\ (2 :> "b" @@ 1 :> "a") = <<"a", "b">> /\ [i \in {} |-> 0] = <<>>
ASSUME [f \in {"a"} |-> 1] = [a |-> 1] /\ [a |-> 1]["a"] = 1 /\ Len([i \in {1} |-> 0]) = 1
ASSUME <<1, 2>> \in [1..2 -> Nat] /\ [a |-> 1] \in [{"a"} -> Nat] /\ [<<1>> EXCEPT ![2] = 0] = <<1>>

\* What is not needed is not evaluated.
Wrong == 1 \div 0
First(a, b) == a
ASSUME (LET x == Wrong IN 1) = 1 /\ First(1, Wrong) = 1 /\ (IF TRUE THEN 1 ELSE Wrong) = 1
ASSUME ~(FALSE /\ Wrong = 1) /\ (TRUE \/ Wrong = 1) /\ (FALSE => Wrong = 1)
ASSUME 2147483646 + 1 = 2147483647 /\ 5 \in Nat \ {0} /\ <<{-1}>> \in Seq(SUBSET Int)

\* CHOOSE takes the first. Identifiers come before strings, and each in the order of the text.
Least(S) == CHOOSE e \in S : TRUE
ASSUME Least({3, -1, 2}) = -1 /\ Least({TRUE, FALSE}) = FALSE
ASSUME Least({{1, 2}, {3}}) = {3} /\ Least({<<1, 2>>, <<3>>}) = <<3>>
ASSUME Least({"zebra", "ant"}) = "zebra" /\ Least({"ant", "zebra"}) = "zebra" /\ Least({"zebra", "later"}) = "later"
later == 0

\* Recursion.
table[i \in 0..2] == [j \in 0..2 |-> IF j = 0 THEN i ELSE table[i][j - 1] + 10]
ASSUME table[2] = <<12, 22>> @@ 0 :> 2
RECURSIVE Down(_, _)
Down(n, acc) == IF n = 0 THEN acc ELSE Down(n - 1, Append(acc, n))
ASSUME Down(3, <<>>) = <<3, 2, 1>>

\* Parts of definitions.
List == /\ FALSE
        /\ \/ 1 = 2
           \/ 2 = 2
        /\ TRUE
THEOREM Fact == 1 + 1 = 2
ASSUME ~List!1 /\ List!2 /\ ~List!2!1 /\ List!3 /\ Fact!:
====
