//! Passes failpoints to the tracer of a server, and acts when one strikes.

use crate::execution::Pending;
use crate::node::{NodeStep, Role};
use misrule_tracer::{FailpointEvent, Phase, Probe, Probed, Reached, name_hash};
use misrule_world::failpoint::{Failpoint, Then};
use misrule_world::inspect::EventKind;
use misrule_world::scenario::marks;
use misrule_world::{Choice, ServerFault};
use std::sync::Arc;
use std::time::Duration;

/// A server counts as starting for this long.
const STARTING: Duration = Duration::from_secs(1);

fn for_tracer(failpoint: Failpoint) -> misrule_tracer::Failpoint {
    misrule_tracer::Failpoint {
        function: name_hash(failpoint.name()),
        call: failpoint.call.into(),
        hold: Duration::from_millis(failpoint.hold.into()),
        halts: failpoint.then != Then::Continue,
    }
}

impl NodeStep<'_> {
    /// Tells the server's next step what has changed since its last.
    pub(crate) fn update_probes(&mut self) {
        let me = self.node.me;
        let server = self.node.programs[Role::Server.slot()].as_mut();
        let Some(server) = server.filter(|_| self.config.has_breakpoints(me)) else { return };
        let reach = &self.execution.coverage.reach;
        let is_new = server.records_workload.is_none();
        if server.records_workload.replace(reach.has_workload_begun) != server.records_workload {
            server.probes.push(Probe::Record(reach.recording(me)));
        }
        let failpoints = &mut self.execution.records[usize::from(me)].failpoints;
        if self.execution.commands.have_faults_stopped && !failpoints.is_empty() {
            failpoints.clear();
            server.probes.push(Probe::DisarmAll);
        }
        // A failpoint that has not struck outlasts a restart, so that it can strike in the server's recovery.
        failpoints.retain(|(_, state)| !is_new || *state != Pending::Holding);
        for (failpoint, state) in failpoints.iter_mut().filter(|(_, it)| is_new || *it == Pending::New) {
            *state = Pending::Armed;
            server.probes.push(Probe::Arm(for_tracer(*failpoint)));
        }
    }

    /// Shows calls of functions to a scenario.
    pub(crate) fn mark_calls(&self, calls: &[Reached]) {
        for call in calls.iter().filter(|_| marks::is_on()) {
            marks::function(&|name| name_hash(name) == call.function, self.node.me);
        }
    }

    /// Takes the results of a step of the server.
    pub(crate) fn take_probed(&mut self, probed: &Probed) {
        let me = self.node.me;
        let started = self.program(Role::Server).as_ref().map(|server| server.started);
        let execution = &mut *self.execution;
        if self.config.has_breakpoints(me) && execution.coverage.reach.lacks_any(me, probed) {
            let is_restarting = execution.record(me).starts[Role::Server.slot()] > 1
                && started.is_some_and(|started| execution.now < started + STARTING);
            let is_ready = execution.is_ready();
            let new = Arc::make_mut(&mut execution.coverage.reach).add(me, probed, is_restarting);
            // The search cannot return to a point before step 1.
            if is_ready {
                execution.coverage.new_functions.extend(new.iter().map(|function| function.code_at(me)));
            }
        }
        for event in &probed.events {
            self.follow_failpoint(event);
        }
    }

    fn follow_failpoint(&mut self, event: &FailpointEvent) {
        let me = self.node.me;
        let all = &mut self.execution.record(me).failpoints;
        let before = if event.phase == Phase::Hit { Pending::Armed } else { Pending::Holding };
        let is_meant =
            |(it, state): &(Failpoint, Pending)| *state == before && for_tracer(*it) == event.failpoint;
        let Some(at) = all.iter().position(is_meant) else { return };
        let (failpoint, _) = all[at];
        let name = failpoint.name();
        if event.phase == Phase::Hit {
            all[at].1 = Pending::Holding;
            marks::failpoint(failpoint, me);
            self.execution.note((me, event.failpoint.function));
            *self.execution.server_counts.faults.entry(ServerFault::Failpoint).or_default() += 1;
            self.execution.add_fault(ServerFault::Failpoint.word(), Some(me));
            self.execution
                .log(me, format_args!("failpoint: a thread is held for {}ms in {name}", failpoint.hold));
            return self
                .record_event(|| EventKind::Held { function: name.to_owned(), hold: event.failpoint.hold });
        }
        all.remove(at);
        if event.phase == Phase::Canceled || self.execution.is_over() || self.cx.disk().has_crashed() {
            return;
        }
        match failpoint.then {
            Then::Continue => {}
            Then::Stop => {
                self.execution.log(me, format_args!("failpoint: the server is stopped in {name}"));
                self.inject(Choice::Stop { node: me });
            }
            Then::Kill => {
                self.execution.log(me, format_args!("failpoint: the server is killed in {name}"));
                self.record_event(|| EventKind::Killed);
                self.inject(Choice::Kill { node: me });
            }
            Then::Crash => self.execution.loses_power = Some(me),
        }
    }
}
