//! Reads the lines of a node's standard error that are meant for misrule.

use crate::goals::{self, Names};
use crate::observation::Observation;
use crate::process::NodeError;
use misrule_launch::{DeadThread, Lines, WithoutSecrets, json_of, without_secrets};
use misrule_world::observe::{self, Datum};
use std::rc::Rc;

/// Enough for a deep stack, whose exception Python prints last.
const DEATH_LINES: usize = 200;

/// Reads the log of one node.
#[derive(Default)]
pub(crate) struct Reader {
    lines: Lines,
    /// The last view that the node has shown to a specification.
    pub(crate) view: Option<Rc<Datum>>,
    /// The lines from the first death of a thread on. Its stack may take several steps.
    pub(crate) death: Option<Rc<Vec<String>>>,
}

fn note_death(death: &mut Option<Rc<Vec<String>>>, line: &str) {
    let is_wanted = death.as_ref().map_or_else(|| DeadThread::begins(line), |it| it.len() < DEATH_LINES);
    if is_wanted && !line.trim().is_empty() {
        Rc::make_mut(death.get_or_insert_default())
            .push(format!("{:.300}", without_secrets(line.trim_end())));
    }
}

impl Reader {
    /// Reports the goals, views and events in the new part of the log. Without a specification, views and
    /// events are ordinary lines.
    pub(crate) fn read(&mut self, log: &[u8], node: &str, names: &Names) -> Result<(), NodeError> {
        let mut result = Ok(());
        let is_followed = observe::is_followed();
        let mut parse = |line: &[u8]| {
            note_death(&mut self.death, &String::from_utf8_lossy(line));
            is_followed.then(|| Observation::parse(line)).flatten()
        };
        self.lines.read(log, |line| match parse(line) {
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
