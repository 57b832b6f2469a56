//! Puts the `tracing` events and the `log` records of a node into its log.

use misrule_interpose::kernel::points::Unpreempted;
use misrule_world::{log, outside};
use std::fmt::{Debug, Write};
use std::sync::LazyLock;
use tracing::field::Field;
use tracing::level_filters::LevelFilter;
use tracing::span::{Attributes, Id, Record};
use tracing::{Dispatch, Event, Level, Metadata, Subscriber};
use tracing_subscriber::filter::Targets;

/// Runs a node's code, and sends its events to the node's log instead of any other subscriber.
pub(crate) fn collect<R>(code: impl FnOnce() -> R) -> R {
    static DISPATCH: LazyLock<Dispatch> = LazyLock::new(|| Dispatch::new(Lines(WANTED.clone())));
    tracing::dispatcher::with_default(outside(|| &*DISPATCH), code)
}

static WANTED: LazyLock<Targets> = LazyLock::new(|| {
    let given =
        std::env::var("RUST_LOG").ok().filter(|text| !text.is_empty()).and_then(|text| text.parse().ok());
    given.unwrap_or_else(|| Targets::new().with_default(Level::INFO))
});

/// Becomes the logger of the crate `log`, unless the program has one.
pub(crate) fn take_records() {
    if ::log::set_logger(&Records).is_ok() {
        let most = outside(|| Lines(WANTED.clone()).max_level_hint()).unwrap_or(LevelFilter::OFF);
        let levels = ::log::Level::iter().filter(|level| level_of(*level) <= most);
        ::log::set_max_level(levels.last().map_or(::log::LevelFilter::Off, |it| it.to_level_filter()));
    }
}

fn level_of(level: ::log::Level) -> Level {
    match level {
        ::log::Level::Error => Level::ERROR,
        ::log::Level::Warn => Level::WARN,
        ::log::Level::Info => Level::INFO,
        ::log::Level::Debug => Level::DEBUG,
        ::log::Level::Trace => Level::TRACE,
    }
}

struct Records;

impl ::log::Log for Records {
    fn enabled(&self, metadata: &::log::Metadata<'_>) -> bool {
        WANTED.would_enable(metadata.target(), &level_of(metadata.level()))
    }

    /// Like an event, a record is formatted whether or not a trace is recorded.
    fn log(&self, record: &::log::Record<'_>) {
        if self.enabled(record.metadata()) {
            let _unpreempted = Unpreempted::begin();
            let text = format!("{} {}: {}", record.level(), record.target(), record.args());
            text.lines().for_each(|line| log::line(format_args!("{line}")));
        }
    }

    fn flush(&self) {}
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
        let _unpreempted = Unpreempted::begin();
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
