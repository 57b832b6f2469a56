//! The faults of the store. S3's API reference allows each of them.

use std::time::Duration;

/// How long [`Fault::Delay`] and [`Fault::Conflict`] hold a request, on the store's clock.
pub(super) const DELAY: Duration = Duration::from_secs(1);

/// A fault of the store. Each hits one request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Fault {
    /// The request has no effect, and gets `503 SlowDown`.
    Throttle,
    /// The request takes effect later, even if its client has given up by then.
    Delay,
    /// A write takes effect, and gets `500 InternalError`.
    ErrorAfterWrite,
    /// A copy or the completion of an upload has no effect, and gets `200 OK` with an `InternalError` as its
    /// body.
    ErrorInBody,
    /// `DeleteObjects` leaves one of its keys, and lists an `InternalError` for it.
    PartialDelete,
    /// A page of a listing has only half of its keys, and says that more follow.
    ShortPage,
    /// A conditional put or copy takes a second. If its key is written or deleted in that time, it has no
    /// effect, and gets `409 ConditionalRequestConflict`.
    Conflict,
}

impl Fault {
    pub(super) const ALL: [Self; 7] = [
        Self::Throttle,
        Self::Delay,
        Self::ErrorAfterWrite,
        Self::ErrorInBody,
        Self::PartialDelete,
        Self::ShortPage,
        Self::Conflict,
    ];

    /// Its name in schedules, and for [`Host::own_faults`](crate::Host::own_faults).
    pub fn name(self) -> &'static str {
        match self {
            Self::Throttle => "throttle",
            Self::Delay => "delay",
            Self::ErrorAfterWrite => "error-after-write",
            Self::ErrorInBody => "error-in-body",
            Self::PartialDelete => "partial-delete",
            Self::ShortPage => "short-page",
            Self::Conflict => "conflict",
        }
    }
}
