//! SANY's syntax corpus: each case is a text, and either `:error` or its tree.

use crate::support::{files, shared};
use misrule_tla::syntax::parse;

pub(crate) struct Case {
    pub title: String,
    pub text: String,
    pub tree: String,
}

pub(crate) fn cases() -> Option<Vec<Case>> {
    let mut cases = Vec::new();
    for path in files(&shared("syntax")?, "txt") {
        let mut parts = vec![String::new()];
        for line in std::fs::read_to_string(path).expect("a text").lines() {
            if line.ends_with("=|||") || line.ends_with("-|||") {
                parts.push(String::new());
            } else {
                parts.last_mut().expect("a part").extend([line, "\n"]);
            }
        }
        let (triples, rest) = parts[1..].as_chunks();
        assert!(rest.is_empty());
        cases.extend(triples.iter().cloned().map(|[title, text, tree]| Case { title, text, tree }));
    }
    Some(cases)
}

#[test]
fn accepts_and_rejects_as_the_corpus_says() {
    let Some(cases) = cases() else { return };
    assert!(cases.len() >= 249, "{}", cases.len());
    let wrong = cases.iter().filter_map(|case| {
        let result = parse(&case.text, 0).map(drop);
        (result.is_err() != case.title.contains(":error")).then(|| format!("{}{result:?}", case.title))
    });
    assert_eq!(wrong.collect::<Vec<_>>(), [""; 0]);
}
