---- MODULE TLCExt ----
AssertEq(a, b) == a = b
TLCNoOp(val) == val
TLCCache(expression, closure) == expression

AssertError(message, expression) == UNSUPPORTED
TLCGetOrDefault(key, default) == UNSUPPORTED
TLCGetAndSet(key, Op(_, _), val, default) == UNSUPPORTED
Trace == UNSUPPORTED
CounterExample == UNSUPPORTED
ToTrace(counterexample) == UNSUPPORTED
TLCModelValue(text) == UNSUPPORTED
TLCDefer(expression) == UNSUPPORTED
PickSuccessor(condition) == UNSUPPORTED
TLCFP(val) == UNSUPPORTED
TLCEvalDefinition(text) == UNSUPPORTED
====
