// ---- Elements and words ----

const SVG = new Set(["svg", "g", "path", "line", "circle", "rect", "text", "title", "marker"]);

/** Control and direction characters, which could make text look like something else. */
const visible = text =>
  String(text).replace(/(?![\n\t])[\p{Cc}\p{Cf}]/gu, c => `\\u{${c.codePointAt(0).toString(16)}}`);

/** Makes an element: `make("b.soft", { onclick }, "text", other)`. Strings become text, never markup. */
function make(name, ...parts) {
  const [tag, ...classes] = name.split(".");
  const element = SVG.has(tag)
    ? document.createElementNS("http://www.w3.org/2000/svg", tag)
    : document.createElement(tag);
  if (classes.length) element.setAttribute("class", classes.join(" "));
  return add(element, parts);
}

/** Adds attributes, elements and text. */
function add(element, parts) {
  for (const part of parts.flat(Infinity)) {
    if (part == null || part === false) continue;
    if (part instanceof Node) element.append(part);
    else if (typeof part === "object") setAll(element, part);
    else element.append(visible(part));
  }
  return element;
}

/** Replaces what is in the element of the page with this id. */
function fill(id, ...parts) {
  byId(id).replaceChildren();
  return add(byId(id), parts);
}

function setAll(element, attributes) {
  for (const [name, value] of Object.entries(attributes)) {
    if (typeof value === "function") element[name] = value;
    else if (name.startsWith("aria-")) element.setAttribute(name, value);
    else if (value != null && value !== false) element.setAttribute(name, value === true ? "" : value);
  }
}

const byId = id => document.getElementById(id);
const color = node => `n${((node - 1) % 6) + 1}`;
const nodeName = node => make(`b.${color(node)}`, `n${numberOf(node)}`);
const many = (count, word) => `${count.toLocaleString("en")} ${word}${count === 1 ? "" : "s"}`;

/** Text in which nodes have their color, `code` is code, and `Vote@12` leads to the step that sent it. */
function rich(text) {
  return String(text)
    .split(/(`[^`]*`|[\w./-]+@\d+(?:\.\d+)?\b|\bn\d+\b)/)
    .map((part, at) => {
      if (at % 2 === 0) return part;
      if (part[0] === "`") return make("code", part.slice(1, -1));
      const [kind, sent] = part.split("@");
      return sent
        ? make("span.message", make("b", kind), stepLink(parseInt(sent), `@${sent}`))
        : nodeName(Number(part.slice(1)) + 1 - data.first);
    });
}

/** Leads to a step, where the page has it. */
function stepLink(number, text = `step ${number}`) {
  if (!byNumber.has(number)) return text;
  const go = event => {
    event.stopPropagation();
    goTo(number);
  };
  return make("button.link", { title: `Go to step ${number}`, onclick: go }, text);
}

/** Two long values with the beginning cut off that they share. */
function trimmed(before, after) {
  let same = 0;
  if (before.length + after.length > 44) while (same < before.length && before[same] === after[same]) same += 1;
  const from = Math.max(0, same - 6);
  const cut = text => {
    const rest = from > 2 ? `\u2026${text.slice(from)}` : text;
    return rest.length > 90 ? `${rest.slice(0, 90)}\u2026` : rest || "\u2013";
  };
  return [cut(before), cut(after)];
}

/** `log 1 → 2`, as elements. */
function change(name, field) {
  const [before, after] = trimmed(field.before, field.after);
  return [name, " ", field.before ? [make("del", before), " \u2192 "] : "", make("ins", after)];
}
