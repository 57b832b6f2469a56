//! Experiments: each search strategy runs N campaigns on each bug, and each campaign adds a row to one file.
//!
//! `file` reads the experiment file, `table` gives typed access to its TOML, and `spec` reads its TLA+
//! specifications. `named` resolves a bug's project, and `pattern` matches a failure's message.
//! `row` is the result of a campaign, and `reach` its goals and states. `directory` stores
//! rows and registrations, and `machine` records the environment. `milestone` has the scenarios and open bugs
//! that score an arm, and `unused` the keys of a campaign that an experiment leaves out. `migrate` reads the
//! files of earlier releases.

pub(crate) mod directory;
pub(crate) mod file;
pub(crate) mod machine;
pub(crate) mod migrate;
pub(crate) mod milestone;
pub(crate) mod named;
mod pattern;
pub(crate) mod reach;
pub(crate) mod row;
pub(crate) mod spec;
mod table;
pub(crate) mod unused;

use misrule_models::stable_hash;
use misrule_search::STRATEGIES;
use misrule_search::until::FailureNames;
use misrule_world::mix;
use pattern::Pattern;
use row::{AT_ONCE, End, Row};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use spec::Specification;
use std::collections::BTreeMap;
use std::ffi::OsString;
use std::ops::Range;
use std::path::PathBuf;
use std::time::Duration;

/// The name of the arm that searches as `fuzz` does without flags.
pub(crate) const DEFAULT_ARM: &str = "default";

/// An experiment as its file has it, defaults filled in.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Experiment {
    /// The question that the experiment should answer.
    pub(crate) question: String,
    /// The seeds of all campaigns come from it.
    pub(crate) seed: u64,
    /// Campaigns of each cell.
    pub(crate) campaigns: u32,
    /// The arm that all others are compared with.
    pub(crate) against: String,
    pub(crate) bugs: Vec<Bug>,
    pub(crate) arms: Vec<Arm>,
}

/// A bug to search for: a target with its settings and a budget.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Bug {
    pub(crate) name: String,
    pub(crate) target: String,
    /// The campaign of `misrule.toml` that has supplied its settings.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) from_campaign: Option<String>,
    /// The directory of the `misrule.toml` that has its campaign, relative to the experiment's file.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) project: Option<String>,
    /// The version that the target must have.
    pub(crate) version: Option<String>,
    /// Another program that has the target, relative to the experiment's file.
    pub(crate) program: Option<String>,
    pub(crate) contract: Option<String>,
    pub(crate) set: BTreeMap<String, String>,
    /// Environment variables of its campaigns.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) env: BTreeMap<String, String>,
    /// Directories that come first in the `PATH` of its campaigns, relative to the experiment's file.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) path: Vec<String>,
    /// Properties, checkers or fingerprints that show the bug. If empty, any failure does.
    pub(crate) until: Vec<String>,
    /// What the message of such a failure must match.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) message: Option<Pattern>,
    /// Lenses that score the arms which they do not guide. With any, campaigns go on after a failure.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) measure: Vec<String>,
    /// With `measure`, the stages of each scenario that scores the arms. No scenario guides them.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) scenarios: BTreeMap<String, Vec<String>>,
    /// With `measure`, the fingerprint of each open bug that scores the arms.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) open_bugs: BTreeMap<String, String>,
    pub(crate) budget: Budget,
    /// How long a strong random search needs: one of [`file::TIERS`].
    pub(crate) tier: Option<String>,
    #[serde(flatten)]
    pub(crate) options: Options,
    /// The directories in which its nodes look for scripts. Empty unless they are programs.
    #[serde(skip)]
    pub(crate) scripts: Vec<PathBuf>,
    /// The directories of `path`, as other processes can find them.
    #[serde(skip)]
    pub(crate) programs: Vec<PathBuf>,
    /// Whether its target starts programs that get only the variables of the setting `env`.
    #[serde(skip)]
    pub(crate) passes_env: bool,
    /// Its position in the file.
    #[serde(skip)]
    pub(crate) at: Range<usize>,
}

impl Bug {
    /// The bug without what cannot change a result. A user may rename its campaign and still resume.
    fn compared(&self) -> Self {
        Self { from_campaign: None, ..self.clone() }
    }

    /// Whether `until` names this failure of a campaign's JSON summary.
    pub(crate) fn stops_at(&self, failure: &Value) -> bool {
        let [checker, property, fingerprint] =
            ["checker", "property", "fingerprint"].map(|field| failure[field].as_str().unwrap_or_default());
        let names = FailureNames { checker, property, fingerprint };
        self.until.is_empty() || self.until.iter().any(|name| names.has(name))
    }

    /// Whether such a failure counts as a find.
    pub(crate) fn shows_in(&self, failure: &Value) -> bool {
        let message = failure["message"].as_str().unwrap_or_default();
        self.stops_at(failure) && self.message.as_ref().is_none_or(|pattern| pattern.is_in(message))
    }

    /// The environment variables that its campaigns get.
    pub(crate) fn variables(&self) -> BTreeMap<&str, OsString> {
        let mut all: BTreeMap<&str, OsString> =
            self.env.iter().map(|(name, value)| (name.as_str(), value.into())).collect();
        if !self.programs.is_empty() {
            let rest = all.remove("PATH").or_else(|| std::env::var_os("PATH"));
            let parts: Vec<OsString> = self.programs.iter().map(OsString::from).chain(rest).collect();
            all.insert("PATH", parts.join(":".as_ref()));
        }
        all
    }
}

/// A search strategy with its options.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Arm {
    pub(crate) name: String,
    /// Another program to run, such as an older build, relative to the experiment's file. It replaces the
    /// bug's.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) program: Option<String>,
    pub(crate) guidance: String,
    pub(crate) lens: Option<String>,
    /// An operator of the specification that guides the search.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) view: Option<String>,
    /// Overrides the bug's contract.
    pub(crate) contract: Option<String>,
    /// Each of these overrides the bug's option.
    #[serde(flatten)]
    pub(crate) options: Options,
    /// Its position in the file.
    #[serde(skip)]
    pub(crate) at: Range<usize>,
}

impl Arm {
    /// The search of `fuzz` without flags.
    pub(crate) fn plain() -> Self {
        Self {
            name: DEFAULT_ARM.to_owned(),
            program: None,
            guidance: STRATEGIES[0].name.to_owned(),
            lens: None,
            view: None,
            contract: None,
            options: Options::default(),
            at: 0..0,
        }
    }
}

/// Options of `fuzz` that a bug or an arm may set.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Options {
    pub(crate) faults: Option<String>,
    pub(crate) conformance: Option<String>,
    pub(crate) recovery: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) vary: Option<Vary>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) snapshots: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) spec: Option<Specification>,
}

/// The values of `--vary`. Stored registrations have a single one as a text.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(untagged)]
pub(crate) enum Vary {
    One(String),
    Several(Vec<String>),
}

impl Vary {
    pub(crate) fn of(mut values: Vec<String>) -> Self {
        if values.len() == 1 { Self::One(values.remove(0)) } else { Self::Several(values) }
    }

    pub(crate) fn values(&self) -> &[String] {
        match self {
            Self::One(value) => std::slice::from_ref(value),
            Self::Several(values) => values,
        }
    }
}

/// When a campaign that has found nothing ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Budget {
    /// Wall time.
    Milliseconds(u64),
    /// CPU time of the campaign's process and its nodes, with its startup.
    CpuMilliseconds(u64),
    /// This many executions.
    Executions(u64),
}

/// One bug with one arm: a cell of the experiment's design.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Cell<'a> {
    pub(crate) bug: &'a Bug,
    pub(crate) arm: &'a Arm,
}

impl Experiment {
    /// Every combination of a bug and an arm.
    pub(crate) fn cells(&self) -> Vec<Cell<'_>> {
        let arms = |bug| self.arms.iter().map(move |arm| Cell { bug, arm });
        self.bugs.iter().flat_map(arms).collect()
    }

    /// Whether it scores arms by goals and states too. It then has one bug.
    pub(crate) fn measures(&self) -> bool {
        self.bugs.iter().any(|bug| !bug.measure.is_empty())
    }

    /// Whether it measures, and the first two campaigns of each arm failed too early to compare anything.
    pub(crate) fn fails_at_once(&self, rows: &[Row]) -> bool {
        let is_instant = |row: &&Row| row.campaign <= 2 && row.end == End::Found && row.executions <= AT_ONCE;
        self.measures() && rows.iter().filter(is_instant).count() == 2 * self.arms.len()
    }

    /// The position of the arm that stands for `fuzz` without flags. Its name says so, because a campaign of
    /// `misrule.toml` may have its own strategy; or else it changes nothing.
    pub(crate) fn default_arm(&self) -> Option<usize> {
        let is_plain = |arm: &Arm| *arm == Arm { name: arm.name.clone(), at: arm.at.clone(), ..Arm::plain() };
        let named = self.arms.iter().position(|arm| arm.name == DEFAULT_ARM);
        named.or_else(|| self.arms.iter().position(is_plain))
    }

    /// The index of an arm's style in charts, which is its position among the arms.
    pub(crate) fn look(&self, arm: &Arm) -> usize {
        self.arms.iter().position(|known| known.name == arm.name).unwrap_or(0)
    }

    /// The hash that is registered before the first run. It covers the question, seed, campaigns, bugs,
    /// budgets, arms and specifications.
    pub(crate) fn registration(&self) -> String {
        let compared = Self { bugs: self.bugs.iter().map(Bug::compared).collect(), ..self.clone() };
        let text = serde_json::to_string(&compared).unwrap_or_default();
        format!("{:016x}", stable_hash(&text))
    }
}

impl<'a> Cell<'a> {
    /// The program that runs its campaigns, where it is not the one that runs the experiment.
    pub(crate) fn program(&self) -> Option<&'a String> {
        self.arm.program.as_ref().or(self.bug.program.as_ref())
    }

    /// The specification that follows its campaigns: the arm's, else the bug's.
    fn spec(&self) -> Option<&'a Specification> {
        self.arm.options.spec.as_ref().or(self.bug.options.spec.as_ref())
    }

    /// Its values of `--vary`.
    pub(crate) fn vary(&self) -> &'a [String] {
        self.arm.options.vary.as_ref().or(self.bug.options.vary.as_ref()).map_or(&[], Vary::values)
    }

    /// Whether the row is of one of its campaigns.
    pub(crate) fn has(&self, row: &Row) -> bool {
        row.bug == self.bug.name && row.arm == self.arm.name
    }

    /// The seed of its campaign with that number. Arms have different seeds, so that they are independent.
    pub(crate) fn seed(&self, experiment: u64, campaign: u32) -> u64 {
        let cell = stable_hash(&(&self.bug.name, &self.arm.name));
        // Keep 32 bits, so that any program can read the seed exactly.
        mix(mix(experiment ^ cell).wrapping_add(u64::from(campaign))) >> 32
    }

    /// The command line of `fuzz`, without the specification, seed, budget and directory.
    pub(crate) fn words(&self) -> Vec<String> {
        // Coverage is comparable only if each campaign uses its whole budget. `--until` refuses a limit of 0.
        let failures = if self.bug.measure.is_empty() { "1" } else { "1000000" };
        let mut words = self.search_words();
        // Without workers the campaign is one process, which can measure its own CPU time.
        words.extend(["--workers", "0", "--no-minimize", "--stop-after", failures].map(str::to_owned));
        words
    }

    /// The part of that command line which says what to search and how.
    pub(crate) fn search_words(&self) -> Vec<String> {
        let Cell { bug, arm } = self;
        let mut words =
            vec!["fuzz".to_owned(), bug.target.clone(), "--strategy".to_owned(), arm.guidance.clone()];
        let given = &arm.options;
        let own = &bug.options;
        for (option, value) in [
            ("--lens", arm.lens.as_ref()),
            ("--view", arm.view.as_ref()),
            ("--contract", arm.contract.as_ref().or(bug.contract.as_ref())),
            ("--faults", given.faults.as_ref().or(own.faults.as_ref())),
            ("--conformance", given.conformance.as_ref().or(own.conformance.as_ref())),
            ("--liveness", given.recovery.as_ref().or(own.recovery.as_ref())),
            ("--snapshots", given.snapshots.as_ref().or(own.snapshots.as_ref())),
        ] {
            if let Some(value) = value {
                words.extend([option.to_owned(), value.clone()]);
            }
        }
        for value in self.vary() {
            words.extend(["--vary".to_owned(), value.clone()]);
        }
        for (name, value) in &bug.set {
            words.extend(["--set".to_owned(), format!("{name}={value}")]);
        }
        // Programs inherit `PATH`, with the directories of `path` before it.
        for (name, value) in bug.env.iter().filter(|(name, _)| bug.passes_env && *name != "PATH") {
            words.extend(["--set".to_owned(), format!("env.{name}={value}")]);
        }
        for name in &bug.until {
            words.extend(["--until".to_owned(), name.clone()]);
        }
        words
    }
}

impl Budget {
    /// The budget as flags of `fuzz`. `fuzz` counts only wall time, which equals CPU time on an idle core.
    pub(crate) fn words(self) -> [String; 2] {
        match self {
            Self::Milliseconds(time) | Self::CpuMilliseconds(time) => {
                ["--time".to_owned(), format!("{time}ms")]
            }
            Self::Executions(count) => ["--executions".to_owned(), count.to_string()],
        }
    }

    /// The most time that a campaign takes; none if unknown.
    pub(crate) fn time(self) -> Option<Duration> {
        match self {
            Self::Milliseconds(time) | Self::CpuMilliseconds(time) => Some(Duration::from_millis(time)),
            Self::Executions(_) => None,
        }
    }

    /// The budget as text, with its unit.
    pub(crate) fn shown(self) -> String {
        match self {
            Self::Milliseconds(time) if time % 1000 == 0 => format!("{} s", time / 1000),
            Self::Milliseconds(time) => format!("{time} ms"),
            Self::CpuMilliseconds(time) => format!("{} of CPU time", Self::Milliseconds(time).shown()),
            Self::Executions(count) => format!("{} executions", misrule_report::terminal::grouped(count)),
        }
    }
}
