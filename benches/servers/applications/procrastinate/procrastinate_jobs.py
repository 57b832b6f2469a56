"""An API that defers jobs and lists the finished ones, and the worker that runs them."""

import asyncio
import json
import logging
import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import procrastinate
import psycopg

CONNINFO = "connect_timeout=10 keepalives_idle=10 keepalives_interval=2 tcp_user_timeout=5000"
RUNS = "CREATE TABLE runs (id serial, job bigint, began timestamptz DEFAULT now(), ended timestamptz)"
FINISHED = """
    SELECT DISTINCT (args->>'number')::bigint FROM procrastinate_jobs j JOIN runs ON job = j.id
    WHERE status = 'succeeded' AND ended IS NOT NULL
"""
# A job that was retried may have been taken from a worker that only seemed dead, and that still runs it.
OVERLAPS = """
    SELECT a.job, b.job FROM runs a JOIN procrastinate_jobs ja ON ja.id = a.job,
                             runs b JOIN procrastinate_jobs jb ON jb.id = b.job
    WHERE ja.lock = jb.lock AND a.id <> b.id AND a.began <= b.began AND b.began < a.ended
    AND NOT EXISTS (SELECT FROM procrastinate_events WHERE job_id IN (a.job, b.job) AND type = 'deferred_for_retry')
"""

app = procrastinate.App(connector=procrastinate.PsycopgConnector(conninfo=CONNINFO, min_size=1, max_size=4))


@app.task(name="work", retry=procrastinate.RetryStrategy(wait=1), pass_context=True)
async def work(context: procrastinate.JobContext, number: int) -> None:
    run = await app.connector.execute_query_one_async(
        "INSERT INTO runs (job) VALUES (%(job)s) RETURNING id", job=context.job.id
    )
    await asyncio.sleep(2 if number % 2 else 0.05)
    await app.connector.execute_query_async("UPDATE runs SET ended = now() WHERE id = %(id)s", id=run["id"])


# The recipe of "Retry stalled jobs" in Procrastinate's manual, each minute instead of every tenth.
@app.periodic(cron="* * * * *")
@app.task(name="retry_stalled_jobs", queueing_lock="retry_stalled_jobs", pass_context=True)
async def retry_stalled_jobs(context: procrastinate.JobContext, timestamp: int) -> None:
    for job in await app.job_manager.get_stalled_jobs():
        await app.job_manager.retry_job(job)


class Api(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        number = int(self.path[1:])
        self.reply(work.configure(lock=(None, "red", "green")[number % 3]).defer(number=number))

    def do_GET(self) -> None:
        with psycopg.connect(CONNINFO) as db:
            for first, second in db.execute(OVERLAPS):
                print(f"lock violated: job {second} began while job {first} ran", flush=True)
            self.reply([number for (number,) in db.execute(FINISHED)])

    def reply(self, value: object) -> None:
        body = json.dumps(value).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


if __name__ == "__main__":
    logging.basicConfig(level=logging.INFO)
    match sys.argv[1]:
        case "migrate":
            with psycopg.connect(CONNINFO) as db:
                db.execute(app.schema_manager.get_schema().encode())
                db.execute(RUNS)
        case "api":
            with app.open():
                ThreadingHTTPServer(("", 8000), Api).serve_forever()
        case "worker":
            app.run_worker(concurrency=2)
