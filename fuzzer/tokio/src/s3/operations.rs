//! The operations of S3 that the store has. Each is atomic, since S3 is strongly consistent. `s3s` answers
//! all others with `NotImplemented`.

use super::listing::Query;
use super::objects::{Conditions, Headers, Object, Upload, check_write, now, tag_of};
use hyper::body::Bytes;
use s3s::dto::{self, CopySource, ETagCondition, MetadataDirective, Range, StreamingBlob};
use s3s::{Body, S3, S3Request, S3Response, S3Result, s3_error};
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

const PART_NUMBERS: std::ops::RangeInclusive<i32> = 1..=10_000;

/// A handle to the contents.
#[derive(Clone, Default)]
pub(super) struct Store(Arc<Mutex<Contents>>);

#[derive(Default)]
struct Contents {
    buckets: BTreeMap<String, BTreeMap<String, Object>>,
    /// By bucket, key and ID.
    uploads: BTreeMap<[String; 3], Upload>,
    uploads_begun: u64,
}

impl Contents {
    fn bucket(&mut self, name: &str) -> &mut BTreeMap<String, Object> {
        self.buckets.entry(name.to_owned()).or_default()
    }

    fn write(
        &mut self,
        [bucket, key]: [&str; 2],
        object: Object,
        if_match: Option<&ETagCondition>,
        if_none_match: Option<&ETagCondition>,
    ) -> S3Result<()> {
        let bucket = self.bucket(bucket);
        check_write(bucket.get(key), if_match, if_none_match)?;
        bucket.insert(key.to_owned(), object);
        Ok(())
    }

    fn delete(&mut self, bucket: &str, key: &str, if_match: Option<&ETagCondition>) -> S3Result<()> {
        let bucket = self.bucket(bucket);
        check_write(bucket.get(key), if_match, None)?;
        bucket.remove(key);
        Ok(())
    }
}

impl Store {
    fn contents(&self) -> MutexGuard<'_, Contents> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn object(&self, bucket: &str, key: &str) -> S3Result<Object> {
        self.contents().bucket(bucket).get(key).cloned().ok_or(s3_error!(NoSuchKey))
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
        let object = Object::new(bytes_of(input.body).await?, headers_of!(input));
        let e_tag = Some(object.tag.clone());
        self.contents().write(
            [&input.bucket, &input.key],
            object,
            input.if_match.as_ref(),
            input.if_none_match.as_ref(),
        )?;
        Ok(S3Response::new(dto::PutObjectOutput { e_tag, ..Default::default() }))
    }

    async fn copy_object(&self, request: S3Request<dto::CopyObjectInput>) -> Reply<dto::CopyObjectOutput> {
        let input = request.input;
        let source = source_of!(self, input);
        let replaces = input.metadata_directive.is_some_and(|it| it.as_str() == MetadataDirective::REPLACE);
        let is_same = matches!(&input.copy_source, CopySource::Bucket { bucket, key, .. }
            if **bucket == input.bucket && **key == input.key);
        if is_same && !replaces {
            return Err(s3_error!(InvalidRequest, "a copy onto itself must replace the metadata"));
        }
        let object = Object::new(source.bytes, if replaces { headers_of!(input) } else { source.headers });
        let result = dto::CopyObjectResult {
            e_tag: Some(object.tag.clone()),
            last_modified: Some(object.modified.clone()),
            ..Default::default()
        };
        // `s3s` does not parse the conditions on a copy's destination.
        let condition = |name| {
            let parsed = request.headers.get(name).map(|it| ETagCondition::parse_http_header(it.as_bytes()));
            parsed.transpose().map_err(|_| s3_error!(InvalidArgument))
        };
        let (if_match, if_none_match) = (condition("if-match")?, condition("if-none-match")?);
        self.contents().write(
            [&input.bucket, &input.key],
            object,
            if_match.as_ref(),
            if_none_match.as_ref(),
        )?;
        Ok(S3Response::new(dto::CopyObjectOutput { copy_object_result: Some(result), ..Default::default() }))
    }

    async fn delete_object(
        &self,
        request: S3Request<dto::DeleteObjectInput>,
    ) -> Reply<dto::DeleteObjectOutput> {
        let input = request.input;
        refuse_version(input.version_id.is_some())?;
        self.contents().delete(&input.bucket, &input.key, input.if_match.as_ref())?;
        Ok(S3Response::new(Default::default()))
    }

    async fn delete_objects(
        &self,
        request: S3Request<dto::DeleteObjectsInput>,
    ) -> Reply<dto::DeleteObjectsOutput> {
        let input = request.input;
        refuse_version(input.delete.objects.iter().any(|object| object.version_id.is_some()))?;
        let mut deleted = Vec::new();
        let mut errors = Vec::new();
        for dto::ObjectIdentifier { key, e_tag, .. } in input.delete.objects {
            let result = self.contents().delete(&input.bucket, &key, e_tag.map(ETagCondition::ETag).as_ref());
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
        let page = query.page(self.contents().bucket(&input.bucket));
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
        let mut contents = self.contents();
        contents.uploads_begun += 1;
        let id = contents.uploads_begun.to_string();
        let upload = Upload { headers: headers_of!(input), initiated: now(), parts: BTreeMap::new() };
        contents.uploads.insert([input.bucket.clone(), input.key.clone(), id.clone()], upload);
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
        let e_tag = self.add_part(&[input.bucket, input.key, input.upload_id], input.part_number, bytes)?;
        Ok(S3Response::new(dto::UploadPartOutput { e_tag: Some(e_tag), ..Default::default() }))
    }

    async fn upload_part_copy(
        &self,
        request: S3Request<dto::UploadPartCopyInput>,
    ) -> Reply<dto::UploadPartCopyOutput> {
        let input = request.input;
        let range = input.copy_source_range.as_deref().map(Range::parse).transpose();
        let (bytes, _) = part_of(&source_of!(self, input), range.map_err(|_| s3_error!(InvalidArgument))?)?;
        let e_tag = self.add_part(&[input.bucket, input.key, input.upload_id], input.part_number, bytes)?;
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
        let name = [input.bucket.clone(), input.key.clone(), input.upload_id];
        let listed = input.multipart_upload.and_then(|it| it.parts).unwrap_or_default();
        let mut contents = self.contents();
        let object = contents.uploads.get(&name).ok_or(s3_error!(NoSuchUpload))?.assemble(&listed)?;
        let e_tag = Some(object.tag.clone());
        contents.write(
            [&input.bucket, &input.key],
            object,
            input.if_match.as_ref(),
            input.if_none_match.as_ref(),
        )?;
        contents.uploads.remove(&name);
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
        let aborted = self.contents().uploads.remove(&[input.bucket, input.key, input.upload_id]);
        aborted.map(|_| S3Response::new(Default::default())).ok_or(s3_error!(NoSuchUpload))
    }
}

impl Store {
    fn add_part(&self, upload: &[String; 3], number: i32, bytes: Bytes) -> S3Result<dto::ETag> {
        if !PART_NUMBERS.contains(&number) {
            return Err(s3_error!(InvalidArgument, "a part's number is from 1 to 10000"));
        }
        let tag = tag_of(&bytes);
        self.contents().uploads.get_mut(upload).ok_or(s3_error!(NoSuchUpload))?.parts.insert(number, bytes);
        Ok(tag)
    }
}
