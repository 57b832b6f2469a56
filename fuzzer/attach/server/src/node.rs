//! A running node: its kernel, and the programs on it.

use crate::antithesis::COMMANDS_MAX;
use crate::client::Connections;
use crate::config::{Config, OwnChecker};
use crate::doubt::Doubt;
use crate::execution::{Execution, Stage, TICK};
use crate::output::Line;
use crate::patterns::shape;
use crate::running::{Ends, Running, Written, command_of};
use misrule_kernel::net::{Body, Packet};
use misrule_kernel::{Disorder, Machine, State};
use misrule_launch::{Program, WithoutSecrets, masked, report_sources, wants_sources, without_secrets};
use misrule_tracer::{Clock, Identity, Reached};
use misrule_world::inspect::EventKind;
use misrule_world::{Cluster, Context, NodeId, Timing, log, machine, mix};
use std::borrow::Cow;
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

/// The facets of the lens for the kinds of lines, and of packets.
const LINES: u8 = 1;
pub(crate) const PACKETS: u8 = 2;
/// After this many rounds, time passes even if the node's programs keep waking each other.
const ROUNDS_MAX: u32 = 64;

/// A packet on a link.
#[derive(Clone)]
pub(crate) struct Message {
    pub(crate) packet: Packet,
    /// When it arrives, if time passes and its link is open.
    pub(crate) due: Duration,
}

impl fmt::Debug for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut shown = self.packet.clone();
        if let Body::Data(bytes) | Body::Datagram { bytes, .. } = &mut shown.body
            && let Cow::Owned(hidden) = masked(bytes)
        {
            *bytes = hidden;
        }
        shown.fmt(f)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Role {
    Client,
    Server,
    /// The setup command, or an operator's command.
    Command,
    /// A command of a test template, with its position among those of the node.
    Template(usize),
    /// The processes that such a command has left in the background.
    Helper(usize),
}

impl Role {
    fn all() -> impl Iterator<Item = Self> {
        let of_templates = (0..COMMANDS_MAX).flat_map(|slot| [Self::Template(slot), Self::Helper(slot)]);
        [Self::Client, Self::Server, Self::Command].into_iter().chain(of_templates)
    }

    /// Its position among the programs of a node.
    pub(crate) const fn slot(self) -> usize {
        match self {
            Self::Client => 0,
            Self::Server => 1,
            Self::Command => 2,
            Self::Template(slot) => 3 + slot,
            Self::Helper(slot) => 3 + COMMANDS_MAX + slot,
        }
    }

    /// Like [`slot`](Self::slot), but the same for all commands.
    fn kind(self) -> usize {
        self.slot().min(Self::Command.slot())
    }
}

pub(crate) struct Node {
    pub(crate) me: NodeId,
    /// By role.
    pub(crate) programs: [Option<Running>; Role::Helper(COMMANDS_MAX).slot()],
    pub(crate) machine: Arc<Machine>,
    pub(crate) syscalls: misrule_syscalls::NodeState,
    pub(crate) clock: Clock,
    pub(crate) connections: Connections,
    pub(crate) fields: Vec<String>,
    /// When the server is to start, and when its status is to be asked.
    pub(crate) starts_at: Option<Duration>,
    pub(crate) status_at: Option<Duration>,
    /// Whether the server has logged a line that matches `may-exit`.
    pub(crate) may_exit: bool,
    /// The name of the last command.
    pub(crate) operator: &'static str,
    /// When the client next acts on the requests and replies that have come.
    pub(crate) client_acts_at: Option<Duration>,
    /// When step 0 next asks whether the node serves.
    pub(crate) surveys_at: Duration,
    pub(crate) is_paused: bool,
    /// Whether the command that runs is `prepare`.
    pub(crate) is_preparing: bool,
    /// The value of the fault `disorder`, and `Execution::waits` when it began. It applies until that
    /// count changes.
    pub(crate) disorder: Option<(u32, u32)>,
}

/// One call of the world into a node.
pub(crate) struct NodeStep<'a> {
    pub(crate) node: &'a mut Node,
    pub(crate) config: &'a Config,
    pub(crate) execution: &'a mut Execution,
    pub(crate) cx: &'a mut Context<Message>,
}

impl NodeStep<'_> {
    pub(crate) fn program(&mut self, role: Role) -> &mut Option<Running> {
        &mut self.node.programs[role.slot()]
    }

    pub(crate) fn launch(&mut self, role: Role, program: &Program) {
        self.launch_seeded(role, program, None);
    }

    /// `seed` decides the program's random bytes, in place of the count of its starts.
    pub(crate) fn launch_seeded(&mut self, role: Role, program: &Program, seed: Option<u64>) {
        let me = self.node.me;
        let starts = &mut self.execution.record(me).starts[role.kind()];
        *starts += 1;
        // A program's random bytes must not change when the minimizer removes the starts of other programs.
        let number = (*starts * 3 + role.kind() as u32) * 16 + u32::from(me);
        let lists_calls = self.config.settings.word("calls") == "log";
        let identity = Identity {
            seed: mix(self.cx.seed() ^ mix(seed.unwrap_or(number.into()))),
            number,
            lists_calls,
            lists_sources: wants_sources(),
            yields_in_spins: role == Role::Server,
            ..Identity::default()
        };
        // Servers seed their timeouts with the time. Two that started at once would tie in every election.
        if role == Role::Server {
            self.execution.now += TICK * (3 + (identity.seed % 16) as u32);
            self.begin();
            // A disk fault excuses only the process that has met it.
            self.execution.record(me).has_disk_failed = false;
            self.execution.record(me).has_exited = false;
            self.execution.record(me).exceptions.of_thread = None;
            self.execution.record(me).started = self.execution.now;
            self.record_event(|| EventKind::Started);
        }
        let crashes =
            self.execution.diagnostics.crashes.get(usize::from(me)).filter(|_| role == Role::Server);
        let crashes = crashes.map(|(sender, _)| sender.clone());
        let Node { machine, syscalls, clock, .. } = &*self.node;
        let has_two_processors = role == Role::Server && Cluster::has_two_processors(self.cx.seed());
        let command = command_of(program, self.config.node(me), has_two_processors);
        match Running::start(command, self.config.node(me), machine, syscalls, clock, identity, crashes) {
            Ok(mut running) => {
                if let Role::Template(_) = role {
                    running.ends = Ends::WithFirst;
                }
                self.program(role).insert(running).syscalls().outlives_disk = role == Role::Client;
            }
            Err(error) => machine::fails(format_args!("`{program}` cannot be started: {error}")),
        }
    }

    pub(crate) fn kill(&mut self, role: Role) {
        if let Some(running) = self.program(role).take() {
            running.kill();
        }
        self.node.is_preparing &= role != Role::Command;
        if role == Role::Server {
            self.node.fields.fill(String::new());
            self.node.may_exit = false;
            let record = self.execution.record(self.node.me);
            record.ends += 1;
            record.stops_by = None;
        }
    }

    /// A random value for the current millisecond, if the fault `disorder` applies to the node.
    pub(crate) fn disorder(&self) -> Option<u64> {
        let (draw, _) = self.node.disorder.filter(|(_, waits)| *waits == self.execution.waits)?;
        Some(mix(u64::from(draw) << 48 ^ self.execution.now.as_millis() as u64))
    }

    /// Brings the node's clocks to the cluster's time.
    pub(crate) fn begin(&mut self) {
        let pattern = self.disorder().map_or(0, |drawn| Disorder::CALM + (drawn >> 40) as u32);
        // No two nodes read the same nanosecond.
        let lag =
            mix(self.cx.seed() ^ self.execution.now.as_nanos() as u64 ^ u64::from(self.node.me)) % 50_000;
        self.node.clock.advance_to(self.execution.now + Duration::from_nanos(lag));
        self.node.machine.with(|state| {
            state.begin(pattern);
            if state.now() < self.execution.now {
                state.catch_up();
                state.set_now(self.execution.now);
            }
        });
    }

    /// Runs the node's programs until all are blocked.
    pub(crate) fn settle(&mut self) {
        let me = self.node.me;
        self.enforce_stop();
        if self
            .node
            .starts_at
            .take_if(|time| *time <= self.execution.now && !self.node.is_preparing)
            .is_some()
            && let Some(server) = self.config.node(me).versions.get(self.execution.record(me).version)
        {
            let record = self.execution.record(me);
            record.started_version = record.version;
            self.launch(Role::Server, server);
        }
        for _ in 0..ROUNDS_MAX {
            self.prepare_cluster();
            self.poll_requests();
            let ran =
                [self.run_client(), self.run(Role::Server), self.run(Role::Command), self.run_commands()];
            self.record_io();
            if !ran.contains(&true) || self.execution.is_over() {
                break;
            }
        }
        self.node.machine.with(State::write_back);
        self.note_disk();
        self.hide_secrets();
        // The world drops events after a crash point, so those entries wait for the next node that runs.
        if let (Some(OwnChecker::Spec), Some(history)) = (&self.config.checker, &mut self.execution.history)
            && !self.cx.disk().has_crashed()
        {
            history.show();
        }
        if let Some(trouble) = self.node.machine.with(State::take_shortage) {
            machine::fails(trouble);
        }
        // Short sleeps advance the node's clock inside a step. The cluster's time follows, so that no node
        // gets ahead.
        self.execution.now =
            self.execution.now.max(Duration::from_millis(self.node.clock.now().as_millis() as u64));
    }

    /// The message of a violation may quote what a program has written.
    fn hide_secrets(&mut self) {
        if let Some(violation) = &mut self.execution.violation
            && let Cow::Owned(hidden) = without_secrets(&violation.message)
        {
            violation.message = hidden;
        }
    }

    /// Records disk failures and a full disk. Call this after the step's last disk operation, which is when
    /// the world checks too.
    fn note_disk(&mut self) {
        let has_met_fault = self.cx.disk().has_met_fault();
        let record = self.execution.record(self.node.me);
        record.has_disk_failed |= has_met_fault;
        record.has_bad_data |= has_met_fault && record.has_corrupting_fault;
        self.execution.excuses.is_full |= self.cx.disk().is_full();
        if self.execution.excuses.is_full && !self.execution.is_ready() {
            let why = "a node's files have grown beyond the 4 GiB that misrule simulates";
            self.execution.abort(format!("before the cluster was ready, {why}"));
        }
    }

    /// Whether a pause holds the program with this role. It holds a client only on a node without a server.
    pub(crate) fn is_held(&self, role: Role) -> bool {
        self.node.is_paused
            && match role {
                Role::Client => !self.config.node(self.node.me).has_server(),
                Role::Server | Role::Template(_) | Role::Helper(_) => true,
                Role::Command => false,
            }
    }

    /// Runs the program with this role if it can run, and returns whether it did.
    pub(crate) fn run(&mut self, role: Role) -> bool {
        let now = self.execution.now;
        let me = self.node.me;
        let order = self.disorder();
        let has_stopped = self.execution.is_over()
            || role != Role::Client && self.cx.disk().has_crashed()
            || self.execution.loses_power == Some(me)
            || self.is_held(role);
        if role == Role::Server {
            self.update_probes();
        }
        let Some(running) =
            self.node.programs[role.slot()].as_mut().filter(|it| !has_stopped && it.can_run(now))
        else {
            return false;
        };
        running.syscalls().stalled_until = self.execution.record(me).stalled_until;
        let written = match running.step(now, order) {
            Err(error) if misrule_tracer::is_shortage(&error) => {
                machine::fails(format_args!("a node cannot be watched: {error}"))
            }
            // Linux has refused a call of the tracer. A program may cause that, so it is no internal error.
            Err(error) if !self.cx.disk().has_crashed() => {
                self.execution.log(me, format_args!("misrule has lost track of a program: {error}"));
                self.execution.excuses.unwatched.get_or_insert(Doubt::Lost);
                Written::default()
            }
            // Past its crash point, the node has no programs anyway.
            Err(_) => Written::default(),
            Ok(written) => written,
        };
        let group = self.config.node(me).group_under_test().filter(|_| role == Role::Server);
        report_sources(group, &running.last.sources);
        // The hints depend on the real machine's files, so only an error of step 0 may have them.
        if self.execution.is_ready() {
            running.syscalls().missed.clear();
        }
        if let Some(text) = self.node.machine.with(|state| state.refused().map(str::to_owned)) {
            self.execution.abort(format!("on n{}, {text}{}", me + 1, running.last_lines()));
        }
        if let Some(what) = running.excess().filter(|_| role == Role::Client) {
            self.execution.abort(format!("the client on n{} {what}{}", me + 1, running.last_lines()));
        }
        let has_crashed = self.cx.disk().has_crashed();
        if !has_crashed && running.has_hit_limit() {
            self.execution.excuses.unwatched.get_or_insert(Doubt::Unwatched);
        }
        self.execution.diagnostics.inexact = self.execution.diagnostics.inexact.max(running.last.inexact);
        self.execution.work += std::mem::take(&mut running.syscalls().calls);
        let end = running.status();
        self.node.may_exit |= role == Role::Server && end.is_some() && running.was_told_to_end();
        self.execution.excuses.blame.note(me, role.kind(), &written, self.execution.is_ready());
        for call in written.calls {
            log::line(format_args!("{}{}", Timing::CALL, WithoutSecrets(call)));
        }
        // The program's complaint about a call follows the call.
        self.log_disk_faults();
        for call in written.newly_lacked {
            self.execution.log(me, format_args!("misrule lacks {call}"));
        }
        if role == Role::Server && !written.lines.is_empty() {
            let is_ready = self.execution.is_ready();
            self.execution.record(me).exceptions.note(&written.lines, now, is_ready);
        }
        self.take_lines(role, written.lines, &written.probed.reached);
        for note in written.notes {
            self.execution.log(me, note);
        }
        self.take_messages(role);
        if let Some(status) = end.filter(|_| !self.execution.is_over() && !has_crashed) {
            self.ended(role, status);
        }
        self.take_probed(&written.probed);
        true
    }

    /// A scenario sees the calls of functions in their order among the lines.
    fn take_lines(&mut self, role: Role, lines: Vec<Line>, mut calls: &[Reached]) {
        for line in lines {
            let earlier = calls.split_off(..calls.partition_point(|call| call.printed < line.printed));
            self.mark_calls(earlier.unwrap_or_default());
            if role == Role::Client && line.is_output {
                self.handle_client_line(&line.text);
            } else {
                self.logged(role, &line.text);
            }
        }
        self.mark_calls(calls);
    }

    pub(crate) fn logged(&mut self, role: Role, line: &str) {
        let from = ["client: ", "", "command: "][role.kind()];
        if let Some(line) = self.execution.diagnostics.traced_log.admit(line) {
            self.execution.log(self.node.me, format_args!("{from}{line}"));
        }
        self.execution.coverage.shapes.insert((LINES, shape(line)));
        if let Some(wait) = self.execution.wait.as_mut().filter(|_| role != Role::Client) {
            wait.active = self.execution.now;
        }
        self.node.may_exit |= role == Role::Server
            && self.config.may_exit.as_ref().is_some_and(|pattern| pattern.is_match(line));
        self.read(role, line);
    }

    /// Matches a line of a log or of a status against the patterns.
    pub(crate) fn read(&mut self, role: Role, line: &str) {
        self.execution.diagnostics.unmatched.read(
            line,
            role == Role::Server,
            &mut self.execution.server_counts,
        );
        misrule_world::scenario::marks::line(line, self.node.me);
        self.config.patterns.read(line, self.node.me, &mut self.node.fields);
        if self.execution.violation.is_none() {
            self.execution.violation = self.config.patterns.violation(line, self.node.me);
        }
        if let Stage::Logging(nodes) = &mut self.execution.startup.stage
            && self.config.node(self.node.me).ready.as_ref().is_some_and(|ready| ready.is_match(line))
        {
            *nodes &= !(1 << self.node.me);
        }
    }

    /// When the node has something to do by itself.
    pub(crate) fn due(&self) -> Option<Duration> {
        let now = self.execution.now;
        let Node { machine, starts_at, status_at, client_acts_at, me, .. } = &*self.node;
        let programs = Role::all()
            .filter(|role| !self.is_held(*role))
            .filter_map(|role| self.node.programs[role.slot()].as_ref());
        let client_acts_at = client_acts_at.filter(|_| !self.is_held(Role::Client));
        let programs = programs.map(|it| if it.can_run(now) { Some(now) } else { it.last.due });
        let stops_by = self.execution.records[usize::from(*me)].stops_by;
        let kernel = machine.with(|state| if state.has_late() { Some(now) } else { state.deadline() });
        let requests =
            self.execution.requests.open.values().filter(|open| open.node == *me).map(|open| open.until);
        let due = programs
            .chain([kernel, *starts_at, *status_at, client_acts_at, stops_by, self.next_preparation()])
            .flatten()
            .chain(requests)
            .min()?;
        Some(Duration::from_millis(due.as_nanos().div_ceil(TICK.as_nanos()) as u64).max(now + TICK))
    }
}
