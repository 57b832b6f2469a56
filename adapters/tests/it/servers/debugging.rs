//! What reports and `export` show of the inside of a step.

use super::{PUT, Store};
use crate::common::{json, text};
use serde_json::{Value, json};
use std::fs;
use std::process::Command;

/// Runs `export`, and returns its warnings.
pub(super) fn export(store: &Store, flags: &str, steps: &str) -> String {
    let output = store.on_steps(&format!("export --trust {flags}"), steps);
    assert!(output.status.success(), "{output:?}");
    text(&output.stderr)
}

fn timeline(store: &Store, steps: &str) -> Value {
    let page = text(&store.on_steps("export --trust --as html", steps).stdout);
    let data = page.split_once("id=\"data\">").unwrap().1.split_once("</script>").unwrap().0;
    serde_json::from_str::<Value>(data).unwrap()["timeline"].take()
}

fn each(list: &Value, pick: impl Fn(&Value) -> Value) -> Value {
    list.as_array().unwrap().iter().map(pick).collect()
}

#[test]
#[ignore = "slow"]
fn disk_operations_inside_timer_steps_are_listed_but_not_hashed() {
    let program = "import os, time\ntime.sleep(0.5)\nfile = os.open('many', os.O_RDWR | os.O_CREAT)\n\
                   for at in range(5009): os.pwrite(file, b'x', at)";
    let store = Store::new("syncs").running(program);
    let steps = format!("{PUT}; timer 1 replies; request 1 run; timer 1 1s");
    let shown = text(&store.on_steps("replay --full", &steps).stdout);
    let after_put = shown.split_once("timer 1 replies\n").unwrap().1;
    let timed = after_put.lines().filter_map(|line| line.trim().strip_prefix("n1 ")?.split_once(' '));
    let timed: Vec<&str> = timed.map(|(_, text)| text).collect();
    assert_eq!(timed[..3], ["disk write node/0 0+4", "disk sync node/0: 1 durable", "c1#1 ends: ok"]);
    assert!(shown.contains("(earlier disk operations of this step left out: 10)"));
    assert_eq!((timed.len(), timed[timed.len() - 1]), (5_003, "disk write node/many 5008+1"));
    // The trace hash covers the effects, which are the lines without a time.
    assert!(!after_put.lines().any(|line| line.trim().starts_with("disk ")));

    let trace = json(&store.on_steps("show --trust --json", &steps))["trace"].take();
    let events = &trace[2]["events"];
    let expected = json!([
        [1, "disk", "write node/0 0+4", null],
        [1, "disk", "sync node/0: 1 durable", null],
        [1, "reply", null, "ok"],
    ]);
    assert_eq!(each(events, |it| json!([it["node"], it["kind"], it["operation"], it["outcome"]])), expected);
    let time = events[0]["milliseconds"].as_u64().unwrap();
    assert!(after_put.contains(&format!("n1 {}.{:03} disk write node/0", time / 1_000, time % 1_000)));
    assert_eq!(trace[4]["events_omitted"], 10);
}

#[test]
#[ignore = "slow"]
fn the_timeline_has_each_request_and_fault_with_its_end() {
    let store = Store::new("lazy").with("nodes", &2);
    let steps = format!(
        "{PUT}; timer 1 replies; cut 1->2; cut 2->1; crash 1 at=1; request 1 put k1=8 client=2; timer 1 1s; \
         heal 1->2; heal 2->1; restart 1; timer 1 1s; request 1 get k0 client=1; request 1 get k1 client=2; \
         timer 1 replies"
    );
    let timeline = timeline(&store, &steps);
    let calls = each(&timeline["calls"], |it| json!([it["keys"][0], it["reply"], it["isWrong"]]));
    let expected = json!([
        ["k0", "ok", false],
        ["k1", "unknown: its node lost power", false],
        ["k0", "no such key", true],
        ["k1", "no such key", false],
    ]);
    assert_eq!(calls, expected);
    let bands = each(&timeline["bands"], |it| json!([it["text"], it["from"]["step"], it["to"]["step"]]));
    assert_eq!(bands, json!([["All links of n1 are cut", 3, 8], ["n1 has no power", 7, 10]]));
    let lines = timeline["lines"].as_array().unwrap();
    let line = |text: &str| lines.iter().find(|line| line["text"] == text).unwrap();
    assert_eq!(line("stored 7")["time"], timeline["calls"][0]["to"]["time"]);
    assert_eq!(line("lost 0 write node/0 0+4")["time"], timeline["bands"][1]["from"]["time"]);
}

/// n1 tries closed ports, and later posts a long body to n2, over IPv6.
const TRAFFIC: &str = r"
import socket, time
if {number} == 2:
    peer = socket.create_server(('::', 8080), family=socket.AF_INET6).accept()[0]
    while not peer.recv(1 << 20).endswith(b'!'): pass
    peer.sendall(b'HTTP/1.1 201 Created\r\nContent-Length: 0\r\n\r\n')
else:
    for family, host in (socket.AF_INET, '10.0.0.2'), (socket.AF_INET6, 'fd00::2'):
        datagrams = socket.socket(family, socket.SOCK_DGRAM)
        datagrams.connect((host, 9))
        datagrams.send(b'odd')
    for _ in 1, 2:
        with socket.socket() as refused:
            refused.bind(('', 999))
            refused.connect_ex(('10.0.0.2', 9))
    peer = socket.create_connection(('fd00::2', 8080))
    time.sleep(1.5)
    peer.sendall(b'POST /long HTTP/1.1\r\nContent-Length: 200001\r\n\r\n' + b'x' * 200000 + b'!')
    peer.recv(99)
";

#[test]
#[ignore = "needs tshark"]
fn tshark_reassembles_the_packets_of_nodes_and_clients() {
    let store = Store::new("syncs").with("nodes", &2).running(TRAFFIC);
    let steps = format!(
        "{PUT}; request 2 run; timer 1 1s; request 1 run; timer 1 1s; clog 1->2; timer 1 1s; unclog 1->2; \
         timer 1 1s"
    );
    export(&store, "--as pcapng --out all.pcapng", &steps);
    let flags = "-n -r all.pcapng -o ip.check_checksum:TRUE -o tcp.check_checksum:TRUE \
                 -o udp.check_checksum:TRUE -T fields -E separator=/s -e frame.comment \
                 -e frame.interface_name -e _ws.col.Source -e _ws.col.Info -e _ws.expert.message";
    let mut tshark = Command::new("tshark");
    let output = tshark.args(flags.split(' ')).current_dir(store.folder.path()).output();
    let packets = text(&output.expect("this test needs tshark").stdout);
    for expected in [
        "n1 127.1.0.1 PUT /0/7 HTTP/1.1",
        "step 0 n2 127.2.0.1 GET /",
        "step 5 n2 10.0.0.2 9 → 999 [RST, ACK] Seq=1 Ack=1",
        "step 5 n2 10.0.0.2 Destination unreachable (Port unreachable)",
        "step 5 n2 fd00::2 Destination Unreachable (Port unreachable)",
        "step 7 n1 fd00::1 POST /long HTTP/1.1",
        "[ACK] Seq=1 Ack=200049",
        "step 9 n2 fd00::2 HTTP/1.1 201 Created",
    ] {
        assert!(packets.contains(expected), "no {expected} in\n{packets}");
    }
    // n2 acknowledges nothing while the link is clogged.
    for wrong in ["step 7 n2", "checksum", "Malformed", "Retransmission", "captured", "Dup ACK", "Out-Of"] {
        assert!(!packets.contains(wrong), "{wrong} in\n{packets}");
    }
}

#[test]
#[ignore = "slow"]
fn a_refused_export_leaves_nothing_behind() {
    let store = Store::new("syncs");
    for (flags, error) in [
        ("--as pcapng", "needs --out"),
        ("--as text --step 1", "--step is for"),
        ("--as pcapng --out out --step 2", "has steps 0 to 1"),
        ("--as pcapng --out out --node 1", "--node is for"),
        ("--as disk --out out --node 0", "such as n2"),
        ("--as disk --out out --node 2", "has 1 node"),
        ("--as core --out out", "n1 runs no server after step 1"),
    ] {
        let output = store.on_steps(&format!("export --trust {flags}"), "crash 1");
        assert!(output.status.code() == Some(64) && text(&output.stderr).contains(error), "{output:?}");
        assert_eq!(fs::read_dir(store.folder.path()).unwrap().count(), 1);
    }
}

#[test]
#[ignore = "slow"]
fn compare_sees_a_sync_inside_a_wait() {
    let steps = format!("{PUT}; timer 1 replies");
    let shown = json(&Store::new("lazy").on_steps("show --trust --json", &steps));
    let lines: Vec<_> = shown["trace"].as_array().unwrap().iter().map(Value::to_string).collect();
    for (how, words) in [("lazy", "All steps are the same"), ("syncs", "then b n1 disk sync node/0")] {
        let store = Store::new(how);
        fs::write(store.folder.path().join("trace.jsonl"), lines.join("\n")).unwrap();
        let output = store.on_steps("compare --trust trace.jsonl", &steps);
        assert!(text(&output.stdout).contains(words), "{output:?}");
    }
}

#[test]
#[ignore = "slow"]
fn the_log_says_where_a_disk_fault_or_a_crash_point_has_hit() {
    let mut store = Store::new("syncs");
    store.contract += ",sync-fail=drops";
    for (fault, line) in [
        ("disk 1 no-space", "disk fault: no-space hits a write to node/0"),
        ("disk 1 sync-fails", "disk fault: sync-fails hits a sync of node/0"),
        ("crash 1 at=1", "crash point: the node loses power"),
    ] {
        let steps = format!("{fault}; {PUT}; timer 1 replies");
        let log = text(&store.on_steps("replay --log", &steps).stdout);
        assert_eq!(log.matches(line).count(), 1, "{fault}: {log}");
    }
}
