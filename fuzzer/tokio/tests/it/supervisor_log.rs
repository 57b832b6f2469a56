//! A campaign in a test's own process has three users of `tracing`: the supervisor, the nodes, and the test.

use misrule_test::Campaign;
use misrule_tokio::Service;
use std::process::Command;

/// Makes this program run the campaign. A subscriber and `MISRULE_LOG` belong to a whole process.
const CHILD: &str = "MISRULE_TEST_LOG_DIRECTORY";
const TEST: &str = "supervisor_log::the_logs_of_the_supervisor_the_nodes_and_the_test_stay_apart";

fn run_campaign(out: &str) {
    // The test's own log goes to standard output, and the supervisor's to standard error.
    tracing_subscriber::fmt().with_max_level(tracing::Level::TRACE).init();
    let of_test = || tracing::trace!("from the test");
    of_test();
    let serve = |_| async {
        tracing::info!("from the node");
        tokio::time::sleep(std::time::Duration::from_secs(1)).await;
        Err::<(), _>("gives up")
    };
    let result = Campaign::new(Service::new("test", 1, serve).target()).seed(1).executions(50).out(out).run();
    assert!(!result.is_ok());
    of_test();
}

/// The logs of the test, the supervisor and the node, with this value of `MISRULE_LOG`.
fn logs(level: Option<&str>) -> [String; 3] {
    let folder = tempfile::tempdir().unwrap();
    let out = folder.path().join("run");
    let mut command = Command::new(std::env::current_exe().unwrap());
    command.args([TEST, "--exact", "--nocapture"]).env(CHILD, &out).current_dir(&folder);
    command.env_remove("RUST_LOG").env_remove("MISRULE_LOG").envs(level.map(|level| ("MISRULE_LOG", level)));
    let output = command.output().unwrap();
    assert!(output.status.success(), "{output:?}");
    let failure = std::fs::read_dir(out.join("failures")).unwrap().next().unwrap().unwrap();
    let of_node = std::fs::read(failure.path().join("log.txt")).unwrap();
    [output.stdout, output.stderr, of_node].map(|bytes| String::from_utf8(bytes).unwrap())
}

#[test]
fn the_logs_of_the_supervisor_the_nodes_and_the_test_stay_apart() {
    if let Ok(out) = std::env::var(CHILD) {
        return run_campaign(&out);
    }
    let [_, _, usual] = logs(None);
    assert!(usual.contains("from the node"), "{usual}");
    for level in [None, Some("trace")] {
        let [test, supervisor, node] = logs(level);
        assert_eq!(test.matches("from the test").count(), 2, "{test}");
        assert!(!test.contains("misrule_campaign") && !test.contains("from the node"), "{test}");
        assert!(!supervisor.contains("from the"), "{supervisor}");
        for span in ["generation{number=1}:task{", "minimizing{"] {
            assert_eq!(supervisor.contains(span), level.is_some(), "{supervisor}");
        }
        assert_eq!(node, usual);
    }
}
