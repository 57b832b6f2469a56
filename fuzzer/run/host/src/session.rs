//! The environment of a command: targets, streams, working directory and style. Tests make their own.

use crate::exit::Error;
use misrule_report::Style;
use misrule_report::terminal::clean;
use misrule_world::Target;
use serde_json::Value;
use std::fmt::{self, Write as _};
use std::io::{self, IsTerminal, Write};
use std::path::{Path, PathBuf};

/// A stream that people read on a terminal. It escapes control characters, which files, targets and names may
/// contain. Colors and rewritten lines go through [`styled`](Self::styled).
pub struct Screen<'a>(pub &'a mut dyn Write);

impl Screen<'_> {
    /// What `write!` and `writeln!` call.
    ///
    /// # Errors
    /// The stream cannot be written.
    pub fn write_fmt(&mut self, text: fmt::Arguments<'_>) -> io::Result<()> {
        let text = text.to_string();
        if !text.contains(|c: char| c.is_control() && c != '\n') {
            return self.styled(&text);
        }
        let lines: Vec<String> = text.split('\n').map(clean).collect();
        self.styled(&lines.join("\n"))
    }

    /// Writes text that has misrule's own escape sequences. The caller must [clean] all other parts of it.
    ///
    /// # Errors
    /// The stream cannot be written.
    pub fn styled(&mut self, text: &str) -> io::Result<()> {
        self.0.write_all(text.as_bytes())
    }

    /// Overwrites the current line of the terminal.
    ///
    /// # Errors
    /// The stream cannot be written.
    pub fn rewrite(&mut self, line: &str) -> io::Result<()> {
        self.styled("\r\u{1b}[K")?;
        write!(self, "{line}")?;
        self.flush()
    }

    /// Writes what is buffered.
    ///
    /// # Errors
    /// The stream cannot be written.
    pub fn flush(&mut self) -> io::Result<()> {
        self.0.flush()
    }
}

/// The environment of a command.
pub struct Session<'a> {
    /// The registered targets.
    pub targets: &'a [Target],
    /// Results for people, or the one JSON object.
    pub out: Screen<'a>,
    /// Progress, warnings, errors.
    pub err: Screen<'a>,
    /// Relative paths start here.
    pub folder: PathBuf,
    /// Whether `out` takes colors.
    pub style: Style,
    /// Whether `err` is a terminal, on which a line may be rewritten.
    pub rewrite: bool,
    /// The path of this executable, for starting child processes. `None` inside tests.
    pub program: Option<PathBuf>,
    /// The program's name, for commands to paste.
    pub name: String,
}

impl<'a> Session<'a> {
    /// A session of a test: in the working directory, without output and without a program to start.
    pub fn silent(targets: &'a [Target], out: &'a mut io::Sink, err: &'a mut io::Sink) -> Self {
        let out = Screen(out);
        let err = Screen(err);
        let name = "misrule".to_owned();
        Self {
            targets,
            out,
            err,
            folder: PathBuf::new(),
            style: Style::Plain,
            rewrite: false,
            program: None,
            name,
        }
    }

    /// Shows a line of progress, in place of the last one if `err` is a terminal.
    pub fn show_progress(&mut self, line: &str) {
        // A line that cannot be written must not stop the work or change its verdict.
        _ = if self.rewrite { self.err.rewrite(line) } else { writeln!(self.err, "{line}") };
    }

    /// The target of that name.
    ///
    /// # Errors
    /// No target has that name.
    pub fn target(&self, name: &str) -> Result<&'a Target, Error> {
        let known = self.targets.iter().map(|target| target.name);
        self.targets
            .iter()
            .find(|target| target.name == name)
            .ok_or_else(|| Error::unknown("target", name, known))
    }

    /// The target of that name, or the only target if none is named.
    ///
    /// # Errors
    /// There is no such target, or none is named and there are several.
    pub fn target_or_only(&self, name: Option<&str>) -> Result<&'a Target, Error> {
        match (name, self.targets) {
            (Some(name), _) => self.target(name),
            (None, [only]) => Ok(only),
            (None, all) => {
                let names: Vec<&str> = all.iter().map(|target| target.name).collect();
                Err(Error::Usage(format!("which target? There are: {}", names.join(", "))))
            }
        }
    }

    /// Resolves a path that the user gave.
    pub fn at(&self, path: &Path) -> PathBuf {
        self.folder.join(path)
    }

    /// Writes a warning.
    ///
    /// # Errors
    /// Standard error cannot be written.
    pub fn warn(&mut self, text: &str) -> Result<(), Error> {
        Ok(writeln!(self.err, "warning: {text}")?)
    }
}

/// Whether standard output takes colors: `NO_COLOR`, then `CLICOLOR_FORCE`, then whether it is a terminal.
pub fn style(terminal: bool, variable: impl Fn(&str) -> Option<String>) -> Style {
    let set = |name| variable(name).is_some_and(|value| !value.is_empty() && value != "0");
    if variable("NO_COLOR").is_some_and(|value| !value.is_empty()) {
        Style::Plain
    } else if set("CLICOLOR_FORCE") || terminal {
        Style::Color
    } else {
        Style::Plain
    }
}

/// Standard output's style in this process.
pub fn style_here() -> Style {
    style(io::stdout().is_terminal(), |name| std::env::var(name).ok())
}

/// A stream that discards its output once the reader has closed the pipe, as in `misrule show x | head`.
pub struct Quiet<W>(pub W);

impl<W: Write> Write for Quiet<W> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        match self.0.write(bytes) {
            Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(bytes.len()),
            result => result,
        }
    }

    fn flush(&mut self) -> io::Result<()> {
        match self.0.flush() {
            Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(()),
            result => result,
        }
    }
}

/// Writes the one object of `--json`.
///
/// # Errors
/// Standard output cannot be written.
pub fn write_json(session: &mut Session<'_>, value: &Value) -> Result<(), Error> {
    Ok(write!(session.out, "{}", plain(&format!("{value:#}\n")))?)
}

/// Escapes the control characters that JSON allows unescaped, because they must not reach a terminal.
pub fn plain(json: &str) -> String {
    let mut plain = String::with_capacity(json.len());
    for c in json.chars() {
        if c.is_control() && c != '\n' {
            let _ = write!(plain, "\\u{:04x}", u32::from(c));
        } else {
            plain.push(c);
        }
    }
    plain
}

/// A value for a `key=value` line, quoted unless it is a single word.
pub fn word(value: &str) -> String {
    if value.is_empty() || value.contains(|c: char| c.is_whitespace() || c.is_control() || c == '"') {
        format!("{value:?}")
    } else {
        value.to_owned()
    }
}

#[cfg(test)]
mod tests {
    use super::{Quiet, Screen, style};
    use misrule_report::Style;
    use std::io::{self, Write};

    #[test]
    fn colors_follow_the_conventions() {
        let with = |terminal, set: &'static [(&str, &str)]| {
            style(terminal, |name| {
                set.iter().find(|(known, _)| *known == name).map(|(_, value)| (*value).to_owned())
            })
        };
        assert_eq!(with(true, &[]), Style::Color);
        assert_eq!(with(false, &[]), Style::Plain);
        assert_eq!(with(true, &[("NO_COLOR", "1")]), Style::Plain);
        assert_eq!(with(true, &[("NO_COLOR", "")]), Style::Color);
        assert_eq!(with(false, &[("CLICOLOR_FORCE", "1")]), Style::Color);
        assert_eq!(with(false, &[("CLICOLOR_FORCE", "0")]), Style::Plain);
        assert_eq!(with(false, &[("CLICOLOR_FORCE", "1"), ("NO_COLOR", "1")]), Style::Plain);
    }

    #[test]
    fn control_characters_reach_the_terminal_only_as_styles() {
        let mut bytes = Vec::new();
        let mut screen = Screen(&mut bytes);
        let clears = "\u{1b}[2J\r";
        let odd = "\u{9b}\u{7f}";
        write!(screen, "a{clears}b\nc{odd}é").unwrap();
        screen.styled("\u{1b}[1m").unwrap();
        screen.rewrite("\u{8}").unwrap();
        let expected = "a\\u{1b}[2J\\rb\nc\\u{9b}\\u{7f}é\u{1b}[1m\r\u{1b}[K\\u{8}";
        assert_eq!(String::from_utf8(bytes).unwrap(), expected);
    }

    #[test]
    fn a_reader_that_went_away_is_no_error() {
        struct Gone;
        impl Write for Gone {
            fn write(&mut self, _: &[u8]) -> io::Result<usize> {
                Err(io::ErrorKind::BrokenPipe.into())
            }
            fn flush(&mut self) -> io::Result<()> {
                Err(io::ErrorKind::BrokenPipe.into())
            }
        }
        let mut stream = Quiet(Gone);
        assert!(writeln!(stream, "x").is_ok() && stream.flush().is_ok());
    }
}
