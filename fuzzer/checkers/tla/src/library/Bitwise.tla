---- MODULE Bitwise ----
\* Negative numbers are in two's complement, with 32 bits.
LOCAL INSTANCE Integers

LOCAL Flip(a) == -1 - a
a & b == NATIVE
a | b == Flip(Flip(a) & Flip(b))
a ^^ b == (a | b) & Flip(a & b)

\* Flips the bits below the highest that is set, and clears that one.
Not(a) == IF a <= 0 THEN 0 ELSE Flip(a) & (CHOOSE ones \in {2 * (2 ^ i - 1) + 1 : i \in 0..30} : ones >= a)

\* Shifts zeros in, and takes the distance modulo 32.
shiftR(a, distance) ==
    LET once == (a \div 2) & 2147483647
    IN IF distance % 32 = 0 THEN a ELSE once \div 2 ^ ((distance % 32) - 1)
====
