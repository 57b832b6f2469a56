//! Formats 3 and 4: a header that names a specification, and crashes that keep what was sent.

use super::{SAMPLE, vocabulary};
use crate::schedule::text::{SpecLines, parse, parse_header, print, print_with_spec};

fn with(lines: &str) -> String {
    SAMPLE.replacen("set nodes", &format!("{lines}set nodes"), 1)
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
fn damaged_lines_of_a_specification_are_errors() {
    let good = "spec 00000000000000ab Map.tla\n";
    for (text, expected) in [
        (with("spec ab Map.tla\n"), "line 3, column 6: expected 16 hex digits"),
        (with("spec 00000000000000ab\n"), "expected the path of a module"),
        (with(&format!("{good}checkers on\n")), "line 4, column 10: expected `off`"),
    ] {
        let error = parse_header(&text).unwrap_err().to_string();
        assert!(error.contains(expected), "{error}");
    }
}
