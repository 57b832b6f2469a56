// ---- `misrule explore`: picking the next step ----

const isLive = () => Boolean(data.choices);

/** Sends what was clicked, and shows the execution that results. */
async function ask(words) {
  try {
    const answer = await fetch("", { method: "POST", body: words });
    if (!answer.ok) throw new Error(await answer.text());
    show(await answer.json());
    select(steps.at(-1));
  } catch (error) {
    fill("problem", isLive() && `${error.message}. Does \`misrule explore\` still run?`);
  }
}

/** The choices after the last step; at an earlier step, the way back to it. */
function liveSection(step) {
  if (!isLive()) return "";
  const last = steps.at(-1);
  const problem = make("p.bad", { id: "problem" });
  if (step !== last) {
    const back = make("button", { id: "back", onclick: () => ask(String(step.number)) }, "Go back to this step");
    return section("", back, problem);
  }
  const save = make(
    "a",
    { href: "schedule", download: `${data.failure.target.split(" ")[0]}.schedule` },
    "Save as a schedule",
  );
  return section("What happens next?", problem, choiceGroups(last), make("p", save));
}

function choiceGroups(last) {
  if (!data.choices.length) return make("p.soft", "Nothing can follow. Select an earlier step to go back.");
  const groups = { Protocol: [], Clients: [], Faults: [] };
  data.next.forEach(({ group, phrase }, at) => {
    groups[group].push(make("button.pick", { onclick: () => ask(`${last.number} ${at}`) }, rich(phrase)));
  });
  return Object.entries(groups)
    .filter(([, picks]) => picks.length)
    .map(([name, picks]) =>
      make(
        "details",
        { open: name === "Protocol" || picks.length < 6 },
        make("summary", `${name} (${picks.length})`),
        picks,
      ),
    );
}
