//! Carries out the faults that act on a server's processes, clock and files.

use crate::antithesis::COMMANDS_MAX;
use crate::execution::Pending;
use crate::node::{NodeStep, Role};
use misrule_world::{Choice, ServerFault};
use std::time::Duration;

impl NodeStep<'_> {
    pub(crate) fn inject(&mut self, choice: Choice) {
        let fault = choice.server_fault().expect("the choice is a fault of a server");
        let now = self.execution.now;
        let me = self.node.me;
        if fault != ServerFault::Failpoint {
            self.execution.add_fault(fault.word(), Some(me));
        }
        let _suspension = fault.destroys_data().then(|| self.cx.disk().suspend_faults());
        if fault.restarts() {
            self.begin_restart();
        }
        match choice {
            Choice::Pause { .. } => self.node.is_paused = true,
            Choice::Resume { .. } => self.node.is_paused = false,
            Choice::Stall { milliseconds, .. } => {
                self.execution.record(me).stalled_until = now + Duration::from_millis(milliseconds.into());
            }
            Choice::Disorder { seed, .. } => self.node.disorder = Some((seed.into(), self.execution.waits)),
            Choice::Kill { .. } => self.restart_server(),
            Choice::Stop { .. } => self.stop_server(),
            Choice::ClockJump { seconds, .. } => {
                let by = i64::from(seconds) * 1_000_000_000;
                self.execution.record(me).jumped += by;
                self.node.shift_date(by);
            }
            Choice::Wipe { .. } => {
                self.lose_data();
                self.wipe_disk();
            }
            Choice::Damage { seed, .. } => {
                self.lose_data();
                self.damage_file(seed.into());
            }
            _ if let Some(failpoint) = choice.failpoint() => {
                self.execution.record(me).failpoints.push((failpoint, Pending::New));
            }
            _ => unreachable!("servers cannot carry out `{}`", fault.word()),
        }
    }

    /// Ends the programs that use the disk, before it loses data.
    fn lose_data(&mut self) {
        self.restart_server();
        self.kill(Role::Command);
        self.execution.record(self.node.me).has_bad_data = true;
    }

    /// A fault that ends a server also ends the template's commands, as the end of a container would. On a
    /// node without a server, it ends the client.
    fn begin_restart(&mut self) {
        let me = self.node.me;
        self.execution.has_had_fault = true;
        self.node.is_paused = false;
        self.execution.kill_commands(|node| node == me);
        self.reap_commands();
        (0..COMMANDS_MAX).for_each(|slot| self.kill(Role::Helper(slot)));
        if !self.config.node(me).has_server() {
            self.kill_client();
        }
    }

    /// Stops the server gracefully. It restarts as its next version.
    pub(crate) fn upgrade(&mut self) {
        self.execution.record(self.node.me).version += 1;
        self.begin_restart();
        self.stop_server();
    }

    fn restart_server(&mut self) {
        self.kill(Role::Server);
        self.node.starts_at = Some(self.execution.now);
    }

    fn stop_server(&mut self) {
        let deadline = self.execution.now + self.config.patience;
        let record = self.execution.record(self.node.me);
        // Many servers take a second signal as an order to abort.
        if let Some(server) = &mut self.node.programs[Role::Server.slot()]
            && record.stops_by.is_none()
        {
            server.terminate();
            record.stops_by = Some(deadline);
        }
    }

    /// Kills a server that has outlasted its graceful stop, as a service manager would.
    pub(crate) fn enforce_stop(&mut self) {
        let now = self.execution.now;
        if self.execution.record(self.node.me).stops_by.is_some_and(|deadline| deadline <= now) {
            self.execution.log(self.node.me, "the server has outlasted its SIGTERM, and gets SIGKILL");
            self.restart_server();
        }
    }
}
