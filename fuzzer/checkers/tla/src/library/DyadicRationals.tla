---- MODULE DyadicRationals ----
\* Fractions whose denominator is a power of two.
LOCAL INSTANCE Integers
LOCAL INSTANCE Sequences
LOCAL INSTANCE TLC

LOCAL Lowest(n, d) ==
    LET RECURSIVE Gcd(_, _)
        Gcd(a, b) == IF b = 0 THEN a ELSE Gcd(b, a % b)
        common == Gcd(n, d)
    IN [num |-> n \div common, den |-> d \div common]

Zero == [num |-> 0, den |-> 1]
One == [num |-> 1, den |-> 1]
IsDyadicRational(p) == p.den \in {2 ^ i : i \in 0..30}
Half(p) == Lowest(p.num, 2 * p.den)
Add(p, q) ==
    LET d == IF p.den < q.den THEN q.den ELSE p.den
    IN IF p = Zero THEN q ELSE Lowest(p.num * (d \div p.den) + q.num * (d \div q.den), d)
PrettyPrint(p) == ToString(p.num) \o IF p \in {Zero, One} THEN "" ELSE "/" \o ToString(p.den)
====
