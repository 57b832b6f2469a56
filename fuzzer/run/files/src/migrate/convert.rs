//! Converts the early schedules of format 1, which name messages by their position on a link.
//!
//! A position means something only during an execution, so the conversion executes the schedule. So does the
//! search for a failure whose name has changed. Later schedules are not executed here.

use super::stored::{Stored, comment};
use super::{names, positions};
use crate::resolve;
use misrule_engine::{Fingerprint, replay};
use misrule_world::text::{Dialect, Written};
use misrule_world::{
    Comment, CommentPlace, Expectation, Run, ScheduleFile, SettingKind, Settings, Setup, Target, Violation,
    Watch,
};

/// The checker of the replica kit.
const KIT: &str = "replication";
/// The setting of the replica kit that switches properties off.
const WITHOUT: &str = "without";

/// A schedule in the terms of the newest format, with its target opened.
pub(crate) struct Converted {
    /// The setup that the target is opened with.
    pub(crate) setup: Setup,
    /// The target.
    pub(crate) run: Box<dyn Run>,
    /// The schedule. Whatever was changed or dropped is in its comments.
    pub(crate) file: ScheduleFile,
    /// What the conversion has changed.
    pub(crate) origin: Origin,
}

/// What a schedule's release means for its replay, and the changes that converting it has made.
#[derive(Clone, Debug, PartialEq, Eq)]
#[expect(clippy::struct_excessive_bools, reason = "each comes from another change of the format")]
pub struct Origin {
    /// Whether it named messages by position.
    pub had_positions: bool,
    /// Whether it was recorded on the simulated machine of an earlier release, and so has no trace hash.
    pub is_of_earlier_machine: bool,
    /// Whether any failure of the recorded property counts as the recorded one.
    pub has_outdated_fingerprint: bool,
    /// Whether its implied settings make the target behave like the version that it names.
    pub implies_version: bool,
    /// Its trace hash, if that may have another definition than today's.
    pub trace_hash: Option<String>,
    /// The lines whose position held no such message, or that the execution did not reach.
    pub unnamed: Vec<usize>,
    /// What else changed, a sentence each.
    pub changes: Vec<String>,
}

impl Origin {
    /// What a replay with this trace hash should say about the file.
    pub fn notes(&self, trace_hash: &str) -> Vec<String> {
        let mut notes = self.changes.clone();
        if self.trace_hash.as_ref().is_some_and(|recorded| recorded != trace_hash) {
            notes.push(
                "the trace hash of this format 1 file cannot be compared; `migrate` records a new one"
                    .to_owned(),
            );
        }
        notes
    }

    /// A possible reason why the schedule does not behave as recorded, if its release gives one.
    pub fn caveat(&self) -> Option<&'static str> {
        self.is_of_earlier_machine
            .then_some("it was recorded by an earlier release, whose simulated machine behaved differently")
    }
}

/// Brings a schedule to the newest format. `run` is `target`, opened with `setup`.
pub(crate) fn convert(
    target: &Target,
    setup: Setup,
    run: Box<dyn Run>,
    stored: &Stored,
    written: &Written,
) -> Converted {
    let recorded = &written.file.header;
    // No release that named messages by position supported processes. Their schedules start programs, so they
    // are never executed here.
    let dialect = match written.dialect {
        _ if target.capabilities().starts_programs && written.positions.is_empty() => Dialect::Counts,
        Dialect::Either if stored.has_early_word => Dialect::Positions,
        dialect => dialect,
    };
    let origin = Origin {
        had_positions: dialect == Dialect::Positions,
        is_of_earlier_machine: stored.is_of_earlier_machine,
        has_outdated_fingerprint: stored.has_outdated_fingerprint,
        implies_version: names::is_first_of_processes(target, recorded),
        trace_hash: None,
        unnamed: Vec::new(),
        changes: Vec::new(),
    };
    let mut converted = Converted { setup, run, file: written.file.clone(), origin };
    // Callers look settings up by their exact names.
    if recorded.settings.iter().any(|(name, _)| target.settings.iter().all(|known| known.name != name)) {
        converted.file.header.settings = resolve::stated(target, &converted.setup.settings);
    }
    if dialect != Dialect::Counts && !target.capabilities().starts_programs {
        converted.convert(target, written);
        // The hash covers the text of every step and view, and the early files of format 1 had other texts.
        converted.origin.trace_hash = converted.file.header.trace_hash.take();
    }
    let mut lines = Vec::new();
    if let Expectation::Fail { property, fingerprint } = &recorded.expect
        && recorded.expect != converted.file.header.expect
    {
        lines.push(format!("expect fail {property} {fingerprint}"));
    }
    lines.extend(converted.origin.trace_hash.iter().map(|hash| format!("trace {hash}")));
    let keep = |line: String| Comment { after: 0, place: CommentPlace::OwnLine, text: comment(1, &line) };
    converted.file.comments.splice(..0, lines.into_iter().map(keep));
    converted
}

impl Converted {
    fn convert(&mut self, target: &Target, written: &Written) {
        let is_early = self.origin.had_positions;
        if is_early {
            self.name_messages(written);
            if written.file.schedule.tail.is_some() {
                self.origin
                    .changes
                    .push("its tail draws other choices than in the release that wrote it".to_owned());
            }
        }
        let Expectation::Fail { property, fingerprint } = &written.file.header.expect else { return };
        let is_declared = target.properties.iter().any(|(name, _)| name == property);
        let successor =
            misrule_host::migrate::property(property).filter(|_| !is_declared).unwrap_or(property);
        // If the replica kit has the property but gives it another fingerprint, the schedule predates the
        // kit.
        let of_kit = Fingerprint::of(&Violation::new(KIT, successor, "")).to_string();
        if is_early || is_of_kit(target, successor) && of_kit != *fingerprint {
            self.find(target, written, &Recorded { property, successor, fingerprint });
        }
    }

    /// Looks for the recorded failure, and lets the header expect it under its present name.
    fn find(&mut self, target: &Target, written: &Written, recorded: &Recorded<'_>) {
        let first = match self.shows(recorded) {
            Ok(same) => return self.expect(recorded, &same),
            Err(first) => first,
        };
        // The kit's properties are stricter than those they replace. One of them may fail first and hide the
        // recorded one.
        let mut hiding = first.clone();
        let mut off = Vec::new();
        while let Some(Violation { property, .. }) =
            hiding.filter(|it| it.checker == KIT && !off.contains(&it.property))
        {
            off.push(property);
            let Some(mut next) = self.without(target, &off) else { break };
            next.name_messages(written);
            match next.shows(recorded) {
                Ok(same) => {
                    next.expect(recorded, &same);
                    next.origin
                        .changes
                        .push(format!("switched off, because they fail before it: {}", off.join(", ")));
                    *self = next;
                    return;
                }
                Err(other) => hiding = other,
            }
        }
        // The checker that wrote the header is gone, and another one reports the bug in its place.
        if let Some(first) =
            first.filter(|first| first.checker == KIT || recorded.successor != recorded.property)
        {
            self.expect(recorded, &first);
        }
    }

    fn name_messages(&mut self, written: &Written) {
        let named = positions::name_messages(&mut *self.run, written);
        self.file.schedule = named.schedule;
        self.file.lines = named.lines;
        self.file.comments = named.comments;
        self.origin.unnamed = named.unnamed;
    }

    /// Replays the schedule, and returns the recorded failure. If that does not occur, the error has any
    /// other violation, preferably one that needs no model.
    fn shows(&mut self, recorded: &Recorded<'_>) -> Result<Violation, Option<Violation>> {
        let seed = self.file.header.seed;
        let schedule = &self.file.schedule;
        let mut last = None;
        // One checker may hide another.
        for (model, conformance) in [(true, true), (true, false), (false, false)] {
            let watch = Watch { model, conformance, ..Watch::default() };
            let shown = replay(&mut *self.run, seed, schedule, watch, false, &mut |_, _| {});
            let is_at_end = shown.choices.len() + shown.drift.len() >= schedule.choices.len();
            match shown.violation {
                Some(violation) if recorded.is(&violation, is_at_end) => return Ok(violation),
                other => last = other.or(last),
            }
        }
        Err(last)
    }

    /// Lets the header expect the recorded failure under its present name.
    fn expect(&mut self, recorded: &Recorded<'_>, violation: &Violation) {
        let property = violation.property.clone();
        let fingerprint = Fingerprint::of(violation).to_string();
        if fingerprint != recorded.fingerprint {
            let old = recorded.property;
            let id = recorded.fingerprint;
            self.origin.changes.push(format!(
                "the recorded failure {old} ({id}) is {property} ({fingerprint}) in this release"
            ));
        }
        self.file.header.expect = Expectation::Fail { property, fingerprint };
    }

    /// The same schedule with some properties of the kit switched off, if the target can do that.
    fn without(&self, target: &Target, properties: &[String]) -> Option<Self> {
        let mut file = self.file.clone();
        file.header.settings.push((WITHOUT.to_owned(), properties.join("+")));
        let is_twice = self.file.header.settings.iter().any(|(name, _)| name == WITHOUT);
        let settings =
            Settings::resolve(&target.settings, &file.header.settings).ok().filter(|_| !is_twice)?;
        let setup = Setup { settings, ..self.setup.clone() };
        Some(Self { run: target.open(&setup).ok()?, setup, file, origin: self.origin.clone() })
    }
}

fn is_of_kit(target: &Target, property: &str) -> bool {
    let setting = target.settings.iter().find(|setting| setting.name == WITHOUT);
    setting.is_some_and(|it| matches!(&it.kind, SettingKind::SomeOf(words) if words.contains(&property)))
}

/// The failure in a header.
struct Recorded<'a> {
    property: &'a str,
    /// The property's name in this release.
    successor: &'a str,
    fingerprint: &'a str,
}

impl Recorded<'_> {
    /// Whether a violation is this failure. Fingerprints change with the name of a checker and with a detail,
    /// such as the line of a panic. A detail also tells bugs apart, so then the violation must come where the
    /// schedule ends.
    fn is(&self, violation: &Violation, is_at_end: bool) -> bool {
        Fingerprint::of(violation).to_string() == self.fingerprint
            || violation.property == self.successor && (violation.detail.is_empty() || is_at_end)
    }
}
