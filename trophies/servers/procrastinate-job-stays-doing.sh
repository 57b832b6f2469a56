#!/usr/bin/env bash
# If a worker of Procrastinate loses its connection while it stores a job's result, it does not try again, and
# does not stop. The job stays `doing` and keeps its lock. The worker's heartbeat goes on, so the documented
# recipe for stalled jobs never retries the job, and no later job with that lock runs.
# The script ends that one connection with pg_terminate_backend, while a row lock delays its statement.
# It needs PostgreSQL's programs and the Python package procrastinate. It exits with 0 if the bug shows.
set -euo pipefail
# PostgreSQL needs a user other than root.
[ "$(id -u)" != 0 ] || exec unshare --map-user=1 --map-group=1 "$0"
data=$(mktemp -d)
trap '{ kill -QUIT $(jobs -p); wait; } 2>/dev/null || true; rm -r "$data"' EXIT
cd "$data"
export PGHOST=$data PGUSER=test PGDATABASE=postgres PYTHONPATH=$data PROCRASTINATE_APP=tasks.app

sql() { psql --tuples-only --no-align --command "$1"; }
await() {
    for _ in {1..300}; do
        [ "$(sql "$1" 2>/dev/null)" = t ] && return
        sleep 0.1
    done
    return 1
}

cat >tasks.py <<END
import asyncio, os, procrastinate

app = procrastinate.App(connector=procrastinate.PsycopgConnector())

@app.task(name="work", lock="red", retry=True)
async def work():
    while not os.path.exists("go"):
        await asyncio.sleep(0.1)

@app.periodic(cron="* * * * * */5")
@app.task(queueing_lock="retry_stalled_jobs", pass_context=True)
async def retry_stalled_jobs(context, timestamp):
    for job in await app.job_manager.get_stalled_jobs():
        await app.job_manager.retry_job(job)
END
initdb --auth trust --username test --no-sync db >/dev/null
postgres -D db -h '' -k "$data" 2>db.log &
await 'select true'
procrastinate schema --apply
procrastinate defer work
procrastinate defer work
procrastinate worker 2>worker.log &
await "select status = 'doing' from procrastinate_jobs where id = 1"

sql 'select from procrastinate_jobs where id = 1 for update; select pg_sleep(5)' >/dev/null &
await "select true from pg_stat_activity where wait_event = 'PgSleep'"
touch go
await "select pg_terminate_backend(pid) from pg_stat_activity where wait_event_type = 'Lock' and query ~ 'finish_job'"

# That is twice the time after which a worker counts as stalled.
sleep 60
grep -F 'work[1]() ended with status: Success' worker.log
[ "$(sql "select status from procrastinate_jobs where task_name = 'work' order by id" | xargs)" = 'doing todo' ]
[ "$(sql "select count(*) > 8 from procrastinate_jobs where status = 'succeeded'")" = t ]
echo "a minute later, the recipe still runs, the finished job is doing, and the next job waits"
