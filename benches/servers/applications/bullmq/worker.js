// Records each job's number in the Redis set `done`, and each child of a flow in `parts`.
const { setTimeout: sleep } = require("node:timers/promises");
const { Worker } = require("bullmq");
const { Redis } = require("ioredis");

// Workers wait for as long as Redis is away.
const connection = { host: "db", maxRetriesPerRequest: null };
const db = new Redis(connection);

async function run(job) {
    const { number, notBefore = 0, failOnce, part, parts } = job.data;
    if (Date.now() < notBefore) console.error(`job ${number} ran before its time`);
    if (parts && (await db.smismember("parts", parts)).includes(0)) console.error(`job ${number} ran before its children`);
    await sleep(300);
    if (failOnce && job.attemptsMade === 0) throw new Error("the first attempt fails");
    await (part ? db.sadd("parts", part) : db.sadd("done", number));
}

// By default, a job that stalls twice fails for good.
const worker = new Worker("jobs", run, { connection, concurrency: 2, maxStalledCount: 1000 });
for (const emitter of [db, worker]) emitter.on("error", (error) => console.error(`error: ${error.message}`));
worker.on("stalled", (id) => console.log(`stalled ${id}`));
worker.on("completed", (job) => console.log(`completed ${job.name} ${job.id}`));
worker.on("failed", (job, error) => console.log(`failed ${job?.name} ${job?.id}: ${error.message}`));
process.on("uncaughtException", (error) => console.error("unhandled", error));
for (const signal of ["SIGINT", "SIGTERM"]) {
    process.on(signal, async () => {
        await worker.close();
        process.exit(0);
    });
}
