//! A campaign of a service that has checked nothing does not pass.

use misrule_search::RecoveryWhen;
use misrule_test::Campaign;
use misrule_tokio::{Answer, Request, Service};
use misrule_world::Target;
use std::future::pending;
use std::io::{self, ErrorKind};

/// A service whose requests of these kinds are refused, or hang. It stores nothing, so no read is wrong.
fn service(refused: &'static [&str], hanging: &'static [&str]) -> Target {
    let ask = move |request: Request| async move {
        if hanging.contains(&request.operation) {
            pending::<()>().await;
        }
        if refused.contains(&request.operation) {
            return Err(io::Error::from(ErrorKind::PermissionDenied));
        }
        Ok(Answer::Nothing)
    };
    let serve = |_| pending::<io::Result<()>>();
    Service::new("idle", 2, serve).clients(2, &["get", "delete"], ask).target()
}

#[test]
#[ignore = "slow"]
fn no_way_to_check_nothing_passes_on_a_service() {
    // A liveness phase would fail some of these services outright.
    let campaign =
        |target| Campaign::new(target).seed(1).executions(20).steps_max(100).recovery(RecoveryWhen::Never);
    let sound = || campaign(service(&[], &[]));
    sound().run().assert_ok();
    let lacks = |campaign: Campaign, says: &str| {
        let result = campaign.run();
        assert!(!result.is_ok() && result.to_string().contains(says), "{says}: {result}");
    };
    lacks(campaign(service(&["get", "delete"], &[])), "\"requests\"");
    lacks(campaign(service(&["get"], &[])), "\"request:get\"");
    lacks(campaign(service(&["delete"], &[])), "\"request:delete\"");
    lacks(campaign(service(&[], &["get", "delete"])), "request");
    lacks(campaign(service(&[], &["delete"])), "delete");
    lacks(sound().contract("no-crash").faults("crash=80"), "\"fault:crash\"");
    lacks(sound().faults("drop=900"), "\"fault:drop\"");
    lacks(sound().faults("kill=200"), "\"fault:kill\"");
    lacks(sound().until("specification"), "\"until:specification\"");
    lacks(sound().scenario("never", &["crash", "crash", "crash", "crash"]).steps_max(2), "\"goal:never\"");
}
