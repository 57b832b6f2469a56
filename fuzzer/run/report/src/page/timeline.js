// ---- The timeline of servers: requests and faults in simulated time, and the log beside them ----

/* global byId, byNumber, data, fill, fillNodes, isViolation, list, make, many, nodeName, option, rich, section,
   select, view */
/* exported diskSection, drawTimeline, showOnTimeline */

/** The chart draws this many of the last rows, and the log this many lines around its focus. */
const SPANS_MAX = 1000;
const LINES_MAX = 400;

/** The bars and bands that have a row, and the one that was picked. */
let spans = [];
let pickedSpan = null;

const seconds = time => (time / 1000).toFixed(3);
const compareMoments = (a, b) => a.time - b.time || a.order - b.order;
const wrongCall = () => data.timeline.calls.find(call => call.isWrong);

/** A stall may outlast the execution. */
function endOf({ to }) {
  const { end } = data.timeline;
  return to && compareMoments(to, end) < 0 ? to : end;
}

function drawTimeline() {
  byId("timeline").hidden = !data.timeline;
  if (!data.timeline) return;
  const sorted = keys => [...new Set(keys)].sort((a, b) => a.localeCompare(b, "en", { numeric: true }));
  const keys = sorted(data.timeline.calls.flatMap(call => call.keys));
  const failing = sorted(wrongCall()?.keys || []).join(" ");
  fill(
    "by-key",
    failing && option(failing, `${failing} (failing)`),
    option("", "all keys"),
    keys.filter(key => key !== failing).map(key => option(key, key)),
  );
  byId("by-key").hidden = !keys.length;
  fillNodes("log-node");
  for (const id of ["by-key", "to-scale"]) byId(id).onchange = drawChart;
  for (const id of ["log-search", "log-node", "log-disk"]) byId(id).oninput = () => drawLog();
  pickedSpan = wrongCall();
  drawChart();
}

/**
 * The percent of the chart's width at which each moment stands. A request takes milliseconds and an outage a minute,
 * so unless the chart is to scale, a gap grows with the logarithm of its duration.
 */
function placeMoments(moments) {
  const gap = byId("to-scale").checked ? time => time : time => 1 + Math.log2(1 + time) / 2;
  let total = 0;
  const offsets = moments.toSorted(compareMoments).map((moment, at, all) => {
    if (at > 0 && compareMoments(all[at - 1], moment) < 0) total += gap(moment.time - all[at - 1].time);
    return [moment, total];
  });
  return new Map(offsets.map(([moment, offset]) => [moment, (100 * offset) / (total || 1)]));
}

function drawChart() {
  const { calls, bands, end } = data.timeline;
  const keys = byId("by-key").value.split(" ").filter(Boolean);
  const chosen = calls.filter(call => !keys.length || call.keys.some(key => keys.includes(key)));
  const all = [...chosen, ...bands].sort((a, b) => compareMoments(a.from, b.from));
  spans = all.slice(-SPANS_MAX);
  const places = placeMoments([...spans.flatMap(span => [span.from, endOf(span)]), end]);
  const extent = span => {
    const left = places.get(span.from);
    return { style: `left:${left}%;width:${places.get(endOf(span)) - left}%` };
  };
  const shades = spans.filter(span => span.isFault).map(band => make("i.shade", extent(band)));
  fill("axis", make("span.soft", "simulated seconds"), make("span.plot", ticks(places)));
  fill(
    "spans",
    make("div.shades", shades),
    all.length > spans.length && make("p.soft", `${many(all.length - spans.length, "earlier row")} left out`),
    spans.map(span => drawSpan(span, extent(span))),
    !spans.length && make("p.soft", "There are no requests and no faults."),
  );
  markSpan();
  const focus = spans.includes(pickedSpan) ? pickedSpan : spans.findLast(span => span.isFault) || spans.at(-1);
  scrollWithin("chart", focus?.element, 0.7);
}

/** Labels for as many moments as have room, in a narrow window too. */
function ticks(places) {
  const room = innerWidth < 700 ? 34 : 13;
  const labels = [];
  let last = { place: -room };
  for (const [{ time }, place] of places) {
    if (place - last.place < room || time === last.time) continue;
    labels.push(make("span.tick", { style: `left:${place}%` }, seconds(time)));
    last = { place, time };
  }
  return labels;
}

function drawSpan(span, extent) {
  const isCall = Boolean(span.name);
  const label = isCall
    ? [make("span.soft", span.name), " ", nodeName(span.node + 1), ` ${span.text} \u2192 `, make("b.reply", span.reply)]
    : rich(span.text);
  const kind = isCall ? span.outcome : span.isFault ? "band" : "phase";
  const pick = () => {
    pickedSpan = span;
    select(byNumber.get(span.from.step), { scrolls: false });
    showFocus();
  };
  span.element = make(
    `button.span.${kind}${span.isWrong ? ".wrong" : ""}`,
    { onclick: pick },
    make("span.label", label),
    make("span.plot", make("i", extent)),
  );
  const until = span.to ? `${seconds(span.to.time)} s` : "the end";
  span.element.title = `${span.element.textContent}\nstep ${span.from.step}, ${seconds(span.from.time)} s to ${until}`;
  return span.element;
}

function markSpan() {
  for (const span of spans) span.element.setAttribute("aria-pressed", span === pickedSpan);
  fill("picked-span", pickedSpan?.element?.title.replace(/\n(?=.*$)/, "; "));
}

/** Scrolls a box, and not the page, until the element is at this share of its height. */
function scrollWithin(id, element, share) {
  if (element) byId(id).scrollTop = element.offsetTop - byId(id).clientHeight * share;
}

/** Makes the timeline follow the selected step. */
function showOnTimeline(step) {
  if (!data.timeline || step.passes) return;
  if (![pickedSpan?.from.step, pickedSpan?.to?.step].includes(step.number)) {
    pickedSpan = spans.find(span => span.from.step === step.number);
  }
  showFocus();
}

function showFocus() {
  markSpan();
  drawLog();
}

/** Whether a line comes before (negative), during (0) or after the picked row, or else the selected step. */
function sideOf({ step, time }) {
  if (!pickedSpan) return step - view.step.number;
  const { from } = pickedSpan;
  const to = endOf(pickedSpan);
  if (step < from.step || time < from.time) return -1;
  // A kill takes no time, but the restart in its step belongs to it.
  if (compareMoments(from, to) === 0) return step - from.step;
  return time > to.time || (time === to.time && step > to.step) ? 1 : 0;
}

/** Draws the lines around a position among those that pass the filters; by default, around the focus. */
function drawLog(position) {
  const words = byId("log-search").value.toLowerCase();
  const node = Number(byId("log-node").value);
  const withDisk = byId("log-disk").checked;
  const lines = data.timeline.lines.filter(
    line =>
      (withDisk || !line.isDisk) &&
      (!node || line.node == null || line.node + 1 === node) &&
      line.text.toLowerCase().includes(words),
  );
  // A failure shows at the end of its request or step.
  const showsEnd = pickedSpan ? pickedSpan.isWrong : isViolation(view.step);
  const before = lines.findLastIndex(line => (showsEnd ? sideOf(line) <= 0 : sideOf(line) < 0));
  const middle = position ?? Math.min(before + 1, lines.length - 1);
  const from = Math.max(0, middle - LINES_MAX / 2);
  const to = Math.min(lines.length, from + LINES_MAX);
  const drawn = lines.slice(from, to).map(drawLine);
  const more = (count, words, at) => count > 0 && make("button.link", { onclick: () => drawLog(at) }, many(count, words));
  fill(
    "log",
    more(from, "earlier line", from),
    drawn.length ? drawn : make("p.soft", "No lines."),
    more(lines.length - to, "later line", to),
  );
  scrollWithin("log", drawn[middle - from], showsEnd ? 0.7 : 0.2);
}

const drawLine = line =>
  make(
    `div.line${line.isDisk ? ".disk" : ""}${sideOf(line) === 0 ? ".during" : ""}`,
    { title: `step ${line.step}` },
    lineParts(line),
  );

const lineParts = ({ time, node, isDisk, text }) => [
  make("span.soft", seconds(time)),
  " ",
  node != null && [nodeName(node + 1), " "],
  isDisk && !text.startsWith("(") && "disk ",
  text,
];

/** The disk operations of a step that lets time pass, for its panel. Those of other steps are effects. */
function diskSection(step) {
  if (!data.timeline || step.passes || !["timer", "start"].includes(step.verb)) return "";
  const lines = data.timeline.lines.filter(line => line.isDisk && line.step === step.number);
  return lines.length > 0 && section("Disk operations", list(lines.map(lineParts)));
}
