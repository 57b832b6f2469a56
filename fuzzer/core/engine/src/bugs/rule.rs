//! An open bug, and its rules for the failures that it excuses.

use super::need::Need;
use misrule_world::scenario::fits;
use misrule_world::{Choice, Setup, Target, Violation, Vocabulary};
use serde::{Deserialize, Serialize};

/// Describes the failures of a bug: they break one of its properties, and cannot without each of its needs.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Rule {
    /// The names of the properties.
    pub properties: Vec<String>,
    /// Patterns for the detail of a violation, such as the place of a panic. With none, any detail fits.
    pub details: Vec<String>,
    /// What each failure needs.
    pub needs: Vec<Need>,
    /// The deliveries, timers and local steps in which it may fail. With none, any will do.
    pub fails_in: Vec<Need>,
    /// A failure that needs one of these too is another bug.
    pub unless: Vec<Need>,
}

/// A bug that is known, and not fixed.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Bug {
    /// Its name.
    pub name: String,
    /// The names of the regression corpus's entries that show it.
    pub entries: Vec<String>,
    /// It excuses a failure that one of these describes.
    pub rules: Vec<Rule>,
}

impl Rule {
    /// Whether it names the violation's property and detail.
    pub fn covers(&self, violation: &Violation) -> bool {
        self.properties.contains(&violation.property)
            && (self.details.is_empty() || self.has_detail(violation))
    }

    /// Whether a pattern fits the detail, or the message from the detail on. If the message lacks the detail,
    /// its first line counts.
    fn has_detail(&self, Violation { detail, message, .. }: &Violation) -> bool {
        let whole = message.find(detail).map(|at| &message[at..]).or_else(|| message.lines().next());
        self.details.iter().any(|it| fits(it, detail) || whole.is_some_and(|whole| fits(it, whole)))
    }

    /// Whether an execution has all the needs, and fails in a fitting step. It may still fail without a need.
    pub fn is_in(&self, target: &Target, setup: &Setup, names: &Vocabulary, choices: &[Choice]) -> bool {
        self.needs.iter().all(|need| need.is_in(target, setup, names, choices))
            && self.other_end(names, choices).is_none()
    }

    /// Whether an execution has a fault that marks another bug, if its failure needs that.
    pub fn has_further_fault(&self, names: &Vocabulary, choices: &[Choice]) -> bool {
        let mut faults = self.unless.iter().filter(|need| need.is_fault());
        faults.any(|need| choices.iter().any(|choice| need.is_met_by(*choice, names)))
    }

    /// The last step, if the rule's failures are not known to show in such a one.
    pub(super) fn other_end(&self, names: &Vocabulary, choices: &[Choice]) -> Option<Need> {
        let last = Need::of(*choices.last()?, names).filter(Need::is_protocol_step)?;
        (!self.fails_in.is_empty() && !self.fails_in.contains(&last)).then_some(last)
    }

    /// Makes it cover the violation.
    pub fn cover(&mut self, violation: &Violation) {
        // Its earlier failures had no detail, and the first pattern would leave them out.
        if self.details.is_empty() && !self.properties.is_empty() && !violation.detail.is_empty() {
            self.details.push(String::new());
        }
        if !self.properties.contains(&violation.property) {
            self.properties.push(violation.property.clone());
        }
        if !self.covers(violation) || !violation.detail.is_empty() && !self.has_detail(violation) {
            self.details.push(pattern_of(violation));
        }
    }
}

impl Bug {
    /// Its rules that name the violation's property and detail.
    pub fn covering<'a>(&'a self, violation: &'a Violation) -> impl Iterator<Item = &'a Rule> {
        self.rules.iter().filter(|rule| rule.covers(violation))
    }
}

/// A pattern for the detail. A place in a file loses its line, because any edit above it would change that.
/// The first words of the message then tell the panics of one file apart.
fn pattern_of(Violation { detail, message, .. }: &Violation) -> String {
    const WORDS: usize = 6;
    let file = detail.trim_end_matches(|letter: char| letter.is_ascii_digit() || letter == ':');
    if !(detail[file.len()..].starts_with(':') && file.contains('.')) {
        return detail.clone();
    }
    let text = message.split_once(&format!("{detail}: ")).map_or("", |(_, text)| text);
    // Values differ between the failures of one bug.
    let text = text.split(": ").next().unwrap_or_default();
    let text = text.split(|sign: char| sign.is_ascii_digit() || "[{\"\n".contains(sign)).next();
    let words: Vec<&str> = text.unwrap_or_default().split(' ').take(WORDS).collect();
    match words.join(" ").trim_end() {
        "" => format!("{file}:*"),
        words => format!("{file}:*: {words}*"),
    }
}

#[cfg(test)]
mod tests {
    use super::Rule;
    use misrule_world::Violation;

    fn violation(property: &str, detail: &str) -> Violation {
        Violation { detail: detail.to_owned(), ..Violation::new("checker", property, "") }
    }

    #[test]
    fn another_panic_in_the_same_file_is_not_covered() {
        let panic = |line: u32, text: &str| Violation {
            message: format!("panicked at src/log.rs:{line}: {text}"),
            ..violation("no-panic", &format!("src/log.rs:{line}"))
        };
        let mut rule = Rule::default();
        rule.cover(&panic(12, "entry 7 is gone"));
        rule.cover(&panic(30, "called `Result::unwrap()` on an `Err` value: Gone"));
        let unwraps = "src/log.rs:*: called `Result::unwrap()` on an `Err` value*";
        assert_eq!(rule.details, ["src/log.rs:*: entry*", unwraps]);
        assert!(rule.covers(&panic(14, "entry 9 is gone")));
        assert!(!rule.covers(&panic(40, "assertion failed: is_leader")));
    }

    #[test]
    fn a_rule_for_the_exception_of_one_role_covers_no_other_failure_of_its_property() {
        let mut rule = Rule::default();
        rule.cover(&violation("writes-survive", "worker: KeyError in run"));
        for other in ["api: KeyError in run", "worker: OSError in run", ""] {
            assert!(!rule.covers(&violation("writes-survive", other)), "{other}");
        }
        rule.cover(&violation("writes-survive", ""));
        assert!(rule.covers(&violation("writes-survive", "")));
    }

    #[test]
    fn a_rule_covers_a_failure_without_a_detail_only_if_it_has_seen_one() {
        let mut rule = Rule::default();
        rule.cover(&violation("writes-survive", "worker: KeyError"));
        rule.cover(&violation("tests-pass", "test_pay"));
        assert!(!rule.covers(&violation("writes-survive", "")));
        let mut rule = Rule::default();
        rule.cover(&violation("writes-survive", ""));
        rule.cover(&violation("writes-survive", "worker: KeyError"));
        assert_eq!(rule.details, ["", "worker: KeyError"]);
    }

    #[test]
    fn a_panic_is_covered_after_it_has_moved_within_its_file() {
        let mut rule = Rule::default();
        rule.cover(&violation("no-panic", "src/log.rs:12:5"));
        rule.cover(&violation("agreement", ""));
        assert_eq!(rule.details, ["src/log.rs:*", ""]);
        assert!(rule.covers(&violation("no-panic", "src/log.rs:14:9")));
        assert!(rule.covers(&violation("agreement", "")));
        assert!(!rule.covers(&violation("no-panic", "src/vote.rs:12:5")));
        assert!(!rule.covers(&violation("durable", "")));
    }
}
