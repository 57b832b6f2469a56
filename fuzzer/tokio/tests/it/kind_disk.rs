//! A campaign says so if the default disk hides torn writes from a service.

use misrule_test::Campaign;
use misrule_tokio::Service;
use std::future::pending;

fn is_warned(writes: bool, default: &str, given: &str) -> bool {
    let serve = move |_| async move {
        if writes {
            misrule_tokio::fs::write("file", "text").await.unwrap();
        }
        pending::<()>().await;
    };
    let target = Service::new("test", 1, serve).target().contract(default);
    let result = Campaign::new(target).contract(given).seed(1).executions(3).steps_max(20).strict().run();
    assert!(result.is_ok(), "the warning must not fail a strict campaign");
    result.warnings().iter().any(|warning| warning.contains("--contract posix-min"))
}

#[test]
fn only_a_service_that_writes_under_a_kind_default_is_warned() {
    assert!(is_warned(true, "tcp", "tcp"));
    assert!(!is_warned(false, "tcp", "tcp"));
    assert!(!is_warned(true, "tcp", "posix-min"));
    assert!(!is_warned(true, "tcp", "no-crash"));
    assert!(!is_warned(true, "tcp,posix-min", "tcp"));
    assert!(!is_warned(true, "tcp,posix-min", "explicit-sync"));
}
