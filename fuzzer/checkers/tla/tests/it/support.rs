//! What several tests need.

use misrule_tla::{Error, Sources, Spec, Value};
use serde_json::Value as Json;
use std::path::{Path, PathBuf};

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
