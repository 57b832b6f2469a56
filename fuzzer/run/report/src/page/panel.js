// ---- The panel: one step, with the state behind it ----

const section = (title, ...parts) => make("section", title && make("h3", title), parts);

/** A list that is cut after `most` items. */
function list(items, most = 40) {
  const rest = items.length - most;
  return make(
    "ul",
    items.slice(0, most).map(item => make("li", item)),
    rest > 0 && make("li", `and ${rest} more`),
  );
}

function showStep() {
  const step = view.step;
  const fields = stateAfter(step);
  for (const row of rows) {
    if (!row.element) continue;
    row.element.classList.toggle("picked", row.step === step);
    row.element.setAttribute("aria-selected", row.step === step);
  }
  for (const arrow of document.querySelectorAll(".arrow")) arrow.classList.toggle("picked", arrow.step === step);
  drawHeads(fields);
  fill(
    "step",
    section("", make("h2", rich(step.phrase)), notes(step)),
    liveSection(step),
    stateSection(step, fields),
    messageSection(step),
    effectsSection(step),
    diskSection(step),
    underWaySection(step),
  );
  byId("step").scrollTop = 0;
  showPlace(step);
  showOnTimeline(step);
}

function notes(step) {
  const { late } = data.failure.explanation;
  const sender = senderOf(step);
  return [
    isViolation(step) && make("p.bad", make("b", data.failure.property), " is violated here."),
    sender &&
      !step.passes &&
      make("p.soft", "Sent in ", stepLink(sender.number), `, ${many(step.number - sender.number, "step")} earlier.`),
    late &&
      !step.passes &&
      late.taken === step.number &&
      make(
        "p.soft",
        "A newer message of this link came first: ",
        rich(late.names[1]),
        ", in ",
        stepLink(late.newer_taken),
        ".",
      ),
    step.recovery &&
      make("p.soft", "A step of the liveness phase: faults have stopped, and messages are delivered fairly."),
    step.passes && make("p.soft", "A step of the schedule that passes. Steps before it are those of the failure."),
  ];
}

/** Implementation beside model at one node, changed fields first. */
function stateSection(step, fields) {
  const node = view.node || nodeOf(step) || lanes[0] || 1;
  const table = (part, node) => {
    const changed = new Map(step.verb === "start" ? [] : step[part].map(field => [field.name, field]));
    const found = [...fields[part]].map(([name, value]) => [
      nameAt(node, name),
      { name, value, field: changed.get(name) },
    ]);
    return new Map(found.filter(([name]) => name != null));
  };
  const [implementation, model] = [table("changes", node), table("model", node)];
  const names = [...new Set([...implementation.keys(), ...model.keys()])];
  const line = name => fieldRow(step, name, implementation.get(name), fields.model.size ? model.get(name) : null);
  const isTelling = name =>
    [implementation, model].some(part => part.get(name)?.field) ||
    (isViolation(step) && isEvidence(implementation.get(name)?.name));
  const telling = names.filter(name => isTelling(name) && !isDigest(name));
  const rest = names.filter(name => !telling.includes(name));
  const head = make("tr", make("th"), make("th", "implementation"), fields.model.size > 0 && make("th", "model"));
  const shared = [...table("model", null)]
    .filter(([, { field }]) => field)
    .map(([name, cell]) => fieldRow(step, name, {}, cell));
  return section(
    "",
    make("h3", "State after this step", make("span.tabs", nodeTabs(node))),
    telling.length || shared.length
      ? make("table", head, telling.map(line), shared)
      : make("p.soft", "This step changes nothing at ", nodeName(node), "."),
    rest.length > 0 &&
      make(
        "details",
        { open: step.verb === "start" },
        make("summary", `${many(rest.length, "field")} unchanged`),
        make("table", rest.map(line)),
      ),
  );
}

/** The nodes to choose from; with many of them, those of the step. */
function nodeTabs(node) {
  const choices = nodeCount() <= 7 ? lanes : [...new Set([node, view.step.from, view.step.to])].filter(Boolean);
  return choices.map(one =>
    make(
      "button",
      {
        "aria-pressed": one === node,
        onclick: () => {
          view.node = one;
          showStep();
        },
      },
      nodeName(one),
    ),
  );
}

function fieldRow(step, name, ...cells) {
  const cell = one =>
    one.field ? make("td.changed", change("", one.field)) : make("td", one.value != null && trimmed("", one.value)[1]);
  const isBad = isViolation(step) && isEvidence(cells[0]?.name);
  return make(
    `tr${isBad ? ".bad" : ""}`,
    make("td", name),
    cells.map(one => one !== null && cell(one || {})),
  );
}

/** The message of a step; a late one beside the newer one that came first. */
function messageSection(step) {
  const body = step.effects.find(line => /^(got|lost) \d/.test(line));
  if (!body) return "";
  const { late } = data.failure.explanation;
  if (!late || step.passes || late.taken !== step.number || !late.differs.length) {
    return section("Message", make("pre", body.replace(/^\S+ \S+ /, "")));
  }
  return section(
    "The late message beside the newer one",
    make(
      "table",
      make(
        "tr",
        make("th"),
        late.names.map(name => make("th", rich(name))),
      ),
      late.differs.map(([name, ...values]) =>
        make(
          "tr",
          make("td", name),
          trimmed(...values).map(value => make("td.changed", value)),
        ),
      ),
    ),
    make("details", make("summary", "whole message"), make("pre", body.replace(/^\S+ \S+ /, ""))),
  );
}

function effectsSection(step) {
  const sent = step.sent.map(message => messages.get(keyOf(message))).filter(message => message?.sent === step);
  const did = step.effects.filter(line => !/^(got|lost) \d/.test(line) && !(sent.length && line.startsWith("sent ")));
  return [
    sent.length + did.length > 0 && section("What it did", list([...sent.map(sentLine), ...did.map(withReply)])),
    step.log.length > 0 && section("Log of the target", list(step.log)),
  ];
}

/** Gives an effect such as `c1#2 answered nothing` the words of the timeline. */
const withReply = line =>
  line.replace(/^(\S+) answered \S+$/, (_, id) => (replies.has(id) ? `${id}: ${replies.get(id)}` : line));

const sentLine = ({ kind, to, taken, body }) =>
  make(
    "details",
    make(
      "summary",
      "sends ",
      make("b", kind),
      " to ",
      nodeName(to),
      taken ? [", taken in ", stepLink(taken.number)] : ", never taken",
    ),
    make("pre", body),
  );

function underWaySection(step) {
  if (step.passes) return "";
  const waiting = underWay(step).filter(({ taken }) => taken || view.waiting);
  return (
    waiting.length > 0 &&
    section(
      "Messages under way",
      list(
        waiting.map(({ from, to, kind, sent, taken }) => [
          rich(`${kind}@${sent.number} n${numberOf(from)}`),
          "\u2192",
          nodeName(to),
          taken ? [", taken in ", stepLink(taken.number)] : ", never taken",
        ]),
        12,
      ),
    )
  );
}
