//! The operations of S3 that the store has. Each is atomic, since S3 is strongly consistent. `s3s` answers
//! all others with `NotImplemented`.

use super::contents::{Contents, Place, Shared};
use super::fault::{DELAY, Fault};
use super::listing::Query;
use super::objects::{Conditions, Headers, Object, Replaces, now, tag_of};
use hyper::body::Bytes;
use s3s::dto::{self, CopySource, ETagCondition, MetadataDirective, Range, StreamingBlob};
use s3s::{Body, S3, S3Request, S3Response, S3Result, s3_error};
use std::ops::RangeInclusive;
use std::sync::{MutexGuard, PoisonError};

const PART_NUMBERS: RangeInclusive<i32> = 1..=10_000;
/// How many keys one `DeleteObjects` may have.
const KEYS_TO_DELETE: RangeInclusive<usize> = 1..=1_000;

pub(super) struct Store {
    pub(super) contents: Shared,
    pub(super) strikes: fn(Fault) -> bool,
}

impl Store {
    fn contents(&self) -> MutexGuard<'_, Contents> {
        self.contents.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn object(&self, bucket: &str, key: &str) -> S3Result<Object> {
        self.contents().bucket(bucket).get(key).cloned().ok_or(s3_error!(NoSuchKey))
    }

    /// A conflict needs a write that overlaps this one: some clients take it for a race that they have lost.
    async fn write(&self, place: &Place, object: Object, replaces: &Replaces) -> S3Result<()> {
        if *replaces != Replaces::Anything && (self.strikes)(Fault::Conflict) {
            let before = self.contents().changes(place);
            tokio::time::sleep(DELAY).await;
            if self.contents().changes(place) != before {
                return Err(s3_error!(ConditionalRequestConflict));
            }
        }
        self.contents().write(place, object, replaces)
    }

    fn add_part(&self, upload: &(Place, String), number: i32, bytes: Bytes) -> S3Result<dto::ETag> {
        if !PART_NUMBERS.contains(&number) {
            return Err(s3_error!(InvalidArgument, "a part's number is from 1 to 10000"));
        }
        let tag = tag_of(&bytes);
        self.contents().add_part(upload, number, bytes).map(|()| tag)
    }
}

type Reply<T> = S3Result<S3Response<T>>;

async fn bytes_of(body: Option<StreamingBlob>) -> S3Result<Bytes> {
    let mut body = body.map_or_else(Body::empty, Body::from);
    body.store_all_limited(super::BODY_BYTES_MAX).await.map_err(|error| s3_error!(IncompleteBody, "{error}"))
}

fn refuse_version(is_named: bool) -> S3Result<()> {
    if is_named { Err(s3_error!(NotImplemented, "the store keeps no versions")) } else { Ok(()) }
}

/// Only a directory bucket can delete an object on the condition of its size or time.
fn refuse_size_and_time(size: Option<i64>, time: Option<&dto::Timestamp>) -> S3Result<()> {
    if size.is_some() || time.is_some() { Err(s3_error!(NotImplemented)) } else { Ok(()) }
}

/// The range of a copy, unlike that of a read, must have both ends, and lie within the object.
fn part_to_copy(source: Bytes, range: Option<&str>) -> S3Result<Bytes> {
    match range.map(Range::parse) {
        None => Ok(source),
        Some(Ok(Range::Int { first, last: Some(last) })) if last < source.len() as u64 => {
            Ok(source.slice(first as usize..=last as usize))
        }
        Some(_) => Err(s3_error!(InvalidArgument, "a copy takes `bytes=FIRST-LAST`, within its source")),
    }
}

/// The part of an object that a read asks for, and the header that describes it.
fn part_of(object: &Object, range: Option<Range>) -> S3Result<(Bytes, Option<String>)> {
    let size = object.bytes.len();
    let Some(range) = range else { return Ok((object.bytes.clone(), None)) };
    let std::ops::Range { start, end } = range.check(size as u64)?;
    let last = end.checked_sub(1).ok_or(s3_error!(InvalidRange))?;
    Ok((object.bytes.slice(start as usize..end as usize), Some(format!("bytes {start}-{last}/{size}"))))
}

// The types of `s3s` repeat these fields, and share no trait.
macro_rules! headers_of {
    ($input:ident) => {
        Headers {
            metadata: $input.metadata,
            cache_control: $input.cache_control,
            content_disposition: $input.content_disposition,
            content_encoding: $input.content_encoding,
            content_language: $input.content_language,
            content_type: $input.content_type,
        }
        .checked()?
    };
}

/// The object that a copy reads, if it meets the copy's conditions.
macro_rules! source_of {
    ($store:ident, $input:ident) => {{
        let CopySource::Bucket { bucket, key, version_id: None } = &$input.copy_source else {
            return Err(s3_error!(NotImplemented, "the store has neither access points nor versions"));
        };
        let source = $store.object(bucket, key)?;
        let conditions = Conditions {
            matches: $input.copy_source_if_match,
            none_matches: $input.copy_source_if_none_match,
            modified_since: $input.copy_source_if_modified_since,
            unmodified_since: $input.copy_source_if_unmodified_since,
        };
        conditions.check(&source)?.then_some(source).ok_or(s3_error!(PreconditionFailed))?
    }};
}

/// The reply to `GetObject` or `HeadObject` without a body, and the bytes that it describes.
macro_rules! read {
    ($store:ident, $input:ident, $output:ident) => {{
        let object = $store.object(&$input.bucket, &$input.key)?;
        let conditions = Conditions {
            matches: $input.if_match,
            none_matches: $input.if_none_match,
            modified_since: $input.if_modified_since,
            unmodified_since: $input.if_unmodified_since,
        };
        if !conditions.check(&object)? {
            return Err(s3_error!(NotModified));
        }
        refuse_version($input.version_id.is_some())?;
        if $input.part_number.is_some() {
            return Err(s3_error!(NotImplemented, "the store keeps no parts of an object"));
        }
        let (bytes, content_range) = part_of(&object, $input.range)?;
        let output = dto::$output {
            accept_ranges: Some("bytes".to_owned()),
            content_length: bytes.len().try_into().ok(),
            content_range,
            e_tag: Some(object.tag),
            last_modified: Some(object.modified),
            metadata: object.headers.metadata,
            cache_control: object.headers.cache_control,
            content_disposition: object.headers.content_disposition,
            content_encoding: object.headers.content_encoding,
            content_language: object.headers.content_language,
            content_type: object.headers.content_type,
            ..Default::default()
        };
        (output, bytes)
    }};
}

#[expect(clippy::default_trait_access, reason = "each type stands just before its default")]
#[async_trait::async_trait]
impl S3 for Store {
    async fn create_bucket(&self, _: S3Request<dto::CreateBucketInput>) -> Reply<dto::CreateBucketOutput> {
        Ok(S3Response::new(Default::default()))
    }

    async fn head_bucket(&self, _: S3Request<dto::HeadBucketInput>) -> Reply<dto::HeadBucketOutput> {
        Ok(S3Response::new(Default::default()))
    }

    async fn get_object(&self, request: S3Request<dto::GetObjectInput>) -> Reply<dto::GetObjectOutput> {
        let input = request.input;
        let (output, bytes) = read!(self, input, GetObjectOutput);
        Ok(S3Response::new(dto::GetObjectOutput { body: Some(Body::from(bytes).into()), ..output }))
    }

    async fn head_object(&self, request: S3Request<dto::HeadObjectInput>) -> Reply<dto::HeadObjectOutput> {
        let input = request.input;
        Ok(S3Response::new(read!(self, input, HeadObjectOutput).0))
    }

    async fn put_object(&self, request: S3Request<dto::PutObjectInput>) -> Reply<dto::PutObjectOutput> {
        let input = request.input;
        if input.write_offset_bytes.is_some() {
            return Err(s3_error!(NotImplemented, "the store cannot append"));
        }
        let replaces = Replaces::of_write(input.if_match, input.if_none_match)?;
        let object = Object::new(bytes_of(input.body).await?, headers_of!(input));
        let e_tag = Some(object.tag.clone());
        self.write(&[input.bucket, input.key], object, &replaces).await?;
        Ok(S3Response::new(dto::PutObjectOutput { e_tag, ..Default::default() }))
    }

    async fn copy_object(&self, request: S3Request<dto::CopyObjectInput>) -> Reply<dto::CopyObjectOutput> {
        let input = request.input;
        let replaces = Replaces::of_write(input.if_match, input.if_none_match)?;
        let source = source_of!(self, input);
        let has_headers =
            input.metadata_directive.is_some_and(|it| it.as_str() == MetadataDirective::REPLACE);
        let is_same = matches!(&input.copy_source, CopySource::Bucket { bucket, key, .. }
            if **bucket == input.bucket && **key == input.key);
        let changes_storage = input.storage_class.is_some()
            || input.server_side_encryption.is_some()
            || input.sse_customer_algorithm.is_some()
            || input.website_redirect_location.is_some();
        if is_same && !has_headers && !changes_storage {
            return Err(s3_error!(InvalidRequest, "a copy onto itself must change metadata or storage"));
        }
        let object = Object::new(source.bytes, if has_headers { headers_of!(input) } else { source.headers });
        let result = dto::CopyObjectResult {
            e_tag: Some(object.tag.clone()),
            last_modified: Some(object.modified.clone()),
            ..Default::default()
        };
        self.write(&[input.bucket, input.key], object, &replaces).await?;
        Ok(S3Response::new(dto::CopyObjectOutput { copy_object_result: Some(result), ..Default::default() }))
    }

    async fn delete_object(
        &self,
        request: S3Request<dto::DeleteObjectInput>,
    ) -> Reply<dto::DeleteObjectOutput> {
        let input = request.input;
        refuse_version(input.version_id.is_some())?;
        refuse_size_and_time(input.if_match_size, input.if_match_last_modified_time.as_ref())?;
        self.contents().delete(&[input.bucket, input.key], &Replaces::of_deletion(input.if_match))?;
        Ok(S3Response::new(Default::default()))
    }

    async fn delete_objects(
        &self,
        request: S3Request<dto::DeleteObjectsInput>,
    ) -> Reply<dto::DeleteObjectsOutput> {
        let input = request.input;
        if !KEYS_TO_DELETE.contains(&input.delete.objects.len()) {
            return Err(s3_error!(MalformedXML, "a request deletes from 1 to 1000 keys"));
        }
        for object in &input.delete.objects {
            refuse_version(object.version_id.is_some())?;
            refuse_size_and_time(object.size, object.last_modified_time.as_ref())?;
        }
        let mut deleted = Vec::new();
        let mut errors = Vec::new();
        for dto::ObjectIdentifier { key, e_tag, .. } in input.delete.objects {
            let result = if (self.strikes)(Fault::PartialDelete) {
                Err(s3_error!(InternalError))
            } else {
                let replaces = Replaces::of_deletion(e_tag.map(ETagCondition::ETag));
                self.contents().delete(&[input.bucket.clone(), key.clone()], &replaces)
            };
            let key = Some(key);
            match result.map_err(|error| error.code().as_str().to_owned()) {
                Ok(()) if input.delete.quiet == Some(true) => {}
                Ok(()) => deleted.push(dto::DeletedObject { key, ..Default::default() }),
                Err(code) => {
                    errors.push(dto::Error {
                        key,
                        message: Some(code.clone()),
                        code: Some(code),
                        ..Default::default()
                    });
                }
            }
        }
        Ok(S3Response::new(dto::DeleteObjectsOutput {
            deleted: Some(deleted),
            errors: Some(errors),
            ..Default::default()
        }))
    }

    async fn list_objects_v2(
        &self,
        request: S3Request<dto::ListObjectsV2Input>,
    ) -> Reply<dto::ListObjectsV2Output> {
        let input = request.input;
        let token = input.continuation_token.as_deref().map(urlencoding::decode).transpose();
        let token = token.map_err(|_| s3_error!(InvalidArgument))?;
        let query = Query {
            prefix: input.prefix.as_deref(),
            delimiter: input.delimiter.as_deref(),
            after: token.as_deref().or(input.start_after.as_deref()),
            most: input.max_keys,
            encoding: input.encoding_type.as_ref(),
        };
        let page = query.page(self.contents().bucket(&input.bucket), || (self.strikes)(Fault::ShortPage));
        Ok(S3Response::new(dto::ListObjectsV2Output {
            prefix: query.prefix.map(|it| query.encoded(it)),
            delimiter: query.delimiter.map(|it| query.encoded(it)),
            start_after: input.start_after.as_deref().map(|it| query.encoded(it)),
            max_keys: Some(query.limit()),
            key_count: Some(page.count),
            is_truncated: Some(page.next.is_some()),
            next_continuation_token: page.next.map(|next| urlencoding::encode(&next).into_owned()),
            contents: Some(page.objects),
            common_prefixes: Some(page.prefixes),
            name: Some(input.bucket),
            continuation_token: input.continuation_token,
            encoding_type: input.encoding_type,
            ..Default::default()
        }))
    }

    async fn create_multipart_upload(
        &self,
        request: S3Request<dto::CreateMultipartUploadInput>,
    ) -> Reply<dto::CreateMultipartUploadOutput> {
        let input = request.input;
        let id = self.contents().begin([input.bucket.clone(), input.key.clone()], headers_of!(input));
        Ok(S3Response::new(dto::CreateMultipartUploadOutput {
            bucket: Some(input.bucket),
            key: Some(input.key),
            upload_id: Some(id),
            ..Default::default()
        }))
    }

    async fn upload_part(&self, request: S3Request<dto::UploadPartInput>) -> Reply<dto::UploadPartOutput> {
        let input = request.input;
        let bytes = bytes_of(input.body).await?;
        let e_tag = self.add_part(&([input.bucket, input.key], input.upload_id), input.part_number, bytes)?;
        Ok(S3Response::new(dto::UploadPartOutput { e_tag: Some(e_tag), ..Default::default() }))
    }

    async fn upload_part_copy(
        &self,
        request: S3Request<dto::UploadPartCopyInput>,
    ) -> Reply<dto::UploadPartCopyOutput> {
        let input = request.input;
        let bytes = part_to_copy(source_of!(self, input).bytes, input.copy_source_range.as_deref())?;
        let e_tag = self.add_part(&([input.bucket, input.key], input.upload_id), input.part_number, bytes)?;
        let result =
            dto::CopyPartResult { e_tag: Some(e_tag), last_modified: Some(now()), ..Default::default() };
        Ok(S3Response::new(dto::UploadPartCopyOutput {
            copy_part_result: Some(result),
            ..Default::default()
        }))
    }

    async fn complete_multipart_upload(
        &self,
        request: S3Request<dto::CompleteMultipartUploadInput>,
    ) -> Reply<dto::CompleteMultipartUploadOutput> {
        let input = request.input;
        let name = ([input.bucket.clone(), input.key.clone()], input.upload_id);
        let listed = input.multipart_upload.and_then(|it| it.parts).unwrap_or_default();
        let replaces = Replaces::of_write(input.if_match, input.if_none_match)?;
        let e_tag = Some(self.contents().complete(name, listed, input.mpu_object_size, &replaces)?);
        Ok(S3Response::new(dto::CompleteMultipartUploadOutput {
            bucket: Some(input.bucket),
            key: Some(input.key),
            e_tag,
            ..Default::default()
        }))
    }

    async fn abort_multipart_upload(
        &self,
        request: S3Request<dto::AbortMultipartUploadInput>,
    ) -> Reply<dto::AbortMultipartUploadOutput> {
        let input = request.input;
        self.contents().abort(&([input.bucket, input.key], input.upload_id))?;
        Ok(S3Response::new(Default::default()))
    }
}
