---- MODULE Misrule ----
\* The step that changes no variable.
Skip == NATIVE
\* Any number of A steps, also none.
Repeat(A) == NATIVE
\* A(e) for each element e of the sequence, in order.
Each(sequence, A(_)) == NATIVE
\* A rule that the specification lacks. Variables that A does not assign keep their value.
Deviation(name, A) == NATIVE
====
