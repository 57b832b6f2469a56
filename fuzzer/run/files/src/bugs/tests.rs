use super::read::parse;
use super::{BugFile, State};
use misrule_engine::bugs::{Need, Rule};
use misrule_world::Rng;
use std::path::Path;

const FILE: &str = "format = 1\nstate = \"open\" # see the tracker\nschedules = [\"a.schedule\"]\n\n\
                    [[excuse]]\nproperties = [\"agreement\"]\nneeds = [\"crash\"]\n";

fn read(text: &str) -> Result<BugFile, String> {
    parse(Path::new("a.bug.toml"), text.to_owned()).map_err(|error| error.to_string())
}

#[test]
fn any_text_in_a_rule_is_read_as_it_was_written() {
    let letters = ['a', '"', '\\', '\n', '\0', '\u{7f}', 'é', '#', ']', '\'', '\u{1b}', ' '];
    let mut rng = Rng::new(1);
    for _ in 0..200 {
        let mut text = || {
            let inner: String = (0..6).map(|_| letters[rng.below(letters.len() as u32) as usize]).collect();
            format!("<{inner}>")
        };
        let needs = vec![Need::Step { word: "deliver".to_owned(), name: text() }];
        let rule = Rule {
            properties: vec![text()],
            details: vec![text()],
            fails_in: needs.clone(),
            needs,
            unless: vec![Need::Reorder],
        };
        let link = text();
        let mut bug = BugFile::new(Path::new(""), "a", "2027-01-05").unwrap();
        bug.add_rule(&rule).unwrap();
        bug.set_link(&link).unwrap();
        bug.set_failing_neighbors(7).unwrap();
        assert_eq!((bug.rules, bug.link, bug.failing_neighbors), (vec![rule], link, Some(7)));
    }
}

#[test]
fn an_edit_keeps_comments_and_line_ends() {
    for line_end in ["\n", "\r\n"] {
        let mut bug = read(&FILE.replace('\n', line_end)).unwrap();
        bug.set_state(State::Fixed).unwrap();
        bug.set_link("#12").unwrap();
        let wanted = FILE.replace("open", "fixed").replace("schedule\"]\n", "schedule\"]\nlink = \"#12\"\n");
        assert_eq!(bug.text, wanted.replace('\n', line_end));
    }
}

#[test]
fn a_rule_of_format_1_for_an_exit_keeps_its_meaning_when_the_file_gets_another() {
    let exit = "[\"node-runs\"]\ndetails = [\"index range\"]";
    let mut bug = read(&FILE.replace("[\"agreement\"]", exit)).unwrap();
    let old = bug.rules[0].clone();
    assert_eq!(old.details, ["*index*range*"]);
    let new = Rule { details: vec!["no slot".to_owned()], ..old.clone() };
    bug.add_rule(&new).unwrap();
    assert!(bug.text.starts_with("format = 2\n") && bug.rules.ends_with(&[old, new]), "{}", bug.text);
}

#[test]
fn only_in_format_1_do_two_properties_allow_a_failure_without_a_detail() {
    let text = FILE.replace("[\"agreement\"]", "[\"agreement\", \"no-panic\"]\ndetails = [\"log.rs:*\"]");
    assert_eq!(read(&text).unwrap().rules[0].details, ["log.rs:*", ""]);
    assert_eq!(read(&text.replace("format = 1", "format = 2")).unwrap().rules[0].details, ["log.rs:*"]);
}

#[test]
fn a_mistake_has_its_position() {
    for (old, new, error) in [
        ("format = 1", "format = 3\nfuture = 1", "a.bug.toml:1:10: this build reads only"),
        ("\"open\"", "\"closed\"", "a.bug.toml:2:9: `state` is"),
        ("a.schedule", "../a.schedule", "a.bug.toml:3:14: `../a.schedule` is not"),
        ("[[excuse]]", "[excuse]", "a.bug.toml:5:1: write each rule"),
        ("[\"agreement\"]", "[]", "a.bug.toml:6:14: a rule needs"),
        ("needs =", "need =", "a.bug.toml:7:1: unknown key `need`"),
        ("needs = [\"crash\"]", "", "a.bug.toml:5:1: `needs` is missing"),
        ("\"crash\"", "\"chrash\"", "a.bug.toml:7:10: `chrash` is no need"),
        ("[\"crash\"]", "\"crash\"", "a.bug.toml:7:9: `needs` must be a list"),
    ] {
        let told = read(&FILE.replace(old, new)).unwrap_err();
        assert!(told.starts_with(error), "{told}");
    }
}
