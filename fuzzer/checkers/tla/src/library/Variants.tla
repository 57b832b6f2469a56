---- MODULE Variants ----
UNIT == "U_OF_UNIT"
Variant(name, content) == [tag |-> name, value |-> content]
VariantTag(variant) == variant.tag
VariantGetUnsafe(name, variant) == variant.value
VariantGetOrElse(name, variant, otherwise) == IF VariantTag(variant) = name THEN variant.value ELSE otherwise
VariantFilter(name, variants) == {kept.value : kept \in {variant \in variants : VariantTag(variant) = name}}
====
