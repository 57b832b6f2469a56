//! `model`: the models by themselves.

mod behavior;
mod chosen;
#[cfg(feature = "tla")]
mod tla;

pub(super) use chosen::{Chosen, Instance};

use super::{word, write_json};
use crate::exit::{Error, FOUND, OK, UNKNOWN};
use crate::folder;
use crate::numbers;
use crate::session::Session;
use clap::{Args, Subcommand};
use misrule_models::registry::{self, Entry};
use misrule_models::{Bound, Exploration, Kind, Limits, Verdict};
use serde_json::{Value, json};
use std::path::{Path, PathBuf};

/// Lists, checks and draws models: those of targets, the built-in ones, and TLA+ specifications
#[derive(Debug, Args)]
#[command(
    after_help = "Examples:\n  misrule model list\n  misrule model check two-phase-commit --size 5\n  \
                  misrule model check Spec.tla --config Small.cfg\n  \
                  misrule model check Map.tla --trace run.ndjson\n  \
                  misrule model graph two-phase-commit --size 1 --out states.dot"
)]
pub(super) struct Arguments {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Lists the models
    List {
        /// Print one JSON object
        #[arg(long)]
        json: bool,
    },
    /// Checks a model's properties in every reachable state
    ///
    /// For a TLA+ module, it searches breadth first and in memory. It prints a behavior that breaks an
    /// invariant or a property, or else the actions that were never taken. --json adds `verdict`,
    /// `actions`, `never_taken`, `skipped`, `notes` and each property's `behavior`.
    ///
    /// `states` is TLC's count of distinct states, and `depth` is one less than TLC's. `transitions` can be
    /// less than TLC's generated states, since TLC counts each way in which a guard holds.
    Check(Check),
    /// Writes a model's state graph in Graphviz's DOT format
    Graph(Graph),
}

#[derive(Debug, Args)]
struct Check {
    /// A name from `misrule model list`, or a TLA+ file [default: the model of the only target]
    name: Option<String>,
    #[command(flatten)]
    instance: Instance,
    /// Stop after N states
    #[arg(long, value_name = "N", value_parser = numbers::steps, default_value = "4000000")]
    states_max: u32,
    /// Print one JSON object
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    tla: TlaFlags,
}

#[derive(Debug, Default, PartialEq, Eq, Args)]
#[command(next_help_heading = "For a TLA+ file")]
struct TlaFlags {
    /// Its TLC configuration [default: the file's name with `.cfg`]
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
    /// Do not fail on a state without a successor
    #[arg(long)]
    no_deadlock: bool,
    /// Check only the parts of properties that are an initial predicate, `[]P` or `[][A]_v`
    #[arg(long)]
    skip_liveness: bool,
    /// Check this recorded trace of JSON lines; the TLA+ file is its mapping
    #[arg(long, value_name = "FILE")]
    #[arg(conflicts_with_all = ["simulate", "seed", "workers", "memory", "trust", "states_max"])]
    trace: Option<PathBuf>,
    /// Check N random behaviors instead of all states
    #[arg(long, value_name = "N", value_parser = numbers::some_count, conflicts_with = "states_max")]
    simulate: Option<u64>,
    /// The most steps of a simulated behavior [default: 100]
    #[arg(long, value_name = "N", value_parser = numbers::length, requires = "simulate")]
    depth: Option<u32>,
    /// Random seed, for --simulate and the module Randomization [default: 1]
    #[arg(long, value_parser = numbers::seed)]
    seed: Option<u64>,
    /// Threads; any number gives the same result [default: one for each core]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..=1024))]
    workers: Option<u16>,
    /// Stop at this much memory, e.g. 512M or 4G [default: three quarters of what is free]
    #[arg(long, value_name = "SIZE", value_parser = numbers::memory)]
    memory: Option<u64>,
    /// Let the specification write files and run commands
    #[arg(long)]
    trust: bool,
}

#[derive(Debug, Args)]
struct Graph {
    /// A name from `misrule model list` [default: the model of the only target]
    name: Option<String>,
    #[command(flatten)]
    instance: Instance,
    /// Refuse graphs with more than N states
    #[arg(long, value_name = "N", value_parser = numbers::steps, default_value = "10000")]
    states_max: u32,
    /// New file for the graph [default: standard output]
    #[arg(long, value_name = "FILE")]
    out: Option<PathBuf>,
    /// Print one JSON object; without --out, the graph is its field `dot`
    #[arg(long)]
    json: bool,
}

pub(super) fn run(arguments: &Arguments, session: &mut Session<'_>) -> Result<u8, Error> {
    match &arguments.command {
        Command::List { json } => list(*json, session),
        Command::Check(check) => run_check(check, session),
        Command::Graph(graph) => run_graph(graph, session),
    }
}

fn list(json: bool, session: &mut Session<'_>) -> Result<u8, Error> {
    let models = registry::models();
    let of_targets = chosen::of_targets(session);
    if json {
        let one = |entry: &dyn Entry| {
            let about = entry.about();
            json!({
                "model": about.name,
                "description": about.description,
                "size": {
                    "meaning": about.sizes.meaning,
                    "min": about.sizes.min,
                    "max": about.sizes.max,
                    "default": about.sizes.default,
                },
            })
        };
        let models: Vec<Value> = models.iter().map(|entry| one(&**entry)).collect();
        let of_targets: Vec<Value> =
            of_targets.iter().map(|(name, target)| json!({ "model": name, "target": target.name })).collect();
        write_json(session, &json!({ "models": models, "target_models": of_targets }))?;
        return Ok(OK);
    }
    for (name, target) in &of_targets {
        writeln!(session.out, "{name}\n  the model of target {}; takes its settings (--set)", target.name)?;
    }
    for entry in &models {
        let about = entry.about();
        writeln!(session.out, "{}\n  {}", about.name, about.description)?;
        let sizes = about.sizes;
        writeln!(
            session.out,
            "  sizes {} to {} (default {}): {}",
            sizes.min, sizes.max, sizes.default, sizes.meaning
        )?;
    }
    writeln!(session.out, "models={}", of_targets.len() + models.len())?;
    Ok(OK)
}

fn is_tla(name: &str) -> bool {
    Path::new(name).extension().is_some_and(|extension| extension.eq_ignore_ascii_case("tla"))
}

fn run_check(check: &Check, session: &mut Session<'_>) -> Result<u8, Error> {
    match check.name.as_deref() {
        #[cfg(feature = "tla")]
        Some(name) if is_tla(name) => return tla::run(check, name, session),
        #[cfg(not(feature = "tla"))]
        Some(name) if is_tla(name) => return Err(super::spec::missing()),
        _ if check.tla != TlaFlags::default() => {
            return Err(Error::Usage(
                "--config, --workers and the other flags for TLA+ are for a file that ends in .tla"
                    .to_owned(),
            ));
        }
        _ => {}
    }
    let module = check.name.as_ref().map(|name| format!("{name}.tla"));
    let module = module.filter(|file| session.folder.join(file).is_file());
    let model = match (Chosen::find(session, check.name.as_deref(), &check.instance), module) {
        (Err(Error::Usage(text)), Some(file)) => {
            return Err(Error::Usage(format!("{text}; the TLA+ module is `{file}`")));
        }
        (model, _) => model?,
    };
    let found = model.check(Limits { stop_after_states: check.states_max, ..Limits::default() })?;
    if check.json {
        write_json(session, &model.json(as_json(&model, &found)?))?;
    } else {
        in_words(&model, &found, session)?;
    }
    Ok(code(&found))
}

fn code(found: &Exploration<String>) -> u8 {
    let any = |verdict| found.properties.iter().any(|property| property.verdict == verdict);
    if any(Verdict::Violated) {
        FOUND
    } else if any(Verdict::NotSeen) || found.bound.is_some() || found.transitions == 0 {
        UNKNOWN
    } else {
        OK
    }
}

fn as_json(model: &Chosen, found: &Exploration<String>) -> Result<Value, Error> {
    let mut properties = Vec::new();
    for property in &found.properties {
        properties.push(json!({
            "name": property.name,
            "kind": property.kind.name(),
            "verdict": property.verdict.name(),
            "path": property.path,
            "behavior": behavior::as_json(&model.behavior(property)?),
        }));
    }
    Ok(json!({
        "states": found.states,
        "transitions": found.transitions,
        "depth": found.depth,
        "bound": found.bound.map(Bound::name),
        "properties": properties,
    }))
}

fn in_words(model: &Chosen, found: &Exploration<String>, session: &mut Session<'_>) -> Result<(), Error> {
    for property in &found.properties {
        let kind = property.kind.name();
        let verdict = property.verdict.name();
        writeln!(session.out, "{kind:<9} {:<32} {verdict}", property.name)?;
        if property.kind == Kind::Always && property.verdict == Verdict::Violated {
            behavior::write(&property.path, &model.behavior(property)?, session)?;
        }
    }
    if let Some(bound) = found.bound {
        session.warn(&format!("states beyond the limit of {} were left out", bound.name()))?;
    }
    if found.transitions == 0 && code(found) == UNKNOWN {
        session.warn("no action was explored; `Model::enabled` lists the actions of a state")?;
    }
    let verdict = match code(found) {
        FOUND => "fail",
        UNKNOWN => "unknown",
        _ => "pass",
    };
    let Exploration { states, transitions, depth, .. } = found;
    let model = last_line(model);
    writeln!(
        session.out,
        "{model} states={states} transitions={transitions} depth={depth} verdict={verdict}"
    )?;
    Ok(())
}

/// The start of a command's last line.
fn last_line(model: &Chosen) -> String {
    let size = model.size().map_or_else(String::new, |size| format!(" size={size}"));
    format!("model={}{size}", word(model.name()))
}

fn run_graph(graph: &Graph, session: &mut Session<'_>) -> Result<u8, Error> {
    if graph.name.as_deref().is_some_and(is_tla) {
        return Err(Error::Usage(
            "`model graph` draws Rust models only; `model check` reads TLA+".to_owned(),
        ));
    }
    let model = Chosen::find(session, graph.name.as_deref(), &graph.instance)?;
    if let Some(path) = &graph.out {
        folder::check_new(session, path)?;
    }
    let dot = model.dot(graph.states_max)?;
    if let Some(path) = &graph.out {
        folder::write_new(&session.at(path), &dot)?;
    }
    let last = format!("{} bytes={}", last_line(&model), dot.len());
    match (&graph.out, graph.json) {
        (path, true) => {
            let (path, inline) =
                (path.as_ref().map(|path| path.to_string_lossy()), path.is_none().then_some(&dot));
            write_json(session, &model.json(json!({ "bytes": dot.len(), "path": path, "dot": inline })))?;
        }
        (Some(_), false) => writeln!(session.out, "{last}")?,
        // A comment, so that the output can be piped into Graphviz.
        (None, false) => writeln!(session.out, "{dot}// {last}")?,
    }
    Ok(OK)
}
