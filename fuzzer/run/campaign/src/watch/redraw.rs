//! Draws the status over itself on a terminal.

use super::block;
use misrule_files::status::Status;

/// The size of a terminal in characters.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Size {
    /// Characters in a line.
    pub columns: usize,
    /// Lines.
    pub rows: usize,
}

impl Size {
    /// The size of the terminal at standard error, or 80 x 24 if it has none.
    pub fn of_stderr() -> Self {
        let size = rustix::termios::tcgetwinsize(rustix::stdio::stderr());
        match size {
            Ok(size) if size.ws_col > 0 && size.ws_row > 0 => {
                Self { columns: size.ws_col.into(), rows: size.ws_row.into() }
            }
            _ => Self { columns: 80, rows: 24 },
        }
    }
}

/// The status block on a terminal. The methods return what to write there, escape sequences included.
///
/// The cursor waits at the start of the block. A terminal that changes its size may rewrap lines, but the
/// whole block stays behind the cursor, and that is what is cleared.
#[derive(Debug, Default)]
pub struct Redraw {
    drawn: bool,
}

impl Redraw {
    /// Replaces the block.
    pub fn draw(&mut self, status: &Status, size: Size, color: bool) -> String {
        let mut lines = block(status, size.columns, color);
        // More lines than the terminal has would scroll at each call.
        lines.truncate(size.rows.max(1));
        let up = match lines.len() {
            0 | 1 => String::new(),
            lines => format!("\u{1b}[{}A", lines - 1),
        };
        // The size may have changed since it was asked for, so the terminal must not wrap lines (mode 7).
        let out = format!("{}\u{1b}[?7l{}\u{1b}[?7h\r{up}", self.wipe(), lines.join("\r\n"));
        self.drawn = true;
        out
    }

    /// Removes the block, so that other text can be written in its place.
    pub fn wipe(&mut self) -> &'static str {
        // The blank matters: tmux takes erasing from the first column of the first line for `clear`, and
        // saves the screen in its history each time.
        if std::mem::take(&mut self.drawn) { "\r \u{1b}[J\r" } else { "" }
    }
}

#[cfg(test)]
mod tests {
    use super::{Redraw, Size};
    use misrule_files::status::{FailureStatus, Status};

    fn status(cells: u64) -> Status {
        let failure =
            FailureStatus { property: "x".repeat(100), minimizing: true, ..FailureStatus::default() };
        let failures = vec![failure; (cells % 4) as usize];
        Status { target: "kv".to_owned(), cells, failures, ..Status::default() }
    }

    /// A terminal, and what has left it at the top.
    fn terminal(size: Size) -> vt100::Parser {
        let [rows, columns] = [size.rows, size.columns].map(|count| (count as u16).try_into().unwrap());
        vt100::Parser::new(rows, columns, 1_000)
    }

    #[test]
    fn other_output_stays_above_the_block() {
        let size = Size { columns: 80, rows: 24 };
        let mut terminal = terminal(size);
        let mut redraw = Redraw::default();
        terminal.process(b"$ misrule fuzz kv\r\n");
        for cells in 1..=9 {
            terminal.process(redraw.draw(&status(cells), size, true).as_bytes());
            if cells % 3 == 0 {
                terminal.process(redraw.wipe().as_bytes());
                terminal.process(format!("FAILED {cells}\r\n").as_bytes());
            }
        }
        assert_eq!(terminal.screen().contents(), "$ misrule fuzz kv\nFAILED 3\nFAILED 6\nFAILED 9");
        terminal.process(redraw.draw(&status(10), size, true).as_bytes());
        let contents = terminal.screen().contents();
        let block = contents.strip_prefix("$ misrule fuzz kv\nFAILED 3\nFAILED 6\nFAILED 9\n").unwrap();
        assert!(block.starts_with("campaign   kv for 0 s") && block.contains("\ncoverage   10"), "{block}");
        assert!(!redraw.wipe().is_empty() && redraw.wipe().is_empty(), "there is only one block to remove");
    }

    #[test]
    fn a_small_terminal_does_not_scroll() {
        for (columns, rows) in [(30, 5), (5, 3), (1, 1), (200, 2)] {
            let size = Size { columns, rows };
            let mut terminal = terminal(size);
            let mut redraw = Redraw::default();
            for cells in 0..20 {
                terminal.process(redraw.draw(&status(cells), size, false).as_bytes());
            }
            terminal.screen_mut().set_scrollback(usize::MAX);
            assert_eq!(terminal.screen().scrollback(), 0, "{size:?}");
        }
    }
}
