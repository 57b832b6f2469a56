#!/usr/bin/env bash
# If Redis hangs while a worker of Dramatiq holds a delayed message, the thread for delayed messages dies of a timeout.
# The worker lives on, but runs no delayed message or retry again.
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

dramatiq.set_broker(RedisBroker(url="redis://127.0.0.1"))

@dramatiq.actor
def touch(name):
    pathlib.Path(name).touch()
END

redis-server --bind 127.0.0.1 --logfile /dev/null &
redis=$!
sleep 1
dramatiq tasks --processes 1 2>log &
python3 -c 'import tasks; tasks.touch.send_with_options(args=["held"], delay=600_000)'
sleep 5
# This outlasts two of redis-py's timeouts: that of the fetch, and that of handing the message back.
kill -STOP $redis
sleep 14
kill -CONT $redis
python3 -c 'import tasks; tasks.touch.send("plain"); tasks.touch.send_with_options(args=["delayed"], delay=100)'
sleep 15
grep 'Exception in thread' log
[ -e plain ]
[ ! -e delayed ]
