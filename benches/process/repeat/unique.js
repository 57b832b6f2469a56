// A node for unique-ids that shows its chance: see ../repeat.py. Its random bytes come from the pool of threads.
const { randomBytes } = require("node:crypto");
const { createInterface } = require("node:readline");

function send(src, dest, body) {
  randomBytes(16, (_, bytes) => {
    const id = `${bytes.toString("hex")} ${process.pid} ${Date.now()} ${process.hrtime.bigint()} ${Math.random()}`;
    console.log(JSON.stringify({ src, dest, body: { ...body, id } }));
  });
}

function tick(me) {
  setTimeout(() => {
    send(me, `n${1 + Math.floor(3 * Math.random())}`, { type: "tick" });
    tick(me);
  }, 150 + 150 * Math.random());
}

createInterface({ input: process.stdin }).on("line", (line) => {
  const { src, dest, body } = JSON.parse(line);
  if (body.type === "init") {
    tick(dest);
  }
  if (body.msg_id) {
    setTimeout(() => send(dest, src, { type: `${body.type}_ok`, in_reply_to: body.msg_id }), 4 * Math.random());
  }
});
