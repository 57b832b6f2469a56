---- MODULE TLCExt ----
AssertEq(a, b) == a = b
TLCNoOp(val) == val
TLCCache(expression, closure) == expression

LOCAL TLCSet(i, v) == NATIVE
TLCGetOrDefault(key, default) == NATIVE
\* The binder fixes the old value before the register changes.
TLCGetAndSet(key, Op(_, _), val, default) ==
    CHOOSE before \in {TLCGetOrDefault(key, default)} : TLCSet(key, Op(before, val))
TLCModelValue(text) == NATIVE

AssertError(message, expression) == UNSUPPORTED
Trace == UNSUPPORTED
CounterExample == UNSUPPORTED
ToTrace(counterexample) == UNSUPPORTED
TLCDefer(expression) == UNSUPPORTED
PickSuccessor(condition) == UNSUPPORTED
TLCFP(val) == UNSUPPORTED
TLCEvalDefinition(text) == UNSUPPORTED
====
