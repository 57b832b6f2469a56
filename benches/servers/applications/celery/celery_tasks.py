"""Accepts mails over HTTP, and has a Celery worker record each one as sent."""

from celery import Celery
from flask import Flask
from redis import Redis

queue = Celery("celery_tasks", broker="redis://broker:6379/0")
queue.conf.update(
    task_acks_late=True,
    task_reject_on_worker_lost=True,
    task_acks_on_failure_or_timeout=False,
    broker_connection_retry_on_startup=True,
    broker_connection_max_retries=None,
    broker_transport_options={"visibility_timeout": 5, "socket_timeout": 5, "socket_connect_timeout": 5},
)
store = Redis("broker", db=1, socket_timeout=2, socket_connect_timeout=2)
web = Flask(__name__)


@queue.task(autoretry_for=(Exception,), max_retries=None, default_retry_delay=1)
def send_mail(number: int) -> None:
    store.sadd("sent", number)


@web.post("/mails/<int:number>")
def accept(number: int) -> tuple[str, int]:
    send_mail.delay(number)
    return "accepted", 202


@web.get("/sent")
def sent() -> list[int]:
    return sorted(map(int, store.smembers("sent")))
