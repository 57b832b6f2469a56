#!/usr/bin/env bash
# Meilisearch accepts a task without syncing the file with its documents.
# The script checks that, and empties the file as a power loss may. The task then fails.
# It needs meilisearch, curl, strace and ip. It exits with 0 if the bug shows.
set -euo pipefail
# The server gets a private network.
[ "${1:-}" = inside ] || exec unshare --map-root-user --net "$0" inside
ip link set lo up
data=$(mktemp -d)
trap '{ kill -9 $(jobs -p); wait; } 2>/dev/null || true; rm -r "$data"' EXIT
cd "$data"
ask=(curl --noproxy '*' --silent --write-out '\n')
url=127.0.0.1:7700

start() {
    meilisearch --no-analytics --http-addr $url >/dev/null 2>&1 &
    server=$!
    "${ask[@]}" --retry 30 --retry-delay 1 --retry-all-errors $url/health
}

start
# The thread of the first task does not exit, so the second task waits.
strace --quiet=all --follow-forks --attach "$server" --decode-fds=path --output syncs \
    --trace=exit,fsync,fdatasync,sync,syncfs --inject=exit:delay_enter=5s &
sleep 1
"${ask[@]}" --json '{"uid": "test"}' $url/indexes
"${ask[@]}" --json '[{"id": "precious"}]' $url/indexes/test/documents | grep -F '"status":"enqueued"'
kill -9 "$server"
wait 2>/dev/null
grep -m 1 -F 'tasks/data.mdb>' syncs
if grep -E 'update_files| sync(fs)?\(' syncs; then
    exit 1
fi
truncate --no-create --size 0 data.ms/update_files/*

start
sleep 3
"${ask[@]}" $url/tasks/1 | grep -F '"status":"failed"'
"${ask[@]}" $url/indexes/test/documents | grep -F '"total":0'
