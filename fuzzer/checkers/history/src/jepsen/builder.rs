//! Turns Jepsen's events into a history, whatever their syntax.

use super::event::{Event, Field, resembles};
use super::{Collections, Format, Lines, Problem, edn, json, position};
use crate::read::{function_name, short};
use crate::{History, Outcome, Value};
use rustc_hash::FxHashMap;
use std::borrow::Cow;

pub(super) struct Builder<'a> {
    text: &'a str,
    format: Format,
    collections: Collections,
    /// Its events are numbered in the order of the file.
    history: History,
    counter: Lines<'a>,
    /// The line of each event.
    lines: Vec<u64>,
    /// The source text of each client's last invocation.
    invocations: FxHashMap<u64, &'a str>,
    /// The last `index`.
    index: Option<i64>,
}

impl<'a> Builder<'a> {
    pub(super) fn new(text: &'a str, format: Format, collections: Collections) -> Self {
        Self {
            text,
            format,
            collections,
            history: History::new(),
            counter: Lines::new(text),
            lines: Vec::new(),
            invocations: FxHashMap::default(),
            index: None,
        }
    }

    /// The history, and whether its events are numbered by their lines.
    pub(super) fn finish(mut self) -> (History, bool) {
        let is_by_line = self.lines.is_sorted_by(|a, b| a < b);
        if is_by_line {
            self.history.renumber(|event| self.lines[event as usize - 1]);
        }
        (self.history, is_by_line)
    }

    fn value(&self, event: &Event<'a>, field: Field) -> Result<Value, Problem<'a>> {
        match (event.get(field), self.format) {
            (None, _) => Ok(Value::Nil),
            (Some(text), Format::Edn | Format::Text) => edn::value(text, self.collections),
            (Some(text), Format::Json | Format::Misrule) => json::value(text, self.collections),
        }
    }

    pub(super) fn add(&mut self, event: &Event<'a>) -> Result<(), Problem<'a>> {
        self.lines.push(self.counter.number(event.start));
        self.history.skip_to(self.lines.len() as u64);
        let kind = match self.value(event, Field::Type)? {
            Value::Text(kind) => ["invoke", "ok", "fail", "info"].into_iter().find(|known| *known == kind),
            _ => None,
        };
        let kind =
            kind.ok_or_else(|| event.wrong(Field::Type, "type", "`invoke`, `ok`, `fail` or `info`"))?;
        let process = match self.value(event, Field::Process)? {
            Value::Integer(process @ 0..) => process.cast_unsigned(),
            Value::Text(name) if name == "nemesis" => return Ok(()),
            Value::Text(name) if kind == "info" && name.parse::<u64>().is_err() => return Ok(()),
            Value::Integer(_) if kind == "info" => return Ok(()),
            _ => {
                return Err(event.wrong(
                    Field::Process,
                    "process",
                    "the client, a whole number from 0, or `nemesis`",
                ));
            }
        };
        self.check_index(event)?;
        self.check_unknown(event, (kind == "ok").then_some(process))?;
        if kind == "invoke" { self.invoke(event, process) } else { self.complete(event, process, kind) }
    }

    /// Rejects an unknown field if ignoring it could change the event's meaning. `answered` is the client, if
    /// the event is an `ok`.
    fn check_unknown(&self, event: &Event<'a>, answered: Option<u64>) -> Result<(), Problem<'a>> {
        let lacks = |known: &&str| Field::find(known).is_some_and(|field| event.get(field).is_none());
        // EDN is written by programs, so `:keys` or `:errors` may be intended and not a typo.
        let meant: &[&str] = if self.format == Format::Edn { &["value"] } else { &["value", "key", "error"] };
        for (name, at) in &event.unknown {
            let open = answered.and_then(|process| self.history.open(process));
            let is_read =
                open.is_some_and(|open| ["read", "get", "dequeue", "txn"].contains(&&*open.function));
            let advice = match meant.iter().copied().filter(lacks).find(|known| resembles(name, known)) {
                Some(known) => format!("did you mean `{known}`?"),
                None if is_read && lacks(&"value") => "expected the result in `value`".to_owned(),
                None if self.format == Format::Misrule => "--format json skips other fields".to_owned(),
                None => continue,
            };
            return Err(Problem { at, text: format!("unknown field `{}`; {advice}", short(name)) });
        }
        Ok(())
    }

    /// The order of the file is the order of time. A file that was sorted another way would get a wrong
    /// verdict.
    fn check_index(&mut self, event: &Event<'a>) -> Result<(), Problem<'a>> {
        let Value::Integer(index @ 0..) = self.value(event, Field::Index)? else { return Ok(()) };
        let Some(last) = self.index.replace(index).filter(|last| *last > index) else { return Ok(()) };
        let text =
            format!("index {index} follows index {last}; expected the events of one test, sorted by index");
        Err(Problem { at: event.get(Field::Index).unwrap_or(event.start), text })
    }

    fn function(&self, event: &Event<'a>) -> Result<Option<Cow<'static, str>>, Problem<'a>> {
        match self.value(event, Field::Function)? {
            Value::Nil => Ok(None),
            Value::Text(name) => Ok(Some(function_name(&name))),
            _ => Err(event.wrong(Field::Function, "f", "the operation's name")),
        }
    }

    fn key(&self, event: &Event<'a>) -> Result<Option<Value>, Problem<'a>> {
        event.get(Field::Key).map(|_| self.value(event, Field::Key)).transpose()
    }

    /// The line of the client's open operation.
    fn open_line(&self, process: u64) -> usize {
        self.invocations.get(&process).map_or(1, |start| position(self.text, start).0)
    }

    fn invoke(&mut self, event: &Event<'a>, process: u64) -> Result<(), Problem<'a>> {
        let argument = self.value(event, Field::Value)?;
        // Elle needs no name for a transaction.
        let function = self.function(event)?.or(matches!(argument, Value::List(_)).then(|| "txn".into()));
        let function = function.ok_or_else(|| event.wrong(Field::Function, "f", "the operation's name"))?;
        if self.history.invoke(process, function, self.key(event)?, argument).is_err() {
            let text =
                format!("process {process} has an operation open since line {}", self.open_line(process));
            return Err(Problem { at: event.get(Field::Process).unwrap_or(event.start), text });
        }
        self.invocations.insert(process, event.start);
        Ok(())
    }

    fn complete(&mut self, event: &Event<'a>, process: u64, kind: &str) -> Result<(), Problem<'a>> {
        let problem =
            |field: Field, text: String| Problem { at: event.get(field).unwrap_or(event.start), text };
        if let Some(open) = self.history.open(process) {
            let asked =
                || format!("expected the answer to `{}` of line {}", open.function, self.open_line(process));
            if let Some(function) = self.function(event)?.filter(|function| *function != open.function) {
                return Err(problem(Field::Function, format!("{}, found `{}`", asked(), short(&function))));
            }
            if open.key.is_some() && self.key(event)?.is_some_and(|key| Some(key) != open.key) {
                return Err(problem(Field::Key, format!("{}, which asked of another key", asked())));
            }
        } else if kind == "info" {
            // A note that completes nothing.
            return Ok(());
        }
        let outcome = match kind {
            "ok" => Outcome::Ok(self.value(event, Field::Value)?),
            "fail" => Outcome::Failed { error: self.error(event)? },
            _ => Outcome::Unknown,
        };
        let at = self
            .history
            .complete(process, outcome)
            .map_err(|error| problem(Field::Process, error.to_string()))?;
        // As in Knossos, a write may name its value only when it completes.
        let operation = &mut self.history.operations_mut()[at];
        if let ("write", Value::Nil, Outcome::Ok(value)) =
            (&*operation.function, &operation.argument, &operation.outcome)
            && self.format != Format::Misrule
        {
            operation.argument = value.clone();
        }
        Ok(())
    }

    /// Why an operation failed. In Jepsen's formats there is always a reason, if only an empty one: `fail`
    /// says nothing of the value that a `cas` found.
    fn error(&self, event: &Event<'a>) -> Result<Option<String>, Problem<'a>> {
        let error = event.get(Field::Error).filter(|error| !["nil", "null"].contains(error)).map(short);
        Ok(match self.format {
            Format::Misrule => error,
            _ if self.value(event, Field::Compared)? == Value::Bool(true) => None,
            _ => Some(error.unwrap_or_default()),
        })
    }
}
