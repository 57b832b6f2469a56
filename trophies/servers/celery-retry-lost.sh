#!/usr/bin/env bash
# Celery loses a task whose retry it cannot publish, despite late acknowledgments: it rejects the task without requeuing it.
# Here Redis refuses new messages for a moment. A shutdown of Redis does the same, unless the worker crashes on it first.
# It needs celery[redis] from PyPI, redis-server, redis-cli and ip. It exits with 0 if the bug shows.
set -euo pipefail
# The servers get a private network.
[ "${1:-}" = inside ] || exec unshare --map-root-user --net "$0" inside
ip link set lo up
data=$(mktemp -d)
trap '{ kill $(jobs -p); wait; } 2>/dev/null || true; rm -r "$data"' EXIT
cd "$data"
cat >tasks.py <<END
import pathlib, time, redis
from celery import Celery

app = Celery("tasks", broker="redis://127.0.0.1")
app.conf.update(task_acks_late=True, task_acks_on_failure_or_timeout=False, broker_transport_options={"visibility_timeout": 5})

@app.task(name="record", autoretry_for=(Exception,), max_retries=None, default_retry_delay=1)
def record(name):
    pathlib.Path("begun").touch()
    time.sleep(1)
    redis.Redis().sadd("done", name)
END

redis-server --bind 127.0.0.1 --logfile /dev/null &
sleep 1
celery --app tasks worker --concurrency 1 >log 2>&1 &
sleep 10
python3 -c 'import tasks; tasks.record.delay("lost")'
until [ -e begun ]; do sleep 0.1; done
redis-cli acl setuser default -sadd -lpush
until grep -q 'reject requeue=False' log; do sleep 0.1; done
redis-cli acl setuser default +@all
python3 -c 'import tasks; tasks.record.delay("after")'
sleep 15
[ "$(redis-cli smembers 'done')" = after ]
[ "$(redis-cli llen celery)$(redis-cli hlen unacked)" = 00 ]
