//! Runs the commands of a test template on a node, and takes the assertions of all its programs.

use crate::antithesis::{Assertion, COMMANDS_MAX, Message, Prefix, Started};
use crate::config::STOP_FAULTS;
use crate::node::{NodeStep, Role};
use crate::patterns::report_operator;
use crate::running::Ends;
use crate::suite;
use misrule_launch::{WithoutSecrets, lacks_a_program};
use misrule_models::{Key, stable_hash};
use misrule_world::Violation;
use serde_json::Deserializer;
use std::process::ExitStatus;

pub(crate) const SUCCEED: (&str, &str) =
    ("commands-succeed", "Each command of a test template exits with 0, unless a fault kills it.");

/// Takes the complete messages out of a program's file. A message may take several writes, so an incomplete
/// one is an error only if the program `is_done`.
fn take_whole(outbox: &mut Vec<u8>, is_done: bool) -> Result<Vec<Message>, String> {
    let mut stream = Deserializer::from_slice(outbox).into_iter();
    let mut messages = Vec::new();
    let mut end = 0;
    while let Some(value) = stream.next().filter(|it| is_done || !matches!(it, Err(why) if why.is_eof())) {
        let wrong =
            |why| format!("{why}: {:.300}", WithoutSecrets(String::from_utf8_lossy(&outbox[end..]).trim()));
        messages.push(value.and_then(Message::of).map_err(wrong)?);
        end = stream.byte_offset();
    }
    outbox.drain(..end);
    Ok(messages)
}

impl NodeStep<'_> {
    pub(crate) fn start_command(&mut self, operation: u8, seed: u32) {
        let node = self.node.me;
        let name = self.config.name_of(operation);
        let (prefix, ref program) = self.config.node(node).commands[name];
        let Some(slot) = self.execution.commands.slot_for(prefix, node) else { return };
        let is_after_faults = self.execution.commands.have_faults_stopped;
        if prefix == Prefix::Eventually || prefix == Prefix::Suite && is_after_faults {
            self.execution.kill_commands(|_| true);
        }
        if !is_after_faults && self.config.node(node).stop_faults.iter().any(|it| it == name) {
            self.execution.excuses.blame.suspect_after_fault(STOP_FAULTS);
        }
        if prefix == Prefix::Suite {
            self.count_accepted();
            self.execution.suite.has_reached_app = false;
            self.execution.suite.failure = None;
        }
        let started = Started { node, slot, operation, name, prefix, seed, is_after_faults };
        let repeats = self.execution.commands.start(started);
        self.execution.counts.requested(operation);
        self.execution.log(node, format_args!("{name} starts"));
        self.kill(Role::Template(slot));
        // Commands rely on random keys being unique, so even equal seeds must give different bytes.
        self.launch_seeded(Role::Template(slot), program, Some(stable_hash(&(seed, repeats))));
    }

    /// Ends the processes of the commands that count as killed.
    pub(crate) fn reap_commands(&mut self) {
        for slot in 0..COMMANDS_MAX {
            if self.execution.commands.at(self.node.me, slot).is_none() {
                self.kill(Role::Template(slot));
            }
        }
    }

    /// Runs the commands that can run, and returns whether any did.
    pub(crate) fn run_commands(&mut self) -> bool {
        self.reap_commands();
        let roles = (0..COMMANDS_MAX).flat_map(|slot| [Role::Template(slot), Role::Helper(slot)]);
        roles.fold(false, |has_run, role| self.run(role) | has_run)
    }

    /// Lets the processes that an ended command has left in the background run on.
    pub(crate) fn keep_helpers(&mut self, slot: usize) {
        let Some(mut running) = self.program(Role::Template(slot)).take_if(|it| it.last.end.is_none()) else {
            return;
        };
        running.ends = Ends::WithLast;
        let started = |slot| self.node.programs[Role::Helper(slot).slot()].as_ref().map(|it| it.started);
        let free =
            Role::Helper((0..COMMANDS_MAX).min_by_key(|slot| started(*slot)).expect("there are slots"));
        if self.program(free).is_some() {
            self.execution.log(self.node.me, "misrule ends the oldest background processes of a command");
        }
        self.kill(free);
        *self.program(free) = Some(running);
    }

    /// `how` describes the exit, with the end of the command's output. `detail` tells the failures of a
    /// test suite apart.
    pub(crate) fn template_command_ended(
        &mut self,
        slot: usize,
        status: ExitStatus,
        how: &str,
        detail: String,
    ) {
        self.count_accepted();
        let me = self.node.me;
        let execution = &mut *self.execution;
        let Some(started) = execution.commands.end(me, slot) else { return };
        let Started { operation, name, prefix, is_after_faults, .. } = started;
        let cannot_start = lacks_a_program(status);
        let text = format!("`{name}` on n{} {how}", me + 1);
        execution.note((name, status.code()));
        if status.success() {
            execution.log(me, format_args!("{name} succeeds"));
            execution.counts.succeeded(operation, execution.has_had_fault);
            report_operator(name, true);
            // A test runner also exits with 0 if it has skipped all tests.
            let has_talked = if self.config.node(me).has_server() {
                execution.suite.has_reached_app
            } else {
                execution.suite.has_sent || self.config.nodes.len() == 1
            };
            let is_idle = prefix == Prefix::Suite && !has_talked;
            if prefix.is_drawn() && !is_idle && self.config.checker.is_none() && execution.is_ready() {
                execution.count_as_checked();
            }
            if prefix == Prefix::Suite {
                self.count_listeners();
                self.suite_ended(operation, None, is_after_faults);
            }
        } else if prefix == Prefix::Suite && !cannot_start {
            let failure = Violation { detail, ..suite::violation(text) };
            self.suite_ended(operation, Some(failure), is_after_faults);
        } else if !execution.is_ready() || cannot_start {
            execution.abort(text);
        } else if execution.has_failed_disk() || self.cx.disk().has_met_fault() {
            execution.log(me, format_args!("{name} fails, perhaps because a disk has failed"));
            execution.commands.has_killed = true;
        } else {
            let violation = Violation::new("workload", SUCCEED.0, text);
            execution.violation = Some(Violation { detail: name.to_owned(), ..violation });
        }
    }

    /// Handles what a program has written to the file of Antithesis's SDKs.
    pub(crate) fn take_messages(&mut self, role: Role) {
        let Some(running) = self.program(role) else { return };
        // Any other end may come before a flush, and leave the start of a message that a full buffer has cut.
        let is_done = matches!(role, Role::Template(_) | Role::Command)
            && running.status().is_some_and(|status| status.success());
        let mut syscalls = running.syscalls();
        let has_opened = std::mem::take(&mut syscalls.has_opened_outbox);
        let has_written = !syscalls.outbox.is_empty();
        let messages = take_whole(&mut syscalls.outbox, is_done);
        drop(syscalls);
        // An SDK that buffers its messages hides them, since a server never ends by itself.
        if role == Role::Server {
            self.execution.server_counts.outboxes += u64::from(has_opened);
            self.execution.server_counts.outbox_writes += u64::from(has_written);
        }
        match messages {
            Ok(messages) => messages.into_iter().for_each(|message| self.handle_message(role, message)),
            Err(why) => {
                let node = self.node.me + 1;
                self.execution.abort(format!("a program on n{node} wrote no valid message of an SDK: {why}"));
            }
        }
    }

    fn handle_message(&mut self, role: Role, message: Message) {
        match message {
            Message::Assertion(assertion) => self.asserted(role, &assertion),
            Message::Guidance(code) => _ = self.execution.coverage.shapes.insert((Key::QUANTITY, code)),
            Message::SetupComplete => {
                self.execution.startup.awaits_setup_complete = false;
                self.logged(role, "antithesis: setup complete");
            }
            Message::Event(event) => self.logged(role, &format!("antithesis: {event}")),
            Message::Other => {}
        }
    }

    fn asserted(&mut self, role: Role, assertion: &Assertion) {
        assertion.tell_goal(self.node.me);
        let commands = &mut self.execution.commands;
        commands.has_checked_after_faults |=
            assertion.has_checked() && commands.have_faults_stopped && role != Role::Server;
        if assertion.has_checked() && self.config.checker.is_none() && self.execution.is_ready() {
            self.execution.count_as_checked();
        }
        if self.execution.violation.is_none() {
            self.execution.violation = assertion.violation(self.node.me);
        }
    }
}
