---- MODULE CSV ----
CSVWrite(template, val, file) == UNSUPPORTED
CSVWriteRecord(record, delimiter, headers, file) == UNSUPPORTED
CSVRead(columns, delimiter, file) == UNSUPPORTED
CSVRecords(file) == UNSUPPORTED
====
