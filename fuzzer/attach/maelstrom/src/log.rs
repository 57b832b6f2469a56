//! Reads the lines of a node's standard error that are meant for misrule.

use crate::goals::{self, Names};
use crate::observation::Observation;
use crate::process::NodeError;
use misrule_launch::{Lines, WithoutSecrets, json_of};
use misrule_world::observe::{self, Datum};
use std::rc::Rc;

/// Reads the log of one node.
#[derive(Default)]
pub(crate) struct Reader {
    lines: Lines,
    /// The last view that the node has shown to a specification.
    pub(crate) view: Option<Rc<Datum>>,
}

impl Reader {
    /// Reports the goals, views and events in the new part of the log. Without a specification, views and
    /// events are ordinary lines.
    pub(crate) fn read(&mut self, log: &[u8], node: &str, names: &Names) -> Result<(), NodeError> {
        let mut result = Ok(());
        let is_followed = observe::is_followed();
        self.lines.read(log, |line| match is_followed.then(|| Observation::parse(line)).flatten() {
            Some(Ok(Observation { view, event })) => {
                if let Some(view) = view {
                    self.view = Some(Rc::new(view));
                }
                if let Some((name, args)) = event {
                    observe::event(&name, || args);
                }
            }
            Some(Err(why)) => {
                let line = format!("{:.200}", WithoutSecrets(String::from_utf8_lossy(line).trim()));
                observe::malformed(|| format!("{node} wrote a line to standard error that {why}: {line}"));
            }
            None if result.is_ok() => result = goals::report(&String::from_utf8_lossy(line), node, names),
            None => {}
        });
        result
    }

    /// Reads the rest of the log of a killed node. If a timer of its own has done something since its last
    /// step, the node's files may be ahead of the specification.
    pub(crate) fn end(&mut self, log: &[u8]) {
        let mut has_acted = false;
        self.lines.read(&[log, b"\n"].concat(), |line| has_acted |= json_of(line).is_some());
        if has_acted {
            observe::lose_track("a node crashed after it had acted between two steps");
        }
    }
}
