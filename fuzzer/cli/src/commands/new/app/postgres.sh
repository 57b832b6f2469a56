#!/bin/sh
# Runs PostgreSQL in the directory `pg`. With the argument `init`, it only creates that directory.
set -eu
# Debian keeps the server's programs off the search path.
for directory in /usr/lib/postgresql/*/bin; do
    PATH=$PATH:$directory
done
if [ "${1:-}" = init ]; then
    initdb --auth trust --username shop --locale C --encoding UTF8 --no-sync pg
    echo 'host all all all trust' >>pg/pg_hba.conf
else
    exec postgres -D pg -h 0.0.0.0 -k '' -c shared_buffers=2MB -c max_files_per_process=64
fi
