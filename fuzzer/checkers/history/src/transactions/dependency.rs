//! The kinds of edges between transactions.

/// Why one transaction must precede another.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Dependency {
    /// The second wrote a later version than the first.
    WriteWrite,
    /// The second read what the first wrote.
    WriteRead,
    /// The second wrote a later version than the first read: an anti-dependency.
    ReadWrite,
    /// One process ran the first and then the second.
    Process,
    /// The first ended before the second began.
    RealTime,
}

impl Dependency {
    /// `ww`, `wr`, `rw`, `process` or `realtime`.
    pub fn name(self) -> &'static str {
        match self {
            Self::WriteWrite => "ww",
            Self::WriteRead => "wr",
            Self::ReadWrite => "rw",
            Self::Process => "process",
            Self::RealTime => "realtime",
        }
    }
}
