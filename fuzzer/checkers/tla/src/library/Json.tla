---- MODULE Json ----
LOCAL INSTANCE Sequences
LOCAL FoldLeft(Op(_, _), base, items) == NATIVE
LOCAL WriteText(file, text, appends) == NATIVE

ToJson(val) == NATIVE
ToJsonArray(val) == ToJson(val)
ToJsonObject(val) == UNSUPPORTED
JsonSerialize(file, val) == WriteText(file, ToJson(val), FALSE)
JsonDeserialize(file) == NATIVE
ndJsonSerialize(file, val) == WriteText(file, FoldLeft(LAMBDA text, item : text \o ToJson(item) \o "\n", "", val), FALSE)
ndJsonDeserialize(file) == NATIVE
====
