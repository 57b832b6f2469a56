//! A Rust test for the crate of the target.

use super::Trace;
use std::fmt::Write;

/// A test that replays `schedule`. It calls `function`, a path such as `my_crate::target`, for the target,
/// and fails as long as a property does. Its name is that of the property, or `replays`.
pub fn test(trace: &Trace<'_>, function: &str, schedule: &str) -> String {
    let (name, about) = match trace.violation {
        Some(violation) => (violation.split(':').next().unwrap_or_default(), literal(violation)),
        None => ("replays", "It passed when this was written.".to_owned()),
    };
    let words = name.split(|c: char| !c.is_ascii_alphanumeric()).filter(|word| !word.is_empty());
    let name = words.collect::<Vec<_>>().join("_").to_ascii_lowercase();
    format!(
        "// Written by `misrule export` for {}.\n// {about}\n#[test]\nfn misrule_{name}() {{\n    \
         let schedule = \"\\\n{}\";\n    misrule::assert_passes({function}(), schedule);\n}}\n",
        literal(trace.target),
        literal_lines(schedule)
    )
}

/// Text for a comment or a string, on one line.
fn literal(text: &str) -> String {
    literal_lines(text).replace('\n', " ")
}

/// Escapes text for a string literal, but keeps its line breaks. Invisible characters are escaped, because
/// the compiler refuses those that change the direction of text.
fn literal_lines(text: &str) -> String {
    let mut out = String::new();
    for c in text.chars() {
        match c {
            '"' | '\\' => out.extend(['\\', c]),
            '\n' | ' '..='~' => out.push(c),
            c if c.is_alphanumeric() => out.push(c),
            c => {
                let _ = write!(out, "\\u{{{:x}}}", u32::from(c));
            }
        }
    }
    out
}

#[cfg(test)]
mod tests {
    use super::{literal_lines, test};
    use crate::export::Trace;

    #[test]
    fn a_test_holds_the_schedule_as_text() {
        let trace = Trace {
            target: "toy 1.0.0",
            nodes: 2,
            steps: &[],
            violation: Some("count-bounded: n1 counts 5"),
        };
        let expected = r#"// Written by `misrule export` for toy 1.0.0.
// count-bounded: n1 counts 5
#[test]
fn misrule_count_bounded() {
    let schedule = "\
misrule schedule 1
# a \"comment\"
";
    misrule::assert_passes(toy::target(), schedule);
}
"#;
        assert_eq!(test(&trace, "toy::target", "misrule schedule 1\n# a \"comment\"\n"), expected);
        let passes = test(&Trace { violation: None, ..trace }, "toy::target", "");
        assert!(passes.contains("fn misrule_replays() {"), "{passes}");
    }

    #[test]
    fn what_cannot_be_seen_is_escaped() {
        assert_eq!(literal_lines("é\\\"\n\u{202e}\r"), "é\\\\\\\"\n\\u{202e}\\u{d}");
    }
}
