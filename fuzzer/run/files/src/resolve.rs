//! Resolves the settings, contracts, faults, strategies and lenses that flags and headers name.

use crate::folder;
use misrule_engine::PROPERTIES;
use misrule_host::exit::Error;
use misrule_host::session::Session;
use misrule_models::predicates::Granularity;
use misrule_models::presets::Facets;
use misrule_models::{at_model, model_lens_name};
use misrule_search::{DefaultLenses, GOALS, SHAPE, SIGNALS, STRATEGIES, StrategyEntry, has_goals};
use misrule_world::observe::{at_spec, spec_lens_name};
use misrule_world::text::{parse_faults, parse_profiles, utf8};
use misrule_world::{Contract, FaultProfile, Setting, Settings, Target, nearest};
use serde_json::{Map, Value};
use std::path::Path;

/// The target's default settings, overridden by `given`.
pub fn settings(target: &Target, given: &[(String, String)]) -> Result<Settings, Error> {
    let is_twice =
        |(at, (name, _)): (usize, &(String, String))| given[..at].iter().any(|(known, _)| known == name);
    if let Some(at) = given.iter().enumerate().position(is_twice) {
        return Err(Error::Usage(format!("setting `{}` is given twice", given[at].0)));
    }
    Settings::resolve(&target.settings, &whole_tables(target, given)?).map_err(|error| {
        let known: Vec<&str> = target.settings.iter().map(|setting| setting.name).collect();
        let list = match error {
            misrule_world::SettingError::Unknown { .. } if known.is_empty() => {
                format!("; target `{}` has no settings", target.name)
            }
            misrule_world::SettingError::Unknown { .. } => format!("; known: {}", known.join(", ")),
            misrule_world::SettingError::Value { .. } => String::new(),
        };
        Error::Usage(format!("{error}{list}"))
    })
}

/// The settings with each entry such as `env.MODE=new` put into its table.
pub fn whole_tables(target: &Target, given: &[(String, String)]) -> Result<Vec<(String, String)>, Error> {
    let table_of = |name: &str| {
        let (table, _) = name.split_once('.').filter(|_| target.settings.iter().all(|it| it.name != name))?;
        target.settings.iter().map(|setting| setting.name).find(|known| *known == table)
    };
    let mut whole: Vec<_> = given.iter().filter(|(name, _)| table_of(name).is_none()).cloned().collect();
    for (name, value) in given {
        let Some(table) = table_of(name) else { continue };
        let known = whole.extract_if(.., |(known, _)| known == table).next().filter(|(_, it)| !it.is_empty());
        let entries = known.map_or(Some(Map::new()), |(_, text)| serde_json::from_str(&text).ok());
        let changed = entries.and_then(|entries| with_entry(entries, &name[table.len() + 1..], value));
        let wrong = || Error::Usage(format!("setting `{name}`: its start names no table"));
        whole.push((table.to_owned(), Value::Object(changed.ok_or_else(wrong)?).to_string()));
    }
    Ok(whole)
}

/// `None` if a part of the path is no table. A known key may contain dots, as a file's name does.
fn with_entry(mut table: Map<String, Value>, path: &str, value: &str) -> Option<Map<String, Value>> {
    let (key, entry) = match path.split_once('.').filter(|_| !table.contains_key(path)) {
        Some((key, rest)) => {
            let inner = table.get(key).map_or(Some(Map::new()), |inner| inner.as_object().cloned())?;
            (key, with_entry(inner, rest, value)?.into())
        }
        None => (path, value.into()),
    };
    table.insert(key.to_owned(), entry);
    Some(table)
}

/// The settings that the header of a schedule states: those that differ from the defaults, and those whose
/// default has changed.
pub fn stated(target: &Target, settings: &Settings) -> Vec<(String, String)> {
    let default =
        |name: &str| target.settings.iter().find(|known| known.name == name).map(Setting::default_value);
    let has_changed = |name: &str| target.former_defaults.iter().any(|(known, _)| *known == name);
    settings
        .iter()
        .filter(|(name, value)| has_changed(name) || default(name).as_deref() != Some(value))
        .map(|(name, value)| (name.to_owned(), value.to_owned()))
        .collect()
}

/// Leaves out the settings and values that this build of the target does not have.
pub fn drop_unknown(target: &Target, given: &mut Vec<(String, String)>) {
    given.retain(|one| Settings::resolve(&target.settings, std::slice::from_ref(one)).is_ok());
}

/// The contract `base`, overridden by the words of `--contract`.
pub fn contract(base: Contract, given: Option<&str>) -> Result<Contract, Error> {
    let Some(words) = given else { return Ok(base) };
    if words.split(',').all(|word| word.trim().is_empty()) {
        return Err(Error::Usage(
            "--contract names no guarantee; leave it out for the target's own".to_owned(),
        ));
    }
    base.overridden(words).map_err(|error| Error::Usage(error.to_string()))
}

/// The fault profile of that name, of these weights, or in that file: `swarm`, `drop=0,crash=80`, `FILE`,
/// `FILE:NAME`.
pub fn faults(session: &Session<'_>, text: &str) -> Result<FaultProfile, Error> {
    if let Some(profile) = FaultProfile::named(text) {
        return Ok(profile);
    }
    let (file, name) = match text.rsplit_once(':') {
        Some((file, name)) if !session.at(Path::new(text)).exists() => (file, Some(name)),
        _ => (text, None),
    };
    if session.at(Path::new(file)).exists() {
        return from_file(file, name, &folder::read(session, Path::new(file))?);
    }
    if text.contains('=') {
        return parse_faults(text).map_err(|error| Error::Usage(format!("--faults {text}: {error}")));
    }
    if text.contains(['/', '.', ':']) {
        return folder::read(session, Path::new(file)).and_then(|bytes| from_file(file, name, &bytes));
    }
    let known = FaultProfile::ALL.iter().map(|(_, name)| *name);
    Err(Error::unknown("fault profile", text, known.chain(["FILE", "FILE:NAME"])))
}

/// The profile of that name in a file, or the only one.
fn from_file(file: &str, name: Option<&str>, bytes: &[u8]) -> Result<FaultProfile, Error> {
    let profiles = utf8(bytes).and_then(parse_profiles).map_err(|error| Error::parse(file, &error))?;
    let known = || profiles.iter().map(|(name, _)| name.as_str());
    match (name, &profiles[..]) {
        (None, [(_, only)]) => Ok(*only),
        (None, _) => {
            let names: Vec<&str> = known().collect();
            Err(Error::Usage(format!("which profile of {file}? There are: {}", names.join(", "))))
        }
        (Some(name), _) => {
            let found = profiles.iter().find(|(known, _)| known == name);
            found.map(|(_, profile)| *profile).ok_or_else(|| Error::unknown("fault profile", name, known()))
        }
    }
}

/// The strategy of that name, or the default.
pub fn guidance(given: Option<&str>) -> Result<&'static str, Error> {
    let Some(name) = given else { return Ok(STRATEGIES[0].name) };
    let known = || STRATEGIES.iter().filter(|it| !it.is_for_experiments).map(|strategy| strategy.name);
    let found = StrategyEntry::named(name).map(|strategy| strategy.name);
    // The list leaves out the strategies for experiments, unless the name is nearly one of them.
    let meant =
        nearest(name, StrategyEntry::all().map(|it| it.name)).filter(|it| known().all(|own| own != *it));
    found.ok_or_else(|| Error::unknown("strategy", name, known().chain(meant)))
}

/// Whether the target has a model that does not follow it with these settings.
pub fn is_unfollowed(target: &Target, settings: &Settings) -> bool {
    target.has_model() && !target.is_modelled(settings)
}

/// Whether a model follows the target with these settings.
pub fn is_followed(target: &Target, settings: &Settings) -> bool {
    target.is_modelled(settings)
}

/// The names that a failure can have: the target's properties, then the checkers and properties common to all
/// targets.
pub fn properties(target: &Target) -> Vec<&'static str> {
    let common = PROPERTIES.iter().flat_map(|(checker, names)| std::iter::once(checker).chain(*names));
    let mut all: Vec<_> = target.properties.iter().map(|(name, _)| *name).collect();
    for name in target.model_properties().iter().chain(common.collect::<Vec<_>>()) {
        if !all.contains(name) {
            all.push(name);
        }
    }
    all
}

/// The lenses that the target can have with these settings.
pub fn usable(target: &Target, settings: &Settings) -> Vec<&'static str> {
    let unfollowed = is_unfollowed(target, settings);
    target.lenses.iter().copied().filter(|name| !unfollowed || model_lens_name(name).is_none()).collect()
}

/// Whether the default lenses read the model. Such a lens runs the model in every guided execution, and a
/// step that the model refuses ends the execution.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ModelLenses {
    /// They do, if the target has a model.
    Preferred,
    /// Only if the target has no other lens.
    LastResort,
    /// They do not.
    Excluded,
}

/// Full names of lenses, signals last. A name without `@` is the model's lens if there is one that follows
/// the target with these settings, else the implementation's, else a signal.
pub fn lenses(
    target: &Target,
    settings: &Settings,
    given: Option<&str>,
    guidance: &str,
    of_model: ModelLenses,
) -> Result<Vec<String>, Error> {
    let lens_default =
        StrategyEntry::named(guidance).map_or(DefaultLenses::Nothing, |strategy| strategy.default_lenses);
    let mut chosen: Vec<String> = Vec::new();
    let usable = usable(target, settings);
    let unfollowed = is_unfollowed(target, settings);
    match given {
        None => chosen = default_lenses(target, &usable, lens_default, of_model),
        Some("none" | "") => {}
        Some(names) => {
            for name in names.split(',').map(str::trim) {
                let known = || target.lenses.iter().copied().chain(SIGNALS.iter().map(|(name, _)| *name));
                let full = [name.to_owned(), at_model(name), format!("{name}@impl"), at_spec(name)];
                let can = |full: &str| full == name || !unfollowed || model_lens_name(full).is_none();
                let has = |full: &str| {
                    known().any(|known| known == full)
                        || has_facets(target, full)
                        || picks_predicates(target, full)
                };
                let Some(full) = full.into_iter().find(|full| can(full) && has(full)) else {
                    return Err(lacks_predicates(target, name)
                        .unwrap_or_else(|| Error::unknown("lens", name, known())));
                };
                if !chosen.contains(&full) {
                    chosen.push(full);
                }
            }
            chosen.sort_by_key(|name| SIGNALS.iter().any(|(signal, _)| signal == name));
        }
    }
    if chosen.is_empty() && lens_default != DefaultLenses::Nothing {
        let text =
            format!("strategy `{guidance}` needs a lens; name one with --lens, or use --strategy random");
        return Err(Error::Usage(text));
    }
    Ok(chosen)
}

/// The error for a lens of predicates, if the target has none.
fn lacks_predicates(target: &Target, name: &str) -> Option<Error> {
    let is_named = |full: &&str| full.split('@').next().is_some_and(Granularity::is_named);
    let text = format!(
        "unknown lens `{name}`: predicates come from a model or a replicated log, and the target has none"
    );
    (is_named(&name) && !target.lenses.iter().any(is_named)).then_some(Error::Usage(text))
}

/// Whether `full` names a lens of facets that the target has. A target with the lens `pairs` also has its
/// subsets.
fn has_facets(target: &Target, full: &str) -> bool {
    let at = |view: &str, pairs: &str| Facets::at(full, view).is_some() && target.lenses.contains(&pairs);
    at("model", "pairs@model") || at("impl", "pairs@impl")
}

/// Whether the full name gives parameters to a lens `predicates` that the target has. The target checks them
/// when it opens.
fn picks_predicates(target: &Target, full: &str) -> bool {
    let Some((name, view)) = full.split_once('@') else { return false };
    Granularity::is_named(name) && target.lenses.contains(&format!("{}@{view}", Granularity::LENS).as_str())
}

/// The lenses of a strategy if the user names none.
fn default_lenses(
    target: &Target,
    usable: &[&str],
    lens_default: DefaultLenses,
    of_model: ModelLenses,
) -> Vec<String> {
    let reads_model = |full: &str| model_lens_name(full).is_some();
    let is_preferred = |full: &&str| reads_model(full) == (of_model == ModelLenses::Preferred);
    // Picks the first of `names` that the target has, or else its first lens. Lenses of the preferred view,
    // model or implementation, take priority.
    let best = |names: &[&str]| {
        let rank = |full: &str| names.iter().position(|name| full.split('@').next() == Some(name));
        // A view of a specification makes it follow every execution, which is too slow for a default.
        let cheap = usable.iter().filter(|full| spec_lens_name(full).is_none());
        let allowed = cheap.filter(|full| of_model != ModelLenses::Excluded || !reads_model(full));
        let best = allowed.min_by_key(|full| (!is_preferred(full), rank(full).unwrap_or(names.len())));
        best.map(|full| (*full).to_owned())
    };
    match lens_default {
        DefaultLenses::Nothing => Vec::new(),
        DefaultLenses::Named(name) if SIGNALS.iter().any(|(signal, _)| *signal == name) => {
            vec![name.to_owned()]
        }
        DefaultLenses::Named(name) => vec![best(&[name]).unwrap_or_else(|| "happens-before".to_owned())],
        DefaultLenses::Standard => {
            let mut lenses: Vec<String> =
                target.default_lenses.iter().map(|full| (*full).to_owned()).collect();
            if lenses.is_empty() {
                lenses.extend(best(&[Granularity::LENS, "delivery"]));
            }
            lenses.push(SHAPE.to_owned());
            if has_goals(target, &lenses) {
                lenses.push(GOALS.to_owned());
            }
            lenses
        }
    }
}
