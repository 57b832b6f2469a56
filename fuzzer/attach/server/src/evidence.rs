//! What the servers' logs and exits say about a failure that a client or a test has noticed.
//!
//! A lost job looks the same whichever role has lost it. So a failure names the role whose thread has died,
//! or that keeps exiting, and that enters its fingerprint. Applications also log many exceptions that they
//! survive. Those depend on the faults and not on the bug, so only the report has them.

use crate::config::Config;
use crate::execution::Execution;
use misrule_launch::Cause;
use misrule_world::{Direction, NodeId, Violation, observe};
use std::fmt::Write;

/// A failure's detail, with the role that it belongs to.
pub(crate) fn of_role(config: &Config, node: NodeId, signature: &str) -> String {
    match &*config.node(node).role {
        "" => signature.to_owned(),
        role => format!("{role}: {signature}"),
    }
}

/// A node's name, and its role if it has one.
pub(crate) fn name(config: &Config, node: NodeId) -> String {
    match &*config.node(node).role {
        "" => format!("n{}", node + 1),
        role => format!("n{} ({role})", node + 1),
    }
}

/// The evidence at one moment.
#[derive(Clone, Default)]
pub(crate) struct Evidence {
    /// The role and the signature of what has broken and stays broken, or nothing.
    detail: String,
    /// The same for people, as the end of a headline.
    clause: String,
    /// Its stack, and a line for each other server that has logged an exception.
    lines: String,
}

impl Evidence {
    pub(crate) fn of(config: &Config, execution: &Execution) -> Self {
        let records = || (0..).zip(&execution.records);
        let exiting = records().find(|(_, record)| {
            record.exits_after_faults > 0 && record.is_unsteady(execution.now, config.patience)
        });
        let dead = records().filter_map(|(node, record)| Some((node, record.exceptions.of_thread.as_ref()?)));
        let mut evidence = Self::default();
        let mut blamed = None;
        if let Some((node, record)) = exiting {
            evidence.detail = of_role(config, node, &record.exit_signature);
            evidence.clause =
                format!("; {} keeps exiting (it {:.400})", name(config, node), record.last_exit);
            blamed = Some(node);
        } else if let Some((node, (_, thread))) = dead.min_by_key(|(_, (time, _))| *time) {
            evidence.detail = of_role(config, node, &thread.cause.signature);
            evidence.clause = thread.clause(&name(config, node));
            evidence.lines.clone_from(&thread.quote);
            blamed = Some(node);
        }
        for (node, record) in records().filter(|(node, _)| Some(*node) != blamed) {
            if let Some((time, Cause { text, .. })) = &record.exceptions.first {
                let (name, seconds) = (name(config, node), time.as_secs_f64());
                _ = write!(evidence.lines, "\nThe first exception of {name}, at {seconds:.3} s: {text:.300}");
            }
        }
        evidence
    }

    /// Adds it to the message of a failure. An error stays as it is.
    pub(crate) fn quote_in(&self, violation: &mut Violation) {
        if observe::error_of(violation).is_none() {
            let message = &mut violation.message;
            message.insert_str(message.find('\n').unwrap_or(message.len()), &self.clause);
            message.push_str(&self.lines);
        }
    }

    /// The verdict that data or progress is missing, with the evidence in its message and its detail.
    pub(crate) fn explain(&self, verdict: Direction) -> Direction {
        match verdict {
            Direction::Failed(mut violation) => {
                self.quote_in(&mut violation);
                let joint = if violation.detail.is_empty() || self.detail.is_empty() { "" } else { "; " };
                _ = write!(violation.detail, "{joint}{}", self.detail);
                Direction::Failed(violation)
            }
            Direction::Stalled(time) => {
                let remark = [&*self.clause, &self.lines].concat();
                Direction::StalledBy { time, detail: self.detail.clone(), remark }
            }
            other => other,
        }
    }
}
