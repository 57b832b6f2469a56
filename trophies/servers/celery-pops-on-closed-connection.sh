#!/usr/bin/env bash
# A Celery worker loses a task, despite late acknowledgments, after its connections to Redis have become half-open.
# It needs celery[redis] from PyPI, redis-server and ip. It exits with 0 if the bug shows.
set -euo pipefail
# The servers get a private network.
[ "${1:-}" = inside ] || exec unshare --map-root-user --net "$0" inside
ip link set lo up
data=$(mktemp -d)
trap '{ kill -9 $(jobs -p) "-${worker:-}"; wait; } 2>/dev/null || true; rm -r "$data"' EXIT
cd "$data"

cat >tasks.py <<'END'
from celery import Celery
from redis import Redis

queue = Celery("tasks", broker="redis://127.0.0.1:6380/0")
queue.conf.update(task_acks_late=True, task_reject_on_worker_lost=True, broker_connection_max_retries=None,
                  broker_transport_options={"visibility_timeout": 5, "socket_timeout": 5})

@queue.task
def record(number):
    Redis("127.0.0.1", db=1).sadd("done", number)
END

# At SIGUSR1, this proxy imitates a reboot of the broker's machine: the open connections fall silent, and each is
# reset when it next sends. Redis keeps all its data.
cat >proxy.py <<'END'
import asyncio, signal, socket, struct

upstreams = set()

async def forward(reader, writer):
    replies, upstream = await asyncio.open_connection("127.0.0.1", 6379)
    upstreams.add(upstream)
    async def back():
        while (data := await replies.read(65536)) and upstream in upstreams:
            writer.write(data)
    task = asyncio.create_task(back())
    try:
        while (data := await reader.read(65536)) and upstream in upstreams:
            upstream.write(data)
        if data:
            writer.get_extra_info("socket").setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    except OSError:
        pass
    task.cancel(), writer.transport.abort(), upstream.close()

def reboot():
    while upstreams:
        upstreams.pop().close()

async def main():
    asyncio.get_running_loop().add_signal_handler(signal.SIGUSR1, reboot)
    await (await asyncio.start_server(forward, "127.0.0.1", 6380)).serve_forever()

asyncio.run(main())
END

send() { python3 -c "import tasks; tasks.record.delay($1)"; }
ran() {
    for _ in $(seq "$2"); do
        [ "$(redis-cli -n 1 sismember 'done' "$1")" = 0 ] || return 0
        sleep 1
    done
    return 1
}

redis-server --save '' >/dev/null &
python3 proxy.py &
proxy=$!
sleep 2
setsid celery -A tasks worker -l info -c 1 >worker.log 2>&1 &
worker=$!
send 1
ran 1 60
sleep 2
kill -USR1 $proxy
sleep 1
send 2
# A worker looks for unacknowledged tasks every 100 seconds.
if ran 2 200; then exit 1; fi
# The worker is well, and Redis no longer has task 2.
send 3
ran 3 30
echo "queued: $(redis-cli llen celery), unacknowledged: $(redis-cli hlen unacked), done: $(redis-cli -n 1 smembers 'done' | xargs)" |
    grep -Fx 'queued: 0, unacknowledged: 0, done: 1 3'
