//! The operators for JSON, files, the environment and programs.

use super::scope::Env;
use super::{Context, READS_STATE, SHOWN, expected};
use crate::error::{ErrorKind, Fallible};
use crate::program::{Native, Node};
use crate::runtime::{Ran, Recording, Runtime};
use crate::value::{Value, json};
use std::rc::Rc;

/// Java's `String.format`, for `%s`, `%2$s`, `%n` and `%%`. None for anything else, or a missing parameter.
fn formatted(mut template: &str, parameters: &[String]) -> Option<String> {
    let mut text = String::new();
    let mut in_order = parameters.iter();
    while let Some((before, rest)) = template.split_once('%') {
        text.push_str(before);
        let (form, rest) = rest.split_at_checked(rest.find(['s', 'n', '%'])? + 1)?;
        text.push_str(match form {
            "%" => "%",
            "n" => "\n",
            "s" => in_order.next()?,
            _ => parameters.get(form.strip_suffix("$s")?.parse::<usize>().ok()?.checked_sub(1)?)?,
        });
        template = rest;
    }
    Some(text + template)
}

impl Context<'_> {
    pub(super) fn outside(&self, native: Native, node: &Node, env: Env<'_>) -> Fallible<Value> {
        let program = self.machine.program;
        let children = &*node.children;
        match native {
            Native::Number => {
                let text = self.text(&children[0], env)?;
                let number = text.as_str().parse::<i32>().map(|number| Value::Int(number.into()));
                number.map_err(|_| expected("a string of digits", &Value::Str(text), children[0].span))
            }
            Native::ToJson => {
                let value = self.eval(&children[0], env)?;
                self.machine.bound(&value, node.span)?;
                Ok(program.string(&json::written(&value)))
            }
            Native::Format => {
                let template = self.text(&children[0], env)?;
                let text = formatted(template.as_str(), &self.texts(&children[1], env)?);
                let what = "a template with %s or %1$s for its parameters";
                Ok(program.string(&text.ok_or_else(|| expected(what, &Value::Str(template), node.span))?))
            }
            _ => self.through(program.runtime(native.name(), node.span)?, native, node, env),
        }
    }

    fn texts(&self, node: &Node, env: Env<'_>) -> Fallible<Vec<String>> {
        let text = |item: &Value| {
            item.as_str().map(str::to_owned).ok_or_else(|| expected("a string", item, node.span))
        };
        self.sequence(node, env)?.iter().map(text).collect()
    }

    fn through(&self, runtime: &Runtime, native: Native, node: &Node, env: Env<'_>) -> Fallible<Value> {
        let program = self.machine.program;
        let outside = &runtime.setup.outside;
        let children = &*node.children;
        let failed = |message: String| ErrorKind::Evaluation.at(node.span, message);
        match native {
            Native::Environment => {
                let pair = |(name, value): (String, String)| (program.string(&name), program.string(&value));
                Ok(Value::function(outside.variables().into_iter().map(pair)))
            }
            Native::Json => {
                let path = self.text(&children[0], env)?;
                let text = outside.read(path.as_str()).map_err(failed)?;
                json::Reader::new(&program.words)
                    .value(&text, 1)
                    .map_err(|why| failed(why.in_file(path.as_str())))
            }
            Native::JsonLines => {
                self.recording(runtime, self.text(&children[0], env)?.as_str()).map_err(failed)
            }
            Native::Write => {
                self.machine.note(READS_STATE);
                self.machine.note_effect();
                let path = self.text(&children[0], env)?;
                let text = self.text(&children[1], env)?;
                if !runtime.is_muted.get() {
                    outside
                        .write(path.as_str(), text.as_str(), self.truth(&children[2], env)?)
                        .map_err(failed)?;
                    runtime.recordings.borrow_mut().retain(|recording| recording.path != path.as_str());
                }
                Ok(Value::Bool(true))
            }
            _ if runtime.is_muted.get() => Err(failed("a command runs only once".to_owned())),
            _ => {
                debug_assert_eq!(native, Native::Run);
                self.machine.note_effect();
                let given = self.value(&children[0], env)?;
                let plain = |value: &Value| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
                let pairs = given.pairs().ok_or_else(|| expected("a record", &given, children[0].span))?;
                let variables: Vec<_> = pairs.map(|(name, value)| (plain(&name), plain(value))).collect();
                let Ran { code, out, err } =
                    outside.run(&self.texts(&children[1], env)?, &variables).map_err(failed)?;
                let fields = [
                    ("exitValue", Value::Int(code.into())),
                    ("stdout", program.string(&out)),
                    ("stderr", program.string(&err)),
                ];
                Ok(Value::function(fields.map(|(name, value)| (program.string(name), value))))
            }
        }
    }

    /// Reads a file of JSON lines. Unlike TLC, this rejects an empty file, on which every trace specification
    /// would pass.
    fn recording(&self, runtime: &Runtime, path: &str) -> Result<Value, String> {
        let mut recordings = runtime.recordings.borrow_mut();
        if let Some(known) = recordings.iter().find(|known| known.path == path) {
            return Ok(Value::Seq(Rc::clone(&known.items)));
        }
        let text = runtime.setup.outside.read(path)?;
        let mut reader = json::Reader::new(&self.machine.program.words);
        let mut items = Vec::new();
        let mut lines = Vec::new();
        for (line, number) in text.lines().zip(1..).filter(|(line, _)| !line.trim().is_empty()) {
            items.push(reader.value(line, number).map_err(|why| why.in_file(path))?);
            lines.push(number);
        }
        if items.is_empty() {
            return Err(format!("{} has no line", self.machine.program.string(path).brief(SHOWN)));
        }
        let items: Rc<[Value]> = items.into();
        recordings.push(Recording { path: path.to_owned(), items: Rc::clone(&items), lines });
        Ok(Value::Seq(items))
    }
}
