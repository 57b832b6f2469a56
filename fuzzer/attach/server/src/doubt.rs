//! Why a liveness phase is neither a pass nor a failure.

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Doubt {
    Unwatched,
    Lost,
    NoClient,
    NoWrite,
    NoValue,
    NoneServes,
    CatchesUp,
    Operated,
    TooFewExcused,
    TooFew,
    Undecided,
    HangingCommand,
    FinalRequests,
    Late,
    HalfOpen,
    AgreesLate,
    Tests,
}

impl Doubt {
    pub(crate) const fn text(self) -> &'static str {
        match self {
            Self::Unwatched => "a program was too busy or printed too much",
            Self::Lost => "misrule lost track of a program (the log says why)",
            Self::NoClient => "no node with a client took part",
            Self::NoWrite => "no write worked, but none had before, or a disk may be the cause",
            Self::NoValue => "data seemed lost, but no read had ever found a value",
            Self::NoneServes => "no node served, after a disk fault or after one had lacked data",
            Self::CatchesUp => "a node was still catching up",
            Self::Operated => {
                "service did not return, but an allowed exit or an operator may be the cause (see `harmless`)"
            }
            Self::TooFewExcused => "too few nodes served, but a disk or an absent node may be the cause",
            Self::TooFew => "too few nodes served, as at the start",
            Self::Undecided => "a checker could not decide",
            Self::HangingCommand => "a command of the template did not end",
            Self::FinalRequests => "the requests for the end failed",
            Self::Tests => "the tests failed, but a disk or an operator may be the cause",
            Self::Late => "the servers recovered only in the overtime (see `patience`)",
            Self::HalfOpen => {
                "the servers recovered only after TCP's keepalives had reset half-open connections"
            }
            Self::AgreesLate => {
                "a pending property held only after minutes, in which data may have expired (see `patience`)"
            }
        }
    }
}
