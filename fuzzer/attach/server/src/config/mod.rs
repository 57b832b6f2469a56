//! The settings of a cluster, read and checked before anything runs.

mod date;
mod node;
mod operations;
mod own;
mod reader;
mod requests;
mod roles;
mod settings;

pub(crate) use node::{Client, NodeConfig, STOP_FAULTS};
pub(crate) use operations::Action;
pub(crate) use requests::{STATUS, is_write, sample};
pub(crate) use roles::Kind;
pub(crate) use settings::{settings, workloads};

use crate::antithesis::Prefix;
use crate::client::Template;
use crate::own_checker::CheckerProgram;
use crate::patterns::Patterns;
use crate::verdict::OUTAGE_PATIENCE;
use crate::waits;
use misrule_launch::{Home, Program};
use misrule_workloads::Entry;
use misrule_world::programs::VARIABLE_START;
use misrule_world::{
    Exclusions, NodeFault, NodeId, ServerFault, Settings, Setup, SetupError, Vocabulary, bits, did_you_mean,
    nearest,
};
use operations::Operations;
use own::{OwnOperation, When};
use reader::{Reader, invalid, items};
use regex_lite::Regex;
use std::collections::BTreeMap;
use std::time::Duration;

/// The user's own checker of the history.
pub(crate) enum OwnChecker {
    Program(Box<CheckerProgram>),
    Spec,
}

#[expect(clippy::struct_excessive_bools, reason = "they are independent settings")]
pub(crate) struct Config {
    pub(crate) settings: Settings,
    pub(crate) vocabulary: Vocabulary,
    pub(crate) entry: &'static Entry,
    pub(crate) nodes: Vec<NodeConfig>,
    /// What built-in clients send, by operation.
    pub(crate) templates: BTreeMap<String, Template>,
    /// The action for each operation of the vocabulary.
    pub(crate) actions: Vec<Action>,
    pub(crate) exclusions: Exclusions,
    pub(crate) checker: Option<OwnChecker>,
    /// The operators that take no node out of service.
    pub(crate) harmless: Vec<String>,
    pub(crate) may_exit: Option<Regex>,
    pub(crate) may_lack: Option<Regex>,
    pub(crate) patterns: Patterns,
    pub(crate) logs_packets: bool,
    /// The workload's first operation that writes.
    pub(crate) write_operation: Option<u8>,
    allows_failpoints: bool,
    pub(crate) tests_retry: bool,
    /// The time of day of the first boot, if the user has chosen it.
    pub(crate) date: Option<Duration>,
    /// Whether step 0 runs `prepare`, and no server.
    pub(crate) only_prepares: bool,
    pub(crate) timeout: Duration,
    pub(crate) patience: Duration,
    /// The most seconds by which a clock may jump.
    pub(crate) jump_max: u32,
}

/// Bit set of the positions of the items that are meant.
fn set_of<T>(items: &[T], is_meant: impl Fn(&T) -> bool) -> u64 {
    items.iter().enumerate().map(|(at, item)| u64::from(is_meant(item)) << at).sum()
}

fn read_nodes(reader: &Reader<'_>, home: &Home) -> Result<Vec<NodeConfig>, SetupError> {
    let mut roles = reader.table("roles")?;
    roles::add_for_tests(&mut roles, reader);
    let (layout, readers) = roles::lay_out(reader.settings, &roles)?;
    let nodes = (0..).zip(readers).map(|(node, reader)| NodeConfig::read(reader, &layout, node));
    let mut nodes = nodes.collect::<Result<Vec<_>, _>>()?;
    let mut home = home.clone();
    home.share_project();
    reader.settings.iter().for_each(|(_, text)| home.share_paths_in(text));
    nodes.iter().flat_map(|node| &node.env).for_each(|(_, value)| home.share_paths_in(value));
    nodes.iter().flat_map(NodeConfig::programs).for_each(|program| home.share_program(program));
    nodes.iter().flat_map(|node| &node.site.mounts).for_each(|(_, real)| home.share(real));
    for node in &mut nodes {
        node.site.overlays.share_of_home(home.shared().cloned().collect());
    }
    if reader.settings.is_on("antithesis") || nodes.iter().any(|node| !node.commands.is_empty()) {
        nodes.iter_mut().for_each(NodeConfig::listen_to_assertions);
    }
    let commands: Vec<Prefix> = nodes.iter().flat_map(|node| node.commands.values()).map(|it| it.0).collect();
    if commands.contains(&Prefix::Suite) && commands.len() > 1 {
        return Err(invalid("tests", "a cluster can have only one such command, and then no `template`"));
    }
    Ok(nodes)
}

fn read_workload(reader: &Reader<'_>, nodes: &[NodeConfig]) -> Result<&'static Entry, SetupError> {
    let mut name = reader.settings.word("workload");
    if nodes.iter().all(|node| node.client.is_none()) {
        // A template is a workload in itself, so it replaces the default one.
        let needs_client = nodes.iter().all(|node| node.commands.is_empty())
            || !matches!(name, "lin-kv" | "none")
            || reader.text("operations").or(reader.text("checker")).is_some();
        if needs_client {
            return Err(invalid("client", "say how to ask the server: http:PORT, resp:PORT, or a command"));
        }
        name = "none";
    }
    Ok(workloads().find(|entry| entry.name == name).expect("the setting is checked"))
}

fn read_harmless(reader: &Reader<'_>, nodes: &[NodeConfig]) -> Result<Vec<String>, SetupError> {
    let known = |name: &str| {
        let operators = || nodes.iter().flat_map(|node| node.operators.keys().map(String::as_str));
        if operators().any(|operator| operator == name) {
            return Ok(name.to_owned());
        }
        let hint = did_you_mean(nearest(name, operators()));
        Err(invalid("harmless", format_args!("`{name}` is no key of `operators`{hint}")))
    };
    items(reader.settings.word("harmless")).map(known).collect()
}

fn read_checker(reader: &Reader<'_>, mut home: Home) -> Result<Option<OwnChecker>, SetupError> {
    let Some(command) = reader.text("checker") else { return Ok(None) };
    if command == "spec" {
        return Ok(Some(OwnChecker::Spec));
    }
    let program = Program::parse(&command, &|_| false).map_err(|why| invalid("checker", why))?;
    // The other values describe a node, such as its paths, and the checker runs on the real machine.
    let of_shell =
        reader.table::<String>("env")?.into_iter().filter(|(_, text)| text.contains(VARIABLE_START));
    let variables = of_shell.map(|(name, text)| reader.variable(name, &text, |value| value));
    home.share_paths_in(&command);
    let checker = CheckerProgram { program, variables: variables.collect::<Result<_, _>>()?, home };
    Ok(Some(OwnChecker::Program(Box::new(checker))))
}

fn read_date(text: &str) -> Result<Duration, SetupError> {
    date::end_of_day(text).ok_or_else(|| invalid("date", "it must be a day from 2000-01-01 to 2099-12-31"))
}

impl Config {
    pub(crate) fn read(Setup { settings, contract, .. }: &Setup) -> Result<Self, SetupError> {
        if !contract.connections || contract.loss || contract.duplication {
            let why = "servers need `tcp` without loss or duplication, as in `tcp,ordered`";
            return Err(SetupError::of_contract(why));
        }
        if contract.clock.within.is_some() {
            return Err(SetupError::of_contract("servers have their own clock; remove `clock=within`"));
        }
        let reader = Reader { settings, role: None };
        let home = Home::new(settings.word("home")).map_err(|why| invalid("home", why))?;
        let nodes = read_nodes(&reader, &home)?;
        let entry = read_workload(&reader, &nodes)?;
        let own = OwnOperation::all(&reader)?;
        let templates = requests::templates(&reader, entry, &own, &nodes)?;
        let mut operations = Operations::built_in(entry, settings, &templates);
        operations.add_commands(&nodes)?;
        operations.add_own(own, entry, settings)?;
        let exclusions = operations.exclusions(&nodes);
        let (operations, actions): (Vec<_>, Vec<_>) = operations.0.into_iter().unzip();
        let has_roles = nodes.iter().any(|node| node.role != nodes[0].role);
        let vocabulary = Vocabulary {
            nodes: nodes.len() as NodeId,
            timers: waits::names(),
            operators: set_of(&actions, |action| !action.has_client()),
            operations,
            clients: settings.integer("clients") as u8,
            asks_once: true,
            open_kinds: true,
            roles: if has_roles { nodes.iter().map(|node| node.role.clone()).collect() } else { Vec::new() },
            ..Vocabulary::default()
        };
        let [goals, never, view, events] =
            ["goals", "never", "view", "events"].map(|name| reader.patterns(name));
        let config = Self {
            settings: settings.clone(),
            vocabulary,
            entry,
            harmless: read_harmless(&reader, &nodes)?,
            nodes,
            templates,
            actions,
            exclusions,
            checker: read_checker(&reader, home)?,
            may_exit: reader.pattern("may-exit")?,
            may_lack: reader.pattern("may-lack")?,
            patterns: Patterns { goals: goals?, never: never?, view: view?, events: events? },
            logs_packets: settings.word("packets") == "log",
            write_operation: requests::write_operation(entry, settings),
            allows_failpoints: contract.allows_server_fault(ServerFault::Failpoint),
            tests_retry: settings.is_on("tests-retry"),
            date: reader.text("date").as_deref().map(read_date).transpose()?,
            only_prepares: false,
            timeout: Duration::from_millis(settings.integer("timeout")),
            patience: Duration::from_secs(settings.integer("patience")),
            jump_max: settings.integer("jumps") as u32,
        };
        config.check_own_workload().map(|()| config)
    }

    /// Refuses a campaign that could only pass.
    fn check_own_workload(&self) -> Result<(), SetupError> {
        if !self.entry.operations.is_empty() || self.has_template() {
            return Ok(());
        }
        if self.operations_with(|action| matches!(action, Action::Own(own) if own.weight > 0)) == 0 {
            return Err(invalid(
                "workload",
                "`none` needs `operations` to request, `tests`, or a `template`",
            ));
        }
        if !self.relies_on_own_checks() && self.probe_operation().is_none() {
            let why = "with `none`, nothing checks the replies; set `checker`, or give an operation \
                       `when = \"end\"` to check that the server serves again";
            return Err(invalid("workload", why));
        }
        Ok(())
    }

    pub(crate) fn node(&self, node: NodeId) -> &NodeConfig {
        &self.nodes[usize::from(node)]
    }

    /// Whether the tracer records the functions of the node's server, and sets failpoints.
    pub(crate) fn has_breakpoints(&self, node: NodeId) -> bool {
        let own = self.node(node);
        let is_trusted = own.kind == Some(Kind::Dependency)
            && !own.faults.contains(&NodeFault::Server(ServerFault::Failpoint));
        self.allows_failpoints && !is_trusted
    }

    /// The node and the operation of the user's test suite.
    pub(crate) fn suite(&self) -> Option<(NodeId, u8)> {
        self.commands(|prefix| prefix == Prefix::Suite).first().copied()
    }

    /// Whether the servers are several instances of one program, and no application. The command of one may
    /// add to that of another, such as a flag that names its primary.
    pub(crate) fn has_only_replicas(&self) -> bool {
        let servers = || self.nodes.iter().filter(|node| node.has_server());
        let extend = |base: &NodeConfig| servers().all(|it| it.server_words.starts_with(&base.server_words));
        servers().count() > 1 && servers().all(|node| node.kind.is_none()) && servers().any(extend)
    }

    pub(crate) fn has_applications(&self) -> bool {
        self.nodes.iter().any(|node| node.kind == Some(Kind::App))
    }

    /// Whether a built-in client asks for the server's status by itself.
    pub(crate) fn polls_status(&self) -> bool {
        self.templates.get(STATUS).is_some_and(|template| !template.is_own)
    }

    /// Bit set of the nodes that are meant.
    pub(crate) fn nodes_with(&self, is_meant: impl Fn(&NodeConfig) -> bool) -> u64 {
        set_of(&self.nodes, is_meant)
    }

    /// Bit set of the nodes that have a client.
    pub(crate) fn clients(&self) -> u64 {
        self.nodes_with(|node| node.client.is_some())
    }

    pub(crate) fn action(&self, operation: u8) -> &Action {
        &self.actions[usize::from(operation)]
    }

    pub(crate) fn name_of(&self, operation: u8) -> &'static str {
        self.vocabulary.operations[usize::from(operation)].name
    }

    /// Bit set of the operations that are meant.
    pub(crate) fn operations_with(&self, is_meant: impl Fn(&Action) -> bool) -> u64 {
        set_of(&self.actions, is_meant)
    }

    /// Bit set of the user's operations for the end of an execution.
    pub(crate) fn final_operations(&self) -> u64 {
        self.operations_with(|action| matches!(action, Action::Own(own) if own.when == When::End))
    }

    pub(crate) fn has_template(&self) -> bool {
        self.nodes.iter().any(|node| !node.commands.is_empty())
    }

    /// The node and the operation of each command of the template whose prefix is meant.
    pub(crate) fn commands(&self, is_meant: impl Fn(Prefix) -> bool) -> Vec<(NodeId, u8)> {
        let meant = self.operations_with(|action| matches!(action, Action::Command(it) if is_meant(*it)));
        let nodes = |operation| self.nodes_with(|_| true) & !self.exclusions.of_operation(operation);
        bits(meant).flat_map(|operation| bits(nodes(operation)).map(move |node| (node, operation))).collect()
    }

    /// Whether a pass rests on the user's checker, assertions or commands.
    pub(crate) fn relies_on_own_checks(&self) -> bool {
        self.checker.is_some() || self.entry.operations.is_empty() && self.node(0).site.has_outbox
    }

    /// The faults that the roles allow. A partition needs a node at each end of a link.
    pub(crate) fn faults_of_roles(&self) -> impl Iterator<Item = NodeFault> {
        NodeFault::all().filter(|fault| {
            let needed = if *fault == NodeFault::Partition { 2 } else { 1 };
            self.nodes.iter().filter(|node| node.faults.contains(fault)).count() >= needed
        })
    }

    /// Whether nothing but the SDK's `setup_complete` can tell that the servers are ready for the template.
    pub(crate) fn awaits_setup_complete(&self) -> bool {
        self.has_template()
            && self.suite().is_none()
            && self.probe_operation().is_none()
            && self.nodes.iter().any(NodeConfig::has_server)
            && self.nodes.iter().all(|node| node.ready.is_none() && node.setup.is_none())
    }

    /// The operation that shows whether a node serves.
    pub(crate) fn probe_operation(&self) -> Option<u8> {
        if self.entry.operations.is_empty() {
            return bits(self.final_operations()).next();
        }
        Some(self.read_operation().unwrap_or(0))
    }

    /// The operation that shows a node's state and changes nothing.
    pub(crate) fn read_operation(&self) -> Option<u8> {
        self.entry.converges.or(self.entry.is_linearizable().then_some(0))
    }

    /// Whether enough of the asked nodes serve. Both arguments are bit sets of nodes.
    pub(crate) fn are_enough(&self, serving: u64, asked: u64) -> bool {
        serving.count_ones() >= self.serving().min(asked.count_ones())
    }

    pub(crate) fn is_counter(&self) -> bool {
        self.entry.name.ends_with("counter")
    }

    /// Whether a built-in client takes a set or a sum from a part of the reply.
    pub(crate) fn reads_by_pointer(&self) -> bool {
        self.templates.get("read").is_some_and(Template::has_pointer)
    }

    /// How many nodes serve when all is well.
    pub(crate) fn serving(&self) -> u32 {
        match self.settings.integer("serving") as u32 {
            0 => self.clients().count_ones(),
            count => count.min(self.clients().count_ones()),
        }
    }

    /// How long nodes may take to serve, at the start and after faults.
    pub(crate) fn outage_max(&self) -> Duration {
        OUTAGE_PATIENCE * self.patience
    }
}
