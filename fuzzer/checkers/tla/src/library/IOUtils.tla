---- MODULE IOUtils ----
IOSerialize(val, file, compress) == UNSUPPORTED
IODeserialize(file, compressed) == UNSUPPORTED
Serialize(val, file, options) == UNSUPPORTED
Deserialize(file, options) == UNSUPPORTED
IOExec(command) == UNSUPPORTED
IOEnvExec(environment, command) == UNSUPPORTED
IOExecTemplate(template, parameters) == UNSUPPORTED
IOEnvExecTemplate(environment, template, parameters) == UNSUPPORTED
IOEnv == UNSUPPORTED
atoi(text) == UNSUPPORTED
zeroPadN(n, width) == UNSUPPORTED
====
