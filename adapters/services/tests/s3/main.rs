//! The object store, with the real client of `object_store`.

mod protocol;

use misrule::{Campaign, RecoveryWhen};
use misrule_tokio::{Answer, Node, Service, per_execution, per_node, s3};
use object_store::aws::{AmazonS3, AmazonS3Builder, S3CopyIfNotExists};
use object_store::{Error, ObjectStore, ObjectStoreExt, PutMode, integration};
use std::io;
use std::sync::atomic::{AtomicBool, Ordering::SeqCst};

fn client(endpoint: &str) -> AmazonS3 {
    let builder =
        AmazonS3Builder::new().with_endpoint(endpoint).with_allow_http(true).with_bucket_name("test");
    let builder = builder.with_access_key_id("any").with_secret_access_key(s3::SECRET);
    builder.with_copy_if_not_exists(S3CopyIfNotExists::Multipart).build().unwrap()
}

/// These are the tests that `object_store` runs against S3.
#[tokio::test]
async fn the_tests_of_object_store_pass() {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let store = client(&format!("http://{}", listener.local_addr().unwrap()));
    tokio::spawn(s3::serve(listener, |_| false));
    integration::put_get_delete_list(&store).await;
    integration::list_with_offset_exclusivity(&store).await;
    integration::get_opts(&store).await;
    integration::list_uses_directories_correctly(&store).await;
    integration::list_with_delimiter(&store).await;
    integration::rename_and_copy(&store).await;
    integration::stream_get(&store).await;
    integration::multipart(&store, &store).await;
    integration::multipart_put_part_out_of_order(&store, &store).await;
    integration::multipart_race_condition(&store, true).await;
    integration::multipart_out_of_order(&store).await;
    integration::put_get_attributes(&store).await;
    integration::list_paginated(&store, &store).await;
    integration::copy_if_not_exists(&store).await;
    integration::put_opts(&store, true).await;
}

/// The client repeats a request after these errors, and follows the pages.
#[tokio::test]
async fn the_client_hides_errors_in_the_body_and_short_pages() {
    static HAS_FAILED: AtomicBool = AtomicBool::new(false);
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let store = client(&format!("http://{}", listener.local_addr().unwrap()));
    tokio::spawn(s3::serve(listener, |fault| match fault {
        s3::Fault::ErrorInBody => !HAS_FAILED.fetch_not(SeqCst),
        other => matches!(other, s3::Fault::ShortPage),
    }));
    integration::list_with_delimiter(&store).await;
    integration::rename_and_copy(&store).await;
    integration::copy_if_not_exists(&store).await;
}

#[tokio::test]
async fn a_part_that_is_too_small_is_refused() {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let store = client(&format!("http://{}", listener.local_addr().unwrap()));
    tokio::spawn(s3::serve(listener, |_| false));
    let mut upload = store.put_multipart(&"parts".into()).await.unwrap();
    for part in ["one", "two"] {
        upload.put_part(part.into()).await.unwrap();
    }
    assert!(upload.complete().await.unwrap_err().to_string().contains("EntityTooSmall"));
}

#[tokio::test]
async fn the_program_serves_until_its_disk_fails_and_then_throttles() {
    let folder = std::path::Path::new(env!("CARGO_TARGET_TMPDIR")).join("misrule-s3");
    let _ = std::fs::remove_dir_all(&folder);
    std::fs::create_dir_all(&folder).unwrap();
    let address = std::net::TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap().to_string();
    let mut command = std::process::Command::new(env!("CARGO_BIN_EXE_misrule-s3"));
    let mut program = command.arg(&address).current_dir(&folder).spawn().unwrap();
    let (store, key) = (client(&format!("http://{address}")), "key".into());
    // The client repeats its request until the program listens.
    let written = store.put(&key, "value".into()).await;
    std::fs::remove_dir_all(&folder).unwrap();
    let throttled = store.head(&key).await;
    program.kill().unwrap();
    program.wait().unwrap();
    written.unwrap();
    assert!(throttled.unwrap_err().to_string().contains("503"));
}

#[derive(serde::Deserialize)]
enum Request {
    Claim,
}

/// Creates an object that nobody else names, and takes `AlreadyExists` for another's claim. That is wrong if
/// the client has repeated a write which had succeeded.
async fn claim(_: Node, Request::Claim: Request) -> io::Result<Answer> {
    let number = per_execution(|last: &mut u32| std::mem::replace(last, *last + 1)).unwrap_or_default();
    let store = per_node(|| client(s3::ENDPOINT));
    let put = store.put_opts(&number.to_string().into(), "mine".into(), PutMode::Create.into()).await;
    assert!(!matches!(put, Err(Error::AlreadyExists { .. })), "somebody else has claimed {number}");
    Ok(put.map(|_| Answer::Nothing)?)
}

fn campaign(faults: &[&'static str]) -> Campaign {
    let store = s3::host().faults(&[]).own_faults(faults);
    let service =
        Service::new("claims", 1, |_| std::future::pending::<()>()).on_request(1, claim).host(store);
    Campaign::new(service.target().steps_max(150)).seed(1).executions(150).recovery(RecoveryWhen::Always)
}

#[test]
fn a_write_that_reports_an_error_is_repeated_and_then_conflicts_with_itself() {
    let result = campaign(&["error-after-write"]).run();
    let report = &result.failures()[0].report;
    assert!(report.contains("a fault of a host (error-after-write at n2)"), "{report}");
}

/// The client repeats the write, which would conflict with itself if the first one had had an effect.
#[tokio::test]
async fn a_throttled_write_has_no_effect_and_a_delayed_one_takes_a_second() {
    static IS_BUSY: AtomicBool = AtomicBool::new(true);
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let store = client(&format!("http://{}", listener.local_addr().unwrap()));
    tokio::spawn(s3::serve(listener, |fault| match fault {
        s3::Fault::Throttle => IS_BUSY.swap(false, SeqCst),
        other => matches!(other, s3::Fault::Delay),
    }));
    let began = tokio::time::Instant::now();
    store.put_opts(&"claim".into(), "mine".into(), PutMode::Create.into()).await.unwrap();
    assert!(!IS_BUSY.load(SeqCst) && began.elapsed().as_secs() >= 1);
}

#[test]
fn throttling_delays_and_conflicts_do_not_fail_a_sound_client() {
    campaign(&["throttle", "delay", "conflict"]).run().assert_ok();
}
