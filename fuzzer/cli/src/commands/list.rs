//! `list`: the registered targets and what they take.

use super::flags::setup;
use super::{word, write_json};
use crate::exit::{Error, OK};
use crate::resolve;
use crate::session::Session;
use clap::Args;
use misrule_campaign::goals;
use misrule_engine::PROPERTIES;
use misrule_files::commands::is_table;
use misrule_host::numbers;
use misrule_models::presets::FACETS;
use misrule_search::{COMMON_SIGNALS, SIGNALS, STRATEGIES, StrategyEntry};
use misrule_world::{Contract, Control, ServerFault, SettingKind, Settings, Setup, Target};
use serde_json::{Value, json};
use std::fmt::Write;

/// The targets that test misrule itself. Only `--json` lists them.
const CANARIES: [&str; 2] = ["canary-fails", "canary-passes"];

/// What a coverage point is for each lens that misrule's models and adapters provide.
const LENSES: [(&str, &str); 15] = [
    ("predicates", "a node's role, with up to three predicates that hold for it"),
    ("branches", "the outcome of an action of the model"),
    ("delivery", "a message's kind, how it relates to its receiver, and what it changed"),
    ("waiting", "a node's role, with the kinds of messages that wait for it"),
    ("pairs", "the roles of two nodes, and how their terms and logs relate"),
    ("durable", "how a node's memory relates to its own disk, and to those of the others"),
    ("message", "the whole cluster: which nodes run and lead, and their logs"),
    ("persistence", "as `message`, and also terms, votes and unsynced data"),
    ("detailed", "as `persistence`, and also roles, timers and queue lengths"),
    ("state", "all fields of the model, with large numbers reduced to their order"),
    ("activity", "a kind of packet or log line, a state of `ranks`, or a level of a quantity"),
    ("functions", "the first call of one of the server's functions"),
    ("words", "the views of all running nodes, without their numbers"),
    ("ranks", "the same, with each number's rank among the nodes"),
    ("lags", "the same, with each number's distance from the highest"),
];

/// What a coverage point of this lens is, unless it is the user's own. That may have the name of one of ours,
/// but ours come in families.
fn about_lens(target: &Target, lens: &str) -> Option<&'static str> {
    let about = |all: &[(&str, &'static str)], name| all.iter().find(|it| it.0 == name).map(|it| it.1);
    let Some((name, _)) = lens.split_once('@') else { return about(&SIGNALS, lens) };
    let has = |name| target.lenses.iter().any(|lens| lens.split('@').next() == Some(name));
    let is_ours = match name {
        "predicates" | "state" => true,
        "branches" => has("predicates"),
        "activity" | "functions" | "words" | "ranks" | "lags" => target.is_of_servers(),
        "waiting" if target.capabilities().starts_programs => true,
        _ => ["message", "persistence", "detailed"].into_iter().all(has),
    };
    about(&LENSES, name).filter(|_| is_ours)
}

/// The names of `--until` for what a model finds. Its properties and refusals have names of their own too.
const OF_MODEL: [(&str, &str); 3] = [
    ("model", "any step that the model refuses"),
    ("conformance", "the same, and any state in which the model and the nodes differ"),
    ("model-property", "any state that breaks a property of the model"),
];

/// Lists the targets, or one target's contract, settings, lenses, properties and planted bugs
#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  misrule list\n  misrule list omnipaxos\n  misrule list --json")]
pub(super) struct Arguments {
    /// Show only this target, or that of this campaign of misrule.toml, in full
    target: Option<String>,
    /// Print one JSON object, which also has the strategies and lenses that exist for experiments
    #[arg(long)]
    json: bool,
    // The name of a campaign expands to these two flags.
    #[arg(long, hide = true, requires = "target", value_parser = numbers::setting)]
    set: Vec<(String, String)>,
    #[arg(long, hide = true, requires = "target")]
    contract: Option<String>,
}

pub(super) fn run(arguments: &Arguments, session: &mut Session<'_>) -> Result<u8, Error> {
    let targets: Vec<&Target> = match &arguments.target {
        Some(name) => vec![session.target(name)?],
        None => session.targets.iter().filter(|it| arguments.json || !CANARIES.contains(&it.name)).collect(),
    };
    let scenarios = |target| goals::scenarios(session, target);
    let chosen = |target| setup(target, &arguments.set, arguments.contract.as_deref());
    if arguments.json {
        let mut objects: Vec<Value> =
            targets.iter().map(|target| as_json(target, &scenarios(target))).collect();
        if !arguments.set.is_empty() || arguments.contract.is_some() {
            let Setup { settings, contract, .. } = chosen(targets[0])?;
            objects[0]["campaign"] =
                json!({ "settings": settings.iter().collect::<Value>(), "contract": contract.to_string() });
        }
        let named = |(name, about): (&str, &str)| json!({ "name": name, "description": about });
        let strategies: Vec<Value> = StrategyEntry::all().map(|s| named((s.name, s.about))).collect();
        let signals: Vec<Value> = SIGNALS.iter().copied().map(named).collect();
        let facets: Vec<Value> = FACETS.iter().copied().map(named).collect();
        let all =
            json!({ "targets": objects, "strategies": strategies, "signals": signals, "facets": facets });
        write_json(session, &all)?;
        return Ok(OK);
    }
    let mut text = String::new();
    if let ([target], Some(_)) = (&targets[..], &arguments.target) {
        in_full(target, &chosen(target)?, &scenarios(target), &mut text);
        writeln!(
            session.out,
            "{text}target={} version={} settings={} lenses={} bugs={}",
            word(target.name),
            word(target.version),
            target.settings.len(),
            target.lenses.len(),
            target.bugs.len()
        )?;
    } else {
        let widest = targets.iter().map(|target| target.name.len()).max().unwrap_or(0);
        for target in &targets {
            let _ = writeln!(text, "{:<widest$}  {:<8} {}", target.name, target.version, target.description);
        }
        strategies_and_lenses(&mut text);
        writeln!(session.out, "{text}targets={}", targets.len())?;
    }
    Ok(OK)
}

/// The strategies and lenses that every target has, without those that exist for experiments.
fn strategies_and_lenses(out: &mut String) {
    let mut table = |title: &str, rows: &mut dyn Iterator<Item = (&str, &str)>| {
        let _ = writeln!(out, "\n{title}");
        for (name, about) in rows {
            let _ = writeln!(out, "  {name:<10}  {about}");
        }
    };
    let strategies = StrategyEntry::all().filter(|strategy| !strategy.is_for_experiments);
    table("strategies (--strategy NAME)", &mut strategies.map(|strategy| (strategy.name, strategy.about)));
    let mut lenses = SIGNALS.iter().copied().filter(|(name, _)| COMMON_SIGNALS.contains(name));
    table("built-in lenses (--lens NAMES); `list TARGET` shows a target's own", &mut lenses);
    table("facets of targets with a lens `pairs`, which + combines into a lens", &mut FACETS.iter().copied());
    out.push('\n');
}

fn in_full(target: &Target, chosen: &Setup, scenarios: &[String], out: &mut String) {
    let _ = writeln!(out, "{} {}\n  {}\n", target.name, target.version, target.description);
    let _ = writeln!(out, "contract (--contract)\n  {}", chosen.contract);
    for (word, about) in Contract::words().filter(|(word, _)| target.is_of_servers() || !is_of_servers(word))
    {
        let _ = writeln!(out, "    {word:<35}  {about}");
    }
    out.push('\n');
    let _ = writeln!(out, "settings (--set KEY=VALUE)");
    for setting in &target.settings {
        let value = chosen.settings.iter().find(|(name, _)| *name == setting.name).map_or("", |(_, it)| it);
        // The tables of a server fill a screen.
        let named = format!("{}={}", setting.name, if is_table(value) { "{...}" } else { value });
        let _ = writeln!(out, "  {named:<20} {} [{}]", setting.help, setting.values());
    }
    let varied = varied(target);
    if !varied.is_empty() {
        let _ = writeln!(out, "\nsurvives (--vary all)\n  {}", varied.join("\n  "));
    }
    let _ =
        writeln!(out, "\nlenses (--lens NAMES); @model reads the model's state, and @impl that of the nodes");
    let defaults = lenses_with(target, &chosen.settings);
    let signals = defaults.iter().map(String::as_str).filter(|name| !target.lenses.contains(name));
    for lens in target.lenses.iter().copied().chain(signals) {
        let mark = if defaults.iter().any(|name| name == lens) { "  (default)" } else { "" };
        let about = about_lens(target, lens).unwrap_or_default();
        let _ = writeln!(out, "{}", format!("  {:<27}  {about}", format!("{lens}{mark}")).trim_end());
    }
    predicates(target, out);
    properties_by_workload(target, out);
    let goals = goals::names(target);
    if !goals.is_empty() {
        let _ = writeln!(out, "\ngoals (--goal NAME)\n  {}", goals.join(", "));
    }
    if !scenarios.is_empty() {
        let _ = writeln!(out, "\nscenarios (--goal NAME)\n  {}", scenarios.join(", "));
    }
    let _ = writeln!(out, "\nbugs that can be planted (--set bug=NAME)");
    if target.bugs.is_empty() {
        let _ = writeln!(out, "  none");
    }
    let widest = target.bugs.iter().map(|(name, _)| name.len()).max().unwrap_or(0);
    for (name, sentence) in &target.bugs {
        let _ = writeln!(out, "  {name:<widest$}  {sentence}");
    }
    out.push('\n');
}

/// Whether a word of contracts, such as `no-pause` or `wipe=N`, is about a fault that only servers have.
fn is_of_servers(word: &str) -> bool {
    let fault = word.trim_start_matches("no-").split('=').next();
    ServerFault::faults().any(|kind| fault == Some(kind.word()))
}

/// The target's predicates, a line for each class.
fn predicates(target: &Target, out: &mut String) {
    let mut names = target.predicate_names();
    if !names.is_empty() {
        let _ = writeln!(
            out,
            "\npredicates by class (--lens predicates:NAME+CLASS+not-NAME:N; up to N of them make a \
             coverage point)"
        );
    }
    names.sort_by_key(|predicate| predicate.class);
    let widest = names.iter().map(|predicate| predicate.class.len()).max().unwrap_or(0);
    for class in names.chunk_by(|a, b| a.class == b.class) {
        let members: Vec<&str> = class.iter().map(|predicate| predicate.name).collect();
        let _ = writeln!(out, "  {:<widest$}  {}", class[0].class, members.join(", "));
    }
}

/// The properties that apply to every workload, and then a line for each workload with its others.
fn properties_by_workload(target: &Target, out: &mut String) {
    let workloads = &target.workload_properties;
    let is_common = |name: &str| {
        let count = workloads.iter().filter(|(_, names)| names.contains(&name)).count();
        count == 0 || count == workloads.len()
    };
    let mut common = properties(target);
    common.retain(|name| is_common(name));
    let is_general =
        |name: &str| PROPERTIES.iter().any(|(checker, all)| *checker == name || all.contains(&name));
    let is_own = |name: &String| !is_general(name) || target.properties.iter().any(|(own, _)| own == name);
    let (own, mut general): (Vec<_>, Vec<_>) = common.into_iter().partition(is_own);
    out.push_str("\nproperties (--until NAME)\n");
    if !own.is_empty() {
        let _ = writeln!(out, "  {}", own.join(", "));
    }
    for (name, about) in OF_MODEL.into_iter().filter(|_| target.has_model()) {
        general.retain(|other| other != name);
        let _ = writeln!(out, "  {name:<14}  {about}");
    }
    let _ = writeln!(out, "  misrule's own, where they apply: {}", general.join(", "));
    for (workload, names) in workloads {
        let own: Vec<&str> = names.iter().copied().filter(|name| !is_common(name)).collect();
        let _ = writeln!(out, "  with workload={workload}: {}", own.join(", "));
    }
}

/// What `--until` can name.
fn properties(target: &Target) -> Vec<String> {
    let declared = resolve::properties(target);
    let in_code = goals::invariants(target).into_iter().filter(|name| !declared.contains(&name.as_str()));
    declared.iter().map(|name| (*name).to_owned()).chain(in_code).collect()
}

fn default_lenses(target: &Target) -> Vec<String> {
    resolve::settings(target, &[]).map_or_default(|settings| lenses_with(target, &settings))
}

/// The lenses that guide with these settings, unless the user names others.
fn lenses_with(target: &Target, settings: &Settings) -> Vec<String> {
    let lenses = resolve::lenses(target, settings, None, STRATEGIES[0].name, resolve::ModelLenses::Preferred);
    lenses.unwrap_or_default()
}

fn as_json(target: &Target, scenarios: &[String]) -> Value {
    let settings: Vec<Value> = target
        .settings
        .iter()
        .map(|setting| {
            let mut value =
                json!({ "name": setting.name, "default": setting.default_value(), "help": setting.help });
            match &setting.kind {
                SettingKind::Integer { min, max, .. } => {
                    value["type"] = "integer".into();
                    (value["min"], value["max"]) = ((*min).into(), (*max).into());
                }
                SettingKind::Words { words, .. } => {
                    value["type"] = "words".into();
                    value["words"] = json!(words);
                }
                SettingKind::SomeOf(words) => {
                    value["type"] = "some-of".into();
                    value["words"] = json!(words);
                }
                SettingKind::Text => value["type"] = "text".into(),
            }
            value
        })
        .collect();
    let bugs: Vec<Value> =
        target.bugs.iter().map(|(name, text)| json!({ "name": name, "description": text })).collect();
    let controls: Vec<&str> =
        Control::ALL.iter().filter(|(c, _)| target.controls.contains(c)).map(|(_, name)| *name).collect();
    let contract_words: Vec<Value> =
        Contract::words().map(|(word, about)| json!({ "name": word, "description": about })).collect();
    let predicates: Vec<Value> =
        target.predicate_names().iter().map(|it| json!({ "name": it.name, "class": it.class })).collect();
    json!({
        "target": target.name,
        "version": target.version,
        "description": target.description,
        "processes": target.capabilities().starts_programs,
        "has_model": target.has_model(),
        "contract": target.contract.to_string(),
        "contract_words": contract_words,
        "settings": settings,
        "vary": varied(target),
        "lenses": target.lenses,
        "lenses_default": default_lenses(target),
        "predicates": predicates,
        "properties": properties(target),
        "workload_properties": target.workload_properties.iter().cloned().collect::<Value>(),
        "goals": goals::names(target),
        "scenarios": scenarios,
        "bugs": bugs,
        "controls": controls,
    })
}

/// What `--vary all` stands for.
fn varied(target: &Target) -> Vec<String> {
    misrule_campaign::options::vary::all_of(target).iter().map(ToString::to_string).collect()
}
