//! Judges the exit of a program, and restarts a server as a service manager would.

use crate::config::Kind;
use crate::evidence::{name, of_role};
use crate::execution::{STAYS_UP, TICK};
use crate::hints;
use crate::node::{NodeStep, Role};
use crate::running::Running;
use misrule_launch::{describe_exit, excerpt};
use misrule_world::Violation;
use std::process::ExitStatus;
use std::time::Duration;

pub(crate) const RUNS: (&str, &str) =
    ("node-runs", "A server ends by itself only after a disk fault, or as `may-exit` allows.");

/// After an allowed exit, a server is restarted after this long, as a service manager would do.
const RESTART_AFTER: Duration = Duration::from_secs(1);
/// If it keeps exiting, that pause doubles this often, since each start costs CPU time.
const RESTART_DOUBLINGS: u32 = 4;
/// A dependency that is stopped stays down this long. A start takes no simulated time, so its clients would
/// otherwise never be refused.
const DOWNTIME: Duration = Duration::from_secs(5);
/// A server that has exited this often over bad data is not restarted, since each start costs CPU time.
const REFUSALS_MAX: u32 = 3;

impl NodeStep<'_> {
    pub(crate) fn ended(&mut self, role: Role, status: ExitStatus) {
        let me = self.node.me;
        let is_app = self.config.node(me).kind == Some(Kind::App);
        let may_exit = self.node.may_exit || is_app;
        let record = self.execution.record(me);
        let is_allowed = may_exit || record.may_refuse() || self.cx.disk().has_met_fault();
        let is_stopping = record.stops_by.is_some()
            && self.program(role).as_ref().is_some_and(|it| it.syscalls().crashed.is_none());
        let (tail, log) = self.program(role).as_ref().map_or_default(|it| (it.tail(), it.last_lines()));
        let stack = self.program(role).as_ref().map_or_default(Running::stack);
        let reason = self.program(role).as_ref().map_or_default(Running::reason);
        let now = self.execution.now;
        let signature = self.program(role).as_ref().map_or_default(|it| match role {
            Role::Server => it.signature(status, now),
            Role::Template(_) if !status.success() => it.signature_of_tests(status),
            _ => String::new(),
        });
        if let Role::Template(slot) = role {
            self.keep_helpers(slot);
        }
        self.kill(role);
        let how = format!("{}{log}", describe_exit(status));
        match role {
            Role::Command => self.command_ended(status.success(), &how),
            Role::Template(slot) => self.template_command_ended(slot, status, &how, signature),
            Role::Helper(_) => {}
            Role::Client => self.execution.abort(format!("the client on n{} {how}", me + 1)),
            // A server that was told to end may do so with any status, but it may not crash.
            Role::Server if is_stopping => {
                self.execution.log(me, "the server has stopped");
                let is_dependency = self.config.node(me).kind == Some(Kind::Dependency);
                let downtime = if is_dependency { DOWNTIME.min(self.config.patience) } else { TICK };
                self.node.starts_at = Some(self.execution.now + downtime);
            }
            Role::Server if is_allowed => {
                self.execution.log(me, format_args!("the server {}", describe_exit(status)));
                // No exit excuses an application for not serving again.
                self.execution.excuses.has_had_allowed_exit |= may_exit && !is_app;
                if is_app {
                    self.execution.count_if_calm(format_args!("the application on n{} exited", me + 1));
                }
                let exit = describe_exit(status) + &reason;
                self.count_exit(&exit);
                self.execution.record(me).last_exit = exit;
                self.execution.record(me).exit_signature = signature;
                self.restart_after_exit(may_exit, &how);
            }
            Role::Server if !self.execution.is_ready() => {
                self.abort_early_exit(&how);
            }
            Role::Server => {
                let how = format!("{}{}", describe_exit(status), excerpt(&tail));
                let violation =
                    Violation::new("node", RUNS.0, format!("{} {how}{stack}", name(self.config, me)));
                let detail = of_role(self.config, me, &signature);
                self.execution.violation = Some(Violation { detail, ..violation });
            }
        }
    }

    fn abort_early_exit(&mut self, how: &str) {
        let me = self.node.me;
        let hints = hints::for_error(how, self.config, me);
        self.execution.abort(format!("before the cluster was ready, the server on n{} {how}{hints}", me + 1));
    }

    /// Acts as a service manager. `is_meant` is false if only the disk excuses the exit.
    fn restart_after_exit(&mut self, is_meant: bool, how: &str) {
        let now = self.execution.now;
        let have_faults_stopped = self.execution.commands.have_faults_stopped;
        let is_ready = self.execution.is_ready();
        let record = self.execution.record(self.node.me);
        record.refusals += u32::from(record.has_bad_data && !is_meant);
        record.has_exited = true;
        record.last_life = now.saturating_sub(record.started);
        record.exits = if now < record.started + STAYS_UP { record.exits + 1 } else { 1 };
        record.exits_after_faults += u32::from(is_meant && have_faults_stopped);
        let doublings = (record.exits - 1).min(RESTART_DOUBLINGS);
        let time = now + (RESTART_AFTER * (1 << doublings)).min(self.config.patience).max(RESTART_AFTER);
        self.node.starts_at = (record.refusals < REFUSALS_MAX).then_some(time);
        if !is_ready && time > self.config.outage_max() {
            self.abort_early_exit(how);
        }
    }
}
