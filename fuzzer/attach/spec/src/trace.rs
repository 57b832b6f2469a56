//! Follows a recorded trace: JSON lines, each of which is the record `s` of one step.

use misrule_tla::{Error, Follower, Following, Spec, Stop, Value};
use serde_json::{Map, Value as Json, json};
use std::collections::BTreeSet;
use std::rc::Rc;

const NODES_MAX: usize = 1024;

/// Why a trace cannot be followed further.
#[derive(Debug)]
pub enum Halt {
    /// The line is not a valid step. The fields are the column and the error message.
    NoStep(usize, String),
    /// The specification cannot follow the line.
    Stop(Stop),
}

/// A trace up to some line. It keeps only what the next line needs.
pub struct Trace {
    spec: Rc<Spec>,
    follower: Follower,
    /// The latest view of each node. Node 1 is at index 0.
    views: Vec<Value>,
    up: BTreeSet<usize>,
    taken: Vec<u64>,
}

fn no_step(why: impl Into<String>) -> Halt {
    Halt::NoStep(1, why.into())
}

impl Trace {
    /// Starts an empty trace.
    ///
    /// # Errors
    /// The mapping does not fit its specification.
    pub fn new(spec: Rc<Spec>) -> Result<Self, Error> {
        let follower =
            Follower::new(Rc::clone(&spec), &Following { thorough: true, ..Following::default() })?;
        Ok(Self {
            taken: vec![0; spec.labels().len()],
            spec,
            follower,
            views: Vec::new(),
            up: BTreeSet::new(),
        })
    }

    /// For each of [`Spec::labels`], the number of steps that took it.
    pub fn taken(&self) -> &[u64] {
        &self.taken
    }

    /// Follows a line that is not blank.
    ///
    /// # Errors
    /// See [`Halt`].
    pub fn line(&mut self, text: &str) -> Result<(), Halt> {
        let json = serde_json::from_str(text).map_err(|error| {
            let why =
                if error.is_eof() { "the JSON is cut off" } else { "this is not JSON, or nests too deeply" };
            Halt::NoStep(error.column().max(1), why.to_owned())
        })?;
        let Json::Object(mut fields) = json else { return Err(no_step("a step must be a JSON object")) };
        self.check_meaning(&fields)?;
        complete(&mut fields)?;
        let record = self.record(fields)?;
        self.follower.step(&record).map_err(Halt::Stop)?;
        self.follower.taken().iter().for_each(|label| self.taken[*label] += 1);
        Ok(())
    }

    /// Without `Step`, a line that misrule does not understand would pass as stuttering.
    fn check_meaning(&self, fields: &Map<String, Json>) -> Result<(), Halt> {
        let has = |names: [&str; 2]| names.iter().any(|name| fields.contains_key(*name));
        if self.follower.has_step() {
            Ok(())
        } else if fields.get("event").is_some_and(|name| !name.is_string()) {
            Err(no_step("\"event\" must be the name of an action, or a Step must say what it means"))
        } else if has(["event", "events"])
            || has(["view", "now"])
            || self.follower.has_agrees() && has(["got", "sent"])
        {
            Ok(())
        } else {
            Err(no_step("this step has no \"event\" and no \"view\", and no Step says what it means"))
        }
    }

    fn record(&mut self, mut fields: Map<String, Json>) -> Result<Value, Halt> {
        let node = fields["node"].as_u64().and_then(|node| usize::try_from(node).ok());
        let node = node.filter(|node| (1..=NODES_MAX).contains(node));
        let node = node.ok_or_else(|| no_step(format!("\"node\" must be a number from 1 to {NODES_MAX}")))?;
        self.views.resize(self.views.len().max(node), Value::sequence([]));
        if let Some(view) = fields.remove("now").or_else(|| fields.remove("view")) {
            self.views[node - 1] = self.value(&view);
        }
        if fields["kind"] == "crash" || fields["kind"] == "died" {
            self.up.remove(&node);
        } else {
            self.up.insert(node);
        }
        let given = fields.iter().map(|(name, field)| (name.as_str(), self.value(field)));
        let up = self.up.iter().map(|node| Value::Int(node.cast_signed() as i64));
        let known = [
            ("now", self.views[node - 1].clone()),
            ("views", Value::sequence(self.views.iter().cloned())),
            ("up", Value::set(up)),
        ];
        Ok(self.spec.record(given.chain(known)))
    }

    /// As for a process in a campaign: a number that is no integer becomes a string.
    fn value(&self, json: &Json) -> Value {
        match json {
            Json::Null => self.spec.model_value("None"),
            Json::Bool(truth) => Value::Bool(*truth),
            Json::Number(number) => {
                number.as_i64().map_or_else(|| self.spec.string(&number.to_string()), Value::Int)
            }
            Json::String(text) => self.spec.string(text),
            Json::Array(items) => Value::sequence(items.iter().map(|item| self.value(item))),
            Json::Object(fields) => {
                self.spec.record(fields.iter().map(|(name, field)| (name.as_str(), self.value(field))))
            }
        }
    }
}

/// A message is tagged with its `type`.
fn tag(message: &mut Json) {
    if let Json::Object(fields) = message {
        let kind = fields.get("type").cloned().unwrap_or_else(|| "".into());
        fields.entry("tag").or_insert(kind);
    }
}

/// Fills in defaults for missing fields, and validates the fields that the follower reads itself.
fn complete(fields: &mut Map<String, Json>) -> Result<(), Halt> {
    if let Some(name) = fields.get("event").filter(|name| name.is_string()) {
        let event = json!({ "name": name, "args": fields.get("args").unwrap_or(&json!([])) });
        if fields.insert("events".to_owned(), json!([event])).is_some() {
            return Err(no_step("a step has \"event\" or \"events\", not both"));
        }
    }
    let lists = ["sent", "answers", "events"].map(|name| (name, json!([])));
    for (name, default) in
        lists.into_iter().chain([("kind", json!("local")), ("node", json!(1)), ("got", json!({}))])
    {
        fields.entry(name).or_insert(default);
    }
    tag(&mut fields["got"]);
    fields["sent"].as_array_mut().into_iter().flatten().for_each(tag);
    for (name, default) in [("during", fields["kind"].clone()), ("name", fields["got"]["tag"].clone())] {
        fields.entry(name).or_insert(default);
    }
    let is_event = |event: &Json| event["name"].is_string() && event["args"].is_array();
    if !fields["events"].as_array().is_some_and(|events| events.iter().all(is_event)) {
        return Err(no_step("an event needs a string as its name, and an array as \"args\""));
    }
    Ok(())
}
