//! Chrome trace events, which [Perfetto](https://ui.perfetto.dev) opens: a process for each node, a slice for
//! each step and an arrow for each message.

use super::{Trace, array};
use crate::terminal::clean;
use crate::values::{Field, Message, MessageOutcome, Step};
use serde_json::{Map, Value, json};
use std::collections::BTreeMap;

/// Microseconds from one step to the next: Perfetto shows step 12 at 12 ms.
const STEP: usize = 1_000;
/// How long a step is drawn.
const SLICE: usize = 900;

/// The events, one a line.
pub fn perfetto(trace: &Trace<'_>) -> String {
    let world = u32::from(trace.nodes) + 1;
    // Numbers start at 1, because process 0 is Linux's idle process.
    let process = |node: Option<u8>| node.map_or(world, |node| u32::from(node) + 1);
    let has_world = trace.steps.iter().any(|step| step.number > 0 && step.node.is_none());
    let names = (0..trace.nodes).map(Some).chain(has_world.then_some(None)).map(|node| {
        let id = process(node);
        let arguments = json!({ "name": trace.place(node) });
        json!({ "ph": "M", "name": "process_name", "pid": id, "tid": id, "args": arguments })
    });
    let slices = trace.steps.iter().flat_map(|step| {
        let nodes = if step.number == 0 { (0..trace.nodes).map(Some).collect() } else { vec![step.node] };
        nodes.into_iter().map(move |node| slice(step, process(node)))
    });
    // A message is delivered or dropped only once, so its entry can then be removed.
    let mut senders: BTreeMap<Message, &Step> = BTreeMap::new();
    let flows = trace.steps.iter().filter_map(|taker| {
        let taken = taker.taken.filter(|(_, fate)| *fate != MessageOutcome::Copied);
        let taken = taken.and_then(|(message, _)| Some((message, senders.remove(&message)?)));
        senders.extend(taker.sent.iter().map(|message| (*message, taker)));
        let (message, sender) = taken?;
        // Step 0 belongs to all nodes, so the message itself names the sender.
        let from = if sender.number == 0 { Some(message.from) } else { sender.node };
        let id = taker.number;
        Some([flow("s", id, sender, process(from)), flow("f", id, taker, process(taker.node))])
    });
    let violation = trace.violation.zip(trace.steps.last()).map(|(violation, last)| {
        let name = format!("violates {}", clean(violation));
        json!({ "ph": "i", "s": "g", "name": name, "pid": 1, "tid": 1, "ts": last.number * STEP })
    });
    let events = names.chain(slices).chain(flows.flatten()).chain(violation);
    format!("{{\"displayTimeUnit\":\"ms\",\"traceEvents\":{}}}\n", array(events))
}

fn slice(step: &Step, process: u32) -> Value {
    let mut arguments = Map::new();
    for (name, fields) in [("changed", &step.changes), ("model", &step.model)] {
        if step.number > 0 && !fields.is_empty() {
            let one = |field: &Field| {
                (clean(&field.name), format!("{} -> {}", clean(&field.before), clean(&field.after)).into())
            };
            arguments.insert(name.to_owned(), Value::Object(fields.iter().map(one).collect()));
        }
    }
    for (name, lines) in [("did", &step.effects), ("log", &step.log)] {
        if !lines.is_empty() {
            arguments.insert(name.to_owned(), lines.iter().map(|line| clean(line)).collect());
        }
    }
    json!({
        "ph": "X",
        "name": clean(&step.shown_choice()),
        "cat": "step",
        "pid": process,
        "tid": process,
        "ts": step.number * STEP,
        "dur": SLICE,
        "args": arguments,
    })
}

/// One end of an arrow. It belongs to the slice that is drawn at its time.
fn flow(phase: &str, id: usize, step: &Step, process: u32) -> Value {
    json!({
        "ph": phase,
        "bp": "e",
        "id": id + 1,
        "name": "message",
        "cat": "message",
        "pid": process,
        "tid": process,
        "ts": step.number * STEP + SLICE / 2,
    })
}

#[cfg(test)]
mod tests {
    use super::perfetto;
    use crate::export::tests::{steps, trace};
    use serde_json::Value;

    #[test]
    fn arrows_begin_and_end_in_slices() {
        let steps = steps("Count");
        let value: Value = serde_json::from_str(&perfetto(&trace(&steps, "safe: no"))).unwrap();
        let events = value["traceEvents"].as_array().unwrap();
        let of = |phase: &str| events.iter().filter(|event| event["ph"] == phase).collect::<Vec<_>>();
        assert_eq!((of("M").len(), of("X").len(), of("i").len()), (3, 8, 1), "two nodes start");
        let starts = of("s");
        let ends = of("f");
        assert_eq!(
            (starts.len(), ends.len()),
            (3, 3),
            "one delivered, one lost, one copy; the copied one still waits"
        );
        for end in starts.iter().chain(&ends) {
            let time = |event: &Value, name: &str| event[name].as_u64().unwrap();
            let inside = |slice: &&&Value| {
                let start = time(slice, "ts");
                slice["tid"] == end["tid"] && (start..start + time(slice, "dur")).contains(&time(end, "ts"))
            };
            assert_eq!(of("X").iter().filter(inside).count(), 1, "{end}");
        }
        let second = of("X")[2];
        assert_eq!((&second["pid"], &second["args"]["changed"]["n2.count"]), (&2.into(), &"0 -> 1".into()));
    }
}
