//! The store's answers to single requests. The expected ones are from S3's API reference, and from published
//! recordings of S3.

use misrule_tokio::s3::{self, Fault};
use std::net::SocketAddr;
use std::sync::atomic::{AtomicBool, Ordering::SeqCst};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

const ABSENT: &str = "If-None-Match: *";
const COPY: &str = "x-amz-copy-source: bucket/key";

struct Store(SocketAddr);

/// The status, and then the body.
type Reply = String;

fn element<'a>(reply: &'a str, name: &str) -> &'a str {
    reply.split_once(&format!("<{name}>")).map_or("", |(_, rest)| rest.split('<').next().unwrap())
}

/// The status, and the code of the first error.
fn outcome(reply: &str) -> String {
    format!("{} {}", &reply[..3], element(reply, "Code")).trim_end().to_owned()
}

fn deletion(keys: impl IntoIterator<Item = u32>) -> String {
    let keys: Vec<_> = keys.into_iter().map(|key| format!("<Object><Key>{key}</Key></Object>")).collect();
    format!("<Delete>{}</Delete>", keys.concat())
}

impl Store {
    async fn new(strikes: fn(Fault) -> bool) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        tokio::spawn(s3::serve(listener, strikes));
        Self(address)
    }

    /// `line` has the method, and the path in the bucket.
    async fn ask(&self, line: &str, headers: &[&str], body: &str) -> Reply {
        let start = format!("{} HTTP/1.1", line.replacen(' ', " /bucket", 1));
        let length = format!("Content-Length: {}", body.len());
        let lines = [&[&start, "Host: s3", "Connection: close", &length], headers, &["", body]].concat();
        let mut stream = TcpStream::connect(self.0).await.unwrap();
        stream.write_all(lines.join("\r\n").as_bytes()).await.unwrap();
        let mut reply = String::new();
        stream.read_to_string(&mut reply).await.unwrap();
        format!("{} {}", &reply[9..12], reply.split_once("\r\n\r\n").unwrap().1)
    }

    async fn get(&self) -> Reply {
        self.ask("GET /key", &[], "").await
    }

    async fn put(&self, bytes: &str) {
        assert_eq!(self.ask("PUT /key", &[], bytes).await, "200 ");
    }

    /// The condition that the object still has its present bytes.
    async fn unchanged(&self) -> String {
        let listing = self.ask("GET ?list-type=2", &[], "").await;
        format!("If-Match: {}", element(&listing, "ETag").replace("&quot;", "\""))
    }

    /// Begins an upload with the one part `new`, and returns its path.
    async fn upload(&self) -> String {
        let begun = self.ask("POST /key?uploads", &[], "").await;
        let path = format!("/key?uploadId={}", element(&begun, "UploadId"));
        assert_eq!(self.ask(&format!("PUT {path}&partNumber=1"), &[], "new").await, "200 ");
        path
    }

    async fn complete(&self, path: &str, headers: &[&str]) -> Reply {
        let part = "<PartNumber>1</PartNumber><ETag>\"22af645d1859cb5ca6da0c484f1f37ea\"</ETag>";
        let parts = format!("<CompleteMultipartUpload><Part>{part}</Part></CompleteMultipartUpload>");
        self.ask(&format!("POST {path}"), headers, &parts).await
    }
}

#[tokio::test]
async fn the_request_that_ends_an_upload_can_be_repeated() {
    let store = Store::new(|_| false).await;
    let path = store.upload().await;
    let first = store.complete(&path, &[ABSENT]).await;
    assert_eq!([outcome(&first), store.get().await], ["200", "200 new"]);
    store.put("later").await;
    assert_eq!(store.ask(&format!("DELETE {path}"), &[], "").await, "204 ");
    assert_eq!(store.complete(&path, &[ABSENT]).await, first);
    assert_eq!(store.get().await, "200 later");
    assert_eq!(outcome(&store.ask(&format!("PUT {path}&partNumber=2"), &[], "").await), "404 NoSuchUpload");

    let aborted = store.upload().await;
    for _ in 0..2 {
        assert_eq!(store.ask(&format!("DELETE {aborted}"), &[], "").await, "204 ");
    }
    assert_eq!(outcome(&store.complete(&aborted, &[]).await), "404 NoSuchUpload");
    assert_eq!(outcome(&store.ask("DELETE /key?uploadId=9", &[], "").await), "404 NoSuchUpload");
}

#[tokio::test]
async fn a_conditional_upload_conflicts_with_each_change_since_its_start() {
    let store = Store::new(|_| false).await;
    store.put("old").await;
    let unchanged = store.unchanged().await;
    let path = store.upload().await;
    store.put("other").await;
    assert_eq!(outcome(&store.complete(&path, &[&unchanged]).await), "412 PreconditionFailed");
    store.put("old").await;
    assert_eq!(outcome(&store.complete(&path, &[&unchanged]).await), "409 ConditionalRequestConflict");
    assert_eq!(store.get().await, "200 old");
    assert_eq!(outcome(&store.complete(&store.upload().await, &[&unchanged]).await), "200");

    let path = store.upload().await;
    store.ask("DELETE /key", &[], "").await;
    assert_eq!(outcome(&store.complete(&path, &[&unchanged]).await), "404 NoSuchKey");
    assert_eq!(outcome(&store.complete(&path, &[ABSENT]).await), "409 ConditionalRequestConflict");
    assert_eq!(outcome(&store.complete(&path, &[]).await), "200");
}

#[tokio::test]
async fn the_store_has_the_limits_of_s3() {
    let store = Store::new(|_| false).await;
    store.put("old").await;
    let path = store.upload().await;
    let part = format!("PUT {path}&partNumber=2");
    let metadata = |bytes: usize| format!("x-amz-meta-a: {}", "b".repeat(bytes - 1));
    let rows: [(&str, &[&str], &str); _] = [
        ("PUT /key", &["If-Match: *"], "501 NotImplemented"),
        ("PUT /key", &["If-Match: \"a\"", ABSENT], "501 NotImplemented"),
        ("PUT /other", &[COPY, "If-Match: *"], "501 NotImplemented"),
        ("PUT /other", &[&metadata(2048)], "200"),
        ("PUT /other", &[&metadata(2049)], "400 MetadataTooLarge"),
        ("PUT /other", &[COPY, ABSENT], "412 PreconditionFailed"),
        ("DELETE /other", &["x-amz-if-match-size: 0"], "501 NotImplemented"),
        ("DELETE /other", &["If-Match: *"], "204"),
        ("PUT /key", &[COPY], "400 InvalidRequest"),
        ("PUT /key", &[COPY, "x-amz-storage-class: STANDARD"], "200"),
        ("GET /key", &["If-Modified-Since: Fri, 01 Jan 2100 00:00:00 GMT"], "200"),
        (&part, &[COPY, "x-amz-copy-source-range: bytes=0-2"], "200"),
        (&part, &[COPY, "x-amz-copy-source-range: bytes=0-3"], "400 InvalidArgument"),
        (&part, &[COPY, "x-amz-copy-source-range: bytes=1-"], "400 InvalidArgument"),
    ];
    for (line, headers, expected) in rows {
        assert_eq!(outcome(&store.ask(line, headers, "").await), expected, "{line} {headers:?}");
    }
    for (keys, expected) in [(0, "400 MalformedXML"), (1000, "200"), (1001, "400 MalformedXML")] {
        assert_eq!(outcome(&store.ask("POST ?delete", &[], &deletion(0..keys)).await), expected);
    }
    assert_eq!(outcome(&store.complete(&path, &["If-Match: *"]).await), "501 NotImplemented");
    assert_eq!(outcome(&store.complete(&path, &["x-amz-mp-object-size: 4"]).await), "400 InvalidRequest");
    assert_eq!(outcome(&store.complete(&path, &["x-amz-mp-object-size: 3"]).await), "200");
}

#[tokio::test]
async fn an_error_in_the_body_hits_only_copies_and_completions_and_writes_nothing() {
    let store = Store::new(|fault| fault == Fault::ErrorInBody).await;
    store.put("old").await;
    assert_eq!(outcome(&store.complete(&store.upload().await, &[]).await), "200 InternalError");
    assert_eq!(outcome(&store.ask("PUT /other", &[COPY], "").await), "200 InternalError");
    assert_eq!(outcome(&store.ask("GET /other", &[], "").await), "404 NoSuchKey");
    assert_eq!(store.get().await, "200 old");
}

#[tokio::test]
async fn a_partial_delete_names_the_key_that_is_left() {
    static IS_ARMED: AtomicBool = AtomicBool::new(true);
    let store = Store::new(|fault| fault == Fault::PartialDelete && IS_ARMED.swap(false, SeqCst)).await;
    for key in 0..2 {
        store.ask(&format!("PUT /{key}"), &[], "").await;
    }
    let reply = store.ask("POST ?delete", &[], &deletion(0..2)).await;
    let (deleted, errors) = reply.split_once("<Error>").unwrap();
    assert_eq!(
        [&outcome(&reply), element(deleted, "Key"), element(errors, "Key")],
        ["200 InternalError", "1", "0"]
    );
    let listing = store.ask("GET ?list-type=2", &[], "").await;
    assert_eq!([element(&listing, "KeyCount"), element(&listing, "Key")], ["1", "0"]);
}

#[tokio::test]
async fn short_pages_together_have_each_key_once() {
    let store = Store::new(|fault| fault == Fault::ShortPage).await;
    for key in ["a", "b/1", "b/2", "c"] {
        store.ask(&format!("PUT /{key}"), &[], "").await;
    }
    let mut token = String::new();
    for (name, value, is_cut) in [("Key", "a", "true"), ("Prefix", "b/", "true"), ("Key", "c", "false")] {
        let page = store.ask(&format!("GET ?list-type=2&delimiter=/{token}"), &[], "").await;
        assert_eq!([name, "KeyCount", "IsTruncated"].map(|it| element(&page, it)), [value, "1", is_cut]);
        token = format!("&continuation-token={}", element(&page, "NextContinuationToken"));
    }
}

#[tokio::test]
async fn a_conflict_needs_another_write() {
    let store = Store::new(|fault| fault == Fault::Conflict).await;
    let racing = tokio::join!(store.ask("PUT /key", &[ABSENT], "a"), store.ask("PUT /key", &[ABSENT], "a"));
    let mut outcomes = [outcome(&racing.0), outcome(&racing.1)];
    outcomes.sort();
    assert_eq!(outcomes, ["200", "409 ConditionalRequestConflict"]);
    assert_eq!(outcome(&store.ask("PUT /key", &[ABSENT], "b").await), "412 PreconditionFailed");
}
