---- MODULE OfSequences ----
EXTENDS SequencesExt
s == <<4, 7, 4, 9>>
Four(n) == n = 4
ASSUME SelectSeq(s, Four) = <<4, 4>> /\ SortSeq(s, >=) = <<9, 7, 4, 4>>
ASSUME Cons(1, <<2>>) = <<1, 2>> /\ Snoc(1, <<2>>) = <<2, 1>> /\ Reverse(s) = <<9, 4, 7, 4>>
ASSUME Front(s) = <<4, 7, 4>> /\ Front(<<>>) = <<>> /\ Last(s) = 9
ASSUME SeqMod(6, 3) = 3 /\ SeqMod(7, 3) = 1 /\ SeqMod(0, 3) = 3
ASSUME FoldLeft(LAMBDA acc, n : 10 * acc + n, 1, s) = 14749 /\ FoldSeq(LAMBDA n, acc : 10 * acc + n, 1, s) = 14749
ASSUME FoldRight(LAMBDA n, acc : 10 * acc + n, s, 1) = 19474
ASSUME FoldLeftDomain(Append, <<>>, s) = <<1, 2, 3, 4>> /\ FoldRightDomain(Snoc, s, <<>>) = <<4, 3, 2, 1>>
ASSUME ToSet(s) = {4, 7, 9} /\ ToBag(s) = (4 :> 2 @@ 7 :> 1 @@ 9 :> 1)
ASSUME SetToSeq({3, 1, 2}) = <<1, 2, 3>> /\ SetToSortSeq({3, 1, 2}, >) = <<3, 2, 1>>
ASSUME SetToSeqs({5, 6}) = {<<5, 6>>, <<6, 5>>} /\ SetToSeqs({}) = {<<>>}
ASSUME SetToAllKPermutations({5, 6}) = {<<>>, <<5>>, <<6>>, <<5, 6>>, <<6, 5>>}
ASSUME TupleOf({5}, 2) = {<<5, 5>>} /\ SeqOf({5}, 2) = {<<>>, <<5>>, <<5, 5>>} /\ <<6, 5>> \in BoundedSeq(5..6, 2)
ASSUME Contains(s, 9) /\ ~Contains(s, 1) /\ IsSorted(<<1, 1, 2>>, <=) /\ ~IsSorted(s, <=)
ASSUME SelectInSeq(s, Four) = 1 /\ SelectLastInSeq(s, Four) = 3 /\ SelectInSeq(<<1>>, Four) = 0
ASSUME SelectInSubSeq(s, 2, 4, Four) = 3 /\ SelectInSubSeq(s, 4, 4, Four) = 0 /\ SelectInSubSeq(s, 9, 8, Four) = 0
ASSUME SelectLastInSubSeq(s, 2, 4, Four) = 3 /\ SelectLastInSubSeq(s, 1, 2, Four) = 1 /\ SelectLastInSeq(<<>>, Four) = 0
ASSUME InsertAt(s, 2, 0) = <<4, 0, 7, 4, 9>> /\ InsertAt(<<1>>, 2, 0) = <<1, 0>>
ASSUME ReplaceAt(s, 2, 0) = <<4, 0, 4, 9>> /\ RemoveAt(s, 2) = <<4, 4, 9>>
ASSUME Remove(s, 4) = <<7, 9>> /\ ReplaceAll(s, 4, 0) = <<0, 7, 0, 9>>
ASSUME RemoveFirst(s, 4) = <<7, 4, 9>> /\ RemoveFirst(s, 1) = s /\ RemoveFirstMatch(s, LAMBDA n : n > 4) = <<4, 4, 9>>
ASSUME IsPrefix(<<4, 7>>, s) /\ IsPrefix(s, s) /\ ~IsPrefix(<<7>>, s) /\ IsPrefix("ab", "abc")
ASSUME IsStrictPrefix(<<>>, s) /\ ~IsStrictPrefix(s, s)
ASSUME IsSuffix(<<4, 9>>, s) /\ ~IsSuffix(<<4>>, s) /\ ~IsSuffix(s, <<9>>) /\ IsStrictSuffix(<<>>, s) /\ ~IsStrictSuffix(s, s)
ASSUME Prefixes(<<1, 2>>) = {<<>>, <<1>>, <<1, 2>>} /\ Suffixes(<<1, 2>>) = {<<>>, <<2>>, <<1, 2>>}
ASSUME LongestCommonPrefix({s, <<4, 7, 5>>}) = <<4, 7>> /\ LongestCommonPrefix({s, <<>>}) = <<>>
ASSUME LongestCommonPrefix({"abc", "abd"}) = "ab" /\ CommonPrefixes({s, <<4, 5>>}) = {<<>>, <<4>>}
ASSUME FlattenSeq(<< <<1>>, <<>>, <<2, 3>> >>) = <<1, 2, 3>> /\ FlattenSeq(<<>>) = <<>> /\ FlattenSeq(<<"a", "b">>) = "ab"
ASSUME Zip(s, <<1, 2>>) = << <<4, 1>>, <<7, 2>> >> /\ Zip(<<>>, s) = <<>>
ASSUME Interleave(<<1, 3>>, <<2, 4>>) = << <<1>>, <<2>>, <<3>>, <<4>> >> /\ Interleave(<<>>, <<>>) = << <<>>, <<>> >>
ASSUME AllSubSeqs(<<1, 2, 3>>) \ SubSeqs(<<1, 2, 3>>) = {<<1, 3>>} /\ Cardinality(SubSeqs(<<1, 2, 3>>)) = 7
ASSUME IndexFirstSubSeq(<<4, 9>>, s) = 3 /\ IndexFirstSubSeq(<<>>, s) = 1
ASSUME ReplaceSubSeqAt(2, <<0>>, <<7, 4>>, s) = <<4, 0, 9>>
ASSUME ReplaceFirstSubSeq(<<>>, <<4>>, s) = <<7, 4, 9>> /\ ReplaceFirstSubSeq("x", "q", "ab") = "ab"
ASSUME ReplaceAllSubSeqs("x", "aa", "aaabaa") = "xabx" /\ ReplaceAllSubSeqs("x", "", "ab") = "xaxb"
ASSUME ReplaceAllSubSeqs(<<0>>, <<1>>, <<1, 2>>) = <<0, 2>>
====
