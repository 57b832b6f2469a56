//! Schedules: the fuzz input, and the header that makes a file of one replayable.

use crate::schedule::choice::Choice;
use crate::schedule::profile::FaultProfile;
use serde::{Deserialize, Serialize};

/// The most steps of an execution. A file that asked for more could take hours and all memory.
pub const STEPS_MAX: u32 = 1_000_000;

/// A list of choices, perhaps ending in a tail.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Schedule {
    /// The choices, executed in order.
    pub choices: Vec<Choice>,
    /// Random choices that follow them.
    pub tail: Option<Tail>,
}

/// Choices that are drawn at random during the execution. A schedule that misrule saves lists them instead.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Tail {
    /// Seed of the draws.
    pub seed: u64,
    /// How many steps.
    pub steps: u32,
    /// Which faults are drawn, and how often.
    pub faults: FaultProfile,
}

/// The lines above the choices in a file. Each text is one word, without white space.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Header {
    /// The target's name.
    pub target: String,
    /// The version of the crate under test that wrote the file. Another version replays it with a warning.
    pub version: String,
    /// Settings that differ from the target's defaults, as written.
    pub settings: Vec<(String, String)>,
    /// The contract of the run, complete.
    pub contract: String,
    /// Seed of the values of draws that no choice fixes.
    pub seed: u64,
    /// The expected result of a replay.
    pub expect: Expectation,
    /// Hash of the trace that the writer saw, 16 hex digits.
    pub trace_hash: Option<String>,
}

/// The expected result of a replay.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Expectation {
    /// Nothing is expected.
    #[default]
    None,
    /// No checker fails.
    Pass,
    /// This failure.
    Fail {
        /// The property that fails.
        property: String,
        /// The failure's fingerprint, 16 hex digits.
        fingerprint: String,
    },
}

/// The contents of a schedule file.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ScheduleFile {
    /// The header.
    pub header: Header,
    /// The choices and the tail.
    pub schedule: Schedule,
    /// Comments and blank lines, in the order of the file. If you remove choices, adjust these too.
    pub comments: Vec<Comment>,
    /// The line of each choice, counted from 1. Empty if the schedule was not read from text.
    pub lines: Vec<usize>,
}

/// A comment or a blank line of a schedule's text.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Comment {
    /// The number of choices before it. The tail counts as one. A comment inside the header has 0, so
    /// printing moves it below the header.
    pub after: usize,
    /// Whether it has a line of its own.
    pub place: CommentPlace,
    /// The text from `#` on; empty for a blank line.
    pub text: String,
}

/// The position of a comment in its line.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum CommentPlace {
    /// At the end of the line of the choice before it.
    SameLine,
    /// On a line of its own.
    OwnLine,
}
