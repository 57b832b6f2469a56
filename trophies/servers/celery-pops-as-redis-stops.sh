#!/usr/bin/env bash
# A Celery worker loses a task, despite late acknowledgments, if Redis shuts down cleanly just after handing it over.
# The worker pops the task, and records it as unacknowledged only with a second command.
# It needs celery[redis] from PyPI, redis-server, redis-cli and ip. It exits with 0 if the bug shows.
set -euo pipefail
# The servers get a private network.
[ "${1:-}" = inside ] || exec unshare --map-root-user --net "$0" inside
ip link set lo up
data=$(mktemp -d)
trap '{ kill $(jobs -p); wait; } 2>/dev/null || true; rm -r "$data"' EXIT
cd "$data"
cat >tasks.py <<END
import os, pathlib, signal, sys, time, redis
from celery import Celery

app = Celery("tasks", broker="redis://127.0.0.1")
app.conf.update(task_acks_late=True, task_reject_on_worker_lost=True, broker_transport_options={"visibility_timeout": 5})

@app.task(name="touch")
def touch(name):
    pathlib.Path(name).touch()

if __name__ == "__main__":
    touch.delay("before")
    time.sleep(2)
    # The worker is held while it waits in BRPOP, so that it reads the reply only after the shutdown.
    while not redis.Redis().info()["blocked_clients"]:
        pass
    os.kill(int(sys.argv[1]), signal.SIGSTOP)
    touch.delay("lost")
END

start_redis() { redis-server --bind 127.0.0.1 --appendonly yes --appendfsync always --logfile /dev/null & }
start_redis
sleep 1
celery --app tasks worker --concurrency 1 >log 2>&1 &
worker=$!
sleep 10
python3 tasks.py $worker
redis-cli shutdown
kill -CONT $worker
sleep 3
start_redis
sleep 1
python3 -c 'import tasks; tasks.touch.delay("after")'
# The worker looks for unacknowledged tasks every 100 seconds.
sleep 130
[ -e before ]
[ -e after ]
[ ! -e lost ]
[ "$(redis-cli llen celery)$(redis-cli hlen unacked)" = 00 ]
