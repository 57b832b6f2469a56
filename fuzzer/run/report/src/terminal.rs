//! Text for terminals. Escape sequences are written only with [`Style::Color`]; control characters of the
//! target never reach the terminal.

use crate::contrast::contrast;
use crate::events::Events;
use crate::values::{Field, Step};
use crate::words::{answers, event, wrap};
use std::fmt::Write;

/// Whether to write escape sequences.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Style {
    /// Text only.
    #[default]
    Plain,
    /// With colors.
    Color,
}

/// How much of a trace to write.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Detail {
    /// Omits the middle of long traces, cuts long values to their first change, and marks each omission.
    Short,
    /// Everything, with what each step did.
    Full,
}

impl Detail {
    /// The short form has the words of a failure's report. The full form is for those who debug or edit a
    /// schedule, so it has the schedule's lines.
    fn choice(self, step: &Step) -> String {
        match self {
            Self::Short => format!("{}{}", if step.recovery { "~ " } else { "" }, clean(&event(step))),
            Self::Full => step.shown_choice(),
        }
    }
}

/// The color of failures and warnings.
pub const RED: &str = "1;31";
const CYAN: &str = "36";
/// The color of labels and other secondary text.
pub const DIM: &str = "2";

/// Lines are broken between fields beyond this width.
const WIDTH: usize = 118;
/// Lines that explain a refusal are broken between words beyond this width.
const REASON_WIDTH: usize = 79;
/// Choices are padded to at most this width.
const CHOICE_WIDTH_MAX: usize = 44;
/// Longer values are cut with [`Detail::Short`].
const VALUE_CHARS_MAX: usize = 48;
/// Longer traces lose their middle with [`Detail::Short`]: this many steps are kept at each end.
const HEAD: usize = 12;
const TAIL: usize = 28;

impl Style {
    /// `text` in a color: [`RED`] or [`DIM`].
    pub fn paint(self, code: &str, text: &str) -> String {
        match self {
            Self::Plain => text.to_owned(),
            Self::Color => format!("\u{1b}[{code}m{text}\u{1b}[0m"),
        }
    }
}

/// `text` on one line, control characters replaced by escapes.
pub fn clean(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    for c in text.chars() {
        if c.is_control() {
            out.extend(c.escape_default());
        } else {
            out.push(c);
        }
    }
    out
}

/// What failed, above a table of steps.
pub fn violation(property: &str, message: &str) -> String {
    format!("FAILED  {}: {}\n\n", clean(property), clean(message))
}

/// Formats the lines that explain a refusal or come from a node's log, followed by a blank line. Long lines
/// wrap with an indent. Empty if there are no lines.
pub fn reasons(lines: &[String]) -> String {
    let mut out = String::new();
    for line in lines.iter().map(|line| clean(line)) {
        let text = line.trim_start();
        let indent = 2 + line.len() - text.len();
        for (at, part) in wrap(text, REASON_WIDTH.saturating_sub(indent + 4).max(40)).iter().enumerate() {
            let _ = writeln!(out, "{:indent$}{part}", "", indent = if at == 0 { indent } else { indent + 4 });
        }
    }
    if out.is_empty() { out } else { out + "\n" }
}

/// A trace as a table: number, node, choice, and what the step changed.
pub fn steps(steps: &[Step], violates: Option<usize>, detail: Detail, style: Style) -> String {
    let mut out = String::new();
    let widest = steps.iter().map(|step| detail.choice(step).chars().count()).max().unwrap_or(0);
    let largest = steps.last().map_or(0, |step| step.number);
    let table = Table {
        width: widest.min(CHOICE_WIDTH_MAX),
        number_width: largest.to_string().len().max(2),
        violates,
        detail,
        style,
    };
    let cut = detail == Detail::Short && steps.len() > HEAD + TAIL + 1;
    for (at, step) in steps.iter().enumerate() {
        if cut && at == HEAD {
            let left_out = steps.len() - HEAD - TAIL;
            let _ = writeln!(out, "       ... {left_out} steps left out, `show --full` has them ...");
        }
        if !cut || at < HEAD || at >= steps.len() - TAIL {
            table.row(step, &mut out);
        }
    }
    out
}

/// The right-hand side of a row, broken between items.
struct Line<'a> {
    out: &'a mut String,
    indent: usize,
    column: usize,
}

impl Line<'_> {
    /// Goes to the next line.
    fn next(&mut self) {
        self.column = self.indent + 2;
        let _ = write!(self.out, "\n{:width$}", "", width = self.column);
    }

    /// Appends `shown` after `gap` spaces, or on the next line. `text` is `shown` without colors.
    fn item(&mut self, gap: usize, text: &str, shown: &str) {
        let length = text.chars().count();
        let start = self.indent + 2;
        if self.column + gap + length > WIDTH && self.column > start {
            self.next();
        }
        if self.column != start {
            let _ = write!(self.out, "{:gap$}", "");
            self.column += gap;
        }
        self.out.push_str(shown);
        self.column += length;
    }
}

struct Table {
    width: usize,
    number_width: usize,
    violates: Option<usize>,
    detail: Detail,
    style: Style,
}

impl Table {
    fn row(&self, step: &Step, out: &mut String) {
        let bad = self.violates == Some(step.number);
        let mark = if bad { self.style.paint(RED, ">") } else { " ".to_owned() };
        let number = format!("{:>width$}", step.number, width = self.number_width);
        let node = step.place();
        let left = format!(" {mark} {}  {node:<3} ", self.style.paint(DIM, &number));
        let choice = format!("{:<width$}", self.detail.choice(step), width = self.width);
        out.push_str(&left);
        out.push_str(&choice);
        let margin = self.number_width + 9;
        let mut line = Line { out, indent: margin + self.width, column: margin + choice.chars().count() };
        // The start sets every field, so the short form omits its changes.
        if step.number > 0 || self.detail == Detail::Full {
            let changes = self.fields(&step.changes, "");
            let model = self.fields(&step.model, "model.");
            let length = |items: &[String]| items.iter().map(|item| item.chars().count() + 1).sum::<usize>();
            let broken = line.column + length(&changes) + length(&model) + 2 > WIDTH;
            for (at, text) in changes.iter().enumerate() {
                line.item(if at == 0 { 2 } else { 1 }, text, text);
            }
            for (at, text) in model.iter().enumerate() {
                if at == 0 && broken && !changes.is_empty() {
                    line.next();
                }
                line.item(if at == 0 { 2 } else { 1 }, text, &self.style.paint(CYAN, text));
            }
        }
        let shows_answers = step.shows_answers && self.detail == Detail::Short;
        for answer in answers(step).map(|answer| clean(&answer)).filter(|_| shows_answers) {
            line.item(2, &answer, &answer);
        }
        if bad {
            line.item(2, "<- violates", &self.style.paint(RED, "<- violates"));
        }
        let end = out.trim_end_matches(' ').len();
        out.truncate(end);
        out.push('\n');
        if self.detail == Detail::Full {
            let timed = step.events.as_ref().map_or_default(Events::disk_lines);
            // Step 0 installs the nodes' files before any time passes.
            let installed = step.effects.iter().take_while(|effect| effect.starts_with("disk ")).count();
            let (before, after) = step.effects.split_at(installed);
            for effect in before.iter().chain(&timed).chain(after) {
                let valued = step.events.as_ref().and_then(|events| events.with_value(effect));
                let effect = clean(valued.as_ref().unwrap_or(effect));
                let _ = writeln!(out, "{:margin$}{}", "", self.style.paint(DIM, &effect));
            }
        }
    }

    /// The fields with `prefix`, separated by commas.
    fn fields(&self, fields: &[Field], prefix: &str) -> Vec<String> {
        let last = fields.len().saturating_sub(1);
        let comma = |at| if at < last { "," } else { "" };
        fields
            .iter()
            .enumerate()
            .map(|(at, field)| format!("{prefix}{}{}", self.field(field), comma(at)))
            .collect()
    }

    fn field(&self, field: &Field) -> String {
        let width = if self.detail == Detail::Short { VALUE_CHARS_MAX } else { usize::MAX };
        let [before, after] = contrast([&clean(&field.before), &clean(&field.after)], width);
        format!("{} {before} -> {after}", clean(&field.name))
    }
}

/// Formats rows as a table. The first `words` columns are aligned left, and the others right. No column is
/// padded beyond the width of a terminal.
pub fn table(rows: &[Vec<String>], words: usize) -> String {
    let mut out = String::new();
    for row in rows {
        for (at, text) in row.iter().enumerate() {
            let width = rows.iter().filter_map(|row| row.get(at)).map(|text| text.chars().count()).max();
            let width = width.unwrap_or(0).min(WIDTH);
            let _ =
                if at < words { write!(out, "{text:<width$}  ") } else { write!(out, "{text:>width$}  ") };
        }
        out.truncate(out.trim_end_matches(' ').len());
        out.push('\n');
    }
    out
}

/// A [`grouped`] number of things: `1 step`, `1,000 steps`.
pub fn counted(number: u64, thing: &str) -> String {
    let ending = if number == 1 { "" } else { "s" };
    format!("{} {thing}{ending}", grouped(number))
}

/// A number with commas between groups of three digits.
pub fn grouped(number: u64) -> String {
    let digits = number.to_string();
    let mut out = String::new();
    for (at, digit) in digits.chars().enumerate() {
        if at > 0 && (digits.len() - at).is_multiple_of(3) {
            out.push(',');
        }
        out.push(digit);
    }
    out
}

#[cfg(test)]
mod tests {
    use super::{Detail, Style, clean, grouped, steps};
    use crate::values::{Field, Step};

    fn step(number: usize) -> Step {
        Step {
            number,
            node: Some(0),
            choice: "timer 1 tick".to_owned(),
            changes: vec![Field::new("n1.count", number.to_string(), (number + 1).to_string())],
            ..Step::default()
        }
    }

    #[test]
    fn long_traces_lose_their_middle_with_a_notice() {
        let trace: Vec<Step> = (0..100).map(step).collect();
        let short = steps(&trace, None, Detail::Short, Style::Plain);
        assert!(short.contains("... 60 steps left out"), "{short}");
        assert_eq!(short.lines().count(), 41);
        assert_eq!(steps(&trace, None, Detail::Full, Style::Plain).lines().count(), 100);
    }

    #[test]
    fn wide_rows_are_broken_and_long_values_cut() {
        let mut wide = step(1);
        wide.changes =
            (0..8).map(|at| Field::new(format!("n1.field{at}"), "a".repeat(100), "b".repeat(9))).collect();
        let text = steps(&[wide], None, Detail::Short, Style::Plain);
        assert!(text.lines().count() > 4 && text.lines().all(|line| line.chars().count() <= 120), "{text}");
        assert!(text.contains('…'));
    }

    #[test]
    fn nothing_of_the_target_controls_the_terminal() {
        assert_eq!(clean("a\u{1b}[2Jb\nc"), "a\\u{1b}[2Jb\\nc");
        let text = steps(&[step(1)], Some(1), Detail::Short, Style::Color);
        assert!(text.contains("\u{1b}[1;31m>"));
    }

    #[test]
    fn numbers_are_grouped() {
        assert_eq!([0, 999, 1000, 1_234_567].map(grouped), ["0", "999", "1,000", "1,234,567"]);
    }
}
