---- MODULE OfNumbers ----
EXTENDS Integers, Bitwise, Combinatorics, DyadicRationals, TLCExt
ASSUME (12 & 10) = 8 /\ (12 | 10) = 14 /\ (12 ^^ 10) = 6
ASSUME ((-4) & 7) = 4 /\ ((-4) | 1) = -3 /\ ((-1) ^^ 5) = -6 /\ (2147483647 & 2147483646) = 2147483646
ASSUME Not(10) = 5 /\ Not(7) = 0 /\ Not(0) = 0 /\ Not(1073741824) = 1073741823
ASSUME shiftR(13, 2) = 3 /\ shiftR(13, 0) = 13 /\ shiftR(13, 31) = 0 /\ shiftR(-1, 28) = 15
ASSUME factorial[0] = 1 /\ factorial[12] = 479001600
ASSUME choose(5, 0) = 1 /\ choose(5, 3) = 10 /\ choose(33, 16) = 1166803110 /\ choose(2, 3) = 0
ASSUME Add(Half(One), Half(One)) = One /\ Add(Zero, One) = One /\ Half(Zero) = Zero
ASSUME PrettyPrint(Add(Half(One), Half(Half(One)))) = "3/4" /\ PrettyPrint(One) = "1" /\ PrettyPrint(Zero) = "0"
ASSUME IsDyadicRational(Half(One)) /\ ~IsDyadicRational([num |-> 1, den |-> 6])
ASSUME AssertEq(1, 1) /\ TLCNoOp(2) = 2 /\ TLCCache(1 + 2, {}) = 3
====
