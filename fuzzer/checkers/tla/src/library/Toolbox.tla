---- MODULE Toolbox ----
_TETrace == UNSUPPORTED
_TEPosition == UNSUPPORTED
====
