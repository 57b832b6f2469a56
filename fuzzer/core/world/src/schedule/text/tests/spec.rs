//! Formats 3 and 4: a header that names a specification, and crashes that keep what was sent.

use super::{SAMPLE, vocabulary};
use crate::schedule::text::{SpecLines, parse, parse_header, print, print_with_spec};
use crate::{Choice, Keep};

fn with(lines: &str) -> String {
    SAMPLE.replacen("schedule 2", "schedule 3", 1).replacen("set nodes", &format!("{lines}set nodes"), 1)
}

#[test]
fn the_lines_of_a_specification_read_back() {
    let bare = SpecLines { hash: 0xab, module: "my specs/Map #2.tla".to_owned(), ..SpecLines::default() };
    let full = SpecLines { config: Some("../Small.cfg".to_owned()), only: true, ..bare.clone() };
    for (spec, more) in [(bare, ""), (full, "spec-config ../Small.cfg\ncheckers off\n")] {
        let text = with(&format!("spec 00000000000000ab my specs/Map #2.tla\n{more}"));
        assert_eq!(parse_header(&text).unwrap().1.spec(), Some((&spec, 3)));
        let file = parse(&text, &vocabulary()).unwrap();
        assert_eq!(print_with_spec(&file, Some(&spec), &vocabulary()), text);
        assert_eq!(print(&file, &vocabulary()), SAMPLE);
    }
}

#[test]
fn a_crash_that_keeps_what_was_sent_needs_format_4_with_or_without_a_specification() {
    let mut file = parse(SAMPLE, &vocabulary()).unwrap();
    file.schedule.choices[0] = Choice::CrashAt { node: 1, at: 1, keep: Keep::SENT };
    for spec in [None, Some(SpecLines { module: "Map.tla".to_owned(), ..SpecLines::default() })] {
        let text = print_with_spec(&file, spec.as_ref(), &vocabulary());
        assert!(
            text.starts_with("misrule schedule 4\n") && text.contains("crash 2 keep=sent at=1"),
            "{text}"
        );
        assert_eq!(parse(&text, &vocabulary()).unwrap().schedule, file.schedule);
        assert_eq!(parse_header(&text).unwrap().1.spec().map(|(lines, _)| lines), spec.as_ref());
    }
}

#[test]
fn damaged_lines_of_a_specification_are_errors() {
    let good = "spec 00000000000000ab Map.tla\n";
    for (text, expected) in [
        (with(""), "line 3, column 1: expected `spec`"),
        (with("spec ab Map.tla\n"), "line 3, column 6: expected 16 hex digits"),
        (with("spec 00000000000000ab\n"), "expected the path of a module"),
        (with(&format!("{good}checkers on\n")), "line 4, column 10: expected `off`"),
        (
            with(good).replacen("schedule 3", "schedule 2", 1),
            "line 3, column 1: expected `set` or `contract`",
        ),
    ] {
        let error = parse_header(&text).unwrap_err().to_string();
        assert!(error.contains(expected), "{error}");
    }
}
