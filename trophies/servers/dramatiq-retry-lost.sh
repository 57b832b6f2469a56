#!/usr/bin/env bash
# Dramatiq loses a message whose actor fails while Redis is away: it cannot enqueue the retry, and still acknowledges the message.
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
import pathlib, time, dramatiq
from dramatiq.brokers.redis import RedisBroker

dramatiq.set_broker(RedisBroker(host="127.0.0.1"))

@dramatiq.actor(min_backoff=100)
def fail_once():
    if not pathlib.Path("tried").exists():
        pathlib.Path("tried").touch()
        time.sleep(2)
        raise RuntimeError("the first attempt fails")
    pathlib.Path("retried").touch()
END

"${server[@]}" &
sleep 1
dramatiq tasks --processes 1 2>log &
python3 -c 'import tasks; tasks.fail_once.send()'
timeout 30 sh -c 'until [ -e tried ]; do sleep 0.1; done'
redis-cli shutdown
# This outlasts the retries of redis-py.
sleep 15
"${server[@]}" &
sleep 20
grep 'Unexpected failure in after_process_message' log
[ ! -e retried ]
# The message is in no queue, not even that of dead letters.
[ "$(redis-cli keys '*')" = dramatiq:__heartbeats__ ]
