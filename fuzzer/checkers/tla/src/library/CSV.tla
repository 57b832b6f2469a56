---- MODULE CSV ----
LOCAL INSTANCE Sequences
LOCAL ToString(v) == NATIVE
LOCAL FormatText(template, parameters) == NATIVE
LOCAL WriteText(file, text, appends) == NATIVE

CSVWrite(template, val, file) == WriteText(file, FormatText(template, [k \in DOMAIN val |-> ToString(val[k])]) \o "\n", TRUE)

CSVWriteRecord(record, delimiter, headers, file) == UNSUPPORTED
CSVRead(columns, delimiter, file) == UNSUPPORTED
CSVRecords(file) == UNSUPPORTED
====
