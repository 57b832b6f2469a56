//! Finds the goals and invariants that a node writes to standard error.

use crate::process::Fault;
use misrule_world::NodeId;
use misrule_world::goals::{Kind, Line};
use std::cell::RefCell;
use std::collections::BTreeSet;

/// No valid line is this long, so the rest of a line need not be kept.
const LINE_MAX: usize = 1_024;

/// A program that puts values into names has no end of goals. Those beyond this many count as one, [`OTHERS`].
const GOALS_MAX: usize = 1_000;
const OTHERS: &str = "(goals beyond the first 1000)";

/// The names of the goals of a run.
pub(crate) type Names = RefCell<BTreeSet<String>>;

/// Reads the log of one node.
#[derive(Default)]
pub(crate) struct Reader {
    /// A line whose end has not been written yet.
    open: Vec<u8>,
}

impl Reader {
    /// Tells the world what the new part of the log says.
    pub(crate) fn read(&mut self, log: &[u8], node: NodeId, names: &Names) -> Result<(), Fault> {
        let mut result = Ok(());
        self.lines(log, |line| {
            if result.is_ok() {
                result = tell(line, node, names);
            }
        });
        result
    }

    fn lines(&mut self, log: &[u8], mut each: impl FnMut(&str)) {
        for part in log.split_inclusive(|byte| *byte == b'\n') {
            self.open.extend(part.iter().take(LINE_MAX - self.open.len()));
            if part.ends_with(b"\n") {
                each(&String::from_utf8_lossy(&self.open));
                self.open.clear();
            }
        }
    }
}

fn tell(text: &str, node: NodeId, names: &Names) -> Result<(), Fault> {
    let Some(line) = Line::parse(text) else { return Ok(()) };
    let mut line = line.map_err(|why| {
        let text: String = text.trim().chars().take(200).collect();
        Fault::new("node-speaks-the-protocol", format!("wrote a line to standard error that {why}: {text}"))
    })?;
    let mut names = names.borrow_mut();
    if line.kind == Kind::Sometimes && !names.contains(line.name) {
        if names.len() < GOALS_MAX {
            names.insert(line.name.to_owned());
        } else {
            line.name = OTHERS;
        }
    }
    line.tell(node);
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::{LINE_MAX, Reader};

    #[test]
    fn lines_are_the_same_wherever_a_step_cuts_the_log() {
        let long = "x".repeat(LINE_MAX + 9);
        let log = format!("é\n\n{long}\nmisrule: always a true\nopen");
        for cut in 0..log.len() {
            let (mut reader, mut lines) = (Reader::default(), Vec::new());
            for part in <[&[u8]; 2]>::from(log.as_bytes().split_at(cut)) {
                reader.lines(part, |line| lines.push(line.trim_end().to_owned()));
            }
            assert_eq!(lines, ["é", "", &long[..LINE_MAX], "misrule: always a true"]);
        }
    }
}
