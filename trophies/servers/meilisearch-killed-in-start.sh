#!/usr/bin/env bash
# Meilisearch cannot start any more after it is killed during a start, while it rewrites its file VERSION.
# It needs meilisearch, curl, strace and ip. It exits with 0 if the bug shows.
set -euo pipefail
# The server gets a private network.
[ "${1:-}" = inside ] || exec unshare --map-root-user --net "$0" inside
ip link set lo up
data=$(mktemp -d)
trap '{ kill -9 $(jobs -p); wait; } 2>/dev/null || true; rm -r "$data"' EXIT
cd "$data"
server=(meilisearch --no-analytics --http-addr 127.0.0.1:7700)

"${server[@]}" >/dev/null 2>&1 &
curl --noproxy '*' --silent --retry 30 --retry-delay 1 --retry-all-errors 127.0.0.1:7700/health
kill $!
wait

timeout 30 strace --quiet=all --follow-forks --output /dev/null --trace-path "$data/data.ms/VERSION" \
    --inject=write:error=EIO:signal=KILL "${server[@]}" || true
{ timeout 10 "${server[@]}" 2>&1 || true; } | grep -F 'Version file is corrupted'
