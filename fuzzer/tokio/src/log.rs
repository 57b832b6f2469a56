//! Puts the `tracing` events of a node into its log.

use misrule_world::{log, outside};
use std::fmt::{Debug, Write};
use std::sync::OnceLock;
use tracing::field::Field;
use tracing::level_filters::LevelFilter;
use tracing::span::{Attributes, Id, Record};
use tracing::{Dispatch, Event, Level, Metadata, Subscriber};
use tracing_subscriber::filter::Targets;

/// Runs a node's code, and sends its events to the node's log instead of any other subscriber.
pub(crate) fn collect<R>(code: impl FnOnce() -> R) -> R {
    static DISPATCH: OnceLock<Dispatch> = OnceLock::new();
    let make = || {
        let given =
            std::env::var("RUST_LOG").ok().filter(|text| !text.is_empty()).and_then(|text| text.parse().ok());
        Dispatch::new(Lines(given.unwrap_or_else(|| Targets::new().with_default(Level::INFO))))
    };
    tracing::dispatcher::with_default(outside(|| DISPATCH.get_or_init(make)), code)
}

/// Formats events whether or not a trace is recorded: that runs code of the service, which may panic or read
/// the clock.
struct Lines(Targets);

impl Subscriber for Lines {
    fn enabled(&self, metadata: &Metadata<'_>) -> bool {
        !metadata.is_span() && self.0.would_enable(metadata.target(), metadata.level())
    }

    fn max_level_hint(&self) -> Option<LevelFilter> {
        self.0.iter().map(|(_, level)| level).chain(self.0.default_level()).max()
    }

    fn event(&self, event: &Event<'_>) {
        let mut text = format!("{} {}:", event.metadata().level(), event.metadata().target());
        event.record(&mut |field: &Field, value: &dyn Debug| {
            let _ = match field.name() {
                "message" => write!(text, " {value:?}"),
                name => write!(text, " {name}={value:?}"),
            };
        });
        text.lines().for_each(|line| log::line(format_args!("{line}")));
    }

    fn new_span(&self, _: &Attributes<'_>) -> Id {
        Id::from_u64(1)
    }

    fn record(&self, _: &Id, _: &Record<'_>) {}

    fn record_follows_from(&self, _: &Id, _: &Id) {}

    fn enter(&self, _: &Id) {}

    fn exit(&self, _: &Id) {}
}
