//! The start of a node, and step 0: the cluster runs without faults until it serves.

use crate::client::Connections;
use crate::config::{Client, Config, STATUS};
use crate::execution::{Purpose, Stage};
use crate::node::{Message, Node, NodeStep, Role};
use crate::patterns::report_operator;
use crate::probes::Probe;
use crate::running::Running;
use misrule_kernel::files::{Mode, Place, Shared};
use misrule_kernel::{Errno, Hooks, Machine, Rules, Setup, State};
use misrule_syscalls::{DATA, Locks};
use misrule_tracer::Clock;
use misrule_workloads::Reply;
use misrule_world::{Context, machine, mix};
use serde_json::Value;
use std::sync::Arc;
use std::time::Duration;

/// The delay before retrying a failed probe, and a failed setup command.
const RETRY: (Duration, Duration) = (Duration::from_millis(200), Duration::from_secs(1));
/// How long step 0 waits for further nodes to serve, once the first one does.
const SURVEY_MAX: Duration = Duration::from_secs(3);

/// Hooks that do nothing: servers are child processes, so no thread of this process belongs to a node.
struct NoRuntime;

impl Hooks for NoRuntime {
    fn polls(&self, _: Option<Duration>) {}

    fn on_thread(&self, run: &mut dyn FnMut()) {
        run();
    }
}

fn install(state: &mut State, path: &str, content: &str) -> Result<(), Errno> {
    let place = |end: usize| Place { at: None, path: &path.as_bytes()[..end] };
    for (end, _) in path.match_indices('/') {
        _ = state.make_directory(place(end));
    }
    let file = state.open(place(path.len()), Mode { writes: true, creates: true, ..Mode::default() })?;
    state.write(file, content.as_bytes(), None)?;
    state.close_file(file);
    Ok(())
}

impl Node {
    pub(crate) fn new(config: &Config, now: Duration, cx: &Context<Message>) -> Self {
        let me = cx.me();
        let seed = mix(cx.seed() ^ now.as_nanos() as u64 ^ u64::from(me)) as u32;
        let shared = Arc::new(Shared::none());
        let setup = Setup { me, nodes: cx.nodes(), rules: Rules::V3, disk: cx.disk(), shared, seed, now };
        let machine = Machine::new(setup, Box::new(NoRuntime));
        machine.with(State::serve_processes);
        let clock = if cx.restarts() { Clock::rebooted(cx.seed(), now) } else { Clock::new(cx.seed()) };
        let clock =
            clock.unwrap_or_else(|error| machine::fails(format_args!("a node has no clock: {error}")));
        let calendar = clock.clone();
        machine.with(|state| {
            state.set_calendar(move || calendar.date() + calendar.now());
            state.set_directory_order(mix(cx.seed() ^ u64::from(me)));
        });
        let has_status =
            matches!(&config.client, Client::BuiltIn { templates, .. } if templates.contains_key(STATUS));
        Self {
            me,
            programs: Default::default(),
            machine,
            clock,
            connections: Connections::default(),
            fields: vec![String::new(); config.patterns.view.len()],
            starts_at: Some(now),
            may_exit: false,
            locks: Locks::default(),
            operator: "",
            status_at: has_status.then_some(now),
            client_acts_at: None,
            surveys_at: now,
            is_paused: false,
            disorder: None,
        }
    }
}

impl NodeStep<'_> {
    /// Fills the empty disk of a node.
    pub(crate) fn install_files(&mut self) -> Result<(), String> {
        self.node.machine.with(|state| {
            _ = state.make_directory(Place { at: None, path: DATA.as_bytes() });
            for (path, contents) in &self.config.files {
                install(state, &format!("{DATA}/{path}"), &contents[usize::from(self.node.me)])
                    .map_err(|error| format!("setting `files.{path}`: {}", std::io::Error::from(error)))?;
            }
            _ = state.sync_all();
            Ok(())
        })
    }

    pub(crate) fn next_preparation(&self) -> Option<Duration> {
        match self.execution.stage {
            Stage::Ready => None,
            Stage::Probing(node, time)
                if node == self.node.me && time < Duration::MAX && !self.config.has_v3_rules =>
            {
                Some(time)
            }
            _ => Some(self.execution.now + RETRY.0),
        }
    }

    /// Does the node's part of the stage.
    pub(crate) fn prepare_cluster(&mut self) {
        let now = self.execution.now;
        let me = self.node.me;
        let config = self.config;
        self.execution.stage = match (self.execution.stage, &config.setup) {
            (Stage::Ready, ..) => return,
            (Stage::Syncing(nodes), ..) => {
                self.execution.startup().report();
                _ = self.node.machine.with(State::sync_all);
                if nodes == 1 << me { Stage::Ready } else { Stage::Syncing(nodes & !(1 << me)) }
            }
            (Stage::Surveying(until), ..) => return self.survey(until),
            (stage, ..) if now > config.outage_max() => return self.abort_start(stage),
            (Stage::Logging(0), Some(_)) => Stage::Setup(now),
            (Stage::Logging(0), None) => Stage::Probing(0, now),
            (Stage::Setup(time), Some(setup)) if me == 0 && time <= now => {
                self.launch(Role::Command, setup);
                Stage::Setup(Duration::MAX)
            }
            (Stage::Probing(node, time), _) if node == me && time <= now => {
                self.execution.stage = Stage::Probing(me, Duration::MAX);
                let Probe { operation, request, .. } = self.execution.probes[0].clone();
                return self.send(Purpose::Probe, operation, request);
            }
            (stage, ..) => stage,
        };
    }

    pub(crate) fn command_ended(&mut self, is_success: bool, how: &str) {
        let now = self.execution.now;
        if let Stage::Setup(_) = self.execution.stage {
            self.execution.stage =
                if is_success { Stage::Probing(0, now) } else { Stage::Setup(now + RETRY.1) };
            self.execution.record(0).error = Some(how.to_owned());
        } else if is_success {
            report_operator(self.node.operator, true);
        }
    }

    pub(crate) fn probed(&mut self, reply: Reply, value: &Value, text: &str) {
        let me = self.node.me;
        let probe = &self.execution.probes[0];
        self.execution.stage = if let Some(mismatch) = probe.mismatch(reply, value, text) {
            self.execution.probes.splice(..0, probe.before_retry());
            self.execution.record(me).error = Some(mismatch);
            Stage::Probing((me + 1) % self.cx.nodes(), self.execution.now + RETRY.0)
        } else if self.execution.probes.len() > 1 {
            self.execution.probes.remove(0);
            Stage::Probing(me, self.execution.now)
        } else if self.config.has_v3_rules {
            self.syncing()
        } else {
            self.execution.served_at_start = 1 << me;
            Stage::Surveying(self.execution.now + SURVEY_MAX)
        };
    }

    fn syncing(&self) -> Stage {
        Stage::Syncing((1 << self.cx.nodes()) - 1)
    }

    /// Finds out how many nodes serve when all is well, which is what the liveness phase may ask for.
    fn survey(&mut self, until: Duration) {
        let now = self.execution.now;
        let served = self.execution.served_at_start;
        if served.count_ones() >= self.config.serving() || now >= until {
            self.execution.open.retain(|_, open| !matches!(open.purpose, Purpose::Survey));
            self.execution.stage = self.syncing();
        } else if served >> self.node.me & 1 == 0 && self.node.surveys_at <= now {
            self.node.surveys_at = Duration::MAX;
            let Probe { operation, request, .. } = Probe::read(self.config);
            self.send(Purpose::Survey, operation, request);
        }
    }

    pub(crate) fn surveyed(&mut self, is_served: bool) {
        self.execution.served_at_start |= u64::from(is_served) << self.node.me;
        self.node.surveys_at = self.execution.now + RETRY.0;
    }

    fn abort_start(&mut self, stage: Stage) {
        let me = self.node.me;
        let error = self.execution.record(me).error.clone();
        let log = self.program(Role::Server).as_ref().map(Running::last_lines).unwrap_or_default();
        let why = match stage {
            Stage::Logging(nodes) if nodes == 0 || nodes >> me & 1 != 0 => {
                format!("n{} has logged no line that matches `ready`{log}", me + 1)
            }
            Stage::Setup(_) if me == 0 => format!("`setup` {}", error.as_deref().unwrap_or("has not ended")),
            Stage::Probing(..) if me == 0 => {
                format!("no node serves; on n1, {}{log}", error.unwrap_or_default())
            }
            _ => return,
        };
        self.execution.abort(format!(
            "the cluster is not ready after {} simulated seconds: {why}",
            self.config.outage_max().as_secs()
        ));
    }
}
