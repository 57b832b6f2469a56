//! The two dialects of format 1.

use super::{SAMPLE, vocabulary};
use crate::schedule::text::{Dialect, ParseError, Position, Written, parse, parse_header, parse_written};

fn written(text: &str) -> Result<Written, ParseError> {
    let (header, body) = parse_header(text)?;
    parse_written(header, body, &vocabulary())
}

fn text(format: u64, contract: &str, lines: &str) -> String {
    format!("misrule schedule {format}\ntarget toy 1\ncontract {contract}\nseed 0\n\n{lines}\n")
}

#[test]
fn counts_mean_the_same_in_both_formats() {
    let first = written(&SAMPLE.replacen("schedule 7", "schedule 1", 1)).unwrap();
    assert_eq!((first.format, first.dialect, first.positions.len()), (1, Dialect::Counts, 0));
    assert_eq!(first.file, parse(SAMPLE, &vocabulary()).unwrap());
}

#[test]
fn positions_have_three_forms() {
    let lines = "deliver 1->2 #3 Promise # late\ntimer 1 tick\ndrop 1->2 #2\nduplicate 1->2 Accept # first";
    let read = written(&text(1, "fifo", lines)).unwrap();
    let position = |at, kind| Position { from: 0, to: 1, at, kind };
    let expected =
        [(0, position(Some(3), Some(2))), (2, position(Some(2), None)), (3, position(None, Some(3)))];
    assert_eq!(read.positions, expected);
    assert_eq!(
        read.file.comments.iter().map(|comment| &comment.text).collect::<Vec<_>>(),
        ["# late", "# first"]
    );
}

#[test]
fn messages_decide_the_dialect_before_other_words() {
    for (format, contract, lines, dialect) in [
        (1, "fifo", "timer 1 tick", Dialect::Either),
        (2, "fifo", "timer 1 tick", Dialect::Counts),
        (1, "fifo", "abandon session=1", Dialect::Positions),
        (1, "fifo", "abandon client=1", Dialect::Counts),
        (1, "fifo", "abandon session=1\ndeliver 1->2 Accept 1 #2", Dialect::Counts),
        (2, "fifo", "abandon session=1", Dialect::Counts),
    ] {
        assert_eq!(written(&text(format, contract, lines)).unwrap().dialect, dialect, "{lines}");
    }
}

#[test]
fn a_mix_of_dialects_is_refused() {
    for (format, lines, line) in [
        (1, "deliver 1->2 Accept 1\ndeliver 1->2 #1 Accept", 7),
        (1, "deliver 1->2 Accept 1\ndeliver 1->2 Accept", 7),
        (1, "deliver 1->2 Accept\ndeliver 1->2 Accept 1", 7),
        (1, "deliver 1->2 #1 Accept 1", 6),
        (1, "deliver 1->2 Accept #2", 6),
        (2, "deliver 1->2 #1 Accept", 6),
    ] {
        assert_eq!(written(&text(format, "fifo", lines)).expect_err(lines).line, line, "{lines}");
    }
    assert!(
        parse(&text(1, "fifo", "deliver 1->2 #1"), &vocabulary()).is_err(),
        "only `parse_written` has positions"
    );
}
