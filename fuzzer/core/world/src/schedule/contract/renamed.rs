//! Words of earlier releases and the words that replace them. Files and command lines may use either.

/// Settings. An old name counts only if the target has no setting of that name.
const SETTINGS: [(&str, &str); 1] = [("sessions", "clients")];

/// Properties that the replica kit took over from single targets.
const PROPERTIES: [(&str, &str); 15] = [
    ("applied-logs-agree", "committed-logs-agree"),
    ("applied-monotone", "commit-never-shrinks"),
    ("commit-monotone", "restart-forgets-nothing"),
    ("committed-entries-stay", "commit-never-shrinks"),
    ("decided-index-monotone", "commit-never-shrinks"),
    ("decided-logs-agree", "committed-logs-agree"),
    ("election-safety", "one-leader-per-term"),
    ("leader-completeness", "leader-has-committed"),
    ("leader-has-what-is-committed", "leader-has-committed"),
    ("log-matching", "logs-match"),
    ("one-leader-in-a-term", "one-leader-per-term"),
    ("snapshot-kept", "restart-forgets-nothing"),
    ("state-machine-safety", "committed-logs-agree"),
    ("synced-log-survives", "restart-forgets-nothing"),
    ("term-monotone", "restart-forgets-nothing"),
];

fn find(table: &[(&str, &'static str)], old: &str) -> Option<&'static str> {
    table.iter().find(|(known, _)| *known == old).map(|(_, new)| *new)
}

/// The setting that replaces `old`.
pub(crate) fn setting(old: &str) -> Option<&'static str> {
    find(&SETTINGS, old)
}

/// The property of the replica kit that replaces `old`. Ask only if the target has no property of the old
/// name.
pub fn property(old: &str) -> Option<&'static str> {
    find(&PROPERTIES, old)
}

/// The contract word that replaces `old`: `clock=drift-10` is `clock=within-10%`.
pub(crate) fn contract_word(old: &str) -> Option<String> {
    old.strip_prefix("clock=drift-").map(|percent| format!("clock=within-{percent}%"))
}
