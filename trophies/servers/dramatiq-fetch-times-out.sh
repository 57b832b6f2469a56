#!/usr/bin/env bash
# If a fetch of Dramatiq times out, and Redis runs it later, its messages belong to a worker that never got them.
# They do not run for as long as that worker lives.
# It needs dramatiq[redis] with redis-py 8, redis-server and ip. It exits with 0 if the bug shows.
set -euo pipefail
# The servers get a private network.
[ "${1:-}" = inside ] || exec unshare --map-root-user --net "$0" inside
ip link set lo up
data=$(mktemp -d)
trap '{ kill $(jobs -p); wait; } 2>/dev/null || true; rm -r "$data"' EXIT
cd "$data"
cat >tasks.py <<END
import pathlib, dramatiq
from dramatiq.brokers.redis import RedisBroker

# Each command looks for the messages of workers that have been silent for ten seconds.
dramatiq.set_broker(RedisBroker(url="redis://127.0.0.1", heartbeat_timeout=10_000, maintenance_chance=1_000_000))

@dramatiq.actor
def touch(name):
    pathlib.Path(name).touch()
END

redis-server --bind 127.0.0.1 --logfile /dev/null &
redis=$!
sleep 1
dramatiq tasks --processes 1 2>log &
sleep 5
# The worker waits a moment, so that its next fetch is the one that Redis answers too late.
pkill -STOP --parent $!
python3 -c 'import tasks; tasks.touch.send("first")'
kill -STOP $redis
pkill -CONT --parent $!
sleep 7
kill -CONT $redis
sleep 5
python3 -c 'import tasks; tasks.touch.send("second")'
sleep 40
[ -e second ]
[ ! -e first ]
