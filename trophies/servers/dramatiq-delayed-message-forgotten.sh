#!/usr/bin/env bash
# A worker of Dramatiq forgets its delayed messages while Redis restarts. They do not run for as long as that worker lives.
# It needs dramatiq[redis], redis-server, redis-cli and ip. It exits with 0 if the bug shows.
set -euo pipefail
# The servers get a private network.
[ "${1:-}" = inside ] || exec unshare --map-root-user --net "$0" inside
ip link set lo up
data=$(mktemp -d)
trap '{ kill $(jobs -p); wait; } 2>/dev/null || true; rm -r "$data"' EXIT
cd "$data"
server=(redis-server --bind 127.0.0.1 --appendonly yes --logfile /dev/null)
cat >tasks.py <<END
import pathlib, dramatiq
from dramatiq.brokers.redis import RedisBroker

# Each command looks for the messages of dead workers, so waiting longer would not help.
dramatiq.set_broker(RedisBroker(host="127.0.0.1", maintenance_chance=1_000_000, heartbeat_timeout=5000))

@dramatiq.actor
def touch(name):
    pathlib.Path(name).touch()
END

"${server[@]}" &
sleep 1
dramatiq tasks --processes 1 &
python3 -c 'import tasks; tasks.touch.send_with_options(args=["before"], delay=25_000)'
sleep 5
redis-cli shutdown
# This outlasts the retries of redis-py.
sleep 12
"${server[@]}" &
sleep 5
python3 -c 'import tasks; tasks.touch.send_with_options(args=["after"], delay=1000)'
sleep 30
[ -e after ]
[ ! -e before ]
redis-cli hvals dramatiq:default.DQ.msgs | grep before
