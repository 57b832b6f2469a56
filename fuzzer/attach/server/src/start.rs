//! The start of a node, and step 0: the cluster runs without faults until it serves.

use crate::antithesis::Prefix;
use crate::client::Connections;
use crate::config::Config;
use crate::execution::{Purpose, Stage};
use crate::hints;
use crate::node::{Message, Node, NodeStep, Role};
use crate::patterns::report_operator;
use crate::probes::Probe;
use crate::running::Running;
use misrule_kernel::files::{Mode, Place, Shared};
use misrule_kernel::{Errno, Hooks, Machine, Setup, State};
use misrule_syscalls::{DATA, NodeState};
use misrule_tracer::Clock;
use misrule_workloads::Reply;
use misrule_world::{Context, NodeId, bits, machine, mix};
use serde_json::Value;
use std::fmt::Display;
use std::io;
use std::sync::Arc;
use std::time::Duration;

/// The delay before retrying a failed probe, and a failed setup command.
const RETRY: (Duration, Duration) = (Duration::from_millis(200), Duration::from_secs(1));
/// How long step 0 waits for further nodes to serve, once the first one does.
const SURVEY_MAX: Duration = Duration::from_secs(3);

/// Hooks that do nothing: servers are child processes, so no thread of this process belongs to a node.
pub(crate) struct NoRuntime;

impl Hooks for NoRuntime {
    fn polls(&self, _: Option<Duration>) {}

    fn on_thread(&self, run: &mut dyn FnMut()) {
        run();
    }
}

fn ensure_directory(state: &mut State, place: Place<'_>) -> Result<(), Errno> {
    match state.make_directory(place) {
        Err(error) if io::Error::from(error).kind() == io::ErrorKind::AlreadyExists => Ok(()),
        made => made,
    }
}

fn install(state: &mut State, path: &str, content: &str) -> Result<(), Errno> {
    let place = |end: usize| Place { at: None, path: &path.as_bytes()[..end] };
    // The first slash is the root.
    for (end, _) in path.match_indices('/').skip(1) {
        ensure_directory(state, place(end))?;
    }
    let file = state.open(place(path.len()), Mode { writes: true, creates: true, ..Mode::default() })?;
    state.write(file, content.as_bytes(), None)?;
    state.close_file(file);
    Ok(())
}

/// Gives the files of a node the times of this clock.
pub(crate) fn use_calendar(machine: &Machine, clock: &Clock) {
    let clock = clock.clone();
    machine.with(|state| state.set_calendar(move || clock.date() + clock.now()));
}

impl Node {
    pub(crate) fn new(config: &Config, now: Duration, cx: &Context<Message>) -> Self {
        let me = cx.me();
        let seed = mix(cx.seed() ^ now.as_nanos() as u64 ^ u64::from(me)) as u32;
        let shared = Arc::new(Shared::none());
        // A server halts at its crash point. Its client runs on until the step ends, and must get no error
        // that a real machine would not give.
        let setup = Setup { me, nodes: cx.nodes(), hides_crashes: true, disk: cx.disk(), shared, seed, now };
        let machine = Machine::new(setup, Box::new(NoRuntime));
        machine.with(State::serve_processes);
        let clock = if cx.restarts() { Clock::rebooted(cx.seed(), now) } else { Clock::new(cx.seed()) };
        let clock =
            clock.unwrap_or_else(|error| machine::fails(format_args!("a node has no clock: {error}")));
        use_calendar(&machine, &clock);
        machine.with(|state| state.set_directory_order(mix(cx.seed() ^ u64::from(me))));
        let has_status = config.node(me).has_built_in_client() && config.polls_status();
        let node = Self {
            me,
            programs: Default::default(),
            machine,
            clock,
            connections: Connections::default(),
            fields: vec![String::new(); config.patterns.view.len()],
            starts_at: (!config.only_prepares).then_some(now),
            is_preparing: false,
            may_exit: false,
            syscalls: NodeState::default(),
            operator: "",
            status_at: (has_status && !config.only_prepares).then_some(now),
            client_acts_at: None,
            surveys_at: now,
            is_paused: false,
            disorder: None,
        };
        if let Some(date) = config.date {
            node.shift_date(
                (date.as_nanos() as u64).wrapping_sub(node.clock.date().as_nanos() as u64).cast_signed(),
            );
        }
        node
    }

    /// Moves the node's time of day by this many nanoseconds.
    pub(crate) fn shift_date(&self, by: i64) {
        if let Err(error) = self.clock.shift_date(by) {
            machine::fails(format_args!("a node's clock cannot be set: {error}"));
        }
    }
}

impl NodeStep<'_> {
    /// Does misrule's own work on the node's files, at a time when no fault can hit them. Only the real
    /// machine can then make it fail. `what` completes "misrule cannot".
    #[track_caller]
    pub(crate) fn on_sound_disk<R>(
        &self,
        what: impl Display,
        act: impl FnOnce(&mut State) -> Result<R, Errno>,
    ) -> R {
        let result = self.node.machine.with(act);
        if let Some(trouble) = self.node.machine.with(State::take_shortage) {
            machine::fails(trouble);
        }
        match result {
            Ok(done) => done,
            Err(error) => {
                panic!("misrule cannot {what} on n{}: {}", self.node.me + 1, io::Error::from(error))
            }
        }
    }

    /// Makes all files durable. As for [`on_sound_disk`](Self::on_sound_disk), no fault may be pending.
    #[track_caller]
    pub(crate) fn sync_disk(&self) {
        self.on_sound_disk("sync the disk", State::sync_all);
    }

    /// Fills the empty disk of a node.
    pub(crate) fn install_files(&mut self) -> Result<(), String> {
        let data = Place { at: None, path: DATA.as_bytes() };
        self.on_sound_disk(format_args!("make {DATA}"), |state| ensure_directory(state, data));
        for (path, content) in &self.config.node(self.node.me).files {
            let installed =
                self.node.machine.with(|state| install(state, &format!("{DATA}/{path}"), content));
            installed.map_err(|error| format!("setting `files.{path}`: {}", io::Error::from(error)))?;
        }
        self.sync_disk();
        Ok(())
    }

    /// Runs `prepare`, if the node has that setting. Its server starts only afterward.
    pub(crate) fn start_preparing(&mut self) {
        if let Some(prepare) = &self.config.node(self.node.me).prepare {
            self.launch(Role::Command, prepare);
            self.node.operator = "";
            self.node.is_preparing = true;
        }
    }

    pub(crate) fn next_preparation(&self) -> Option<Duration> {
        match self.execution.startup.stage {
            Stage::Ready => None,
            Stage::Probing(node, time) if node == self.node.me && time < Duration::MAX => Some(time),
            _ => Some(self.execution.now + RETRY.0),
        }
    }

    /// Does the node's part of the stage.
    pub(crate) fn prepare_cluster(&mut self) {
        let now = self.execution.now;
        let me = self.node.me;
        let config = self.config;
        self.execution.startup.stage = match (self.execution.startup.stage, &config.node(me).setup) {
            (Stage::Ready, ..) => return,
            (Stage::Syncing(nodes), ..) => {
                self.execution.report_startup(config);
                // Only a start that misrule has given up can still be here when faults come.
                if !self.execution.is_over() {
                    self.sync_disk();
                }
                // A load would back off after a failed probe of the start.
                self.execution.record(me).error = None;
                Arc::make_mut(&mut self.execution.coverage.reach).begin_workload();
                self.execution.record(me).prepared =
                    config.only_prepares.then(|| self.cx.disk().image()).flatten();
                if nodes == 1 << me { Stage::Ready } else { Stage::Syncing(nodes & !(1 << me)) }
            }
            (Stage::Preparing(0), ..) => self.syncing(),
            (Stage::Surveying(until), ..) => return self.survey(until),
            (stage, ..) if now > config.outage_max() => return self.abort_start(stage),
            (Stage::Logging(0), _) if !self.execution.startup.awaits_setup_complete => self.setup_from(0),
            (Stage::Setup(node, time), Some(setup)) if node == me && time <= now => {
                self.launch(Role::Command, setup);
                Stage::Setup(me, Duration::MAX)
            }
            (Stage::StartingFirst(node, operation, time), _) if node == me && time <= now => {
                self.start_command(operation, 0);
                Stage::RunningFirst(me)
            }
            (Stage::RunningFirst(_), _) if self.execution.commands.is_idle() => self.syncing(),
            (Stage::Probing(node, time), _) if node == me && time <= now => {
                self.execution.startup.stage = Stage::Probing(me, Duration::MAX);
                let Probe { operation, request, .. } = self.execution.startup.probes[0].clone();
                return self.send(Purpose::Probe, operation, request);
            }
            (stage, ..) => stage,
        };
    }

    /// The stage in which the next node from this one on runs its setup, or the stage after all setups.
    fn setup_from(&self, first: NodeId) -> Stage {
        let now = self.execution.now;
        match bits(self.config.nodes_with(|node| node.setup.is_some())).find(|node| *node >= first) {
            Some(node) => Stage::Setup(node, now),
            None if self.execution.startup.probes.is_empty() => self.after_probes(),
            None => Stage::Probing(self.client_from(0), now),
        }
    }

    /// The next node with a client, from this one on and around.
    fn client_from(&self, first: NodeId) -> NodeId {
        bits(self.config.clients()).min_by_key(|node| *node < first).expect("probes need a client")
    }

    fn after_probes(&self) -> Stage {
        let all = self.config.commands(|prefix| matches!(prefix, Prefix::First | Prefix::Suite));
        let picked = (mix(self.cx.seed()) as usize).checked_rem(all.len()).map(|at| all[at]);
        picked
            .map_or(self.syncing(), |(node, operation)| Stage::StartingFirst(node, operation, Duration::ZERO))
    }

    pub(crate) fn command_ended(&mut self, is_success: bool, how: &str) {
        let now = self.execution.now;
        let me = self.node.me;
        if let Stage::Preparing(nodes) = &mut self.execution.startup.stage {
            *nodes &= !(1 << me);
            if !is_success {
                self.execution.abort(format!("on n{}, `prepare` {how}", me + 1));
            }
        } else if let Stage::Setup(node, _) = self.execution.startup.stage {
            self.execution.startup.stage =
                if is_success { self.setup_from(node + 1) } else { Stage::Setup(node, now + RETRY.1) };
            self.execution.record(node).error = Some(how.to_owned());
        } else if is_success && !self.node.operator.is_empty() {
            report_operator(self.node.operator, true);
        }
    }

    pub(crate) fn probed(&mut self, reply: Reply, value: &Value, text: &str) {
        let me = self.node.me;
        debug_assert!(
            matches!(self.execution.startup.stage, Stage::Probing(..)),
            "one probe is open at a time"
        );
        let probe = &self.execution.startup.probes[0];
        let mismatch = probe.mismatch(reply, value, text);
        if mismatch.is_none() {
            Arc::make_mut(&mut self.execution.coverage.reach).begin_workload();
        }
        self.execution.startup.stage = if let Some(mismatch) = mismatch {
            self.execution.startup.probes.splice(..0, probe.before_retry());
            self.execution.record(me).error = Some(mismatch);
            Stage::Probing(self.client_from(me + 1), self.execution.now + RETRY.0)
        } else if self.execution.startup.probes.len() > 1 {
            self.execution.startup.probes.remove(0);
            Stage::Probing(me, self.execution.now)
        } else {
            self.execution.startup.served = 1 << me;
            Stage::Surveying(self.execution.now + SURVEY_MAX)
        };
    }

    fn syncing(&self) -> Stage {
        Stage::Syncing((1 << self.cx.nodes()) - 1)
    }

    /// Finds out how many nodes serve when all is well, which is what the liveness phase may ask for.
    fn survey(&mut self, until: Duration) {
        let now = self.execution.now;
        let served = self.execution.startup.served;
        if served.count_ones() >= self.config.serving() || now >= until {
            self.execution.requests.open.retain(|_, open| !matches!(open.purpose, Purpose::Survey));
            self.execution.startup.stage = self.after_probes();
        } else if (self.config.clients() & !served) >> self.node.me & 1 != 0
            && self.node.surveys_at <= now
            && let Some(Probe { operation, request, .. }) = Probe::read(self.config)
        {
            self.node.surveys_at = Duration::MAX;
            self.send(Purpose::Survey, operation, request);
        }
    }

    pub(crate) fn surveyed(&mut self, reply: Reply, value: &Value) {
        let is_served = Probe::read(self.config).is_some_and(|it| it.mismatch(reply, value, "").is_none());
        self.execution.startup.served |= u64::from(is_served) << self.node.me;
        self.node.surveys_at = self.execution.now + RETRY.0;
    }

    fn abort_start(&mut self, stage: Stage) {
        let me = self.node.me;
        let error = self.execution.record(me).error.clone();
        let role = match stage {
            Stage::Preparing(_) => Role::Command,
            Stage::RunningFirst(_) => Role::Template(0),
            _ if self.config.node(me).has_server() => Role::Server,
            _ => Role::Client,
        };
        let log = self.program(role).as_ref().map_or_default(Running::last_lines);
        let why = match stage {
            Stage::Preparing(nodes) if nodes >> me & 1 != 0 => format!("`prepare` has not ended{log}"),
            Stage::Logging(_) if self.execution.startup.awaits_setup_complete => {
                format!("no program has called `setup_complete`; if none does, set `ready`{log}")
            }
            Stage::StartingFirst(node, ..) | Stage::RunningFirst(node) if node == me => {
                match &self.execution.suite.failure {
                    Some(failure) => format!("without any fault, {}", failure.message),
                    None if self.config.suite().is_some() => format!("the tests have not ended{log}"),
                    None => format!("the `first_` command has not ended{log}"),
                }
            }
            Stage::Logging(nodes) if nodes == 0 || nodes >> me & 1 != 0 => {
                format!("n{} has logged no line that matches `ready`{log}", me + 1)
            }
            Stage::Setup(node, _) if node == me => {
                format!("`setup` {}", error.as_deref().unwrap_or("has not ended"))
            }
            Stage::Probing(..) if me == self.client_from(0) => {
                format!("no node serves; on n{}, {}{log}", me + 1, error.unwrap_or_default())
            }
            _ => return,
        };
        self.execution.abort(format!(
            "the cluster is not ready after {} simulated seconds: {why}{}",
            self.config.outage_max().as_secs(),
            hints::for_error(&why, self.config, me)
        ));
    }
}
