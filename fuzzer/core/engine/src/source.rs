//! Which part of misrule reported a violation.

use misrule_world::{Violation, observe};

/// One of misrule's own checkers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Source {
    /// A node panicked.
    Panic,
    /// A node did too much in one step.
    StepBudget,
    /// The worker process ended or hung.
    Process,
    /// A message went to a node that does not exist.
    UnknownReceiver,
    /// A node did not start.
    Boot,
    /// No progress after faults stopped.
    Progress,
    /// Messages or disks kept growing after progress.
    Rate,
    /// The target's checker, model or mapping panicked.
    CheckerPanic,
    /// The model refused an action.
    Refusal,
    /// The model's state differs from the implementation's.
    Conformance,
    /// An `always` property of the model broke.
    ModelProperty,
    /// A corpus entry does not behave as recorded.
    Regression,
    /// A check of what clients saw.
    History,
    /// The specification refused a step.
    SpecRefusal,
    /// An invariant of the specification broke.
    SpecInvariant,
    /// The mapping cannot be evaluated: an error of the user's input, not a failure.
    SpecError,
}

/// Each source with its checker name and its properties. Those of a model are not known in advance.
const TABLE: [(Source, &str, &[&str]); 16] = [
    (Source::Panic, "panic", &["no-panic"]),
    (
        Source::StepBudget,
        "step-budget",
        &["sends-per-step", "disk-operations-per-step", "disk-bytes-per-node"],
    ),
    (Source::Process, "process", &["process-survives", "stack-bounded", "memory-bounded", "execution-ends"]),
    (Source::UnknownReceiver, "unknown-receiver", &["receiver-exists"]),
    (Source::Boot, "boot", &["node-starts"]),
    (Source::Progress, "progress", &["recovers-after-heal", "requests-finish"]),
    (Source::Rate, "rate", &["messages-bounded", "disk-bounded"]),
    (Source::CheckerPanic, "checker", &["no-panic"]),
    (Source::Refusal, "model", &[]),
    (Source::Conformance, "conformance", &[]),
    (Source::ModelProperty, "model-property", &[]),
    (Source::Regression, "regression", &["behaves-as-recorded"]),
    (
        Source::History,
        "history",
        &[
            "linearizable",
            "fits-specification",
            "acknowledged-writes-survive",
            "writes-were-asked-for",
            "writes-are-not-repeated",
        ],
    ),
    (Source::SpecRefusal, observe::REFUSAL, &[observe::SPECIFICATION]),
    (Source::SpecInvariant, observe::INVARIANT, &[]),
    (Source::SpecError, observe::ERROR, &[observe::EVALUATES]),
];

/// The built-in properties of every target, by checker. The three checkers of a model list none, because
/// their properties depend on the model: refused actions (`model`), differences from the implementation
/// (`conformance`), and the model's own properties (`model-property`).
pub const PROPERTIES: [(&str, &[&str]); TABLE.len()] = {
    let mut properties: [(&str, &[&str]); TABLE.len()] = [("", &[]); TABLE.len()];
    let mut at = 0;
    while at < TABLE.len() {
        let (source, checker, names) = TABLE[at];
        assert!(source as usize == at, "`Source::checker` needs the rows in the order of the variants");
        properties[at] = (checker, names);
        at += 1;
    }
    properties
};

impl Source {
    /// The source of a violation; `None` for a checker of the target. A target may give its checker any name,
    /// so the property must match too. That cannot work for the three sources of a model: to be sure of
    /// those, replay without the model, as [`classify`](crate::classify) does.
    pub fn of(violation: &Violation) -> Option<Self> {
        if violation.checker == Self::Progress.checker() && violation.detail == misrule_world::EVENTUALLY {
            return Some(Self::Progress);
        }
        Self::named(violation.checker, &violation.property)
    }

    /// Like [`of`](Self::of), from the names in a file.
    pub fn named(checker: &str, property: &str) -> Option<Self> {
        let (source, _, properties) = TABLE.iter().find(|(_, known, _)| *known == checker)?;
        (properties.is_empty() || properties.contains(&property)).then_some(*source)
    }

    /// Its name as a checker.
    pub fn checker(self) -> &'static str {
        TABLE[self as usize].1
    }
}

#[cfg(test)]
mod tests {
    use super::{Source, TABLE};
    use misrule_world::Violation;

    #[test]
    fn a_name_alone_does_not_make_a_checker_one_of_ours() {
        for (source, checker, properties) in TABLE {
            assert_eq!(source.checker(), checker);
            for property in properties {
                assert_eq!(Source::of(&Violation::new(checker, *property, "")), Some(source));
                assert_eq!(Source::of(&Violation::new(checker, "my-own", "")), None);
                assert_eq!(Source::of(&Violation::new("mine", *property, "")), None);
            }
        }
    }
}
