//! Minimizes in few executions, for targets where each one starts processes.

use super::Search;
use misrule_world::{Choice, Role};

impl Search<'_> {
    /// Tries the largest cuts first, since time may end it after a few. Returns whether no single choice can
    /// go.
    pub(super) fn reduce_processes(&mut self) -> bool {
        self.widen_core();
        if self.run.vocabulary().is_of_servers() {
            self.delete_episodes();
        } else {
            self.keep_end();
            if !self.exhausted() {
                self.attempt_cone(None);
            }
            self.delete_between_faults();
        }
        if !self.reduce_briefly() {
            return false;
        }
        let before = self.choices();
        self.simplify();
        // A simpler choice may make another one unnecessary.
        self.choices() == before || self.delete_singly()
    }

    /// Servers run for most of a second per candidate. So this first deletes what takes their time, and then what takes steps.
    fn delete_episodes(&mut self) {
        for parts in [2, 4] {
            self.sweep(
                &|choice| !matches!(choice, Choice::Recover { .. }),
                self.current.len().div_ceil(parts).max(1),
            );
        }
        for operation in 0..self.run.enabled().operations.len() as u8 {
            let is_meant =
                |choice| matches!(choice, Choice::Request { operation: own, .. } if own == operation);
            self.delete(is_meant, self.selected(&is_meant) / 3);
        }
    }

    /// Keeps only the last 1, 4, 16 or more choices: many failures need little of what came before.
    fn keep_end(&mut self) {
        let mut kept = 1;
        while kept * 2 < self.current.len() && !self.exhausted() {
            let end = self.current[self.current.len() - kept..].to_vec();
            self.attempt_shorter(end);
            kept *= 4;
        }
    }

    /// Deletes large chunks but for their faults, which shape all later steps. Also deletes requests alone, which keeps the timing.
    fn delete_between_faults(&mut self) {
        let is_no_fault = |choice: Choice| !matches!(choice.kind().row().role, Role::Fault | Role::Undoes(_));
        let is_request = |choice| matches!(choice, Choice::Request { .. });
        for parts in [2, 4, 8, 16] {
            for among in [is_no_fault, is_request] {
                // Later passes try each choice of a short schedule anyway.
                if self.current.len() > 4 * parts {
                    self.sweep(&among, self.selected(&among).div_ceil(parts).max(1));
                }
            }
        }
    }

    /// Only deletes, in chunks that halve: each candidate may cost a process. Returns whether no single
    /// choice can go.
    pub(super) fn reduce_briefly(&mut self) -> bool {
        self.drop_kinds();
        let mut chunk = self.current.len().div_ceil(2).max(1);
        while !self.exhausted() {
            let before = self.current.len();
            self.sweep(&|_| true, chunk);
            if chunk == 1 && self.current.len() == before {
                break;
            }
            chunk = (chunk / 2).max(1);
        }
        !self.exhausted()
    }
}
