//! Replays a schedule, and compares the outcome with what its header expects.

use super::{BeforeFix, Loaded};
use crate::spec;
use misrule_engine::{RecoveryEnd, Replay, Step, replay_recorded};
use misrule_host::exit::{DIVERGED, Error, FOUND, OK, UNKNOWN};
use misrule_world::{Expectation, Schedule, text};
use serde::{Serialize, Serializer};
use std::fmt;

/// How a replay compares with the schedule's header.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// Nothing fails.
    Pass,
    /// It fails, and the header records no other failure.
    Fail,
    /// It shows another failure than the header records.
    Other,
    /// Nothing fails, but some choices do not fit the program.
    Drift,
    /// It has the recorded result, with another trace.
    Diverged,
    /// Nothing fails, but the replay is inconclusive.
    Unknown,
}

impl Verdict {
    /// Its word in output.
    pub const fn word(self) -> &'static str {
        match self {
            Self::Pass => "pass",
            Self::Fail => "fail",
            Self::Other => "other",
            Self::Drift => "drift",
            Self::Diverged => "diverged",
            Self::Unknown => "unknown",
        }
    }

    /// The exit code of `replay`.
    pub const fn code(self) -> u8 {
        match self {
            Self::Pass => OK,
            Self::Fail | Self::Other => FOUND,
            Self::Drift | Self::Diverged => DIVERGED,
            Self::Unknown => UNKNOWN,
        }
    }
}

impl fmt::Display for Verdict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.word())
    }
}

impl Serialize for Verdict {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.word())
    }
}

/// The result of a replay, compared with the schedule's header.
pub struct Checked {
    verdict: Verdict,
    /// The replay itself.
    pub replay: Replay,
    /// Sentences about how the replay differs from the header. If it is inconclusive, the first says why.
    pub notes: Vec<String>,
    /// An evaluation error of the specification, or a call that is not simulated. The verdict means nothing
    /// then.
    error: Option<Error>,
}

impl Checked {
    /// How the replay compares with the header.
    pub fn verdict(&self) -> Verdict {
        self.verdict
    }

    /// Returns the error that ended the replay, or else `self`.
    pub fn evaluated(mut self) -> Result<Self, Error> {
        self.error.take().map_or(Ok(self), Err)
    }
}

fn could_not_decide(checker: &str) -> String {
    format!("the checker `{checker}` could not decide")
}

impl Loaded<'_> {
    /// Replays the schedule, and compares the result with the header.
    pub fn replay(&mut self, keep: bool, each: &mut dyn FnMut(u32, &Step)) -> Checked {
        self.take_failing_steps();
        // The failure that is recorded must not hide a refusal of a specification that was asked for.
        let is_spec_new = self.spec.is_some() && self.recorded.is_none();
        let seed = self.file.header.seed;
        let wanted = self.wanted().filter(|_| !is_spec_new).map(str::to_owned);
        let before = self.given_up();
        let replay =
            replay_recorded(&mut *self.run, seed, &self.file.schedule, wanted.as_deref(), keep, each);
        replay.violation.iter().for_each(|violation| self.recognize(violation));
        let gave_up = self.given_up().into_iter().find(|count| count.1 > 0 && !before.contains(count));
        self.inspect(replay, gave_up.as_ref().map(|(why, _)| why.as_str()))
    }

    /// Puts the steps from before the fix in place of a guard's own, if they fail again.
    fn take_failing_steps(&mut self) {
        let Some(BeforeFix { seed, schedule }) = self.before_fix.take() else { return };
        let replay = replay_recorded(&mut *self.run, seed, &schedule, None, false, &mut |_, _| {});
        if replay.violation.is_some() {
            let file = &mut self.file;
            file.schedule = Schedule { choices: replay.choices, tail: None };
            (file.header.seed, file.header.trace_hash) = (seed, None);
            file.comments.retain(|comment| comment.after == 0);
            file.lines.clear();
        }
    }

    /// A warning if a checker has given up in a replay, and left the rest of it unchecked.
    pub fn undecided(&self) -> Option<String> {
        let tally = self.run.about().tally;
        let (name, _) = tally.undecided.into_iter().find(|(_, executions)| *executions > 0)?;
        Some(could_not_decide(name))
    }

    /// Why the specification or a checker has given up, and in how many executions of this world.
    fn given_up(&self) -> Vec<(String, u64)> {
        let tally = self.run.about().tally;
        let of_spec =
            tally.spec.filter(|_| self.spec.is_some()).map_or_default(|counts| counts.out_of_bounds);
        let of_spec = of_spec
            .into_iter()
            .map(|(why, count)| (format!("the specification stopped following: {why}"), count));
        // A large coverage corpus would otherwise never pass.
        let of_checkers = tally.undecided.into_iter().filter(|_| !super::is_seed(&self.file));
        of_spec.chain(of_checkers.map(|(name, count)| (could_not_decide(name), count))).collect()
    }

    /// Compares a replay with the header. `gave_up` says why a check has given up on it.
    pub fn inspect(&self, replay: Replay, gave_up: Option<&str>) -> Checked {
        let header = &self.file.header;
        let mut notes = self.origin.notes(&replay.trace_hash);
        notes.extend(self.spec_note());
        notes.extend(crate::processor::difference(self.target, &self.file));
        let other_version = header.version != self.target.version && !self.origin.implies_version;
        if other_version {
            notes.push(format!(
                "written for {} {}, replayed on {}",
                header.target, header.version, self.target.version
            ));
        }
        let shown = replay.fingerprint().map(|fingerprint| fingerprint.to_string());
        notes.extend(self.first_drift(&replay));
        let inexact = self.run.enabled().inexact();
        notes.extend(inexact.map(|why| format!("the replay is not exact: {why}")));
        let drifts = !replay.drift.is_empty();
        let mut verdict = match (&header.expect, &shown) {
            (_, None) if drifts => Verdict::Drift,
            (_, None) => Verdict::Pass,
            (Expectation::Fail { fingerprint, .. }, Some(shown)) if fingerprint != shown => Verdict::Other,
            (_, Some(_)) => Verdict::Fail,
        };
        if let (Expectation::Fail { property, fingerprint }, Verdict::Pass | Verdict::Other) =
            (&header.expect, verdict)
        {
            notes.push(format!("the header expects {property} ({fingerprint})"));
        }
        let gave_up = gave_up.map(|why| format!("inconclusive: {why}"));
        let inconclusive = shown.is_none().then(|| self.why_inconclusive(&replay).or(gave_up)).flatten();
        if verdict == Verdict::Pass && inconclusive.is_some() {
            verdict = Verdict::Unknown;
        }
        notes.splice(..0, inconclusive);
        notes.extend(self.undecided().filter(|_| verdict == Verdict::Pass));
        let as_expected = match &header.expect {
            Expectation::None => true,
            Expectation::Pass => shown.is_none(),
            Expectation::Fail { fingerprint, .. } => shown.as_ref() == Some(fingerprint),
        };
        notes.extend(self.origin.caveat().filter(|_| drifts || !as_expected).map(str::to_owned));
        let recorded = header.trace_hash.as_ref().filter(|recorded| **recorded != replay.trace_hash);
        if let Some(recorded) = recorded {
            notes.push(format!("the trace hash is {}, the header records {recorded}", replay.trace_hash));
            // A program has no version that its author could raise, and any edit may change its messages.
            if as_expected && !drifts && !other_version && self.target.capabilities().replays_exactly {
                verdict = Verdict::Diverged;
                notes.push(format!(
                    "same version, other trace: the schedule was edited, the target was changed without a \
                     new version, or it is not deterministic (hash order, a clock, a thread); which step \
                     differs cannot be told from a hash. Next: `regress --repair` after a change, or else \
                     `check {}`",
                    self.target.name
                ));
            }
        }
        let error = replay.violation.as_ref().and_then(|it| spec::evaluated(self.spec.as_ref(), it).err());
        Checked { verdict, replay, notes, error }
    }

    /// Why a replay without a violation is inconclusive. `None` if it passes.
    fn why_inconclusive(&self, replay: &Replay) -> Option<String> {
        if let Some(why) = replay.inconclusive() {
            // The counts include earlier replays, which may have had other reasons.
            let mut doubts = self.run.about().tally.servers.doubts;
            let only = doubts.pop_first().filter(|_| doubts.is_empty() && !replay.ended_early);
            return Some(only.map_or(why, |(doubt, _)| format!("inconclusive: {doubt}")));
        }
        if self.run.about().tally.undecided.iter().any(|(name, count)| *name == "node-settles" && *count > 0)
        {
            return Some(
                "inconclusive: a program was too busy or printed too much; `--log` says which".to_owned(),
            );
        }
        let is_of_servers = self.target.is_of_servers();
        if is_of_servers
            && self.spec.is_none()
            && self.setup.settings.iter().any(|it| it == ("checker", "spec"))
        {
            return Some("inconclusive: `checker` is `spec`, but no specification is given".to_owned());
        }
        let recovered = replay.recovery.filter(|recovered| recovered.end == RecoveryEnd::Unknown)?;
        let promises =
            self.run.recovery().map(|policy| policy.refusal(recovered.core, self.run.enabled().nodes));
        let why = promises.flatten().unwrap_or_else(|| format!("{} promises no progress", self.target.name));
        Some(format!("inconclusive: no progress, but a perpetual partition refutes nothing: {why}"))
    }

    /// The line of a choice in the file.
    fn line(&self, at: u32) -> usize {
        self.file.lines.get(at as usize).copied().unwrap_or(at as usize + 1)
    }

    /// The first choice that could not apply, and why.
    pub fn first_drift(&self, replay: &Replay) -> Option<String> {
        let (at, why) = *replay.drift.first()?;
        let choice = *self.file.schedule.choices.get(at as usize)?;
        Some(format!(
            "{}:{}: drift: `{}`: {why}; from step {} on, {} of {} choices did not fit",
            self.path,
            self.line(at),
            text::choice_line(self.run.vocabulary(), choice),
            at + 1,
            replay.drift.len(),
            self.file.schedule.choices.len()
        ))
    }
}
