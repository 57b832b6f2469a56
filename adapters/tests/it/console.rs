//! Reads the `console` blocks of a page, and compares them with what a command has printed.
//!
//! A line `...` stands for any lines, `…` inside a line for any text, and numbers stand for any numbers:
//! figures and hashes on a page are real, but the next build may show others. White space is not compared,
//! since columns move with the figures.

/// A command and the lines that it must print.
pub(crate) struct Session<'a> {
    pub(crate) command: &'a str,
    expected: Vec<&'a str>,
}

/// The sessions of a page, in their order.
pub(crate) fn sessions(page: &str) -> Vec<Session<'_>> {
    let mut sessions: Vec<Session<'_>> = Vec::new();
    let mut inside = false;
    for line in page.lines() {
        if line.starts_with("```") {
            inside = line == "```console";
        } else if let Some(command) = line.strip_prefix("$ ").filter(|_| inside) {
            // The tests' own build of the package stands in for cargo's.
            let command = command.strip_prefix("cargo run --release -p ").unwrap_or(command);
            sessions.push(Session { command, expected: Vec::new() });
        } else if let Some(session) = sessions.last_mut().filter(|_| inside) {
            session.expected.push(line);
        }
    }
    sessions
}

impl Session<'_> {
    /// Describes the difference, unless the command has printed what the page shows.
    pub(crate) fn problem(&self, output: &std::process::Output) -> Option<String> {
        let printed = String::from_utf8_lossy(&output.stdout);
        let errors = String::from_utf8_lossy(&output.stderr);
        let expected = self.expected.join("\n");
        let fits = all_fit(&normal_lines(expected.lines()), &normal_lines(printed.lines()));
        (!fits)
            .then(|| format!("`{}` should print\n{expected}\nand printed\n{printed}\n{errors}", self.command))
    }
}

/// The line with numbers and hashes replaced, and its white space made single.
fn normal(line: &str) -> String {
    let mut out = String::new();
    let mut run = String::new();
    for c in line.split_whitespace().collect::<Vec<_>>().join(" ").chars().chain(['\n']) {
        if c.is_ascii_digit() || matches!(c, 'a'..='f' | ',' | '.') {
            run.push(c);
            continue;
        }
        if run.contains(|c: char| c.is_ascii_digit()) {
            out.push('#');
            out.push_str(&run[run.trim_end_matches([',', '.']).len()..]);
        } else {
            out.push_str(&run);
        }
        run.clear();
        out.push(c);
    }
    out.trim_end().to_owned()
}

/// Whether `line` fits `pattern`, in which `…` stands for any text.
fn fits(pattern: &str, line: &str) -> bool {
    let Some((start, rest)) = pattern.split_once('…') else { return pattern == line };
    let Some(line) = line.strip_prefix(start) else { return false };
    (0..=line.len()).filter(|at| line.is_char_boundary(*at)).any(|at| fits(rest, &line[at..]))
}

/// Whether all of `lines` fit `patterns`, in which `...` stands for any lines.
fn all_fit(patterns: &[String], lines: &[String]) -> bool {
    match patterns.split_first() {
        None => lines.is_empty(),
        Some((first, rest)) if first == "..." => (0..=lines.len()).any(|at| all_fit(rest, &lines[at..])),
        Some((first, rest)) => {
            lines.split_first().is_some_and(|(line, lines)| fits(first, line) && all_fit(rest, lines))
        }
    }
}

/// Normal forms, without blank lines.
fn normal_lines<'a>(lines: impl Iterator<Item = &'a str>) -> Vec<String> {
    lines.map(normal).filter(|line| !line.is_empty()).collect()
}

#[test]
fn numbers_and_ellipses_stand_for_others() {
    assert_eq!(normal("from 4,414 to 29 steps,  run-1f3a."), "from # to # steps, run-#.");
    assert!(fits("replay misrule … x", "replay misrule replay a/b x") && !fits("a…", "ba"));
    let lines = |text: &str| normal_lines(text.lines());
    assert!(all_fit(&lines("a\n...\nc"), &lines("a\nb\n\nb\nc")));
    assert!(!all_fit(&lines("a\n...\nc"), &lines("a\nb\nc\nd")));
}
