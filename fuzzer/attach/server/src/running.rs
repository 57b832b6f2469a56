//! One program on a node, with all processes that it starts.

use crate::config::NodeConfig;
use crate::hints;
use crate::output::{Line, Output};
use crate::test_runners::failed_test;
use misrule_kernel::Machine;
use misrule_launch::{Program, common_variables, signature};
use misrule_syscalls::{DATA, NodeState, SimulatedSyscalls};
use misrule_tracer::{
    Cause, Clock, Core, End, Identity, Inexact, Life, Member, Namespace, Node, NodeCopy, Probe, Probed,
    SHOWN_DIRECTORY, Step, Stepped, Traced,
};
use misrule_world::{cancel, machine, outside};
use rustix::process::Signal;
use std::collections::BTreeSet;
use std::fs;
use std::io;
use std::mem::take;
use std::os::unix::process::{CommandExt, ExitStatusExt};
use std::path::Path;
use std::process::{Command, ExitStatus};
use std::sync::mpsc::Sender;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

const FIXED_ENV: [(&str, &str); 5] = [
    // One thread runs at a time anyway, and waking a second costs several stops.
    ("GOMAXPROCS", "1"),
    // Go must not preempt a goroutine that only seems to run long because the tracer held its thread back.
    ("GODEBUG", "asyncpreemptoff=1"),
    // No node lives long enough to repay the optimizing compiler.
    ("JAVA_TOOL_OPTIONS", "-XX:-UsePerfData -XX:TieredStopAtLevel=1"),
    // Python would write its caches to the node's disk, where a power loss can cut them short.
    ("PYTHONDONTWRITEBYTECODE", "1"),
    // The check for leaks needs `ptrace`, which the tracer has taken.
    ("LSAN_OPTIONS", "detect_leaks=0"),
];
/// A shell that wraps a server does not pass signals on.
const SHELLS: [&str; 7] = ["sh", "ash", "bash", "busybox", "dash", "ksh", "zsh"];
/// The signals by which one program asks another to end.
const ENDING: [Signal; 4] = [Signal::TERM, Signal::INT, Signal::QUIT, Signal::KILL];
/// How many frames of a stack an error quotes. The log has all.
const FRAMES_QUOTED: usize = 8;
/// Each pause of a spinning thread costs as much CPU time as it simulates, so one endless loop would take
/// minutes.
const SPINS_MAX: u32 = 500;
const TRACED: &str = "a program is traced until it is dropped";

/// Which of a program's processes decide that it has ended.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Ends {
    /// When all have ended, one has crashed, or the first has failed. A successful exit of the first does not
    /// count, because daemons fork and exit.
    AsDaemon,
    WithFirst,
    WithLast,
}

pub(crate) struct Running {
    pub(crate) ends: Ends,
    traced: Option<Traced>,
    syscalls: Arc<Mutex<SimulatedSyscalls>>,
    machine: Arc<Machine>,
    clock: Clock,
    namespace: Namespace,
    /// The ID of its first process in the namespace.
    id: u32,
    /// The result of the last step, without its output.
    pub(crate) last: Stepped,
    /// The kernel's count of changes and the clock's date after the last step.
    seen: Option<(u64, Duration)>,
    /// The steps in which a thread was paused for spinning.
    spins: u32,
    pub(crate) input: Vec<u8>,
    output: Output,
    /// The calls that it has tried and that misrule lacks.
    lacked: BTreeSet<String>,
    /// The signals that other programs have sent it.
    signals: BTreeSet<i32>,
    /// The processes that [`terminate`](Self::terminate) has signaled.
    terminated: Vec<u32>,
    shortage: Option<&'static str>,
    pub(crate) started: Duration,
    /// The requests for its next step.
    pub(crate) probes: Vec<Probe>,
    /// Whether its recording of functions began after the workload did. `None` if it has none.
    pub(crate) records_workload: Option<bool>,
}

/// What a program has done in one step.
#[derive(Default)]
pub(crate) struct Written {
    pub(crate) lines: Vec<Line>,
    /// misrule's own lines for the log, which no pattern must see.
    pub(crate) notes: Vec<String>,
    pub(crate) calls: Vec<String>,
    pub(crate) probed: Probed,
    pub(crate) lacked: BTreeSet<String>,
    /// Those of `lacked` that it has not tried before.
    pub(crate) newly_lacked: Vec<String>,
    /// A resource that the real machine has denied it.
    pub(crate) shortage: Option<&'static str>,
}

/// Lends the step's thread-locals, such as the node's disk, to the tracer's thread. They come back even if
/// the tracer panics.
struct Loan<'a>(&'a Machine);

impl<'a> Loan<'a> {
    fn of(machine: &'a Machine) -> Self {
        machine.swap_locals();
        Self(machine)
    }
}

impl Drop for Loan<'_> {
    fn drop(&mut self) {
        self.0.swap_locals();
    }
}

fn is_shell(process: &Member) -> bool {
    fs::read_link(process.memory.entry("exe"))
        .is_ok_and(|path| SHELLS.iter().any(|name| path.ends_with(name)))
}

/// The command that starts a program on a node.
pub(crate) fn command_of(program: &Program, config: &NodeConfig, has_two_processors: bool) -> Command {
    let mut command = program.command(true);
    let directory = config.site.overlays.project().unwrap_or(Path::new("/"));
    command.env_clear().envs(common_variables()).envs(FIXED_ENV).current_dir(directory).process_group(0);
    // The path is the real one, but the node has its own files there.
    command.envs(std::env::var_os("HOME").map(|home| ("HOME", home)));
    let is_on_disk = config.site.overlays.project().is_none();
    command.envs(is_on_disk.then_some((SHOWN_DIRECTORY, DATA)));
    command.envs(has_two_processors.then_some(("GOMAXPROCS", "2")));
    command.envs(config.env.iter().cloned());
    command
}

impl Running {
    pub(crate) fn start(
        command: Command,
        config: &NodeConfig,
        machine: &Arc<Machine>,
        shared: &NodeState,
        clock: &Clock,
        identity: Identity,
        crashes: Option<Sender<io::Result<Core>>>,
    ) -> io::Result<Self> {
        let mut syscalls = SimulatedSyscalls::new(Arc::clone(machine), shared.clone());
        syscalls.site = config.site.clone();
        let namespace = syscalls.namespace();
        let syscalls = Arc::new(Mutex::new(syscalls));
        let node = Node { handler: syscalls.clone(), namespace: namespace.clone(), crashes };
        let traced = Traced::start_with(command, clock, identity, Some(node))?;
        let id = traced.virtual_id();
        SimulatedSyscalls::join(&syscalls, id, clock, identity.seed);
        Ok(Self {
            ends: Ends::AsDaemon,
            traced: Some(traced),
            syscalls,
            machine: Arc::clone(machine),
            clock: clock.clone(),
            namespace,
            id,
            last: Stepped::default(),
            seen: None,
            spins: 0,
            input: Vec::new(),
            output: Output::default(),
            lacked: BTreeSet::new(),
            signals: BTreeSet::new(),
            terminated: Vec::new(),
            shortage: None,
            started: clock.now(),
            probes: Vec::new(),
            records_workload: None,
        })
    }

    /// Copies the program to the copy of its node.
    pub(crate) fn copy(
        &self,
        machine: &Arc<Machine>,
        state: &NodeState,
        clock: &Clock,
        shared: &NodeCopy,
    ) -> io::Result<Self> {
        let syscalls = self.syscalls().copy_to(machine, state, shared)?;
        let namespace = syscalls.namespace();
        let syscalls = Arc::new(Mutex::new(syscalls));
        let node = Node { handler: syscalls.clone(), namespace: namespace.clone(), crashes: None };
        let traced = self.traced.as_ref().expect(TRACED).copy(clock, node, shared)?;
        // The node has its boot ID already, so the seed is not used.
        SimulatedSyscalls::join(&syscalls, self.id, clock, 0);
        Ok(Self {
            traced: Some(traced),
            syscalls,
            machine: Arc::clone(machine),
            clock: clock.clone(),
            namespace,
            last: self.last.clone(),
            input: self.input.clone(),
            output: self.output.clone(),
            lacked: self.lacked.clone(),
            signals: self.signals.clone(),
            terminated: self.terminated.clone(),
            probes: self.probes.clone(),
            ..*self
        })
    }

    pub(crate) fn syscalls(&self) -> MutexGuard<'_, SimulatedSyscalls> {
        self.syscalls.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn surroundings(&self) -> (u64, Duration) {
        (self.machine.with(|state| state.changes()), self.clock.date())
    }

    pub(crate) fn can_run(&self, now: Duration) -> bool {
        let has_input = self.seen != Some(self.surroundings())
            || !self.input.is_empty()
            || self.namespace.has_mail_for(self.id);
        self.last.end.is_none() && (has_input || self.last.due.is_some_and(|due| due <= now))
    }

    /// Runs the program until all its threads are blocked. If the real machine has ended it, this unwinds
    /// with an error of the host: such an end is not the server's fault, and would not replay.
    pub(crate) fn step(&mut self, now: Duration, order: Option<u64>) -> io::Result<Written> {
        let cause = if self.input.is_empty() { Cause::Time } else { Cause::Input(take(&mut self.input)) };
        // Once it has spun, replay is not exact anyway.
        let slice = Duration::from_millis(if self.last.inexact >= Some(Inexact::Spin) { 10 } else { 1_000 });
        let traced = self.traced.as_mut().expect(TRACED);
        let step = Step { order, slice, probes: take(&mut self.probes), ..Step::of(cause) };
        let loan = Loan::of(&self.machine);
        let stepped = traced.step(step, &cancel::requested);
        drop(loan);
        self.last = stepped?;
        self.spins += u32::from(self.last.has_spun);
        self.seen = Some(self.surroundings());
        let incidents = &mut self.last.incidents;
        if let Some(signal) = incidents.outside_signal {
            machine::fails(format_args!(
                "a process of a node got signal {signal} from outside misrule, such as from the OOM killer"
            ));
        }
        let shortage = incidents.shortage;
        let mut lacked = take(&mut incidents.unavailable);
        self.signals.append(&mut incidents.signals);
        lacked.append(&mut self.syscalls().unavailable);
        let newly_lacked = lacked.difference(&self.lacked).cloned().collect();
        self.lacked.extend(lacked.iter().cloned());
        self.shortage = self.shortage.or(shortage);
        let status = self.status();
        if let Some(what) = self.shortage
            && status.is_some_and(|status| !status.success())
            && !self.was_told_to_end()
        {
            machine::fails(format_args!("a program of a node has ended after this machine denied it {what}"));
        }
        let lines = self.output.take(&mut self.last, now, status.is_some());
        let mut notes: Vec<_> =
            self.last.incidents.stack.iter().map(|frame| format!("stack: {frame}")).collect();
        notes.extend(self.excess().map(|what| format!("misrule gives up on a program that {what}")));
        Ok(Written {
            probed: take(&mut self.last.probed),
            lines,
            notes,
            calls: take(&mut self.last.calls),
            lacked,
            newly_lacked,
            shortage,
        })
    }

    /// What the program does too much of.
    pub(crate) fn excess(&self) -> Option<&'static str> {
        if self.output.is_flood() || self.last.end == Some(End::Flood) {
            return Some("prints too much");
        }
        (self.spins > SPINS_MAX || self.last.end == Some(End::Busy)).then_some("is in a busy loop")
    }

    /// Whether the program has hit one of misrule's limits.
    pub(crate) fn has_hit_limit(&self) -> bool {
        self.excess().is_some() || self.last.end == Some(End::Canceled)
    }

    /// Sends `SIGTERM` at the next step, to each process that has only shells above it. That reaches a daemon
    /// and a server inside a script, and leaves it to a server to stop its own workers.
    pub(crate) fn terminate(&mut self) {
        let mut own = self.namespace.members();
        own.retain(|process| process.program == self.id && process.life != Life::Zombie);
        let mut passing = vec![Namespace::INIT, Namespace::MANAGER];
        // A parent has a lower ID than its children, so it comes first.
        for process in own {
            if passing.contains(&process.parent) {
                passing.extend(is_shell(&process).then_some(process.id));
                self.terminated.push(process.id);
                self.namespace.signal(&process, Signal::TERM.as_raw());
            }
            if process.life == Life::Stopped {
                self.namespace.signal(&process, Signal::CONT.as_raw());
            }
        }
    }

    /// Whether a signal of another program explains its end. A crash during a shutdown is still its own
    /// fault.
    pub(crate) fn was_told_to_end(&self) -> bool {
        let by_signal = self.status().and_then(|status| status.signal());
        by_signal.is_some_and(|signal| self.signals.contains(&signal))
            || self.syscalls().crashed.is_none()
                && ENDING.iter().any(|it| self.signals.contains(&it.as_raw()))
    }

    /// A core file of each process. Taking them does not change the execution.
    pub(crate) fn cores(&self) -> io::Result<Vec<Core>> {
        outside(|| self.traced.as_ref().expect(TRACED).cores())
    }

    /// The exit status, once the program has [ended](Ends). After [`terminate`](Self::terminate), it ends
    /// with the last of the processes that got the signal.
    pub(crate) fn status(&self) -> Option<ExitStatus> {
        let syscalls = self.syscalls();
        let lives = |id: &u32| self.namespace.member(*id).is_some_and(|process| process.life != Life::Zombie);
        if syscalls.crashed.is_none() && self.terminated.iter().any(lives) {
            return None;
        }
        let is_over = matches!(self.last.end, Some(End::Closed(_))) || !self.terminated.is_empty();
        let failure = syscalls.status.filter(|status| *status != 0);
        let early = match self.ends {
            Ends::AsDaemon => syscalls.crashed.or(failure),
            Ends::WithFirst => syscalls.status,
            Ends::WithLast => None,
        };
        early.or(is_over.then_some(0)).map(ExitStatus::from_raw)
    }

    pub(crate) fn tail(&self) -> String {
        self.output.tail()
    }

    /// What tells this end of the program from others.
    pub(crate) fn signature(&self, status: ExitStatus, now: Duration) -> String {
        signature(Some(status), &self.tail(), self.output.is_recent(now), &self.last.incidents.stack)
    }

    /// What tells this failure of a test suite from others. Its last line is only a count.
    pub(crate) fn signature_of_tests(&self, status: ExitStatus) -> String {
        let failed = self.output.lines().find_map(failed_test);
        failed.map_or_else(|| signature(Some(status), &self.tail(), false, &[]), str::to_owned)
    }

    /// The top of the stack of a thread that has crashed in the last step, to append to a message.
    pub(crate) fn stack(&self) -> String {
        let frames = self.last.incidents.stack.iter().take(FRAMES_QUOTED);
        frames.map(|frame| format!("\nstack: {frame:.120}")).collect::<Vec<_>>().concat()
    }

    /// The text to append to an error: what misrule has denied the program, and the end of its log.
    pub(crate) fn last_lines(&self) -> String {
        let missed = hints::for_missed(&self.syscalls());
        format!("{}{missed}{}{}", self.denied(), self.output.end(), self.stack())
    }

    /// Like [`last_lines`](Self::last_lines), with only the line that says why the program has ended.
    pub(crate) fn reason(&self) -> String {
        self.denied() + &self.output.headline()
    }

    fn denied(&self) -> String {
        let lacked = self.lacked.iter().map(String::as_str).collect::<Vec<_>>().join(", ");
        let lacked =
            if lacked.is_empty() { lacked } else { format!("; it has tried {lacked}, which misrule lacks") };
        let refused = self.syscalls().refused.clone();
        let refused =
            refused.map(|path| format!("; it could not write {}, which is read-only", path.display()));
        lacked + &refused.unwrap_or_default()
    }

    /// Kills the program and closes its descriptors. Its node keeps running.
    pub(crate) fn kill(self) {
        self.syscalls().close_all();
    }
}

impl Drop for Running {
    /// The world drops nodes while the clock is simulated, but waiting for the tracer needs the real one.
    fn drop(&mut self) {
        misrule_world::machine::own_code(|| outside(|| self.traced = None));
        self.namespace.remove(self.id);
    }
}

#[cfg(test)]
mod tests {
    use crate::checker::ServerChecker;
    use crate::config::Config;
    use crate::system::Servers;
    use misrule_world::{Choice, Cluster, Report, Run, Watch, World};
    use std::panic::{AssertUnwindSafe, catch_unwind};
    use std::rc::Rc;

    #[test]
    #[ignore = "slow"]
    fn a_panic_on_the_tracers_thread_is_no_verdict_on_the_server() {
        let settings = [
            ("nodes", "1"),
            ("node", "sh -c 'while sleep 0.1; do echo >>file; done'"),
            ("client", "cat"),
            ("workload", "none"),
            ("operations", r#"{"note": {}}"#),
            ("checker", "true"),
        ];
        let setup = crate::server().setup(&settings, "", &[]).expect("the settings are known");
        let servers = Servers::new(Config::read(&setup).expect("they are valid"), None);
        let execution = Rc::clone(&servers.execution);
        let checker = ServerChecker::new(&servers, &setup);
        let mut world = World::new(servers, checker, setup.contract);
        let mut report = Report::default();
        let wait = Choice::Timer { node: 0, timer: Cluster::SECOND };
        world.reset(0, Watch::default(), &mut report);
        world.step(wait, &mut report);
        assert_eq!(report.violation, None);

        // The kernel asks its calendar when the server writes, which it does on the tracer's thread.
        let machine = execution.borrow().records[0].machine.upgrade().expect("the node runs");
        machine.with(|state| state.set_calendar(|| panic!("no date")));
        let stepped = catch_unwind(AssertUnwindSafe(|| world.step(wait, &mut report)));
        let payload = stepped.expect_err("the panic leaves the world");
        let cause = payload.downcast_ref::<String>().expect("it has a message");
        assert!(cause.starts_with("`sh` called write("), "{cause}");
        assert!(cause.contains("no date (at ") && cause.contains("running.rs:"), "{cause}");
    }
}
