//! Finds out from when to when each fault lasts.

use super::Moment;
use crate::choice::{Choice, Link, ServerFault, Span};
use crate::events::{Event, EventKind};
use crate::values::Step;
use crate::words::sentence;
use serde::Serialize;

/// A fault, an operator's command, or the start of the liveness phase.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Band {
    text: String,
    from: Moment,
    /// `None` if it lasts to the end.
    to: Option<Moment>,
    is_fault: bool,
    #[serde(skip)]
    kind: Kind,
}

/// Decides what ends a band.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Kind {
    Instant,
    Down(u8),
    Paused(u8),
    Stopping(u8),
    Stalled(u8),
    Disorder(u8),
    Cut(Link),
    Clog(Link),
}

impl Kind {
    /// The link between two nodes that the fault blocks, and the word for that.
    fn blocked(self) -> Option<(Link, &'static str)> {
        match self {
            Self::Cut(link) => Some((link, "cut")),
            Self::Clog(link) if link.from != link.to => Some((link, "clogged")),
            _ => None,
        }
    }
}

#[derive(Default)]
pub(super) struct Bands(Vec<Band>);

impl Bands {
    pub(super) fn begin_step(&mut self, step: &Step, now: Moment) {
        let Some(choice) = &step.typed else { return };
        let text = sentence(step);
        match *choice {
            Choice::Crash { node, .. } => self.crash(node, now),
            Choice::Restart { node } => self.close(now, |kind| kind == Kind::Down(node)),
            Choice::Cut(link) => _ = self.open(Kind::Cut(link), text, now),
            Choice::Heal(link) => self.close(now, |kind| kind == Kind::Cut(link)),
            Choice::Clog(link) => _ = self.open(Kind::Clog(link), text, now),
            Choice::Unclog(link) => self.close(now, |kind| kind == Kind::Clog(link)),
            Choice::Server { node, ref fault } => self.server_fault(node, fault, text, now),
            Choice::Recover { ref core } => {
                let is_healed = |link: Link| core.contains(&link.from) && core.contains(&link.to);
                self.close(now, |kind| matches!(kind, Kind::Cut(link) | Kind::Clog(link) if is_healed(link)));
                self.open(Kind::Instant, text, now).is_fault = false;
            }
            Choice::Request { client: None, .. }
            | Choice::Disk { .. }
            | Choice::Drop(_)
            | Choice::Duplicate(_)
            | Choice::Jump { .. } => _ = self.open(Kind::Instant, text, now),
            // A crash point gets its band when the node passes it.
            Choice::CrashAt { .. }
            | Choice::Request { .. }
            | Choice::Retry { .. }
            | Choice::Abandon { .. }
            | Choice::Draw { .. }
            | Choice::Deliver(_)
            | Choice::Timer { .. }
            | Choice::Wait { .. }
            | Choice::Local { .. } => {}
        }
    }

    fn server_fault(&mut self, node: u8, fault: &ServerFault, text: String, now: Moment) {
        if fault.restarts || fault.span == Span::EndOfPause {
            self.close(now, |kind| kind == Kind::Paused(node));
        }
        let kind = match fault.span {
            Span::EndOfPause | Span::Later => return,
            Span::Pause => Kind::Paused(node),
            Span::Milliseconds(_) => Kind::Stalled(node),
            Span::NextWait => Kind::Disorder(node),
            Span::UntilStart => Kind::Stopping(node),
            Span::Instant => Kind::Instant,
        };
        let band = self.open(kind, text, now);
        if let Span::Milliseconds(milliseconds) = fault.span {
            band.to = Some(Moment { time: now.time + u64::from(milliseconds), ..now });
        }
    }

    pub(super) fn follow(&mut self, event: &Event, now: Moment) {
        match event.kind {
            EventKind::Crashed => self.crash(event.node, now),
            EventKind::Held { ref function, milliseconds } => {
                let text = format!("A thread of n{} is held in {function}", event.node + 1);
                let end = Moment { time: now.time + milliseconds, ..now };
                self.open(Kind::Stalled(event.node), text, now).to = Some(end);
            }
            EventKind::Killed => _ = self.open(Kind::Instant, format!("n{} is killed", event.node + 1), now),
            EventKind::Started => self.close(now, |kind| kind == Kind::Stopping(event.node)),
            _ => {}
        }
    }

    pub(super) fn end_step(&mut self, step: &Step, now: Moment) {
        if let Some(Choice::Wait { .. }) = step.typed {
            self.close(now, |kind| matches!(kind, Kind::Disorder(_)));
        }
    }

    fn crash(&mut self, node: u8, now: Moment) {
        let ended = [Kind::Paused(node), Kind::Stopping(node), Kind::Stalled(node), Kind::Disorder(node)];
        self.close(now, |kind| ended.contains(&kind));
        self.open(Kind::Down(node), format!("n{} has no power", node + 1), now);
    }

    /// Begins a band, which replaces a running one of its kind.
    fn open(&mut self, kind: Kind, text: String, now: Moment) -> &mut Band {
        self.close(now, |other| other == kind);
        let to = (kind == Kind::Instant).then_some(now);
        self.0.push(Band { text, from: now, to, is_fault: true, kind });
        self.0.last_mut().expect("one was just added")
    }

    fn close(&mut self, now: Moment, is_meant: impl Fn(Kind) -> bool) {
        for band in &mut self.0 {
            if is_meant(band.kind) && band.to.is_none_or(|to| to.time > now.time) {
                band.to = Some(now);
            }
        }
    }

    /// Joins the links of each partition into one band.
    pub(super) fn finish(self, nodes: u8) -> Vec<Band> {
        let span = |band: &Band| Some((band.kind.blocked()?.1, band.from.time, band.to.map(|to| to.time)));
        let join = |group: &[Band]| {
            let first = &group[0];
            let links: Vec<Link> = group.iter().filter_map(|band| Some(band.kind.blocked()?.0)).collect();
            let text = first.kind.blocked().map(|(_, word)| partition(&links, word, nodes));
            Band { text: text.unwrap_or_else(|| first.text.clone()), ..*first }
        };
        self.0.chunk_by(|one, next| span(one).is_some() && span(one) == span(next)).map(join).collect()
    }
}

/// Describes links that are `cut` or `clogged`.
fn partition(links: &[Link], word: &str, nodes: u8) -> String {
    let has = |from, to| links.contains(&Link { from, to });
    let is_isolated =
        |node: &u8| (0..nodes).all(|other| other == *node || has(*node, other) && has(other, *node));
    if let Some(node) = (0..nodes).find(is_isolated).filter(|_| links.len() + 2 == 2 * usize::from(nodes)) {
        return format!("All links of n{} are {word}", node + 1);
    }
    let name = |&Link { from, to }: &Link| {
        let is_mutual = has(to, from);
        let arrow = if is_mutual { '↔' } else { '→' };
        (!is_mutual || from <= to).then(|| format!("n{}{arrow}n{}", from + 1, to + 1))
    };
    format!("Links {word}: {}", links.iter().filter_map(name).collect::<Vec<_>>().join(", "))
}
