#!/usr/bin/env bash
# Redis does not replicate a consumer that XAUTOCLAIM creates without claiming an entry.
# It needs redis-server, redis-cli and ip. It exits with 0 if the bug shows.
set -euo pipefail
# The servers get a private network.
[ "${1:-}" = inside ] || exec unshare --map-root-user --net "$0" inside
ip link set lo up
data=$(mktemp -d)
trap '{ kill -9 $(jobs -p); wait; } 2>/dev/null || true; rm -r "$data"' EXIT
server=(redis-server --bind 127.0.0.1 --dir "$data" --logfile /dev/null --repl-diskless-sync-delay 0)

"${server[@]}" --port 7001 &
"${server[@]}" --port 7002 --replicaof 127.0.0.1 7001 &
sleep 2
redis-cli -p 7001 <<END
xgroup create stream group 0 mkstream
wait 1 0
xautoclaim stream group consumer 0 0
set later 1
wait 1 0
END
redis-cli -p 7001 xinfo consumers stream group | grep -x consumer
[ "$(redis-cli -p 7002 get later)" = 1 ]
[ -z "$(redis-cli -p 7002 xinfo consumers stream group)" ]
