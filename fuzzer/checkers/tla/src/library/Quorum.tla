---- MODULE Quorum ----
\* The nonempty families of subsets that meet each other and stay in the family when they grow.
QuorumSystem(S) ==
    {F \in (SUBSET SUBSET S) \ {{}} : \A Q \in F : (\A R \in F : Q \cap R # {}) /\ (\A e \in S : Q \cup {e} \in F)}
====
