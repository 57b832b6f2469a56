// `POST /jobs/N` adds a job, and `GET /done` lists the jobs that have run.
const { createServer } = require("node:http");
const { FlowProducer, Queue } = require("bullmq");
const { Redis } = require("ioredis");

// Producers fail fast while Redis is away.
const connection = { host: "db", enableOfflineQueue: false };
const db = new Redis(connection);
const queue = new Queue("jobs", { connection });
const flows = new FlowProducer({ connection });
for (const emitter of [db, queue, flows]) emitter.on("error", (error) => console.error(`error: ${error.message}`));
process.on("uncaughtException", (error) => console.error("unhandled", error));

const opts = { attempts: 1000, backoff: { type: "fixed", delay: 500 }, removeOnComplete: 3 };
const kinds = [
    (number) => queue.add("plain", { number }, opts),
    (number) => queue.add("delayed", { number, notBefore: Date.now() + 2000 }, { ...opts, delay: 2000 }),
    (number) => queue.add("retried", { number, failOnce: true }, opts),
    (number) => {
        const children = [false, true].map((failOnce) => (
            { name: "child", queueName: "jobs", data: { part: `${number}-${failOnce}`, failOnce }, opts }
        ));
        const parts = children.map((child) => child.data.part);
        return flows.add({ name: "parent", queueName: "jobs", data: { number, parts }, opts, children });
    },
];

async function answer({ method, url }) {
    if (method === "GET") return { done: (await db.smembers("done")).map(Number) };
    const number = Number(url.split("/").at(-1));
    await kinds[number % kinds.length](number);
    return {};
}

createServer(async (request, response) => {
    try {
        response.end(JSON.stringify(await answer(request)));
    } catch (error) {
        response.writeHead(503).end(error.message);
    }
}).listen(8000);
