//! Formats each event of the supervisor as a line, behind the spans that it belongs to.
//!
//! `tracing-subscriber` would add five crates to the build of each test. Its registry also closes the parent
//! of a span through the thread's default subscriber, which here is somebody else's.

use misrule_host::clock;
use std::collections::BTreeMap;
use std::fmt::{Debug, Write};
use std::sync::{Mutex, MutexGuard, PoisonError};
use tracing::field::{Field, Visit};
use tracing::level_filters::LevelFilter;
use tracing::span::{Attributes, Id, Record};
use tracing::{Event, Level, Metadata, Subscriber};

/// A subscriber that hands each line to `print`.
pub(super) struct Lines<P> {
    level: Level,
    print: P,
    spans: Mutex<Spans>,
}

#[derive(Default)]
struct Spans {
    made: u64,
    open: BTreeMap<u64, OpenSpan>,
}

struct OpenSpan {
    /// The span behind its ancestors, as in `generation{number=2}:task{shard=0}:`.
    path: String,
    handles: usize,
}

/// The message and the other fields of an event or a span. Each field begins with a space.
#[derive(Default)]
struct Fields(String);

impl Visit for Fields {
    fn record_debug(&mut self, field: &Field, value: &dyn Debug) {
        let _ = match field.name() {
            "message" => write!(self.0, " {value:?}"),
            name => write!(self.0, " {name}={value:?}"),
        };
    }
}

impl<P> Lines<P> {
    pub(super) fn new(level: Level, print: P) -> Self {
        Self { level, print, spans: Mutex::default() }
    }

    fn spans(&self) -> MutexGuard<'_, Spans> {
        self.spans.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn path(&self, span: Option<&Id>) -> Option<String> {
        Some(self.spans().open.get(&span?.into_u64())?.path.clone())
    }
}

impl<P: Fn(&str) + 'static> Subscriber for Lines<P> {
    /// `tracing` asks every subscriber about every callsite of the process, and caches the answers. A yes for
    /// a node's callsite would make the node evaluate the fields of an event that nobody wants.
    fn enabled(&self, metadata: &Metadata<'_>) -> bool {
        let crate_name = metadata.target().split("::").next();
        crate_name == Some(env!("CARGO_CRATE_NAME")) && *metadata.level() <= self.level
    }

    fn max_level_hint(&self) -> Option<LevelFilter> {
        Some(self.level.into())
    }

    fn event(&self, event: &Event<'_>) {
        let time = clock::timestamp();
        let level = event.metadata().level().as_str();
        let target = event.metadata().target();
        let path = self.path(event.parent()).map_or_default(|path| path + " ");
        let mut fields = Fields::default();
        event.record(&mut fields);
        (self.print)(&format!("{time} {level:>5} {path}{target}:{}\n", fields.0));
    }

    fn new_span(&self, span: &Attributes<'_>) -> Id {
        let parent = self.path(span.parent()).unwrap_or_default();
        let mut fields = Fields::default();
        span.record(&mut fields);
        let path = format!("{parent}{}{{{}}}:", span.metadata().name(), fields.0.trim_start());
        let mut spans = self.spans();
        spans.made += 1;
        let id = spans.made;
        spans.open.insert(id, OpenSpan { path, handles: 1 });
        Id::from_u64(id)
    }

    fn clone_span(&self, id: &Id) -> Id {
        self.spans().open.entry(id.into_u64()).and_modify(|span| span.handles += 1);
        id.clone()
    }

    fn try_close(&self, id: Id) -> bool {
        let mut spans = self.spans();
        let Some(span) = spans.open.get_mut(&id.into_u64()) else { return false };
        span.handles -= 1;
        span.handles == 0 && spans.open.remove(&id.into_u64()).is_some()
    }

    // The supervisor gives a span all its fields at once, and neither links nor enters it.
    fn record(&self, _: &Id, _: &Record<'_>) {}

    fn record_follows_from(&self, _: &Id, _: &Id) {}

    fn enter(&self, _: &Id) {}

    fn exit(&self, _: &Id) {}
}

#[cfg(test)]
mod tests {
    use super::Lines;
    use crossbeam_channel::unbounded;
    use tracing::{Level, debug, info, info_span, subscriber};

    /// The lines that `code` logs at the level `info`, without their times.
    fn logged(code: impl FnOnce()) -> Vec<String> {
        let (sender, lines) = unbounded();
        let print = move |line: &str| sender.send(line.split_once(' ').unwrap().1.to_owned()).unwrap();
        subscriber::with_default(Lines::new(Level::INFO, print), code);
        lines.try_iter().collect()
    }

    #[test]
    fn a_line_has_its_spans_even_after_their_parent_has_closed() {
        let lines = logged(|| {
            let generation = info_span!("generation", number = 2);
            let task = info_span!(parent: &generation, "task", shard = 0, worker = 1);
            drop(generation);
            drop(task.clone());
            info!(parent: &task, steps = 7, "ends");
        });
        let path = "generation{number=2}:task{shard=0 worker=1}:";
        assert_eq!(lines, [format!(" INFO {path} {}: ends steps=7\n", module_path!())]);
    }

    #[test]
    fn other_crates_and_lower_levels_are_not_logged() {
        let lines = logged(|| {
            info!(target: "raft::raw_node", "of a node");
            info!(target: "misrule_campaigns", "of a node");
            debug!("too much");
            info!("kept");
        });
        assert_eq!(lines, [format!(" INFO {}: kept\n", module_path!())]);
    }
}
