#!/usr/bin/env bash
# Redis loses a hash's field that HPERSIST has made permanent, if it applies that command after the old deadline.
# A replica that lags does so, and so does a primary that restarts and reads its log.
# It needs redis-server, redis-cli and ip. It exits with 0 if the bug shows.
set -euo pipefail
# The servers get a private network.
[ "${1:-}" = inside ] || exec unshare --map-root-user --net "$0" inside
ip link set lo up
data=$(mktemp -d)
trap '{ kill -9 $(jobs -p); wait; } 2>/dev/null || true; rm -r "$data"' EXIT
server=(redis-server --bind 127.0.0.1 --dir "$data" --logfile /dev/null --repl-diskless-sync-delay 0)
primary=("${server[@]}" --port 7001 --appendonly yes --appendfsync always)

"${primary[@]}" &
"${server[@]}" --port 7002 --replicaof 127.0.0.1 7001 &
replica=$!
sleep 2
printf 'hset hash field precious\nwait 1 0\n' | redis-cli -p 7001

kill -STOP $replica
printf 'hexpire hash 1 fields 1 field\nhpersist hash fields 1 field\n' | redis-cli -p 7001
sleep 2
kill -CONT $replica
printf 'set later 1\nwait 1 0\n' | redis-cli -p 7001
[ "$(redis-cli -p 7001 hget hash field)" = precious ]
[ "$(redis-cli -p 7002 get later)" = 1 ]
[ -z "$(redis-cli -p 7002 hget hash field)" ]
echo "the replica has lost the field"

redis-cli -p 7001 shutdown
sleep 1
"${primary[@]}" &
sleep 1
[ "$(redis-cli -p 7001 get later)" = 1 ]
[ -z "$(redis-cli -p 7001 hget hash field)" ]
echo "the primary has lost the field"
