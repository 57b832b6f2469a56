//! A failure as one self-contained HTML file. The data is JSON inside the page. The script inserts it as
//! text, never as markup.

use crate::clauses;
use crate::excerpt::{Entry, excerpt, relevant_steps};
use crate::explained;
use crate::page_step::PageStep;
use crate::terminal::Style;
use crate::timeline::Timeline;
use crate::values::{Failure, Step};
use serde::Serialize;

const STYLE: &str = concat!(include_str!("page/page.css"), include_str!("page/timeline.css"));
/// The page's scripts, concatenated into one scope.
const SCRIPT: &str = concat!(
    "(() => {\n\"use strict\";\n",
    include_str!("page/words.js"),
    include_str!("page/trace.js"),
    include_str!("page/diagram.js"),
    include_str!("page/panel.js"),
    include_str!("page/story.js"),
    include_str!("page/timeline.js"),
    include_str!("page/live.js"),
    include_str!("page/controls.js"),
    "})();\n"
);

/// Escapes `text` for HTML. Control characters become visible escapes.
pub fn escape(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    for c in text.chars() {
        match c {
            '&' => out.push_str("&amp;"),
            '<' => out.push_str("&lt;"),
            '>' => out.push_str("&gt;"),
            '"' => out.push_str("&quot;"),
            '\'' => out.push_str("&#39;"),
            c if c.is_control() => out.extend(c.escape_default()),
            c => out.push(c),
        }
    }
    out
}

/// Like [`escape`], and turns text between backticks into `<code>`.
pub fn prose(text: &str) -> String {
    let escaped = escape(text);
    let mut out = String::with_capacity(escaped.len());
    for (at, part) in escaped.split('`').enumerate() {
        if at > 0 {
            out.push_str(if at % 2 == 1 { "<code>" } else { "</code>" });
        }
        out.push_str(part);
    }
    if escaped.matches('`').count() % 2 == 1 {
        out.push_str("</code>");
    }
    out
}

/// A page up to the start of its body.
pub fn page_start(title: &str, style: &str) -> String {
    format!(
        "<!doctype html>\n<html lang=\"en\">\n<head>\n<meta charset=\"utf-8\">\n\
         <meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n\
         <link rel=\"icon\" href=\"data:,\">\n<title>{}</title>\n\
         <style>\n{style}</style>\n</head>\n<body>\n",
        escape(title)
    )
}

/// What the page's script reads.
#[derive(Serialize)]
struct Data<'a> {
    failure: &'a Failure,
    /// The failure's message, split for display.
    headline: &'a str,
    details: Vec<&'a str>,
    /// The seed as text: it may not fit into a JavaScript number.
    seed: String,
    steps: Vec<Entry<'a>>,
    /// The steps of the nearest schedule that passes.
    passing: Vec<PageStep<'a>>,
    /// The number in the name of the first node.
    first: u32,
    /// How many steps the trace has; the page may have fewer.
    total: usize,
    /// The numbers of the steps that the page opens with.
    matter: Vec<usize>,
    /// On a live page, the choices that can come next: as lines of a schedule, and as steps.
    choices: Option<Vec<&'a str>>,
    next: Vec<PageStep<'a>>,
    timeline: Option<Timeline<'a>>,
}

/// The page of a failure.
pub fn html_page(failure: &Failure) -> String {
    page(failure, None)
}

/// The page of an unfinished execution. It offers `choices` for the next step, and posts the number of the
/// chosen one to its own URL.
pub fn live_page(failure: &Failure, choices: &[Step]) -> String {
    page(failure, Some(&next_steps(failure, choices)))
}

/// The JSON response to the request that a [`live_page`] posts.
pub fn live_data(failure: &Failure, choices: &[Step]) -> String {
    data(failure, Some(&next_steps(failure, choices)))
}

fn next_steps(failure: &Failure, choices: &[Step]) -> Vec<Step> {
    let number = failure.steps.last().map_or(1, |last| last.number + 1);
    choices.iter().map(|choice| Step { number, ..choice.clone() }).collect()
}

fn page(failure: &Failure, choices: Option<&[Step]>) -> String {
    page_start(&format!("{}: {}", failure.property, failure.target), STYLE)
        + &format!(
            include_str!("page/page.html"),
            report = escape_lines(&explained::failure(failure, Style::Plain)),
            data = data(failure, choices),
            script = SCRIPT
        )
}

fn escape_lines(text: &str) -> String {
    text.lines().map(|line| escape(line) + "\n").collect()
}

/// JSON that is safe inside a `script` element.
fn data(failure: &Failure, choices: Option<&[Step]>) -> String {
    let matter = relevant_steps(failure);
    let (headline, details) = clauses::headline(&failure.message);
    let passing = failure.explanation.passing.iter().flat_map(|passing| &passing.steps);
    let data = Data {
        failure,
        headline,
        details,
        passing: passing.map(PageStep::of).collect(),
        seed: failure.seed.to_string(),
        steps: excerpt(&failure.steps, &matter),
        first: failure.steps.first().map_or(1, |start| start.number_of(0)),
        total: failure.steps.len(),
        matter,
        choices: choices.map(|steps| steps.iter().map(|step| step.choice.as_str()).collect()),
        next: choices.unwrap_or_default().iter().map(PageStep::of).collect(),
        timeline: Timeline::of(failure),
    };
    // Serializing strings, numbers and lists cannot fail.
    serde_json::to_string(&data).unwrap_or_default().replace('<', "\\u003c")
}

#[cfg(test)]
mod tests {
    use super::{escape, html_page, live_data, prose};
    use crate::choice::{Choice, sent};
    use crate::values::{Explanation, Failure, Field, Step};

    const HOSTILE: &str = "</script><!--<script><img src=x onerror=alert(1)>\"'&\u{1b}\n";

    #[test]
    fn names_between_backticks_are_code() {
        assert_eq!(prose("`a<` or `b`"), "<code>a&lt;</code> or <code>b</code>");
        assert_eq!(prose("an odd `one"), "an odd <code>one</code>");
    }

    #[test]
    fn escape_leaves_nothing_to_interpret() {
        assert_eq!(escape("a<b>&\"'"), "a&lt;b&gt;&amp;&quot;&#39;");
        assert_eq!(escape("é\u{1b}\n"), "é\\u{1b}\\n");
        assert!(!escape(HOSTILE).contains(['<', '>', '"', '\'', '\u{1b}']));
    }

    #[test]
    fn data_is_never_markup() {
        let text = || HOSTILE.to_owned();
        let step = Step {
            node: Some(0),
            choice: text(),
            effects: vec![text()],
            changes: vec![Field::new(text(), text(), text())],
            model: vec![Field::new(text(), "", text())],
            log: vec![text()],
            ..Step::default()
        };
        let page = |text: &dyn Fn() -> String, steps| {
            html_page(&Failure {
                name: text(),
                property: text(),
                message: text(),
                reasons: vec![text()],
                evidence: text(),
                target: text(),
                settings: vec![(text(), text())],
                shrunk: vec![[text(), text(), text()]],
                commands: vec![(text(), text())],
                meaning: text(),
                explanation: Explanation { needs: vec![text()], ..Explanation::default() },
                steps,
                ..Failure::default()
            })
        };
        let hostile = page(&text, vec![step]);
        let empty = page(&String::new, Vec::new());
        for markup in ["<script", "</script", "<!--", "<img", "http:", "https:"] {
            assert_eq!(hostile.matches(markup).count(), empty.matches(markup).count(), "{markup}");
        }
    }

    #[test]
    fn the_script_gets_choices_as_data_whatever_their_names_hold() {
        let step = |typed| Step { typed: Some(typed), ..Step::default() };
        let timer = Choice::Timer { node: 0, name: "client=2 1->2 x@3".to_owned() };
        let offered = [
            step(Choice::Drop(sent(0, 2, "a@b c", 7))),
            step(timer),
            Step { choice: "crash 1".to_owned(), ..Step::default() },
        ];
        let data: serde_json::Value =
            serde_json::from_str(&live_data(&Failure::default(), &offered)).unwrap();
        let of = |at: usize| {
            let keys = ["phrase", "verb", "group", "fault", "kind", "sentAt", "to"];
            serde_json::json!(keys.map(|key| &data["next"][at][key])).to_string()
        };
        assert_eq!(of(0), r#"["a@b c@7 from n1 to n3 is lost","drop","Faults",true,"a@b c",7,3]"#);
        assert_eq!(
            of(1),
            r#"["Timer `client=2 1->2 x@3` fires at n1","timer","Protocol",false,null,null,null]"#
        );
        assert_eq!(
            of(2),
            r#"["crash 1","","Protocol",false,null,null,null]"#,
            "a model's action is only text"
        );
    }

    #[test]
    fn the_data_reads_back() {
        let failure = Failure { message: HOSTILE.to_owned(), ..Failure::default() };
        let page = html_page(&failure);
        let (_, rest) = page.split_once("id=\"data\">").unwrap();
        let data: serde_json::Value = serde_json::from_str(rest.split_once("</script>").unwrap().0).unwrap();
        assert_eq!(data["failure"]["message"], HOSTILE);
    }
}
