//! Encodes a step as a small number, its event.

use misrule_world::{Choice, NodeId, Report};

/// Bits of an event's code.
pub(super) const BITS: u32 = 14;

/// The node of a step, and its code: the kind of choice; the kind of message, timer or the like; and how many
/// messages it sent, up to three. The code names no node, so the same event has the same code at every node.
pub(super) fn event(report: &Report) -> (Option<NodeId>, u16) {
    let detail = match report.choice {
        Choice::Deliver(id) | Choice::Drop(id) | Choice::Duplicate(id) => id.kind,
        Choice::CrashAt { .. } => 1,
        // Clients and links are not named either.
        Choice::Retry { .. } | Choice::Abandon { .. } => 0,
        choice if choice.node().is_some() => choice.about().1,
        _ => 0,
    };
    let kind = report.choice.kind() as u16 & 0x1f;
    let sent = report.sent.len().min(3) as u16;
    let code = (kind << 9) | (u16::from(detail & 0x7f) << 2) | sent;
    debug_assert!(u32::from(code) < 1 << BITS, "signals pack several codes into one key");
    (report.choice.node(), code)
}

#[cfg(test)]
mod tests {
    use super::{BITS, event};
    use misrule_world::{Choice, MessageId, Report};

    #[test]
    fn codes_tell_kinds_details_and_sends_apart_and_fit() {
        let message = |kind| MessageId::new(0, 1, kind, 1);
        let choices = [
            Choice::Deliver(message(1)),
            Choice::Deliver(message(2)),
            Choice::Drop(message(1)),
            Choice::Timer { node: 1, timer: 1 },
            Choice::Abandon { client: 2 },
        ];
        let mut codes = Vec::new();
        for choice in choices {
            for sent in [0, 1, 3] {
                let report = Report { choice, sent: vec![message(1); sent], ..Report::default() };
                let code = event(&report).1;
                assert!(u32::from(code) < 1 << BITS);
                codes.push(code);
            }
        }
        let all = codes.len();
        codes.sort_unstable();
        codes.dedup();
        assert_eq!(codes.len(), all);
    }
}
