#!/usr/bin/env bash
# Meilisearch reports that a task has failed although it has stored the documents, if it is killed as the task ends.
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
# The scheduler removes the task's file, and then records that the task is done.
scheduler=$(grep -lx scheduler /proc/"$server"/task/*/comm | cut -d / -f 5)
strace --quiet=all --attach "$scheduler" --output /dev/null --inject=unlink:delay_exit=5s &
sleep 1
"${ask[@]}" --json '[{"id": "stored"}]' $url/indexes/test/documents
sleep 3
kill -9 "$server"
wait 2>/dev/null

start
sleep 3
"${ask[@]}" $url/tasks/0 | grep -F '"status":"failed"'
"${ask[@]}" $url/indexes/test/documents | grep -F '"id":"stored"'
