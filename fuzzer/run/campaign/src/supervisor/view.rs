//! Shows a campaign: on the terminal, in the files of its directory, and over HTTP.

use crate::options::{Audience, Options};
use crate::watch::{LastMinute, Redraw, Server, Size, line};
use misrule_files::folder::Folder;
use misrule_files::progress::Recorder;
use misrule_files::status::Status;
use misrule_host::exit::Error;
use misrule_host::session::Session;
use misrule_report::Style;
use std::time::Duration;

/// The interval between updates of the status.
const EVERY: Duration = Duration::from_millis(250);
/// The interval between status lines if standard error is not a terminal.
const LINE_EVERY: Duration = Duration::from_secs(10);

pub(crate) struct View<'m, 's> {
    session: &'m mut Session<'s>,
    audience: Audience,
    quiet: bool,
    redraw: Redraw,
    minute: LastMinute,
    recorder: Recorder,
    servers: Vec<Server>,
    next: Duration,
    next_line: Duration,
    /// The number of coverage points, and the time at which it last changed.
    cells: (u64, f64),
    warnings: Vec<String>,
}

impl<'m, 's> View<'m, 's> {
    pub(crate) fn new(
        session: &'m mut Session<'s>,
        options: &Options,
        folder: &Folder,
        servers: Vec<Server>,
    ) -> Result<Self, Error> {
        Ok(Self {
            session,
            audience: options.audience,
            quiet: options.quiet,
            redraw: Redraw::default(),
            minute: LastMinute::default(),
            recorder: Recorder::open(&folder.path).map_err(|error| Error::Input(error.to_string()))?,
            servers,
            next: EVERY,
            next_line: LINE_EVERY,
            cells: (0, 0.0),
            warnings: Vec::new(),
        })
    }

    /// Whether it is time to [show](Self::show) the status.
    pub(super) fn is_due(&self, elapsed: Duration) -> bool {
        elapsed >= self.next
    }

    /// Shows the status. A failure to show it does not stop the campaign.
    pub(super) fn show(&mut self, elapsed: Duration, status: Status) {
        self.next = elapsed + EVERY;
        let status = self.completed(status);
        if let Err(error) = self.recorder.record(&status) {
            let _ = self.warn(&error.to_string());
        }
        if self.quiet {
            return;
        }
        if self.session.rewrite {
            let is_colored = self.session.style == Style::Color;
            let block = self.redraw.draw(&status, Size::of_stderr(), is_colored);
            let _ = self.session.err.styled(&block).and_then(|()| self.session.err.flush());
        } else if elapsed >= self.next_line {
            self.next_line = elapsed + LINE_EVERY;
            let _ = writeln!(self.session.err, "{}", line(&status));
        }
    }

    fn completed(&mut self, mut status: Status) -> Status {
        if status.cells != self.cells.0 {
            self.cells = (status.cells, status.seconds);
        }
        status.seconds_since_new = status.seconds - self.cells.1;
        status.warnings.extend_from_slice(&self.warnings);
        self.minute.fill(&mut status);
        self.servers.iter().for_each(|server| server.update(&status));
        status
    }

    /// Writes a warning, each once.
    pub(crate) fn warn(&mut self, text: &str) -> Result<(), Error> {
        if self.warnings.iter().any(|known| known == text) {
            return Ok(());
        }
        self.warnings.push(text.to_owned());
        self.wipe()?;
        self.session.warn(text)
    }

    /// Writes a line about what just happened.
    pub(crate) fn note(&mut self, text: &str) -> Result<(), Error> {
        if self.quiet {
            return Ok(());
        }
        self.wipe()?;
        Ok(writeln!(self.session.err, "{text}")?)
    }

    /// Writes a part of the result for people.
    pub(super) fn print_result(&mut self, text: &str) -> Result<(), Error> {
        if self.audience != Audience::Terminal {
            return Ok(());
        }
        self.wipe()?;
        self.session.out.styled(text)?;
        writeln!(self.session.out)?;
        Ok(self.session.out.flush()?)
    }

    fn wipe(&mut self) -> Result<(), Error> {
        Ok(self.session.err.styled(self.redraw.wipe())?)
    }

    /// Ends the display with the last status.
    pub(super) fn end(mut self, status: Status) -> Result<(), Error> {
        self.wipe()?;
        let status = self.completed(status);
        Ok(self.recorder.end(&status)?)
    }
}
