"""Actors that record each job's number in the Redis set `done`."""

import json
import time

import dramatiq
import redis
from dramatiq.brokers.redis import RedisBroker

URL = "redis://db"
db = redis.Redis.from_url(URL)
# By default, one command in 1,000 looks for the messages of dead workers, which takes an idle queue many minutes.
dramatiq.set_broker(RedisBroker(url=URL, maintenance_chance=1_000_000))  # type: ignore[no-untyped-call]


@dramatiq.actor(max_retries=None, min_backoff=500, max_backoff=2000)
def record(number: int, not_before: float = 0, fail_once: bool = False) -> None:
    # Dramatiq rounds times to milliseconds.
    if time.time() < not_before - 0.01:
        print(f"job {number} ran before its time", flush=True)
    time.sleep(0.5)
    if fail_once and db.sadd("tried", number):
        raise dramatiq.Retry("the first attempt fails")
    db.sadd("done", number)


def submit(number: int) -> None:
    """Send a plain, a delayed or a retried message, depending on the number."""
    match number % 3:
        case 0:
            record.send(number)
        case 1:
            record.send_with_options(args=(number, time.time() + 2), delay=2000)
        case _:
            record.send(number, fail_once=True)
    db.sadd("accepted", number)


def finished() -> list[int]:
    """Return the jobs that have run, and log those that never can, to tell a loss from a stall."""
    atomic = db.pipeline()
    atomic.smembers("done")
    atomic.sdiff(["accepted", "done"])
    atomic.hvals("dramatiq:default.msgs")
    atomic.hvals("dramatiq:default.DQ.msgs")
    done, waiting, queued, delayed = atomic.execute()
    stored = {json.loads(message)["args"][0] for message in queued + delayed}
    for number in set(map(int, waiting)) - stored:
        print(f"job {number} is in no queue", flush=True)
    return sorted(map(int, done))
