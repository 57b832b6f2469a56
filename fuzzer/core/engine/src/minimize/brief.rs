//! Minimizes in few executions, for targets where each one starts processes.

use super::Search;

impl Search<'_> {
    /// Tries the largest cuts first, since time may end it after a few. Returns whether no single choice can
    /// go.
    pub(super) fn reduce_processes(&mut self) -> bool {
        self.widen_core();
        self.keep_end();
        if !self.exhausted() {
            self.attempt_cone(None);
        }
        if !self.reduce_briefly() {
            return false;
        }
        let before = self.choices();
        self.simplify();
        // A simpler choice may make another one unnecessary.
        self.choices() == before || self.delete_singly()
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
