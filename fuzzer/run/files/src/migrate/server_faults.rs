//! The faults of servers as requests, draws and clogs, which is how formats before 6 spelled them.

use misrule_engine::bugs::Need;

/// The fault that a need names as a request, or else the same need. `keep` wrote those for an older schedule.
pub(super) fn need(stored: &Need) -> Need {
    match &*stored.to_string() {
        "request kill" => Need::Fault("kill".to_owned()),
        "request clock-ahead" | "request clock-back" => Need::Fault("clock-jump".to_owned()),
        _ => stored.clone(),
    }
}

/// The line in today's words, if it has such a fault. Its comment stays.
pub(super) fn respelled(line: &str) -> Option<String> {
    let (choice, comment) = line.find(" #").map_or((line, ""), |at| line.split_at(at));
    let choice = choice.to_ascii_lowercase().replace("->", " -> ");
    let today = match choice.split_whitespace().collect::<Vec<_>>()[..] {
        ["request", node, "kill"] => format!("kill {node}"),
        ["request", node, "clock-ahead", seconds] => format!("clock-jump {node} +{seconds}"),
        ["request", node, "clock-back", seconds] => format!("clock-jump {node} -{seconds}"),
        ["draw", node, fault @ ("stall" | "disorder"), value] => format!("{fault} {node} {value}"),
        ["clog", from, "->", to] if from == to => format!("pause {from}"),
        ["unclog", from, "->", to] if from == to => format!("resume {from}"),
        _ => return None,
    };
    Some(today + comment)
}

#[cfg(test)]
mod tests {
    use super::respelled;

    #[test]
    fn each_old_spelling_becomes_its_fault_and_no_other_line_changes() {
        for (old, new) in [
            ("request 2 kill # the leader", Some("kill 2 # the leader")),
            ("  Request n2 clock-ahead 60", Some("clock-jump n2 +60")),
            ("request 2 clock-back 5", Some("clock-jump 2 -5")),
            ("draw 2 stall 500", Some("stall 2 500")),
            ("draw 2 disorder 9", Some("disorder 2 9")),
            ("clog 2->2", Some("pause 2")),
            ("unclog 2 -> 2", Some("resume 2")),
            ("clog 1->2", None),
            ("request 2 put k0=1 client=1", None),
            ("# request 2 kill", None),
        ] {
            assert_eq!(respelled(old).as_deref(), new);
        }
    }
}
