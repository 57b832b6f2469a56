//! The objects and uploads of the store, and how writes change them.

use super::objects::{Headers, Object, Replaces, Upload, now};
use hyper::body::Bytes;
use s3s::dto::{CompletedPart, ETag};
use s3s::{S3Result, s3_error};
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

pub(super) type Shared = Arc<Mutex<Contents>>;

/// A bucket, and a key in it.
pub(super) type Place = [String; 2];

/// S3 remembers for hours how an upload has ended, so that a client can repeat the request that ended it.
enum Stage {
    Open(Upload),
    Completed { listed: Vec<CompletedPart>, tag: ETag },
    Aborted,
}

#[derive(Default)]
pub(super) struct Contents {
    buckets: BTreeMap<String, BTreeMap<String, Object>>,
    changes: BTreeMap<Place, u64>,
    /// By place and ID.
    uploads: BTreeMap<(Place, String), Stage>,
}

impl Contents {
    pub(super) fn bucket(&mut self, name: &str) -> &mut BTreeMap<String, Object> {
        self.buckets.entry(name.to_owned()).or_default()
    }

    /// How often the object has been written or deleted. Tags cannot show a write of the same bytes.
    pub(super) fn changes(&self, place: &Place) -> u64 {
        self.changes.get(place).copied().unwrap_or_default()
    }

    fn check(&mut self, [bucket, key]: &Place, replaces: &Replaces) -> S3Result<()> {
        replaces.check(self.bucket(bucket).get(key))
    }

    pub(super) fn write(&mut self, place: &Place, object: Object, replaces: &Replaces) -> S3Result<()> {
        self.check(place, replaces)?;
        self.bucket(&place[0]).insert(place[1].clone(), object);
        *self.changes.entry(place.clone()).or_default() += 1;
        Ok(())
    }

    pub(super) fn delete(&mut self, place: &Place, replaces: &Replaces) -> S3Result<()> {
        self.check(place, replaces)?;
        if self.bucket(&place[0]).remove(&place[1]).is_some() {
            *self.changes.entry(place.clone()).or_default() += 1;
        }
        Ok(())
    }

    /// Returns the ID of a new upload.
    pub(super) fn begin(&mut self, place: Place, headers: Headers) -> String {
        let id = (self.uploads.len() + 1).to_string();
        let changes = self.changes(&place);
        let upload = Upload { headers, initiated: now(), changes, parts: BTreeMap::new() };
        self.uploads.insert((place, id.clone()), Stage::Open(upload));
        id
    }

    pub(super) fn add_part(&mut self, name: &(Place, String), number: i32, bytes: Bytes) -> S3Result<()> {
        let Some(Stage::Open(upload)) = self.uploads.get_mut(name) else {
            return Err(s3_error!(NoSuchUpload));
        };
        upload.parts.insert(number, bytes);
        Ok(())
    }

    /// A repeat gets the same tag, whatever its condition, and writes nothing.
    pub(super) fn complete(
        &mut self,
        name: (Place, String),
        listed: Vec<CompletedPart>,
        size: Option<i64>,
        replaces: &Replaces,
    ) -> S3Result<ETag> {
        let upload = match self.uploads.get(&name) {
            Some(Stage::Open(upload)) => upload,
            Some(Stage::Completed { listed: first, tag }) if *first == listed => return Ok(tag.clone()),
            _ => return Err(s3_error!(NoSuchUpload)),
        };
        let object = upload.assemble(&listed)?;
        if size.is_some_and(|size| size != object.size()) {
            return Err(s3_error!(InvalidRequest, "the parts do not have the announced size"));
        }
        if *replaces != Replaces::Anything && upload.changes != self.changes(&name.0) {
            // A false condition comes first.
            self.check(&name.0, replaces)?;
            return Err(s3_error!(ConditionalRequestConflict));
        }
        let tag = object.tag.clone();
        self.write(&name.0, object, replaces)?;
        self.uploads.insert(name, Stage::Completed { listed, tag: tag.clone() });
        Ok(tag)
    }

    pub(super) fn abort(&mut self, name: &(Place, String)) -> S3Result<()> {
        let stage = self.uploads.get_mut(name).ok_or(s3_error!(NoSuchUpload))?;
        if matches!(stage, Stage::Open(_)) {
            *stage = Stage::Aborted;
        }
        Ok(())
    }
}
