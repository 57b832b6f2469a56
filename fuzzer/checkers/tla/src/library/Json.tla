---- MODULE Json ----
ToJson(val) == UNSUPPORTED
ToJsonArray(val) == UNSUPPORTED
ToJsonObject(val) == UNSUPPORTED
JsonSerialize(file, val) == UNSUPPORTED
JsonDeserialize(file) == UNSUPPORTED
ndJsonSerialize(file, val) == UNSUPPORTED
ndJsonDeserialize(file) == UNSUPPORTED
====
