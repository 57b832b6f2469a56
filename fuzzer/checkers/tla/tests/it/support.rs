//! What several tests need.

use misrule_tla::{Broken, Error, Explored, Limits, Outside, Ran, Setup, Simulation, Sources, Spec, Value};
use serde_json::Value as Json;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};

/// A directory of other people's specifications, in `shared/data/tla` beside the checkout.
/// A test that calls this is marked `#[ignore = "needs ../shared"]`.
pub(crate) fn shared(directory: &str) -> PathBuf {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../../shared/data/tla").join(directory);
    assert!(path.is_dir(), "this test needs ../shared/data/tla/{directory}, which is not in the repository");
    path
}

/// The files below `directory` with this extension, sorted.
pub(crate) fn files(directory: &Path, extension: &str) -> Vec<PathBuf> {
    let mut found = Vec::new();
    for entry in std::fs::read_dir(directory).expect("a directory") {
        let path = entry.expect("an entry").path();
        if path.is_dir() {
            found.extend(files(&path, extension));
        } else if path.extension().is_some_and(|own| own == extension) {
            found.push(path);
        }
    }
    found.sort();
    found
}

/// A module with a header on line 1, so that `body` starts on line 2.
pub(crate) fn module(name: &str, body: &str) -> String {
    format!("---- MODULE {name} ----\n{body}\n====\n")
}

/// Gathers modules given by name and body. The first is the root.
pub(crate) fn gather(modules: &[(&str, &str)], config: &str) -> Result<Sources, Error> {
    let (name, body) = modules[0];
    let root = module(name, body);
    Sources::gather(
        (&format!("{name}.tla"), root.as_bytes()),
        (&format!("{name}.cfg"), config.as_bytes()),
        |file| {
            let found = modules.iter().find(|(name, _)| file.strip_suffix(".tla") == Some(name));
            Ok(found.map(|(name, body)| module(name, body).into_bytes()))
        },
    )
}

/// JSON as TLA+: an array is a sequence, and an object a record.
pub(crate) fn from_json(spec: &Spec, json: &Json) -> Value {
    match json {
        Json::Null => spec.model_value("None"),
        Json::Bool(truth) => Value::Bool(*truth),
        Json::Number(number) => Value::Int(number.as_i64().expect("an integer")),
        Json::String(text) => spec.string(text),
        Json::Array(items) => Value::sequence(items.iter().map(|item| from_json(spec, item))),
        Json::Object(fields) => {
            spec.record(fields.iter().map(|(name, value)| (name.as_str(), from_json(spec, value))))
        }
    }
}

/// A machine whose files are in memory, and whose one program prints its arguments.
#[derive(Default)]
pub(crate) struct Memory(pub Mutex<BTreeMap<String, String>>);

impl Outside for Memory {
    fn variables(&self) -> Vec<(String, String)> {
        vec![("SIZE".to_owned(), "5".to_owned())]
    }

    fn read(&self, path: &str) -> Result<Arc<str>, String> {
        self.0.lock().unwrap().get(path).map(|text| text.as_str().into()).ok_or(format!("no {path}"))
    }

    fn write(&self, path: &str, text: &str, appends: bool) -> Result<(), String> {
        let mut files = self.0.lock().unwrap();
        let file = files.entry(path.to_owned()).or_default();
        *file = format!("{}{text}", if appends { file.as_str() } else { "" });
        Ok(())
    }

    fn run(&self, command: &[String], _: &[(String, String)]) -> Result<Ran, String> {
        Ok(Ran { code: 0, out: command.join(" "), err: String::new() })
    }

    fn seconds(&self) -> u64 {
        0
    }
}

pub(crate) fn setup(simulation: Option<Simulation>) -> Setup {
    Setup { outside: Arc::new(Memory::default()), seed: 1, simulation }
}

/// Checks all states, without looking for deadlocks.
pub(crate) fn explore(modules: &[(&str, &str)], config: &str) -> Result<Explored, Error> {
    Spec::load_with(&gather(modules, config)?, setup(None))?
        .explore(&Limits { deadlock: false, ..Limits::default() })
}

/// The name of what is broken and the first variable in each state, as in `Small: 0 1 2`; or the number of
/// states.
pub(crate) fn told(found: &Explored) -> String {
    let Some(found) = &found.counterexample else {
        return found
            .unchecked
            .first()
            .map_or(format!("{} states", found.states), |it| format!("unchecked: {}", it.why));
    };
    let name = match &found.broken {
        Broken::Invariant(name) | Broken::Property(name) | Broken::Postcondition(name) => name,
        Broken::Assertion(error) => &error.message,
        Broken::Deadlock => "deadlock",
    };
    let states = found.behavior.iter().map(|stage| format!(" {}", stage.state[0]));
    [format!("{name}:")]
        .into_iter()
        .chain(states)
        .chain(found.cycle.map(|place| format!(" back to {place}")))
        .collect()
}
