// ---- The trace: what the steps of `data` say, and the state behind each ----

let data, steps, passing, byNumber, messages, operations, replies, matter;

/** Reads `data` into the variables above. */
function readTrace(from) {
  data = from;
  steps = data.steps.map(readStep);
  passing = data.passing.map((step, at) => ({ ...readStep(step, at), passes: true }));
  byNumber = new Map(steps.map(step => [step.number, step]));
  matter = new Set(data.matter);
  messages = new Map();
  operations = [];
  steps.forEach(followMessages);
  steps.forEach(followClients);
  // Effects say "nothing" both for a successful write and for a missing key.
  replies = new Map(data.timeline?.calls.map(call => [call.name, call.reply]));
  for (const one of operations) one.answer = replies.get(`${one.client}#${one.number}`) ?? one.answer;
}

/** A step with its position on the page. A gap gets the fields that it lacks. */
function readStep(step, at) {
  return { choice: "", phrase: "", verb: "", effects: [], log: [], sent: [], ...step, at };
}

const isViolation = step => !step.passes && step.number === data.failure.violates;
const nodeOf = step => (step.node == null ? null : step.node + 1);
/** The number in the name of a node. The script itself counts nodes from 1. */
const numberOf = node => node - 1 + data.first;
const nodeCount = () => data.failure.nodes;
const keyOf = message => `${message.from} ${message.to} ${message.number}`;

/** The step that sent what `step` takes: on the page, or null. */
function senderOf(step) {
  if (step.sentAt == null) return null;
  const ofPassing = step.passes && step.sentAt >= passing[0].number;
  return (ofPassing ? passing.find(other => other.number === step.sentAt) : byNumber.get(step.sentAt)) || null;
}

/** Messages from the step that sends them to the one that takes them off their link. */
function followMessages(step) {
  if (step.taken) {
    const [message, fate] = step.taken;
    const known = messages.get(keyOf(message));
    if (known && fate !== "Copied") Object.assign(known, { taken: step, kind: step.kind });
  }
  const bodies = step.effects.filter(line => line.startsWith("sent ") && !/ \(lost: link is \w+\)$/.test(line));
  step.sent.forEach((message, at) => {
    const body = (bodies[at] || "").replace(/^sent \S+ /, "");
    const label = /^([^"]+) \(\d+ bytes\), port /.exec(body);
    const kind = label ? label[1] : (/^\w+/.exec(body) || ["message"])[0];
    messages.set(keyOf(message), { from: message.from + 1, to: message.to + 1, sent: step, taken: null, kind, body });
  });
}

/** Calls of clients, from the lines `c1#2 asked`, `c1#2 answered 5` and `c1#2 abandoned`. */
function followClients(step) {
  for (const line of step.effects) {
    const told = /^(c\d+)#(\d+) (asked again|asked|answered|abandoned) ?(.*)$/.exec(line);
    if (!told) continue;
    const [, client, number, what, answer] = told;
    const open = operations.find(one => one.client === client && one.number === number);
    if (what === "asked")
      operations.push({ client, number, text: step.operation, asked: step, ended: null, answer: "" });
    else if (open && what !== "asked again" && !open.ended) {
      Object.assign(open, { ended: step, answer: what === "abandoned" ? "gives up" : answer });
    }
  }
}

const callsOf = step => operations.filter(({ asked, ended }) => asked === step || ended === step);

/** Everything that is on its way after `step`. */
const underWay = step =>
  [...messages.values()].filter(({ sent, taken }) => sent.at <= step.at && (!taken || taken.at > step.at));

/** The fields of implementation and model after `step`, by name. */
function stateAfter(step) {
  const before = step.passes ? steps.filter(one => one.number < passing[0].number) : steps.slice(0, step.at + 1);
  const path = step.passes ? [...before, ...passing.slice(0, step.at + 1)] : before;
  const fields = { changes: new Map(), model: new Map() };
  for (const one of path) {
    for (const part of ["changes", "model"]) {
      for (const field of one[part]) fields[part].set(field.name, field.after);
    }
  }
  return fields;
}

/** The name of a field without its node, or null where it belongs to another: `n2.log`, `2.log` or `t1.n2.log`. */
function nameAt(node, name) {
  const parts = name.split(".");
  const at = parts.findIndex((part, at) => /^n\d+$/.test(part) || (at === 0 && /^\d+$/.test(part)));
  if (at < 0) return node == null ? name : null;
  return parts[at].replace("n", "") === String(numberOf(node)) ? parts.toSpliced(at, 1).join(".") : null;
}

/** Fields that say nothing to people. */
const isDigest = name => /hash|digest/i.test(name);
const isEvidence = name => data.failure.explanation.fields.includes(name);
const withoutNode = name => name.replace(/^n\d+\./, "");

/** Names of the fields that the violation is about, without nodes: if nothing says so, those that it changed. */
function fieldsInQuestion() {
  const { explanation, violates } = data.failure;
  const changed = byNumber.get(violates)?.changes.map(field => field.name) || [];
  const names = explanation.fields.length ? explanation.fields : changed;
  return [...new Set(names.filter(name => !isDigest(name)).map(withoutNode))];
}

/** What a step changed that people care about, the fields in question first. */
function tellingChanges(step) {
  const names = fieldsInQuestion();
  const rank = field => (names.includes(withoutNode(field.name)) ? 0 : 1);
  return step.changes.filter(field => !isDigest(field.name)).sort((a, b) => rank(a) - rank(b));
}
