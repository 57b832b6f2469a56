//! Objects, multipart uploads, and the conditions of requests, as S3's API reference describes them.

use hyper::body::Bytes;
use md5::{Digest, Md5};
use s3s::dto::{CompletedPart, ETag, ETagCondition, Metadata, Timestamp};
use s3s::{S3Result, s3_error};
use std::collections::BTreeMap;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

/// Each part of an upload but the last must have this many bytes.
const PART_BYTES_MIN: usize = 5 << 20;
/// The most bytes in the names and values of an object's metadata.
const METADATA_BYTES_MAX: usize = 2 << 10;

/// The headers that are stored with an object.
#[derive(Clone, Default)]
pub(super) struct Headers {
    pub(super) metadata: Option<Metadata>,
    pub(super) cache_control: Option<String>,
    pub(super) content_disposition: Option<String>,
    pub(super) content_encoding: Option<String>,
    pub(super) content_language: Option<String>,
    pub(super) content_type: Option<String>,
}

impl Headers {
    pub(super) fn checked(self) -> S3Result<Self> {
        let bytes: usize = self.metadata.iter().flatten().map(|(name, value)| name.len() + value.len()).sum();
        if bytes > METADATA_BYTES_MAX { Err(s3_error!(MetadataTooLarge)) } else { Ok(self) }
    }
}

#[derive(Clone)]
pub(super) struct Object {
    pub(super) bytes: Bytes,
    pub(super) tag: ETag,
    pub(super) modified: Timestamp,
    pub(super) headers: Headers,
}

/// The tag depends only on the bytes, so a condition cannot see that a value has changed and come back.
pub(super) fn tag_of(bytes: &[u8]) -> ETag {
    ETag::Strong(hex(bytes))
}

fn hex(bytes: &[u8]) -> String {
    format!("{:032x}", u128::from_be_bytes(Md5::digest(bytes).into()))
}

/// S3's times have whole seconds.
#[expect(clippy::disallowed_methods, reason = "in a node, the clock is simulated")]
pub(super) fn now() -> Timestamp {
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    (UNIX_EPOCH + Duration::from_secs(since.as_secs())).into()
}

impl Object {
    pub(super) fn new(bytes: Bytes, headers: Headers) -> Self {
        Self { tag: tag_of(&bytes), bytes, modified: now(), headers }
    }

    pub(super) fn size(&self) -> i64 {
        self.bytes.len().try_into().unwrap_or(i64::MAX)
    }

    fn meets(&self, condition: &ETagCondition) -> bool {
        condition.as_etag().is_none_or(|tag| tag.value() == self.tag.value())
    }
}

/// The condition of a write or a deletion on the object that is there.
#[derive(PartialEq, Eq)]
pub(super) enum Replaces {
    Anything,
    Nothing,
    Matching(ETagCondition),
}

impl Replaces {
    pub(super) fn of_write(
        if_match: Option<ETagCondition>,
        if_none_match: Option<ETagCondition>,
    ) -> S3Result<Self> {
        match (if_match, if_none_match) {
            (None, None) => Ok(Self::Anything),
            (None, Some(ETagCondition::Any)) => Ok(Self::Nothing),
            (Some(tag @ ETagCondition::ETag(_)), None) => Ok(Self::Matching(tag)),
            _ => Err(s3_error!(NotImplemented, "a write takes If-Match with a tag, or If-None-Match: *")),
        }
    }

    pub(super) fn of_deletion(if_match: Option<ETagCondition>) -> Self {
        if_match.map_or(Self::Anything, Self::Matching)
    }

    pub(super) fn check(&self, old: Option<&Object>) -> S3Result<()> {
        match (self, old) {
            (Self::Matching(_), None) => Err(s3_error!(NoSuchKey)),
            (Self::Matching(condition), Some(old)) if old.meets(condition) => Ok(()),
            (Self::Anything, _) | (Self::Nothing, None) => Ok(()),
            _ => Err(s3_error!(PreconditionFailed)),
        }
    }
}

/// The conditions of a read.
pub(super) struct Conditions {
    pub(super) matches: Option<ETagCondition>,
    pub(super) none_matches: Option<ETagCondition>,
    pub(super) modified_since: Option<Timestamp>,
    pub(super) unmodified_since: Option<Timestamp>,
}

impl Conditions {
    /// Returns whether the reader lacks this object. A condition on the tag overrides one on the time.
    pub(super) fn check(&self, object: &Object) -> S3Result<bool> {
        let is_expected = match &self.matches {
            Some(condition) => object.meets(condition),
            None => self.unmodified_since.as_ref().is_none_or(|since| object.modified <= *since),
        };
        if !is_expected {
            return Err(s3_error!(PreconditionFailed));
        }
        Ok(match &self.none_matches {
            Some(condition) => !object.meets(condition),
            // S3 ignores a time in the future.
            None => self.modified_since.as_ref().is_none_or(|at| object.modified > *at || *at > now()),
        })
    }
}

/// A multipart upload that has been neither completed nor aborted.
pub(super) struct Upload {
    pub(super) headers: Headers,
    /// The object gets this time, and not that of the completion.
    pub(super) initiated: Timestamp,
    /// How often its key had been written or deleted when it began.
    pub(super) changes: u64,
    pub(super) parts: BTreeMap<i32, Bytes>,
}

impl Upload {
    /// The object that consists of these parts.
    pub(super) fn assemble(&self, listed: &[CompletedPart]) -> S3Result<Object> {
        if listed.is_empty() {
            return Err(s3_error!(MalformedXML, "an upload needs at least one part"));
        }
        if !listed.is_sorted_by(|one, next| one.part_number < next.part_number) {
            return Err(s3_error!(InvalidPartOrder));
        }
        let find = |part: &CompletedPart| {
            let bytes = self.parts.get(&part.part_number?)?;
            (part.e_tag.as_ref()?.value() == hex(bytes)).then_some(&bytes[..])
        };
        let parts: Vec<&[u8]> =
            listed.iter().map(find).collect::<Option<_>>().ok_or(s3_error!(InvalidPart))?;
        if parts.iter().rev().skip(1).any(|part| part.len() < PART_BYTES_MIN) {
            return Err(s3_error!(EntityTooSmall));
        }
        let digests: Vec<u8> = parts.iter().flat_map(Md5::digest).collect();
        Ok(Object {
            bytes: parts.concat().into(),
            tag: ETag::Strong(format!("{}-{}", hex(&digests), parts.len())),
            modified: self.initiated.clone(),
            headers: self.headers.clone(),
        })
    }
}
