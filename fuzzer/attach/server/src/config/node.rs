//! Reads the settings of one node: its programs and its files.

use super::reader::{Reader, invalid};
use super::roles::{self, Kind, TESTS};
use crate::antithesis::Prefix;
use crate::client::Protocol;
use crate::template::Layout;
use misrule_launch::{ALL_NODES, Program, located};
use misrule_syscalls::{DATA, OUTBOX, OUTBOX_DIRECTORY, Overlays, Site};
use misrule_world::{NodeFault, NodeId, SetupError};
use regex_lite::Regex;
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

/// The variable that names Antithesis's program for a period without faults.
pub(crate) const STOP_FAULTS: &str = "ANTITHESIS_STOP_FAULTS";
/// A larger command is no script, and is not searched for that name.
const SCRIPT_BYTES_MAX: u64 = 1 << 18;

pub(crate) enum Client {
    Program(Program),
    /// `servers` are the nodes that it asks in turn.
    BuiltIn {
        protocol: Protocol,
        servers: Vec<NodeId>,
        port: u16,
    },
}

pub(crate) struct NodeConfig {
    /// The server, and then each of its upgrades. Empty if the node has no server.
    pub(crate) versions: Vec<Program>,
    /// The words of the setting `node`, with its placeholders.
    pub(super) server_words: Vec<String>,
    pub(crate) first_of_role: NodeId,
    /// Empty if the cluster has no roles.
    pub(crate) role: String,
    pub(crate) kind: Option<Kind>,
    pub(crate) prepare: Option<Program>,
    pub(crate) ready: Option<Regex>,
    pub(crate) setup: Option<Program>,
    /// Each path, with its content.
    pub(crate) files: Vec<(String, String)>,
    pub(crate) client: Option<Client>,
    pub(crate) operators: BTreeMap<String, Program>,
    /// The commands of its test template.
    pub(crate) commands: BTreeMap<String, (Prefix, Program)>,
    /// Those of them that name [`STOP_FAULTS`].
    pub(crate) stop_faults: Vec<String>,
    pub(crate) env: Vec<(String, String)>,
    pub(crate) site: Site,
    pub(super) faults: Vec<NodeFault>,
}

struct NodeReader<'a> {
    reader: Reader<'a>,
    layout: &'a Layout,
    node: NodeId,
    files: BTreeMap<String, String>,
}

impl NodeReader<'_> {
    fn filled(&self, name: &str, text: &str) -> Result<String, SetupError> {
        self.layout.fill(text, self.node).map_err(|why| self.reader.invalid(name, why))
    }

    fn program(&self, name: &str, text: &str) -> Result<Program, SetupError> {
        let files = &self.files;
        let words = shlex::split(text).unwrap_or_default();
        let is_script = |word: &&String| files.contains_key(word.trim_start_matches("./"));
        let is_operator = |word: &&String| [">", ">>", "2>&1", "|", "&&", "&"].contains(&word.as_str());
        if let Some(word) = words.first().filter(is_script).or(words.iter().find(is_operator)) {
            return Err(self
                .reader
                .invalid(name, format_args!("`{word}` needs a shell, as in `sh -c '...'` or `sh FILE`")));
        }
        let is_own = |word: &str| {
            word.starts_with(DATA)
                || matches!(word, "." | "./")
                || files.contains_key(word.trim_start_matches("./"))
        };
        Program::parse(&self.filled(name, text)?, &is_own).map_err(|why| self.reader.invalid(name, why))
    }

    fn versions(&self) -> Result<Vec<Program>, SetupError> {
        let Some(command) = self.reader.text("node") else { return Ok(Vec::new()) };
        let flags = self.reader.text("flags").unwrap_or_default();
        let upgrades = self.reader.table::<String>("upgrades")?;
        let upgrades = upgrades.into_iter().map(|(name, command)| (format!("upgrades.{name}"), command));
        let read = |(name, command): (String, String)| {
            self.program(&name, &command)?;
            // Whatever is wrong now is in the flags.
            self.program("flags", &format!("{command} {flags}"))
        };
        [("node".to_owned(), command)].into_iter().chain(upgrades).map(read).collect()
    }

    fn files(&self) -> Result<Vec<(String, String)>, SetupError> {
        let read = |(path, text): (String, String)| {
            let name = format!("files.{path}");
            if path.split('/').any(|part| matches!(part, "" | "." | "..")) {
                let why = "the path must be relative, and lead below the node's directory";
                return Err(self.reader.invalid(&name, why));
            }
            Ok((path, self.filled(&name, &text)?))
        };
        self.files.clone().into_iter().map(read).collect()
    }

    fn client(&self, text: &str) -> Result<Client, SetupError> {
        let (protocol, address) = match text.split_once(':') {
            Some(("http", address)) => (Protocol::Http, address),
            Some(("resp", address)) => (Protocol::Resp, address),
            _ => return self.program("client", text).map(Client::Program),
        };
        let wrong = |why: String| self.reader.invalid("client", why);
        let address = self.filled("client", address)?;
        let named = |name| self.layout.nodes_named(name).ok_or_else(|| wrong(format!("`{name}` is no node")));
        let (servers, port) = match address.rsplit_once(':') {
            Some((names, port)) => {
                (names.split(',').map(named).collect::<Result<Vec<_>, _>>()?.concat(), port)
            }
            None => (vec![self.node], address.as_str()),
        };
        if servers.contains(&self.node) && self.reader.text("node").is_none() {
            return Err(wrong("a node without a server must name one, as in http:HOST:PORT".to_owned()));
        }
        let port = port.parse().map_err(|_| wrong(format!("`{port}` is no port")))?;
        Ok(Client::BuiltIn { protocol, servers, port })
    }

    fn operators(&self) -> Result<BTreeMap<String, Program>, SetupError> {
        let read = |(name, command): (String, String)| {
            self.program(&format!("operators.{name}"), &command).map(|program| (name, program))
        };
        self.reader.named("operators")?.into_iter().map(read).collect()
    }

    /// The command of the test suite, on the first node of its role or of a cluster without roles.
    fn tests(&self) -> Option<String> {
        let text =
            if self.reader.role.is_some() { self.reader.own("tests") } else { self.reader.text("tests") };
        text.filter(|text| !text.is_empty() && self.layout.role_of(self.node).start == self.node)
    }

    fn commands(&self) -> Result<BTreeMap<String, (Prefix, Program)>, SetupError> {
        let mut commands = BTreeMap::new();
        if let Some(text) = self.tests() {
            commands.insert(TESTS.to_owned(), (Prefix::Suite, self.program("tests", &text)?));
        }
        let Some(directory) = self.reader.text("template") else { return Ok(commands) };
        let wrong = |why: String| self.reader.invalid("template", why);
        let files = located(&directory).canonicalize().and_then(fs::read_dir);
        for file in files.map_err(|why| wrong(format!("{directory}: {why}")))?.flatten() {
            let name = file.file_name().to_string_lossy().replace(char::is_whitespace, "_");
            let Some(prefix) = Prefix::of(&name).filter(|_| !file.path().is_dir()) else { continue };
            let path = file.path().to_string_lossy().into_owned();
            let quoted = shlex::try_quote(&path).map_err(|why| wrong(why.to_string()))?;
            let program =
                Program::parse(&quoted, &|_| false).map_err(|why| wrong(format!("{name}: {why}")))?;
            commands.insert(name, (prefix, program));
        }
        if commands.is_empty() {
            return Err(wrong(format!("{directory} has no command, such as `parallel_driver_NAME`")));
        }
        Ok(commands)
    }

    fn env(&self) -> Result<Vec<(String, String)>, SetupError> {
        let read = |(name, text): (String, String)| {
            let text = self.filled(&format!("env.{name}"), &text)?;
            // A value of `--set` may have placeholders, but the braces of a password are no error.
            self.reader.variable(name, &text, |value| self.layout.fill(&value, self.node).unwrap_or(value))
        };
        self.reader.table("env")?.into_iter().map(read).collect()
    }

    fn overlays(&self, kind: Option<Kind>) -> Result<Overlays, SetupError> {
        // The working directory belongs to the node, and a database must not find the data of a native run.
        if self.tests().is_some() && kind != Some(Kind::App) && self.reader.text("node").is_some() {
            let why = "they can share a node only with a server that has `kind = \"app\"`; or use `roles`";
            return Err(self.reader.invalid("tests", why));
        }
        let runs_in_project = kind == Some(Kind::App) || self.tests().is_some();
        let project = runs_in_project.then(project_directory).transpose();
        let project =
            project.map_err(|why| self.reader.invalid("kind", format_args!("the project: {why}")))?;
        Ok(Overlays::new(project))
    }

    fn mounts(&self) -> Result<Vec<(PathBuf, PathBuf)>, SetupError> {
        let read = |(place, real): (String, String)| {
            let wrong = |why: String| self.reader.invalid(&format!("mounts.{place}"), why);
            if !Site::can_mount_at(Path::new(&place)) {
                return Err(wrong(format!("the path must be absolute, and outside {DATA} and /tmp")));
            }
            let real = located(&real).canonicalize().map_err(|why| wrong(format!("{real}: {why}")))?;
            Ok((place.into(), real))
        };
        self.reader.table("mounts")?.into_iter().map(read).collect()
    }
}

fn project_directory() -> std::io::Result<PathBuf> {
    std::path::absolute(located("misrule.toml"))?.with_file_name(".").canonicalize()
}

/// The commands of a template that are scripts, and ask for a period without faults.
fn stopping_faults(commands: &BTreeMap<String, (Prefix, Program)>) -> Vec<String> {
    let asks = |program: &Program| {
        let path = program.to_string();
        fs::metadata(&path).is_ok_and(|file| file.len() <= SCRIPT_BYTES_MAX)
            && fs::read_to_string(path).is_ok_and(|text| text.contains(STOP_FAULTS))
    };
    commands.iter().filter(|(_, (_, program))| asks(program)).map(|(name, _)| name.clone()).collect()
}

impl NodeConfig {
    pub(super) fn read(reader: Reader<'_>, layout: &Layout, node: NodeId) -> Result<Self, SetupError> {
        let lacks = |name| reader.text(name).is_none();
        match reader.role.map(|(name, _)| format!("roles.{name}")) {
            _ if !lacks("node") || !lacks("template") || !lacks("tests") && reader.role.is_none() => {}
            Some(_) if !lacks("client") || reader.own("tests").is_some() => {}
            Some(role) => return Err(invalid(&role, "it needs `node`, `client`, `tests` or `template`")),
            None => {
                let why = "say how to start the server; `misrule new --kind server` has an example";
                return Err(invalid("node", why));
            }
        }
        let own = NodeReader { reader, layout, node, files: reader.table("files")? };
        let runs_setup = node == 0 || reader.own("setup").is_some() && layout.role_of(node).start == node;
        if node == 0 && reader.own("setup").is_some() && !reader.settings.word("setup").is_empty() {
            return Err(
                reader.invalid("setup", "n1 already runs the cluster's `setup`; join the two commands")
            );
        }
        let setup = reader.text("setup").filter(|_| runs_setup);
        let kind = roles::kind(&reader)?;
        let commands = own.commands()?;
        Ok(Self {
            role: reader.role.map_or("", |(name, _)| name).to_owned(),
            kind,
            versions: own.versions()?,
            server_words: reader.text("node").and_then(|command| shlex::split(&command)).unwrap_or_default(),
            first_of_role: layout.role_of(node).start,
            prepare: reader.text("prepare").map(|text| own.program("prepare", &text)).transpose()?,
            client: reader.text("client").map(|text| own.client(&text)).transpose()?,
            ready: reader.pattern("ready")?.filter(|_| !lacks("node")),
            setup: setup.map(|text| own.program("setup", &text)).transpose()?,
            files: own.files()?,
            operators: own.operators()?,
            stop_faults: stopping_faults(&commands),
            commands,
            env: own.env()?,
            site: Site {
                host: Some(layout.hosts[usize::from(node)].clone()),
                hosts: layout.hosts.clone(),
                mounts: own.mounts()?,
                has_outbox: false,
                overlays: own.overlays(kind)?,
            },
            faults: roles::faults(&reader)?,
        })
    }

    /// Tells the node's programs where their assertions go.
    pub(super) fn listen_to_assertions(&mut self) {
        self.site.has_outbox = true;
        self.env.push(("ANTITHESIS_SDK_LOCAL_OUTPUT".to_owned(), OUTBOX.to_owned()));
        self.env.push(("ANTITHESIS_OUTPUT_DIR".to_owned(), OUTBOX_DIRECTORY.to_owned()));
    }

    /// All programs that may run on the node.
    pub(super) fn programs(&self) -> impl Iterator<Item = &Program> {
        let client = if let Some(Client::Program(program)) = &self.client { Some(program) } else { None };
        let commands = self.operators.values().chain(self.commands.values().map(|(_, program)| program));
        self.versions.iter().chain(&self.prepare).chain(&self.setup).chain(client).chain(commands)
    }

    /// The group of servers of which a base build needs its own copy. A role without a kind may be a database
    /// that both builds share, so only an application is a group by itself.
    pub(crate) fn group_under_test(&self) -> Option<&str> {
        match self.kind {
            Some(Kind::Dependency) => None,
            Some(Kind::App) if !self.role.is_empty() => Some(&self.role),
            Some(Kind::App) | None => Some(ALL_NODES),
        }
    }

    pub(crate) fn has_server(&self) -> bool {
        !self.versions.is_empty()
    }

    pub(crate) fn has_suite(&self) -> bool {
        self.commands.values().any(|(prefix, _)| *prefix == Prefix::Suite)
    }

    /// How many nodes its client asks in turn.
    pub(crate) fn servers_asked(&self) -> usize {
        if let Some(Client::BuiltIn { servers, .. }) = &self.client { servers.len() } else { 1 }
    }

    pub(crate) fn has_built_in_client(&self) -> bool {
        matches!(self.client, Some(Client::BuiltIn { .. }))
    }
}
