//! Whether a failure that no rule excuses is probably another symptom of an open bug.
//!
//! This is a guess, so it only decides which file gets the failure's rules, and never an exit code.

use super::need::Need;
use super::rule::Rule;
use misrule_world::ChoiceKind;
use std::collections::BTreeSet;

/// The needs of a rule, without the values of settings.
fn outline(rule: &Rule) -> BTreeSet<Need> {
    let without_value = |need: &Need| match need {
        Need::Setting { name, .. } => Need::Setting { name: name.clone(), value: None },
        other => other.clone(),
    };
    rule.needs.iter().map(without_value).collect()
}

/// Whether they are two values of one setting.
fn exclude_each_other(one: &Need, other: &Need) -> bool {
    match (one, other) {
        (Need::Setting { name, value: Some(_) }, Need::Setting { name: same, value: Some(_) }) => {
            name == same && one != other
        }
        _ => false,
    }
}

fn is_fault(need: &Need) -> bool {
    matches!(need, Need::Fault(_) | Need::Reorder | Need::Contract(_))
}

impl Rule {
    /// How many needs this rule shares with a `new` one, if both probably describe one bug.
    pub fn resemblance(&self, new: &Self, has_same_symptom: bool) -> Option<usize> {
        let is_shared_setting = |own: &Need| matches!(own, Need::Setting { .. }) && new.needs.contains(own);
        let has_other_value = |own: &Need| new.needs.iter().any(|other| exclude_each_other(own, other));
        // Each value may run other code, unless a further setting ties the two failures to one feature.
        if self.needs.iter().any(has_other_value) && !self.needs.iter().any(is_shared_setting) {
            return None;
        }
        let [old, new] = [self, new].map(outline);
        if old.symmetric_difference(&new).any(|need| matches!(need, Need::Contract(_))) {
            return None;
        }
        let shared: Vec<&Need> = old.intersection(&new).collect();
        let faults = shared.iter().filter(|need| matches!(need, Need::Fault(_))).count();
        let is_alike = if has_same_symptom {
            // Most failures have some fault, so a single one does not say where the bug is. A failure that
            // needs fewer faults matters to more users, and deserves a report of its own.
            let places = shared.iter().filter(|need| !is_fault(need)).count();
            // Reordering is often only a shorter path to a state.
            let is_kept = |need: &Need| new.contains(need) || (places >= 2 && *need == Need::Reorder);
            (faults >= 2 || places >= 1) && old.iter().filter(|need| is_fault(need)).all(is_kept)
        } else {
            let has_step = shared.iter().any(|need| need.is_protocol_step());
            // Two settings that a failure needs together narrow it down to little code.
            let has_same_feature =
                shared.iter().filter(|need| matches!(need, Need::Setting { .. })).count() >= 2;
            let is_nested = old.is_subset(&new) || new.is_subset(&old);
            // Most bugs of storage need a crash and a disk fault, so those alone tie no two symptoms
            // together.
            let is_usual = shared.len() == 2
                && shared
                    .iter()
                    .any(|need| matches!(need, Need::Fault(word) if word == ChoiceKind::Disk.word()));
            let is_tied = (has_step && shared.len() >= 2) || (faults >= 2 && !is_usual);
            (is_tied && is_nested) || (has_same_feature && (has_step || old == new))
        };
        is_alike.then_some(shared.len())
    }
}

#[cfg(test)]
mod tests {
    use super::Rule;

    #[test]
    fn another_symptom_must_share_more_than_the_same_one() {
        let rule = |needs: &str| Rule {
            needs: needs.split(", ").map(|it| it.parse().unwrap()).collect(),
            ..Rule::default()
        };
        for (old, new, [with_same_symptom, with_another]) in [
            ("reorder, deliver Sync", "crash, reorder, deliver Sync", [true, true]),
            ("reorder, deliver Sync", "deliver Sync", [false, false]),
            ("deliver Sync, set joint=a", "timer tick, set joint", [true, false]),
            ("deliver Sync, set joint=a", "deliver Sync, set joint=b", [false, false]),
            (
                "deliver Sync, set joint=a, set quit=on",
                "deliver Sync, set joint=b, set quit=on",
                [true, true],
            ),
            ("deliver Sync", "deliver Sync, set joint", [true, false]),
            ("crash, reorder", "crash, reorder, deliver Sync", [false, false]),
            ("crash, drop", "crash, drop", [true, true]),
            ("crash, disk", "crash, disk, set cache", [true, false]),
            ("crash, disk, contract lies=yes", "crash, disk, contract lies=yes, set cache", [true, true]),
            ("crash, disk", "crash, disk, contract sync-fail=drops", [false, false]),
            ("reorder, set batch=on, set hints=on", "set batch=on, set hints=on", [true, false]),
            ("crash, set batch=on, set hints=on", "set batch=on, set hints=on", [false, false]),
            ("request get, set quit=on, set joint", "request get, set quit=on, set joint", [true, true]),
        ] {
            let is_alike = [true, false].map(|is_same| rule(old).resemblance(&rule(new), is_same).is_some());
            assert_eq!(is_alike, [with_same_symptom, with_another], "{old} and {new}");
        }
    }
}
