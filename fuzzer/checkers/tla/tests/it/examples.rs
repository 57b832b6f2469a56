//! Models of tlaplus/Examples, against TLC's recorded counts and state graphs.

use crate::support::{module, shared};
use misrule_tla::syntax::{Expr, Kind, Unit};
use misrule_tla::{Limits, Sources, Spec, State, Value};
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;
use std::process::Command;

/// A row of `counts.tsv`.
struct Example {
    name: String,
    spec: Spec,
    distinct: u64,
}

/// The models in these rows of `counts.tsv`. The smallest come first.
fn examples(directory: &Path, rows: std::ops::Range<usize>) -> impl Iterator<Item = Example> {
    let table = fs::read_to_string(directory.join("counts.tsv")).unwrap();
    let lines: Vec<String> = table.lines().skip(1).map(str::to_owned).collect();
    assert_eq!(lines.len(), 18);
    rows.map(move |row| {
        let fields: Vec<&str> = lines[row].split('\t').collect();
        let (config, name) = (directory.join(fields[0]), fields[1]);
        let read = |file: &str| Ok(fs::read(config.with_file_name(file)).ok());
        let (root, settings) = (read(name).unwrap().unwrap(), fs::read(&config).unwrap());
        let spec = Sources::gather((name, &root), ("model.cfg", &settings), read)
            .and_then(|sources| Spec::load(&sources))
            .unwrap_or_else(|error| panic!("{error}"));
        Example { name: name.replace(".tla", ""), spec, distinct: fields[2].parse().unwrap() }
    })
}

fn counts_are_tlcs(rows: std::ops::Range<usize>) {
    let directory = shared("examples");
    for Example { name, spec, distinct } in examples(&directory, rows) {
        let found = spec.explore(&Limits::default()).unwrap_or_else(|error| panic!("{error}"));
        assert!(found.complete && found.counterexample.is_none(), "{name}");
        assert_eq!(found.states, distinct, "{name}");
    }
}

#[test]
#[ignore = "needs ../shared"]
fn small_models_have_tlcs_counts() {
    counts_are_tlcs(0..5);
}

/// Slow.
#[test]
#[ignore = "needs ../shared"]
fn nightly_larger_models_have_tlcs_counts() {
    counts_are_tlcs(5..18);
}

/// A value as TLC prints it.
fn value(spec: &Spec, expr: &Expr) -> Value {
    let each = |items: &[Expr]| items.iter().map(|item| value(spec, item)).collect::<Vec<_>>();
    match &expr.kind {
        Kind::Number(number) => Value::Int(*number),
        Kind::String(text) => spec.string(text),
        Kind::Set(items) => Value::set(each(items)),
        Kind::Tuple(items) => Value::sequence(each(items)),
        Kind::Record(fields) => {
            Value::function(fields.iter().map(|(name, field)| (spec.string(&name.text), value(spec, field))))
        }
        Kind::Apply(path) => match (path[0].name.text.as_str(), &each(&path[0].arguments)[..]) {
            (word @ ("TRUE" | "FALSE"), []) => Value::Bool(word == "TRUE"),
            (name, []) => spec.model_value(name),
            ("-.", [Value::Int(number)]) => Value::Int(-number),
            ("..", [Value::Int(low), Value::Int(high)]) => Value::set((*low..=*high).map(Value::Int)),
            (":>", [key, part]) => Value::function([(key.clone(), part.clone())]),
            ("@@", parts) => Value::function(
                parts.iter().flat_map(|part| part.pairs().unwrap()).map(|(key, part)| (key, part.clone())),
            ),
            other => panic!("TLC prints no {other:?}"),
        },
        other => panic!("TLC prints no {other:?}"),
    }
}

/// A state as TLC prints it: a conjunction of equations.
fn state(spec: &Spec, text: &str) -> State {
    let parsed = misrule_tla::syntax::parse(&module("M", &format!("State ==\n{text}")), 0).unwrap();
    let Unit::Definition(definition) = &parsed.modules[0].units[0] else { panic!("{text}") };
    let equations = match &definition.body.kind {
        Kind::And(items) => items.as_slice(),
        _ => std::slice::from_ref(&definition.body),
    };
    let mut values = BTreeMap::new();
    for equation in equations {
        let Kind::Apply(path) = &equation.kind else { panic!("{text}") };
        let [Expr { kind: Kind::Apply(variable), .. }, right] = &path[0].arguments[..] else {
            panic!("{text}")
        };
        values.insert(&variable[0].name.text, value(spec, right));
    }
    spec.variables().iter().map(|name| values[name].clone()).collect()
}

/// The output of TLC's `-dump dot`. States are named by their fingerprints.
#[derive(Default)]
struct Graph {
    states: BTreeMap<i64, State>,
    initial: BTreeSet<State>,
    edges: BTreeMap<i64, BTreeSet<i64>>,
}

fn graph(spec: &Spec, path: &Path) -> Graph {
    let unpacked = Command::new("gzip").arg("-dc").arg(path).output().unwrap();
    assert!(unpacked.status.success(), "{}", path.display());
    let mut graph = Graph::default();
    for line in String::from_utf8(unpacked.stdout).unwrap().lines() {
        let Some((head, label)) = line.split_once(" [label=") else { continue };
        if let Some((from, to)) = head.split_once(" -> ") {
            graph.edges.entry(from.parse().unwrap()).or_default().insert(to.parse().unwrap());
            continue;
        }
        // DOT and JSON quote alike.
        let text = serde_json::Deserializer::from_str(label).into_iter::<String>().next().unwrap().unwrap();
        let state = state(spec, &text);
        if line.ends_with("style = filled]") {
            graph.initial.insert(state.clone());
        }
        graph.states.insert(head.parse().unwrap(), state);
    }
    graph
}

/// TLC draws no step that breaks a constraint. So the two models with constraints get them as part of their
/// next-state relation.
fn bounded(name: &str, spec: Spec) -> Spec {
    let (init, next) = match name {
        "MCAlternatingBit" => ("ABInit", r"ABNext /\ SeqConstraint'"),
        "MCtcp" => ("Init", r"Next /\ SingleActiveOpen /\ NoRetransmission'"),
        _ => return spec,
    };
    let files = spec.sources().files();
    let root = module("Bounded", &format!("EXTENDS {name}\nBoundedNext == {next}"));
    let config = files[Sources::CONFIG as usize].text.replace("SPECIFICATION", "PROPERTY");
    let config = format!("{config}\nINIT {init} NEXT BoundedNext");
    let read = |name: &str| {
        Ok(files
            .iter()
            .find(|file| file.name == name && !file.built_in)
            .map(|file| file.text.clone().into_bytes()))
    };
    Spec::load(
        &Sources::gather(("Bounded.tla", root.as_bytes()), ("model.cfg", config.as_bytes()), read).unwrap(),
    )
    .unwrap()
}

fn successors_are_tlcs(rows: std::ops::Range<usize>) {
    let directory = shared("examples");
    let graphs = shared("graphs");
    for Example { name, spec, distinct } in examples(&directory, rows) {
        let spec = bounded(&name, spec);
        let graph = graph(&spec, &graphs.join(format!("{name}.dot.gz")));
        let all: BTreeSet<&State> = graph.states.values().collect();
        assert_eq!(all.len() as u64, distinct, "{name}");
        assert_eq!(BTreeSet::from_iter(spec.initial_states().unwrap()), graph.initial, "{name}");
        for (id, state) in &graph.states {
            let ours = spec.successors(state).unwrap();
            let ours: BTreeSet<&State> = ours.iter().collect();
            let tlcs: BTreeSet<&State> =
                graph.edges.get(id).into_iter().flatten().map(|to| &graph.states[to]).collect();
            assert_eq!(ours, tlcs, "{name}: the successors of {state:?}");
        }
    }
}

#[test]
#[ignore = "needs ../shared"]
fn small_models_have_tlcs_successors() {
    successors_are_tlcs(0..5);
}

/// Slow.
#[test]
#[ignore = "needs ../shared"]
fn larger_models_have_tlcs_successors() {
    successors_are_tlcs(5..12);
}
