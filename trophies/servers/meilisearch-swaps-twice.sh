#!/usr/bin/env bash
# Meilisearch swaps two indexes twice if it is killed after the swap, and then reports one successful swap.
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
"${ask[@]}" --json '[{"id": "old"}]' $url/indexes/live/documents
"${ask[@]}" --json '[{"id": "new"}]' $url/indexes/staged/documents
sleep 3

# A thread commits the swap and exits. Another thread then records that the task is done.
strace --quiet=all --follow-forks --attach "$server" --output /dev/null --inject=exit:signal=KILL &
sleep 1
"${ask[@]}" --json '[{"indexes": ["live", "staged"]}]' $url/swap-indexes || true
wait 2>/dev/null

start
sleep 3
"${ask[@]}" "$url/tasks?types=indexSwap&statuses=succeeded" | grep -F '"total":1'
"${ask[@]}" $url/indexes/live/documents | grep -F '"id":"old"'
