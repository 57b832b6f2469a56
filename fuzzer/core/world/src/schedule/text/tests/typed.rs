//! Text that was typed by hand reads like the clean text.

use super::{SAMPLE, vocabulary};
use crate::schedule::file::{Header, Schedule};
use crate::schedule::text::parse;
use crate::support::rng::Rng;

fn read(text: &str) -> (Header, Schedule) {
    let file = parse(text, &vocabulary()).unwrap_or_else(|error| panic!("{error}\n{text}"));
    (file.header, file.schedule)
}

fn each_line(text: &str, change: impl Fn(&str) -> String) -> String {
    text.lines().map(|line| change(line) + "\n").collect()
}

/// Changes the lines whose words the reader knows. Targets, settings and properties are checked later, by
/// their target.
fn keywords(text: &str, change: impl Fn(&str) -> String) -> String {
    let is_free = |line: &str| ["target", "set ", "expect"].iter().any(|word| line.starts_with(word));
    each_line(text, |line| if is_free(line) { line.to_owned() } else { change(line) })
}

/// In the order in which they happen: typing, then saving.
const CHANGES: [fn(&str) -> String; 9] = [
    |text| text.replace("1->2", "n1->n2").replace("timer 1", "timer n1").replace("client=2", "client=c2"),
    |text| keywords(text, str::to_uppercase),
    |text| text.replace("->", " -> "),
    |text| text.replace('=', " = ").replace(',', ", "),
    |text| text.replace("seed 0", "seed 0 # drawn"),
    |text| text.replace(' ', "\u{a0}"),
    |text| format!("\n# from the nightly run\n\n{text}\n\n"),
    |text| each_line(text, |line| format!("\t  {line}  ")),
    |text| text.replace('\n', "\r\n"),
];

#[test]
fn each_change_and_any_mix_of_them_reads_like_the_clean_text() {
    let clean = read(SAMPLE);
    let mut rng = Rng::new(1);
    for change in CHANGES {
        let text = change(SAMPLE);
        assert_ne!(text, SAMPLE);
        assert_eq!(read(&text), clean, "{text}");
    }
    for _ in 0..300 {
        let some = CHANGES.iter().filter(|_| rng.below(2) == 0);
        let text = some.fold(SAMPLE.to_owned(), |text, change| change(&text));
        assert_eq!(read(&text), clean, "{text}");
    }
}

#[test]
fn what_a_word_processor_or_markdown_adds_is_an_error_that_shows_it() {
    for (text, found) in [
        (SAMPLE.replacen("1->2", "1→2", 1), "`1→2`"),
        (SAMPLE.replacen("timer", "ti\u{200b}mer", 1), r"`ti\u{200b}mer`"),
        (format!("```\n{SAMPLE}```\n"), "```"),
        (each_line(SAMPLE, |line| format!("> {line}")), "`> misrule"),
    ] {
        let error = parse(&text, &vocabulary()).unwrap_err().to_string();
        assert!(error.contains(found), "{error}");
    }
}
