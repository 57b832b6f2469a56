---- MODULE Reals ----
EXTENDS Integers
Real == UNSUPPORTED
a / b == UNSUPPORTED
Infinity == UNSUPPORTED
====
