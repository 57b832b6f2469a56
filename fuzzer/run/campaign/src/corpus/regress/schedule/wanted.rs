//! The failure that a schedule records, and whether a violation on another build is that failure.

use misrule_engine::bugs::Rule;
use misrule_engine::{Fingerprint, Source};
use misrule_files::bugs;
use misrule_files::schedules::Loaded;
use misrule_host::session::Session;
use misrule_world::{Expectation, Violation};
use std::path::Path;

/// What precedes the place in the message of a panic.
const PANICKED: &str = "panicked at ";

/// The failure that a header records.
pub(super) struct Wanted {
    property: String,
    /// `None` if it is outdated.
    fingerprint: Option<String>,
    /// The comments that quote a panic, as `keep` and `fuzz --against` write them.
    quotes: Vec<String>,
    /// The rules of the schedule's bug.
    rules: Vec<Rule>,
}

impl Wanted {
    /// `None` for a schedule that records no failure.
    pub(super) fn of(session: &Session<'_>, path: &Path, loaded: &Loaded<'_>) -> Option<Self> {
        let Expectation::Fail { property, fingerprint } = loaded.file.header.expect.clone() else {
            return None;
        };
        let comments = loaded.file.comments.iter().map(|comment| &comment.text);
        let quotes = comments.filter(|text| text.contains(PANICKED)).cloned().collect();
        // `regress` has already reported any mistake in these files.
        let beside = bugs::in_directory(session, path.parent().unwrap_or(Path::new(""))).unwrap_or_default();
        let rules =
            beside.into_iter().filter(|bug| bug.lists(&loaded.path)).flat_map(|bug| bug.rules).collect();
        let fingerprint = (!loaded.origin.has_outdated_fingerprint).then_some(fingerprint);
        Some(Self { property, fingerprint, quotes, rules })
    }

    pub(super) fn is(&self, violation: &Violation) -> bool {
        let is_it = |recorded: &String| Fingerprint::of(violation).to_string() == *recorded;
        self.fingerprint.as_ref().map_or(violation.property == self.property, is_it)
    }

    /// Whether a violation is the recorded panic on another line, which gives it another fingerprint. It must
    /// have the same file and the same first words. If nothing records those, it counts as another failure.
    pub(super) fn has_moved_to(&self, violation: &Violation) -> bool {
        if Source::of(violation) != Some(Source::Panic) || violation.property != self.property {
            return false;
        }
        let Some(recorded) = self.quoted(violation) else {
            return self.rules.iter().any(|rule| !rule.details.is_empty() && rule.covers(violation));
        };
        let mut rule = Rule::default();
        rule.cover(&recorded);
        rule.covers(violation)
    }

    /// The recorded panic, if a comment quotes it. `like` is any panic of the same checker.
    pub(super) fn quoted(&self, like: &Violation) -> Option<Violation> {
        let parse = |quote: &String| {
            let (place, _) = quote.split_once(PANICKED)?.1.split_once(": ")?;
            Some(Violation { detail: place.to_owned(), message: quote.clone(), ..like.clone() })
        };
        self.quotes.iter().filter_map(parse).find(|panic| self.is(panic))
    }
}
