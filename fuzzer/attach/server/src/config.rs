//! The settings of a cluster, read and checked before anything runs.

use crate::client::{Protocol, Template};
use crate::patterns::{Named, Patterns};
use crate::template::for_node;
use misrule_kernel::Disorder;
use misrule_launch::Program;
use misrule_workloads::{Entry, Invocation, WORKLOADS};
use misrule_world::{
    Argument, Cluster, DrawName, NodeId, Numbering, Operation, Setting, Settings, Setup, SetupError,
    Vocabulary,
};
use regex_lite::Regex;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::fmt::Display;
use std::time::Duration;

/// The request whose replies count as lines of the log.
pub(crate) const STATUS: &str = "status";
/// A client's operation is drawn this many times as often as an operator's.
const WEIGHT: u16 = 6;
const OPERATORS_MAX: usize = 32;

/// The workloads for servers. Two are left out: `broadcast` is `g-set` with a topology, and `echo` stores
/// nothing.
pub(crate) fn workloads() -> impl Iterator<Item = &'static Entry> {
    WORKLOADS.iter().filter(|entry| !matches!(entry.name, "broadcast" | "echo"))
}

pub(crate) fn settings() -> Vec<Setting> {
    let mut all = vec![
        Setting::text("node", "command that starts the server; it may have {name}, {address} and more"),
        Setting::text("flags", "more arguments for that command"),
        Setting::integer("nodes", 1, 16, 3, "how many nodes"),
        Setting::text("files", "table of the files that each node has at first"),
        Setting::text("ready", "regular expression for the line that a node logs once it is ready"),
        Setting::text("setup", "command that n1 runs then, until it succeeds"),
        Setting::words(
            "workload",
            workloads().map(|entry| entry.name).collect(),
            "lin-kv",
            "what clients ask, and what must hold",
        ),
        Setting::text("client", "http:PORT, resp:PORT, or a command"),
        Setting::text("requests", "table of what a built-in client sends for each operation"),
        Setting::switch("cas", true, "whether the clients of lin-kv compare and set"),
        Setting::integer("clients", 1, 64, 8, "how many requests may be open"),
        Setting::integer("timeout", 1, 600_000, 2_000, "milliseconds until a client gives up"),
        Setting::integer(
            "patience",
            1,
            3_600,
            20,
            "seconds that nodes get to catch up; they get five times that to start or serve again",
        ),
        Setting::integer("serving", 0, 16, 0, "how many nodes answer reads when all is well; 0 for all"),
        Setting::text("operators", "table of commands that may run on any node at any time"),
        Setting::integer("jumps", 0, 31_536_000, 0, "most seconds by which a node's time of day jumps"),
        Setting::text("may-exit", "regular expression for a line after which a server is right to exit"),
        Setting::text("may-lack", "regular expression for missing system calls that a server does without"),
        Setting::text("goals", "table of regular expressions for lines that the search should reach"),
        Setting::text("never", "the same for lines that are failures"),
        Setting::text("view", "the same for fields of a node's view"),
        Setting::text("events", "the same for events of a TLA+ specification"),
        Setting::words("packets", vec!["quiet", "log"], "quiet", "with log, the log lists all packets"),
        Setting::words(
            "calls",
            vec!["quiet", "log"],
            "quiet",
            "with log, it lists the system calls that Linux answers",
        ),
        Setting::integer(
            "rules",
            3,
            4,
            4,
            "with 3, clients have no latency and follow no redirects, as in old schedules",
        ),
    ];
    for setting in workloads().flat_map(|entry| (entry.settings)()) {
        if all.iter().all(|known| known.name != setting.name) {
            all.push(setting);
        }
    }
    all
}

/// One program for each node.
pub(crate) type Programs = Vec<Program>;

pub(crate) enum Client {
    Program(Programs),
    BuiltIn { protocol: Protocol, port: u16, templates: BTreeMap<String, Template> },
}

/// An operator's action on a node.
pub(crate) enum OperatorAction {
    Kill,
    /// Shifts the time of day by the request's argument, in seconds, times this sign.
    ShiftDate(i32),
    Run(&'static str, Programs),
}

pub(crate) struct Config {
    pub(crate) settings: Settings,
    pub(crate) vocabulary: Vocabulary,
    pub(crate) entry: &'static Entry,
    pub(crate) server: Programs,
    pub(crate) setup: Option<Programs>,
    /// Each path, with its content on each node.
    pub(crate) files: Vec<(String, Vec<String>)>,
    pub(crate) client: Client,
    /// The action for each operation that follows the workload's operations in the vocabulary.
    pub(crate) actions: Vec<OperatorAction>,
    pub(crate) ready: Option<Regex>,
    pub(crate) may_exit: Option<Regex>,
    pub(crate) may_lack: Option<Regex>,
    pub(crate) patterns: Patterns,
    pub(crate) logs_packets: bool,
    /// The workload's first operation that writes.
    pub(crate) write_operation: u8,
    /// Whether clients act at once and follow no redirects, and step 0 asks only one node.
    pub(crate) has_v3_rules: bool,
    pub(crate) timeout: Duration,
    pub(crate) patience: Duration,
}

/// An error in a setting. The command line relies on this format to find the setting in `misrule.toml`.
fn invalid(name: &str, why: impl Display) -> SetupError {
    SetupError(format!("setting `{name}`: {why}"))
}

/// Reads the settings that are texts.
struct Reader<'a> {
    settings: &'a Settings,
    nodes: NodeId,
    files: BTreeMap<String, String>,
}

impl Reader<'_> {
    fn text(&self, name: &str) -> Option<&str> {
        Some(self.settings.word(name)).filter(|text| !text.is_empty())
    }

    fn table<T: DeserializeOwned>(&self, name: &str) -> Result<BTreeMap<String, T>, SetupError> {
        let all: BTreeMap<String, Value> = serde_json::from_str(self.text(name).unwrap_or("{}"))
            .map_err(|error| invalid(name, format_args!("it must be a table, or a JSON object: {error}")))?;
        let read = |(key, value): (String, Value)| match T::deserialize(&value) {
            Ok(value) => Ok((key, value)),
            Err(_) if name == "files" && value.is_object() => {
                Err(invalid(name, format_args!("the name that begins with `{key}.` needs quotes")))
            }
            Err(error) => Err(invalid(&format!("{name}.{key}"), error)),
        };
        all.into_iter().map(read).collect()
    }

    /// A table whose keys become words of schedules and reports.
    fn named(&self, name: &str) -> Result<BTreeMap<String, String>, SetupError> {
        let table = self.table(name)?;
        let is_word = |key: &str| {
            (1..=40).contains(&key.len())
                && key.chars().all(|c| c.is_ascii_alphanumeric() || "-_".contains(c))
        };
        match table.keys().find(|key| !is_word(key)) {
            Some(key) => {
                Err(invalid(name, format_args!("`{key}` must be up to 40 letters, digits, `-` and `_`")))
            }
            None => Ok(table),
        }
    }

    fn pattern(&self, name: &str) -> Result<Option<Regex>, SetupError> {
        self.text(name).map(Regex::new).transpose().map_err(|error| invalid(name, error))
    }

    fn patterns(&self, name: &str) -> Result<Named, SetupError> {
        let read = |(key, text): (String, String)| match Regex::new(&text) {
            Ok(pattern) => Ok((key, pattern)),
            Err(error) => Err(invalid(&format!("{name}.{key}"), error)),
        };
        self.named(name)?.into_iter().map(read).collect()
    }

    fn filled(&self, name: &str, text: &str) -> Result<Vec<String>, SetupError> {
        (0..self.nodes)
            .map(|node| for_node(text, node, self.nodes).map_err(|why| invalid(name, why)))
            .collect()
    }

    fn programs(&self, name: &str, text: &str) -> Result<Programs, SetupError> {
        let files = &self.files;
        let words = shlex::split(text).unwrap_or_default();
        let is_script = |word: &&String| files.contains_key(word.trim_start_matches("./"));
        let is_operator = |word: &&String| [">", ">>", "2>&1", "|", "&&", "&"].contains(&word.as_str());
        if let Some(word) = words.first().filter(is_script).or(words.iter().find(is_operator)) {
            return Err(invalid(
                name,
                format_args!("`{word}` needs a shell, as in `sh -c '...'` or `sh FILE`"),
            ));
        }
        let is_own = |word: &str| {
            word.starts_with(misrule_syscalls::DATA)
                || matches!(word, "." | "./")
                || files.contains_key(word.trim_start_matches("./"))
        };
        self.filled(name, text)?
            .iter()
            .map(|command| Program::parse(command, &is_own).map_err(|why| invalid(name, why)))
            .collect()
    }

    fn files(&self) -> Result<Vec<(String, Vec<String>)>, SetupError> {
        let read = |(path, text): (String, String)| {
            let name = format!("files.{path}");
            if path.split('/').any(|part| matches!(part, "" | "." | "..")) {
                return Err(invalid(&name, "the path must be relative, and lead below the node's directory"));
            }
            Ok((path, self.filled(&name, &text)?))
        };
        self.files.clone().into_iter().map(read).collect()
    }

    fn client(&self, entry: &Entry) -> Result<Client, SetupError> {
        let text = self.text("client").ok_or_else(|| {
            invalid("client", "say how to ask the server: http:PORT, resp:PORT, or a command")
        })?;
        let templates = self.table::<Template>("requests")?;
        let (protocol, port) = match text.split_once(':') {
            Some(("http", port)) => (Protocol::Http, port),
            Some(("resp", port)) => (Protocol::Resp, port),
            _ if templates.is_empty() => return self.programs("client", text).map(Client::Program),
            _ => return Err(invalid("requests", "only the clients http:PORT and resp:PORT send these")),
        };
        let port = port.parse().map_err(|_| invalid("client", format_args!("`{port}` is no port")))?;
        if entry.name == "kafka" || entry.name.starts_with("txn") {
            return Err(invalid("client", format_args!("the workload {} needs a program", entry.name)));
        }
        let names: Vec<&str> = entry.operations.iter().map(|operation| operation.name).collect();
        for (name, template) in &templates {
            let body = match names.iter().position(|known| known == name) {
                Some(operation) => sample(entry, self.settings, operation as u8),
                None if name == STATUS => json!({}),
                None => {
                    return Err(invalid(
                        "requests",
                        format_args!("{} has no `{name}`, only {}", entry.name, names.join(", ")),
                    ));
                }
            };
            template.encode(protocol, &body, 0).map_err(|why| invalid(&format!("requests.{name}"), why))?;
        }
        // Without the workload's first two operations, nothing would be checked.
        match names.iter().take(2).find(|name| !templates.contains_key(**name)) {
            Some(name) => Err(invalid("requests", format_args!("`{name}` is missing"))),
            None => Ok(Client::BuiltIn { protocol, port, templates }),
        }
    }

    /// Adds the operators' operations to those of the workload.
    fn actions(&self, operations: &mut Vec<Operation>) -> Result<Vec<OperatorAction>, SetupError> {
        let jumps = self.settings.integer("jumps") as u32;
        // The tail of a stored schedule draws by this weight.
        let weight = u16::from(jumps > 0 && self.settings.integer("rules") == 3);
        let jump = |name| Operation { name, argument: Argument::Below(jumps + 1), weight };
        // Schedules before format 6 spell these faults as requests.
        operations.extend([
            Operation { name: "kill", argument: Argument::None, weight: 0 },
            jump("clock-ahead"),
            jump("clock-back"),
        ]);
        let mut actions =
            vec![OperatorAction::Kill, OperatorAction::ShiftDate(1), OperatorAction::ShiftDate(-1)];
        for (count, (name, command)) in self.named("operators")?.into_iter().enumerate() {
            if count == OPERATORS_MAX || operations.iter().any(|known| known.name == name) {
                return Err(invalid(
                    "operators",
                    format_args!("`{name}` is taken, or there are more than {OPERATORS_MAX}"),
                ));
            }
            let name = misrule_world::kept(&name);
            actions.push(OperatorAction::Run(name, self.programs(&format!("operators.{name}"), &command)?));
            operations.push(Operation::new(name, Argument::None));
        }
        Ok(actions)
    }
}

/// A request that is no part of any execution's history.
pub(crate) fn sample(entry: &Entry, settings: &Settings, operation: u8) -> Value {
    let invocation =
        Invocation { call: 0, client: 0, node: 0, operation, argument: 0, names: Numbering::FromOne };
    (entry.make)(settings).request(invocation).unwrap_or_default()
}

/// Whether the request changes data if it succeeds.
pub(crate) fn is_write(request: &Value) -> bool {
    let writes_in = |all: &Vec<Value>| all.iter().any(|operation| operation[0] != "r");
    matches!(request["type"].as_str(), Some("write" | "cas" | "add" | "send" | "generate"))
        || request["txn"].as_array().is_some_and(writes_in)
}

fn write_operation(entry: &Entry, settings: &Settings) -> u8 {
    let mut operations = 0..entry.operations.len() as u8;
    operations.find(|operation| is_write(&sample(entry, settings, *operation))).expect("each workload writes")
}

impl Config {
    pub(crate) fn read(Setup { settings, contract, .. }: &Setup) -> Result<Self, SetupError> {
        if !contract.connections || contract.loss || contract.duplication || contract.clock.within.is_some() {
            return Err(SetupError("servers need the links `tcp`, and have a clock of their own".to_owned()));
        }
        let nodes = settings.integer("nodes") as NodeId;
        let mut reader = Reader { settings, nodes, files: BTreeMap::new() };
        reader.files = reader.table("files")?;
        let entry = workloads()
            .find(|entry| entry.name == settings.word("workload"))
            .expect("the setting is checked");
        let command = reader.text("node").ok_or_else(|| {
            invalid("node", "say how to start the server; `misrule new --kind server` has an example")
        })?;
        reader.programs("node", command)?;
        // Whatever is wrong now is in the flags.
        let server = reader.programs("flags", &format!("{command} {}", settings.word("flags")))?;
        let client = reader.client(entry)?;
        let is_offered =
            |name| !matches!(&client, Client::BuiltIn { templates, .. } if !templates.contains_key(name));
        let weighed = |it: &Operation| Operation {
            weight: it.weight
                * WEIGHT
                * u16::from(is_offered(it.name) && (it.name != "cas" || settings.is_on("cas"))),
            ..*it
        };
        let mut operations = entry.operations.iter().map(weighed).collect();
        let actions = reader.actions(&mut operations)?;
        let vocabulary = Vocabulary {
            nodes,
            timers: Cluster::WAITS.map(|(name, _)| name).into(),
            operators: ((1 << actions.len()) - 1) << entry.operations.len(),
            operations,
            draws: vec![
                DrawName { name: "stall", below: 4_096 },
                DrawName { name: "disorder", below: Disorder::BELOW - Disorder::CALM },
            ],
            clients: settings.integer("clients") as u8,
            asks_once: true,
            ..Vocabulary::default()
        };
        let [goals, never, view, events] =
            ["goals", "never", "view", "events"].map(|name| reader.patterns(name));
        Ok(Self {
            settings: settings.clone(),
            vocabulary: vocabulary.open_with(Numbering::FromOne),
            entry,
            server,
            setup: reader.text("setup").map(|text| reader.programs("setup", text)).transpose()?,
            files: reader.files()?,
            client,
            actions,
            ready: reader.pattern("ready")?,
            may_exit: reader.pattern("may-exit")?,
            may_lack: reader.pattern("may-lack")?,
            patterns: Patterns { goals: goals?, never: never?, view: view?, events: events? },
            logs_packets: settings.word("packets") == "log",
            write_operation: write_operation(entry, settings),
            has_v3_rules: settings.integer("rules") == 3,
            timeout: Duration::from_millis(settings.integer("timeout")),
            patience: Duration::from_secs(settings.integer("patience")),
        })
    }

    /// The operation that shows a node's state and changes nothing.
    pub(crate) fn read_operation(&self) -> Option<u8> {
        self.entry.converges.or(self.entry.linearizable.then_some(0))
    }

    pub(crate) fn is_counter(&self) -> bool {
        self.entry.name.ends_with("counter")
    }

    /// Whether a built-in client takes a set or a sum from a part of the reply.
    pub(crate) fn reads_by_pointer(&self) -> bool {
        let Client::BuiltIn { templates, .. } = &self.client else { return false };
        templates.get("read").is_some_and(Template::has_pointer)
    }

    /// How many nodes serve when all is well.
    pub(crate) fn serving(&self) -> u32 {
        match self.settings.integer("serving") as u32 {
            0 => self.vocabulary.nodes.into(),
            count => count.min(self.vocabulary.nodes.into()),
        }
    }

    /// How long nodes may take to serve, at the start and after faults.
    pub(crate) fn outage_max(&self) -> Duration {
        5 * self.patience
    }
}

#[cfg(test)]
mod tests {
    use super::{Settings, settings, workloads, write_operation};

    #[test]
    fn each_workload_has_a_write_for_the_liveness_phase() {
        let settings = Settings::resolve(&settings(), &[]).unwrap();
        let names =
            workloads().map(|entry| entry.operations[usize::from(write_operation(entry, &settings))].name);
        assert_eq!(names.collect::<Vec<_>>().join(" "), "add add send put add write-all write-all generate");
    }
}
