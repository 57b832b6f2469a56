// ---- Controls: selecting steps, keys, filters, the scrubber, the address ----

const addressOf = step => `#${step.number}${step.passes ? "p" : ""}`;

/** Selects a step and shows it, also where it was folded. */
function select(step, { scrolls = true } = {}) {
  if (!step || step.left_out) return;
  Object.assign(view, { step, node: null });
  if (!rows.some(row => row.step === step)) reveal(step);
  showStep();
  if (scrolls) rows.find(row => row.step === step)?.element.scrollIntoView({ block: "nearest" });
  history.replaceState(null, "", addressOf(step));
}

/** Makes a row for a step that has none. */
function reveal(step) {
  clearFilters();
  if (step.passes) view.passing = true;
  drawTrace();
  const fold = rows.find(row => row.fold?.includes(step))?.fold;
  if (fold) openFold(fold);
}

function openFold(fold) {
  view.open.add(fold[0].number);
  drawTrace();
}

function clearFilters() {
  Object.assign(view, { search: "", byNode: "", byKind: "" });
  for (const id of ["search", "by-node", "by-kind"]) byId(id).value = "";
}

const goTo = number => select(byNumber.get(number));

/** Selects the next row in a direction that passes a test. */
function move(direction, test = () => true) {
  const shown = rows.filter(row => row.step).map(row => row.step);
  const from = shown.indexOf(view.step);
  const ahead = direction > 0 ? shown.slice(from + 1) : shown.slice(0, Math.max(0, from)).reverse();
  const next = ahead.find(test);
  if (next) select(next);
  return Boolean(next);
}

function nextFault() {
  const faults = steps.filter(step => step.fault);
  select(faults.find(step => view.step.passes || step.at > view.step.at) || faults[0]);
}

function toggle(name) {
  view[name] = !view[name];
  view.open.clear();
  drawTrace();
  const isShown = rows.some(row => row.step === view.step);
  select(isShown ? view.step : byNumber.get(data.failure.violates) || steps.at(-1));
}

function showPassing() {
  if (!passing.length) return;
  select(passing[0]);
}

let timer = null;

function play() {
  const stop = () => {
    clearInterval(timer);
    timer = null;
  };
  if (timer) stop();
  else {
    if (!move(1)) select(rows.find(row => row.step)?.step);
    timer = setInterval(() => {
      if (!move(1)) {
        stop();
        byId("play").textContent = "Play";
      }
    }, 800);
  }
  byId("play").textContent = timer ? "Pause" : "Play";
}

function drawTools() {
  const pressed = { cause: view.cause && !isFiltered(), all: !view.cause && !isFiltered(), waiting: view.waiting };
  for (const [id, on] of Object.entries(pressed)) byId(id).setAttribute("aria-pressed", on);
}

function showPlace(step) {
  const last = steps.at(-1);
  byId("range").value = step.passes ? last.at : step.at;
  byId("where").textContent = step.passes ? `step ${step.number}\u2032` : `step ${step.number} of ${last.number}`;
}

/** Marks above the scrubber: the steps that matter, faults, and the violation. */
function drawMarks() {
  const marked = steps.filter(step => matter.has(step.number) || step.fault).slice(-300);
  const last = Math.max(1, steps.length - 1);
  byId("range").max = steps.length - 1;
  fill(
    "marks",
    marked.map(step =>
      make(`i${isViolation(step) ? ".violation" : step.fault ? ".fault" : ""}`, {
        style: `left:${(100 * step.at) / last}%`,
      }),
    ),
  );
}

const option = (value, text) => make("option", { value }, text);

function fillNodes(id) {
  fill(
    id,
    option("", "all nodes"),
    Array.from({ length: nodeCount() }, (_, at) => option(at + 1, `n${numberOf(at + 1)}`)),
  );
  byId(id).hidden = nodeCount() < 2;
}

function fillFilters() {
  const kinds = [...new Set(steps.map(step => step.kind).filter(Boolean))].sort();
  fillNodes("by-node");
  fill(
    "by-kind",
    option("", "all messages"),
    kinds.map(kind => option(kind, kind)),
  );
  byId("by-kind").hidden = !kinds.length;
  fill("cause", `Cause ${matter.size}`);
  fill("all", `All ${Math.max(0, data.total - 1)}`);
  byId("waiting").hidden = !kinds.length;
  byId("violation").hidden = data.failure.violates == null;
}

const KEYS = {
  ArrowDown: () => move(1),
  ArrowUp: () => move(-1),
  ArrowRight: () => move(1, step => step.node === view.step.node),
  ArrowLeft: () => move(-1, step => step.node === view.step.node),
  Home: () => select(steps[0]),
  End: () => select(steps.at(-1)),
  s: () => select(senderOf(view.step)),
  v: () => goTo(data.failure.violates),
  c: () => toggle("cause"),
  f: nextFault,
  p: () => (view.passing && !view.step.passes ? showPassing() : toggle("passing")),
  u: () => toggle("waiting"),
  "/": () => byId("search").focus(),
  "?": () => byId("help").showModal(),
  " ": play,
  Escape: () => {
    clearFilters();
    drawTrace();
    select(view.step);
  },
};

function onKey(event) {
  if (event.ctrlKey || event.metaKey || event.altKey || byId("help").open) return;
  if (event.target.matches("#timeline :is(input, select, #log)")) return;
  const isTyping = ["search", "by-node", "by-kind"].includes(event.target.id);
  if (isTyping && event.key !== "Escape") return;
  // Space and arrows keep their meaning on buttons and on the scrubber.
  if (event.target.matches("button, summary") && event.key === " ") return;
  if (event.target.type === "range" && /^(Arrow|Home|End)/.test(event.key)) return;
  if (!Object.hasOwn(KEYS, event.key)) return;
  event.preventDefault();
  if (isTyping) event.target.blur();
  KEYS[event.key]();
}

function listen() {
  const click = (id, action) => {
    byId(id).onclick = action;
  };
  click("previous", () => move(-1));
  click("next", () => move(1));
  click("play", play);
  click("violation", KEYS.v);
  click("cause", () => {
    clearFilters();
    view.cause = false;
    toggle("cause");
  });
  click("all", () => {
    clearFilters();
    view.cause = true;
    toggle("cause");
  });
  click("waiting", KEYS.u);
  click("keys", KEYS["?"]);
  const filter = (id, name) => {
    byId(id).oninput = event => {
      view[name] = event.target.value;
      drawTrace();
      showStep();
    };
  };
  filter("search", "search");
  filter("by-node", "byNode");
  filter("by-kind", "byKind");
  byId("range").oninput = event => select(steps[event.target.value]);
  addEventListener("keydown", onKey);
  addEventListener("hashchange", () => select(addressed()));
  let width = innerWidth;
  addEventListener("resize", () => {
    if (innerWidth !== width) {
      width = innerWidth;
      if (data.timeline) drawChart();
      drawTrace();
      showStep();
    }
  });
}

/** The step that the address names. */
function addressed() {
  const [, number, prime] = /^#(\d+)(p?)$/.exec(location.hash) || [];
  return prime ? passing.find(step => step.number === Number(number)) : byNumber.get(Number(number));
}

function show(from) {
  readTrace(from);
  drawHeader();
  drawStory();
  drawFault();
  drawTimeline();
  drawClients();
  drawAbout();
  drawMarks();
  fillFilters();
  view.passing = passing.length <= 8;
  view.cause = !isLive();
  const violation = byNumber.get(data.failure.violates);
  view.step = violation || steps.at(-1);
  drawTrace();
  if (view.step) showStep();
  const wanted = addressed();
  if (wanted) select(wanted);
}

listen();
show(JSON.parse(byId("data").textContent));
