---- MODULE IOUtils ----
LOCAL FormatText(template, parameters) == NATIVE
LOCAL Filled(template, parameters) == [k \in DOMAIN template |-> FormatText(template[k], parameters)]

IOEnv == NATIVE
atoi(text) == NATIVE
IOEnvExec(environment, command) == NATIVE
IOExec(command) == IOEnvExec(<<>>, command)
IOExecTemplate(template, parameters) == IOExec(Filled(template, parameters))
IOEnvExecTemplate(environment, template, parameters) == IOEnvExec(environment, Filled(template, parameters))

IOSerialize(val, file, compress) == UNSUPPORTED
IODeserialize(file, compressed) == UNSUPPORTED
Serialize(val, file, options) == UNSUPPORTED
Deserialize(file, options) == UNSUPPORTED
zeroPadN(n, width) == UNSUPPORTED
====
