//! Reads experiment files.

use super::pattern::Pattern;
use super::spec::Specification;
use super::table::{Source, Table};
use super::{Arm, Budget, Bug, Experiment, Options, Vary};
use misrule_host::exit::Error;
use misrule_host::{clock, numbers};
use misrule_search::until;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

/// The difficulty tiers of bugs: how long a strong random search needs to find one.
pub(crate) const TIERS: [&str; 3] = ["seconds", "minutes", "beyond"];

/// The fewest campaigns per cell from which anything can be concluded.
const CAMPAIGNS_MIN: u64 = 2;
/// More campaigns per cell than this are taken for a mistake.
const CAMPAIGNS_MAX: u64 = 10_000;
/// More pairs of a bug and an arm are too. A few lists multiply to more arms than fit in memory.
const CELLS_MAX: usize = 100_000;

const TOP: [&str; 9] =
    ["question", "seed", "campaigns", "budget", "cpu-budget", "executions", "against", "bug", "arm"];
const BUG: [&str; 27] = [
    "name",
    "target",
    "from-campaign",
    "project",
    "version",
    "program",
    "contract",
    "set",
    "env",
    "path",
    "until",
    "message",
    "measure",
    "scenarios",
    "open-bugs",
    "budget",
    "cpu-budget",
    "executions",
    "tier",
    "faults",
    "conformance",
    "liveness",
    "vary",
    "snapshots",
    "spec",
    "spec-config",
    "spec-only",
];
const ARM: [&str; 14] = [
    "name",
    "program",
    "strategy",
    "lens",
    "contract",
    "faults",
    "conformance",
    "liveness",
    "vary",
    "snapshots",
    "view",
    "spec",
    "spec-config",
    "spec-only",
];

/// An experiment with its source text, from which errors get their line and column.
pub(crate) struct File {
    /// The path as the user gave it.
    pub(crate) name: String,
    text: String,
    pub(crate) experiment: Experiment,
}

impl File {
    /// An error at a byte range of the file.
    pub(crate) fn error(&self, at: &Range<usize>, text: &str) -> Error {
        Source { name: &self.name, text: &self.text }.error(at, text)
    }

    /// Reads `text`.
    ///
    /// # Errors
    /// The first thing that is wrong, with its line and column.
    pub(crate) fn read(name: &str, text: String) -> Result<Self, Error> {
        let source = Source { name, text: &text };
        let mut parsed = source.parse()?;
        super::migrate::keys(&mut parsed);
        let top = Table::new(source, 0..0, &parsed, &TOP)?;
        let experiment = experiment(&top)?;
        Ok(Self { name: name.to_owned(), text, experiment })
    }
}

fn experiment(top: &Table<'_>) -> Result<Experiment, Error> {
    let question = top.needed("question", "say what the experiment is to answer")?;
    let campaigns = campaigns(top)?;
    let budget = budget(top)?;
    let mut bugs = Vec::new();
    for (at, table) in top.tables("bug")? {
        bugs.push(bug(&Table::new(top.source, at, table, &BUG)?, budget)?);
    }
    let mut arms = Vec::new();
    for (at, table) in top.tables("arm")? {
        let room = CELLS_MAX / bugs.len().max(1) - arms.len();
        arms.extend(arm(&Table::new(top.source, at, table, &ARM)?, room)?);
    }
    let (Some(_), Some(first)) = (bugs.first(), arms.first()) else {
        let (what, why) = if bugs.is_empty() { ("bug", "look for") } else { ("arm", "compare") };
        let text = format!("there is no [[{what}]]: nothing to {why}");
        return Err(top.source.error(&(0..0), &text));
    };
    check_unique("bug", bugs.iter().map(|bug| (&bug.name, &bug.at)), top)?;
    check_unique("arm", arms.iter().map(|arm| (&arm.name, &arm.at)), top)?;
    check_measure(&bugs, &arms, top)?;
    let against = top.text("against")?.unwrap_or_else(|| first.name.clone());
    if let (false, Some(value)) = (arms.iter().any(|arm| arm.name == against), top.get("against")) {
        let known: Vec<&str> = arms.iter().map(|arm| arm.name.as_str()).collect();
        return Err(top.wrong(value, &format!("`against`: no arm `{against}`; known: {}", known.join(", "))));
    }
    let seed = seed(top)?;
    Ok(Experiment { question, seed, campaigns, against, bugs, arms })
}

/// Campaigns of each cell.
fn campaigns(top: &Table<'_>) -> Result<u32, Error> {
    let Some((count, value)) = top.count("campaigns")? else {
        return Err(top
            .source
            .error(&top.at, "`campaigns` is missing: how many to run for each bug and arm"));
    };
    if count < CAMPAIGNS_MIN {
        let text = format!("`campaigns` is {count}: each bug and arm needs at least {CAMPAIGNS_MIN}");
        return Err(top.wrong(value, &text));
    }
    if count > CAMPAIGNS_MAX {
        return Err(top.wrong(value, &format!("`campaigns` is {count}: at most {CAMPAIGNS_MAX}")));
    }
    Ok(count as u32)
}

fn seed(top: &Table<'_>) -> Result<u64, Error> {
    let text = top.get("seed").and_then(|value| value.get_ref().as_str().map(|text| (text, value)));
    if let Some((text, value)) = text {
        return numbers::seed(text).map_err(|error| top.wrong(value, &format!("`seed`: {error}")));
    }
    let seed = top.count("seed")?.map(|(seed, _)| seed);
    seed.ok_or_else(|| top.source.error(&top.at, "`seed` is missing: all seeds of campaigns come from it"))
}

/// At most one of `budget` in wall time, `cpu-budget` and `executions`.
fn budget(table: &Table<'_>) -> Result<Option<Budget>, Error> {
    let executions = table.count("executions")?;
    let (key, of_time): (_, fn(u64) -> Budget) = match table.get("cpu-budget") {
        Some(value) if table.get("budget").is_some() => {
            return Err(table.wrong(value, "`budget` and `cpu-budget` exclude each other"));
        }
        Some(value) if clock::cpu_time_of(std::process::id()).is_none() => {
            return Err(table.wrong(value, "`cpu-budget` needs Linux's /proc"));
        }
        Some(_) => ("cpu-budget", Budget::CpuMilliseconds),
        None => ("budget", Budget::Milliseconds),
    };
    match (table.text(key)?, executions, table.get(key)) {
        (Some(_), Some((_, value)), _) => {
            Err(table.wrong(value, &format!("`{key}` and `executions` exclude each other")))
        }
        (Some(text), None, Some(value)) => {
            let time =
                numbers::time(&text).map_err(|error| table.wrong(value, &format!("`{key}`: {error}")))?;
            if time.is_zero() {
                return Err(table.wrong(value, &format!("`{key}` is zero: nothing could be found")));
            }
            Ok(Some(of_time(time.as_millis() as u64)))
        }
        (_, Some((0, value)), _) => Err(table.wrong(value, "`executions` is zero: nothing could be found")),
        (_, Some((count, _)), _) => Ok(Some(Budget::Executions(count))),
        _ => Ok(None),
    }
}

fn bug(table: &Table<'_>, default: Option<Budget>) -> Result<Bug, Error> {
    let target = table.needed("target", "a bug is looked for in a target")?;
    let missing =
        || table.source.error(&table.at, "no budget: give `budget = \"20s\"` or `executions = 100000`");
    let set = table.pairs("set")?;
    let planted = set.iter().find(|(name, _)| name == "bug").map(|(_, value)| value.clone());
    let tier = table.text("tier")?;
    if let (Some(tier), Some(value)) = (&tier, table.get("tier"))
        && !TIERS.contains(&tier.as_str())
    {
        return Err(table.wrong(value, &format!("unknown tier `{tier}`; known: {}", TIERS.join(", "))));
    }
    if let Some(value) = table.get("scenarios").or(table.get("open-bugs"))
        && table.get("measure").is_none()
    {
        return Err(table.wrong(value, "`scenarios` and `open-bugs` need `measure`"));
    }
    Ok(Bug {
        name: table.text("name")?.or(planted).unwrap_or_else(|| target.clone()),
        target,
        from_campaign: table.text("from-campaign")?,
        project: table.text("project")?,
        version: table.text("version")?,
        program: table.text("program")?,
        contract: table.text("contract")?,
        set: set.into_iter().collect(),
        env: environment(table)?,
        path: table.texts("path")?.map_or_default(|(directories, _)| directories),
        until: table.texts("until")?.map_or_default(|(names, _)| names),
        message: message(table)?,
        measure: table.texts("measure")?.map_or_default(|(names, _)| names),
        scenarios: table.lists("scenarios")?.into_iter().collect(),
        open_bugs: open_bugs(table)?,
        budget: budget(table)?.or(default).ok_or_else(missing)?,
        tier,
        options: options(table)?,
        scripts: Vec::new(),
        programs: Vec::new(),
        passes_env: false,
        at: table.at.clone(),
    })
}

fn open_bugs(table: &Table<'_>) -> Result<BTreeMap<String, String>, Error> {
    let Some(place) = table.get("open-bugs") else { return Ok(BTreeMap::new()) };
    let bugs = table.pairs("open-bugs")?;
    if let Some((name, id)) = bugs.iter().find(|(_, id)| until::digits(id) != Some(id)) {
        let text = format!("`open-bugs`: `{name}` is `{id}`, and must be 8 to 16 digits of a fingerprint");
        return Err(table.wrong(place, &text));
    }
    Ok(bugs.into_iter().collect())
}

fn message(table: &Table<'_>) -> Result<Option<Pattern>, Error> {
    let Some((text, place)) = table.text("message")?.zip(table.get("message")) else { return Ok(None) };
    if table.get("measure").is_some() {
        return Err(table.wrong(place, "`message` and `measure` exclude each other"));
    }
    let wrong = |error| table.wrong(place, &format!("`message` is not a regular expression: {error}"));
    Pattern::try_from(text).map(Some).map_err(wrong)
}

/// The variables of `env`. A shell must accept their names, because a row has the command that repeats it.
fn environment(table: &Table<'_>) -> Result<BTreeMap<String, String>, Error> {
    let Some(place) = table.get("env") else { return Ok(BTreeMap::new()) };
    let variables = table.pairs("env")?;
    for (name, value) in &variables {
        let is_name = name.starts_with(|c: char| !c.is_ascii_digit())
            && name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_');
        if !is_name {
            let text =
                format!("`env`: `{name}` is not a name; use letters, digits and `_`, and no digit first");
            return Err(table.wrong(place, &text));
        }
        if value.contains('\0') {
            return Err(table.wrong(place, &format!("`env`: the value of `{name}` has a zero byte")));
        }
    }
    Ok(variables.into_iter().collect())
}

/// Expands an `[[arm]]` table into one arm for each combination of its lists' values, which become part of
/// the arm's name.
fn arm(table: &Table<'_>, room: usize) -> Result<Vec<Arm>, Error> {
    table.must_have("strategy", "an arm needs a search strategy")?;
    let (guidances, several) = table.texts("strategy")?.unwrap_or_default();
    let name = table.text("name")?;
    let program = table.text("program")?;
    let optional = |key: &str| -> Result<(Vec<Option<String>>, bool), Error> {
        let found = table.texts(key)?;
        Ok(found.map_or((vec![None], false), |(texts, list)| (texts.into_iter().map(Some).collect(), list)))
    };
    let ((lenses, lens_list), (contracts, contract_list)) = (optional("lens")?, optional("contract")?);
    let (views, view_list) = optional("view")?;
    let options = options(table)?;
    let counts = [guidances.len(), lenses.len(), views.len(), contracts.len()];
    if counts.into_iter().fold(1, usize::saturating_mul) > room {
        let text = format!("with these arms there are more than {CELLS_MAX} pairs of a bug and an arm");
        return Err(table.source.error(&table.at, &text));
    }
    let mut arms = Vec::new();
    for guidance in &guidances {
        for (lens, view) in lenses.iter().flat_map(|lens| views.iter().map(move |view| (lens, view))) {
            for contract in &contracts {
                let mut words: Vec<&str> = Vec::new();
                words.extend(name.as_deref());
                if several || name.is_none() {
                    words.push(guidance);
                }
                words.extend(lens.as_deref().filter(|_| lens_list));
                words.extend(view.as_deref().filter(|_| view_list));
                words.extend(contract.as_deref().filter(|_| contract_list));
                arms.push(Arm {
                    name: words.join(" "),
                    program: program.clone(),
                    guidance: guidance.clone(),
                    lens: lens.clone(),
                    view: view.clone(),
                    contract: contract.clone(),
                    options: options.clone(),
                    at: table.at.clone(),
                });
            }
        }
    }
    Ok(arms)
}

fn options(table: &Table<'_>) -> Result<Options, Error> {
    Ok(Options {
        faults: table.text("faults")?,
        conformance: table.text("conformance")?,
        recovery: table.text("liveness")?,
        vary: table.texts("vary")?.map(|(values, _)| Vary::of(values)),
        snapshots: table.text("snapshots")?,
        spec: Specification::of(table)?,
    })
}

/// Refuses what the repeat of a campaign, or the report on granularities, does not support.
fn check_measure(bugs: &[Bug], arms: &[Arm], top: &Table<'_>) -> Result<(), Error> {
    let Some(bug) = bugs.iter().find(|bug| !bug.measure.is_empty()) else { return Ok(()) };
    if let Some(second) = bugs.get(1) {
        return Err(top.source.error(&second.at, "an experiment with `measure` takes only one [[bug]]"));
    }
    let mut all = arms.iter().map(|arm| (&arm.options, &arm.at)).chain([(&bug.options, &bug.at)]);
    match all.find(|(options, _)| options.spec.is_some()) {
        Some((_, at)) => Err(top.source.error(at, "`measure` does not work with `spec`")),
        None => Ok(()),
    }
}

/// Refuses duplicate names.
fn check_unique<'a>(
    what: &str,
    names: impl Iterator<Item = (&'a String, &'a Range<usize>)>,
    top: &Table<'_>,
) -> Result<(), Error> {
    let mut seen = BTreeSet::new();
    for (name, at) in names {
        if !seen.insert(name) {
            return Err(top
                .source
                .error(at, &format!("two {what}s are called `{name}`: give each a `name`")));
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::File;
    use crate::experiment::Budget;

    const GOOD: &str = "question = \"is it sooner?\"\nseed = 1\ncampaigns = 20\nbudget = \"20s\"\n\n\
        [[bug]]\ntarget = \"toy\"\nset = { bug = \"stale\", nodes = 3 }\n\n[[arm]]\nstrategy = \"random\"\n\n\
        [[arm]]\nstrategy = \"frontier\"\nlens = [\"pairs\", \"waiting\"]\n";

    fn problem(text: &str) -> String {
        match File::read("x.toml", text.to_owned()) {
            Err(error) => error.to_string(),
            Ok(file) => panic!("{:?}", file.experiment),
        }
    }

    #[test]
    fn a_file_is_bugs_by_arms() {
        let experiment = File::read("x.toml", GOOD.to_owned()).unwrap().experiment;
        let cells: Vec<(&str, &str)> =
            experiment.cells().iter().map(|cell| (&*cell.bug.name, &*cell.arm.name)).collect();
        assert_eq!(cells, [("stale", "random"), ("stale", "frontier pairs"), ("stale", "frontier waiting")]);
        assert_eq!(
            (experiment.against.as_str(), experiment.bugs[0].budget),
            ("random", Budget::Milliseconds(20_000))
        );
        assert_eq!(experiment.bugs[0].set["nodes"], "3");
    }

    #[test]
    fn what_is_wrong_has_a_place() {
        for (from, to, expected) in [
            (
                "campaigns = 20",
                "campagins = 20",
                "x.toml:3:1: unknown key `campagins` (did you mean `campaigns`?)",
            ),
            (
                "campaigns = 20",
                "campaigns = 1",
                "x.toml:3:13: `campaigns` is 1: each bug and arm needs at least 2",
            ),
            ("campaigns = 20", "campaigns = -2", "x.toml:3:13: `campaigns`: must be a whole number"),
            ("campaigns = 20\n", "", "x.toml:1:1: `campaigns` is missing"),
            ("budget = \"20s\"", "budget = \"0s\"", "x.toml:4:10: `budget` is zero"),
            ("budget = \"20s\"", "executions = 0", "x.toml:4:14: `executions` is zero"),
            (
                "budget = \"20s\"",
                "budget = \"20 parsecs\"",
                "x.toml:4:10: `budget`: `20 parsecs` is not a time",
            ),
            ("budget = \"20s\"\n", "", "x.toml:5:1: no budget"),
            ("target = \"toy\"\n", "", "x.toml:6:1: `target` is missing: a bug is looked for in a target"),
            (
                "target = \"toy\"\nset = { bug = \"stale\", nodes = 3 }\n",
                "",
                "x.toml:6:1: `target` is missing",
            ),
            ("target = \"toy\"", "target = \"\"", "x.toml:7:10: `target` is empty"),
            ("nodes = 3", "nodes = 3.5", "x.toml:8:32: must be a text or a whole number"),
            (
                "[\"pairs\", \"waiting\"]",
                "[]",
                "x.toml:15:8: `lens` is an empty list: give at least one value",
            ),
            ("strategy = \"random\"\n", "", "x.toml:10:1: `strategy` is missing"),
            ("seed = 1", "seed = \"x\"", "x.toml:2:8: `seed`: `x` is not a seed"),
            (
                "seed = 1",
                "seed = 1\nagainst = \"rondom\"",
                "x.toml:3:11: `against`: no arm `rondom`; known: random, frontier",
            ),
            (
                "strategy = \"frontier\"\nlens = [\"pairs\", \"waiting\"]",
                "strategy = \"random\"",
                "x.toml:13:1: two arms are called `random`",
            ),
            ("set = ", "message = '('\nset = ", "x.toml:8:11: `message` is not a regular expression"),
            (
                "set = ",
                "message = 'a'\nmeasure = 'b'\nset = ",
                "x.toml:8:11: `message` and `measure` exclude",
            ),
            ("set = ", "scenarios.a = ['b']\nset = ", "`scenarios` and `open-bugs` need `measure`"),
            ("set = ", "measure = 'b'\nscenarios.a = []\nset = ", "x.toml:9:15: `scenarios` must be a table"),
            ("set = ", "measure = 'b'\nopen-bugs.a = 'lost'\nset = ", "must be 8 to 16 digits"),
            ("seed = 1", "seed = ", "x.toml:2:8: "),
        ] {
            let text = GOOD.replace(from, to);
            assert_ne!(text, GOOD, "{from}");
            assert!(problem(&text).contains(expected), "{to}: {}", problem(&text));
        }
        let (without, _) = GOOD.split_once("[[arm]]").unwrap();
        assert!(problem(without).contains("there is no [[arm]]"));
    }

    #[test]
    fn only_variables_that_a_shell_can_set_are_accepted() {
        for variable in ["'A=B' = 1", "'' = 1", "1A = 1", "A = \"\\u0000\""] {
            let text = GOOD.replace("set = ", &format!("env = {{ {variable} }}\nset = "));
            assert!(problem(&text).starts_with("x.toml:8:7: `env`: "), "{}", problem(&text));
        }
    }

    #[test]
    fn an_arm_sets_its_lens_and_overrides_the_conformance_of_the_bug() {
        let text = GOOD.replace("set = ", "conformance = 'off'\nset = ") + "conformance = 'always'";
        let experiment = File::read("x.toml", text).unwrap().experiment;
        let command = |cell: usize| experiment.cells()[cell].words().join(" ");
        assert!(command(0).contains("random --conformance off "), "{}", command(0));
        assert!(command(1).contains("frontier --lens pairs --conformance always "), "{}", command(1));
    }

    #[test]
    fn each_value_of_vary_gets_its_flag_and_one_value_is_stored_as_a_text() {
        let read = |vary: &str| {
            let text = GOOD.replace("set = ", &format!("vary = {vary}\nset = "));
            File::read("x.toml", text).unwrap().experiment
        };
        let command = read("['contract=a,b/c', 'all']").cells()[0].words().join(" ");
        assert!(command.contains(" --vary contract=a,b/c --vary all "), "{command}");
        assert_eq!(serde_json::to_value(read("'all'")).unwrap()["bugs"][0]["vary"], "all");
    }

    #[test]
    fn registrations_cover_what_is_compared() {
        let hash = |text: &str| File::read("x.toml", text.to_owned()).unwrap().experiment.registration();
        let first = hash(GOOD);
        assert_eq!(hash(&format!("# a comment\n{GOOD}")), first);
        assert_eq!(hash(&GOOD.replace("set = ", "from-campaign = 'mine'\nset = ")), first);
        for (from, to) in [
            ("sooner", "later"),
            ("seed = 1", "seed = 2"),
            ("20s", "21s"),
            ("campaigns = 20", "campaigns = 21"),
            ("stale", "other"),
            ("set = ", "env = { MUTANT = 7 }\nset = "),
            ("set = ", "message = 'lost'\nset = "),
            ("set = ", "path = 'old/bin'\nset = "),
            ("\"random\"", "\"rounds\""),
        ] {
            assert_ne!(hash(&GOOD.replace(from, to)), first, "{to}");
        }
    }

    #[test]
    fn seeds_differ_between_cells_and_campaigns() {
        let experiment = File::read("x.toml", GOOD.to_owned()).unwrap().experiment;
        let cells = experiment.cells();
        let mut seeds: Vec<u64> =
            cells.iter().flat_map(|cell| (1..=20).map(|campaign| cell.seed(1, campaign))).collect();
        seeds.sort_unstable();
        seeds.dedup();
        assert_eq!(seeds.len(), 60);
    }
}
