//! `history` on Jepsen's files and conventions.

use super::{Ran, Sandbox};
use std::path::Path;

pub(super) fn check(text: &str, flags: &str) -> Ran {
    let sandbox = Sandbox::with("history", text);
    sandbox.run(&format!("history history --spec {flags}"))
}

/// Asserts the exit code, and a part of standard error; if that is empty, nothing may be there.
#[track_caller]
pub(super) fn expect(text: &str, flags: &str, code: u8, says: &str) {
    let ran = check(text, flags);
    assert!(ran.code == code && ran.err.contains(says) && ran.err.is_empty() == says.is_empty(), "{ran:?}");
}

const WRITE: &str = r#"{"process":0,"type":"invoke","f":"write","value":7}
{"process":0,"type":"ok","f":"write","value":7}
"#;

#[test]
fn the_formats_of_jepsen_are_detected() {
    let edn = r#"{:index 0, :time 100, :type :invoke, :process 0, :f :write, :value 7}
{:index 1, :time 150, :type :info, :process :nemesis, :f :start-partition, :value {"n1" #{"n2"}}}
{:index 2, :time 200, :type :ok, :process 0, :f :write, :value 7}"#;
    for text in [
        edn,
        "0\t:invoke\t:write\t7\n:nemesis\t:info\t:start\tnil\n0\t:ok\t:write\t7\n",
        &format!("[{}]", WRITE.trim().replace('\n', ",")),
        &WRITE.replace('}', r#","time":100,"index":0}"#),
        &format!("{}\n{WRITE}", r#"{"process":"nemesis","type":"info","f":"start"}"#),
    ] {
        let ran = check(text, "cas-register");
        assert_eq!((ran.code, ran.last("operations")), (2, "1"), "{text}: {ran:?}");
    }
}

#[test]
fn a_failed_cas_means_what_the_format_says() {
    let cas = r#"{"process":1,"type":"invoke","f":"cas","value":[7,8]}
{"process":1,"type":"fail","f":"cas","value":[7,8]}"#;
    let read = WRITE.replacen(r#","value":7"#, "", 1).replace("write", "read");
    let ours = format!("{WRITE}{read}{cas}");
    expect(&ours, "cas-register", 1, "the history passes: add --format json");
    expect(&ours, "cas-register --format json", 0, "");
    expect(&format!("[{ours}]"), "cas-register", 0, "");
    let timed = ours.replace('}', r#","time":1}"#);
    expect(&timed, "cas-register", 0, "the history fails: add --format misrule");
    expect(&timed, "cas-register --format misrule", 1, "");
    expect(&timed.replace("[7,", "[6,"), "cas-register", 0, "");
}

#[test]
fn a_register_may_start_with_a_value() {
    let read = r#"{"process":0,"type":"invoke","f":"read"}
{"process":0,"type":"ok","f":"read","value":0}"#;
    expect(read, "cas-register", 1, "add --initial 0");
    expect(read, "cas-register --initial 0", 0, "");
    expect(read, "cas-register --initial -1", 1, "");
    expect(&read.replace(":0}", ":null}"), "register --initial 0", 1, "");
    expect(&format!("{WRITE}{read}"), "register", 1, "");
    expect(read, "queue --initial 0", 64, "--initial does not apply to --spec queue");
}

#[test]
fn pairs_of_key_and_value_need_their_flag() {
    let pairs = r#"{"process":0,"type":"invoke","f":"write","value":[0,1]}
{"process":0,"type":"ok","f":"write","value":[0,1]}
{"process":0,"type":"invoke","f":"write","value":[1,2]}
{"process":0,"type":"ok","f":"write","value":[1,2]}
{"process":0,"type":"invoke","f":"read","value":[0,null]}
{"process":0,"type":"ok","f":"read","value":[0,1]}"#;
    expect(pairs, "cas-register", 65, "history:5:49: `read` has the argument [0,null]");
    assert_eq!(check(pairs, "cas-register --independent").last("partitions"), "2");
    expect(pairs, "cas-register --independent", 0, "");
    expect(&pairs.replacen("[0,1]", "[0,3]", 2), "cas-register --independent --initial nil", 1, "");
    expect(WRITE, "cas-register --independent", 65, "history:1:50: `write` takes a pair");
}

#[test]
fn a_lost_write_is_a_read_of_null() {
    let read = r#"{"process": 0, "type": "invoke", "f": "read", "value": null}
{"process": 0, "type": "ok", "f": "read", "value": null}"#;
    let text = format!("{WRITE}{read}");
    check(&text, "register").expect_out(1, "> line 3-4         process 0: read -> null\n");
    expect(&text, "register --format json", 1, "add --ignore-nil-reads");
    let seen = read.replace(r#""ok", "f": "read", "value": null"#, r#""ok", "f": "read", "value": 7"#);
    expect(&format!("{text}\n{seen}"), "register --ignore-nil-reads", 0, "");
    let ran = check(&format!("[{}]", text.replace('\n', ",")), "register");
    assert!(ran.out.contains("> event 3-4 "), "{ran:?}");
}

#[test]
fn a_lock_has_one_holder() {
    let twice = "0 :invoke :acquire nil\n0 :ok :acquire nil\n1 :invoke :acquire nil\n1 :ok :acquire nil\n";
    check(twice, "mutex").expect_out(1, "would be fail: the lock is held");
    expect(&twice.replace("1 :ok", "1 :fail"), "mutex", 0, "");
    expect(&format!("2 :invoke :release nil\n2 :info :release nil\n{twice}"), "mutex", 0, "");
    expect("0 :invoke :release nil\n0 :ok :release nil", "mutex", 1, "");
}

#[test]
fn a_transaction_on_registers_is_atomic() {
    let text = "0 :invoke :txn [[:write :x 1] [:write :y 1]]\n\
                1 :invoke :txn [[:read :x nil] [:read :y nil]]\n\
                1 :ok :txn [[:read :x 1] [:read :y Y]]";
    expect(&text.replace('Y', "1"), "multi-register", 0, "");
    expect(&text.replace('Y', "0"), "multi-register --initial 0", 1, "");
    expect(&text.replace('Y', "nil"), "multi-register", 1, "add --ignore-nil-reads");
    expect(&text.replace('Y', "5"), "rw-register", 65, "history:1:16: ");
}

#[test]
fn a_value_that_nobody_wrote_fails_unless_the_registers_are_preloaded() {
    let text = "0 :invoke :txn [[:r :x nil]]\n0 :ok :txn [[:r :x 3]]";
    expect(text, "rw-register", 1, "add --preloaded");
    assert_eq!(check(text, "rw-register --json").json()["anomalies"][0]["name"], "garbage-read");
    expect(text, "rw-register --preloaded", 0, "");
    for (first, flag) in [("nil", ""), ("nil", "--preloaded"), ("4", "--preloaded")] {
        expect(&format!("{}\n{text}", text.replace('3', first)), &format!("rw-register {flag}"), 1, "");
    }
    assert_eq!(check(text, "rw-register --preloaded --json").json()["excused"][0]["name"], "garbage-read");
    expect(WRITE, "register --strict", 64, "--strict does not apply");
    expect(&text.replace('3', "[3]"), "list-append", 1, "");
}

#[test]
fn no_field_that_may_matter_is_skipped_silently() {
    let read = |fields: &str| {
        let event = |kind: &str| format!(r#"{{"process":0,"type":"{kind}","f":"read""#);
        format!("{WRITE}{}}}\n{},{fields}}}", event("invoke"), event("ok"))
    };
    for format in ["", "--format json", "--format misrule"] {
        let flags = format!("register {format}");
        for fields in [
            r#""vlaue":7"#,
            r#""Value":7,"time":1"#,
            r#""result":7,"time":1"#,
            r#""value":7,"kye":1,"time":1"#,
        ] {
            expect(&read(fields), &flags, 65, "unknown field");
        }
        expect(&read(r#""value":7,"time":1,"node":"n1""#), &flags, 0, "");
    }
    let other = read(r#""value":8,"register":"b","node":"n1""#);
    expect(&other, "register", 1, "these fields were skipped: `register`;");
    expect(&other, "register --format misrule", 65, "unknown field `register`");
    expect(&other.replace('8', "7"), "register", 0, "");
}

#[test]
fn a_read_may_name_its_key_only_in_its_result() {
    let text = "0 :invoke :write [1 5]\n0 :ok :write [1 5]\n0 :invoke :write [2 6]\n0 :ok :write [2 6]\n\
                1 :invoke :read nil\n0 :invoke :read nil\n0 :ok :read [1 5]";
    expect(text, "register", 1, "add --independent");
    expect(text, "register --independent", 0, "");
    expect(&text.replace("read [1 5]", "read [2 5]"), "register --independent", 1, "");
    expect(&text.replace("read [1 5]", "read 5"), "register --independent", 65, "history:7:13: ");
    expect("0 :invoke :txn [1 [[:append :x 1]]]", "list-append", 65, "one file for each key");
}

#[test]
fn a_register_may_hold_pairs() {
    let write = WRITE.replace('7', "[1,2]");
    let read = write.replace("write", "read");
    expect(&format!("{write}{read}"), "register", 0, "");
    expect(&format!("{write}{}", read.replace('2', "3")), "register", 1, "");
}

#[test]
fn a_failure_that_the_times_deny_is_unknown() {
    let text = "{:process 1 :type :invoke :f :read :time 30}\n\
                {:process 1 :type :ok :f :read :value 1 :time 40}\n\
                {:process 0 :type :invoke :f :write :value 1 :time 10}\n\
                {:process 0 :type :ok :f :write :time 20}";
    expect(text, "register", 2, "`time` goes backward in line 3");
    let unwritten = text.replace(":value 1 :time 40", ":value 2 :time 40");
    expect(&unwritten, "register", 1, "in the order of its times too");
    let indexed = check(&text.replace(":time", ":index 0 :time"), "register");
    assert!(indexed.code == 1 && !indexed.err.contains("backward"), "{indexed:?}");
}

#[test]
fn no_event_is_dropped_silently() {
    let ask = "{:process 0 :type :invoke :f :read}";
    for text in
        [format!("[{ask} #a.Op {{}} {ask}\n]"), format!("[{ask} # {ask}\n]"), format!("{ask}\n#a.Op{{1 2}}")]
    {
        expect(&text, "register", 65, "expected ");
    }
    for line in ["2 invoke read nil", "2\tinvok\tread\tnil", ":invoke :read nil"] {
        let text = format!("1 :invoke :write 2\n1 :info :write 2 :timeout\n{line}");
        expect(&text, "register", 65, "history:3:1: ");
    }
}

#[test]
fn a_history_without_results_does_not_pass_silently() {
    expect("0 :invoke :write 1\n0 :fail :write 1\n0 :invoke :read nil", "register", 2, "no operation");
    expect("0 :invoke :txn [[:w :x 1]]\n0 :fail :txn nil", "rw-register", 2, "no transaction is `ok`");
    expect("0 :invoke :txn [[:r :x nil]]\n0 :ok :txn nil", "rw-register", 65, "history:2:12: ");
    expect("0 :invoke :txn [[:w :x 1]]\n0 :ok :txn nil", "rw-register", 2, "no read succeeded");
}

#[test]
fn a_sequential_check_blames_the_operation_that_does_not_fit() {
    let text = "0 :invoke :write 1\n0 :ok :write 1\n0 :invoke :read nil\n0 :ok :read 1\n\
                0 :invoke :read nil\n0 :ok :read 9";
    let told = check(text, "register --sequential --json").json();
    assert_eq!(told["explanation"]["misplaced"]["operation"], "process 0: read -> 9");
}

#[test]
fn the_examples_of_the_manual_hold() {
    let page = include_str!("../../../../docs/guides/histories.md").replace("\r\n", "\n");
    let block =
        |language: &str| page.split(&format!("```{language}\n")).nth(1).unwrap().split("```").next().unwrap();
    expect(block("json"), "cas-register", 0, "");
    expect(block("edn"), "list-append --consistency-models serializable,read-committed", 0, "");
    let ran = check(block("edn"), "list-append");
    assert!(ran.code == 1 && ran.out.starts_with(block("text")), "{}", ran.out);
    let anomaly = &check(block("edn"), "list-append --json").json()["anomalies"][0];
    assert!(
        anomaly["name"] == "G-single-realtime" && anomaly["edges"].as_array().unwrap().len() == 2,
        "{anomaly}"
    );
    expect(block("edn"), "list-append --consistency-models serialisable", 64, "did you mean `serializable`");
}

/// Other people's histories, in `shared/data/jepsen` beside the checkout.
#[test]
#[ignore = "needs ../shared"]
fn published_histories_get_their_verdicts() {
    let data = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../shared/data/jepsen");
    assert!(data.is_dir(), "this test needs ../shared/data/jepsen, which is not in the repository");
    let mut cases = Vec::new();
    for (folder, flags, code) in [
        ("cas-register/good", "cas-register", 0),
        ("cas-register/bad", "cas-register", 1),
        ("mutex/bad", "mutex", 1),
        ("multi-register/good", "multi-register --initial 0", 0),
    ] {
        let files = std::fs::read_dir(data.join("knossos").join(folder)).unwrap();
        cases.extend(files.map(|file| (file.unwrap().path(), flags, code)));
    }
    for (file, flags, code) in [
        // After its write of 2, a client reads 3, which nobody wrote, and then 2. Elle rejects that only if
        // it is told that keys are linearizable.
        ("rw-register.edn", "rw-register", 1),
        ("rw-register.json", "rw-register", 1),
        ("rw-register.edn", "rw-register --preloaded --consistency-models serializable", 0),
        ("rw-register.json", "rw-register --preloaded --consistency-models serializable", 0),
        ("paper-example.edn", "list-append", 1),
        ("paper-example.json", "list-append", 1),
        ("list-append-gh-30.edn", "list-append --consistency-models serializable", 1),
    ] {
        cases.push((data.join("elle-cli").join(file), flags, code));
    }
    assert!(cases.len() >= 22);
    for (path, flags, code) in cases {
        let text = std::fs::read_to_string(&path).unwrap();
        let ran = check(&text, flags);
        // Our copy of the mutex history ends inside an event, before the one that fails it.
        let is_cut_off = flags == "mutex" && !text.trim_end().ends_with(']');
        assert_eq!(ran.err.contains("is the file cut off?"), is_cut_off, "{ran:?}");
        let code = if is_cut_off { 65 } else { code };
        assert_eq!(ran.code, code, "{}: {ran:?}", path.display());
    }
}

#[test]
fn writes_alone_check_nothing() {
    for (spec, write, read) in [
        ("register", ":write 1", ":read nil"),
        ("queue", ":enqueue 1", ":dequeue nil"),
        ("log", ":append 1", ":read nil"),
        ("multi-register", ":txn [[:write :x 1]]", ":txn [[:read :x nil]]"),
        ("list-append", ":txn [[:append :x 1]]", ":txn [[:r :x nil]]"),
        ("rw-register", ":txn [[:w :x 1]]", ":txn [[:r :x nil]]"),
    ] {
        let written = format!("0 :invoke {write}\n0 :ok {write}\n");
        expect(&(written.replace('1', "2") + &written), spec, 2, "no read succeeded");
        for end in ["fail", "info"] {
            expect(&format!("{written}0 :invoke {read}\n0 :{end} {read}\n"), spec, 2, "no read succeeded");
        }
        if ["register", "multi-register"].contains(&spec) {
            for end in ["ok", "fail", "info"] {
                let text = format!("{written}0 :invoke {read}\n0 :{end} {read}\n");
                expect(&text, &format!("{spec} --ignore-nil-reads"), 2, "with a value other than nil");
            }
        }
    }
    let early_read = "0 :invoke :read nil\n0 :ok :read 0\n0 :invoke :add 1\n0 :ok :add 1\n";
    expect(early_read, "counter", 2, "after the first add");
    let no_money = "0 :invoke :read nil\n0 :ok :read {0 0, 1 0}\n".repeat(2);
    expect(&no_money, "bank", 2, "no read has a balance");
    expect(&no_money, "bank --accounts 0-1", 64, "name each account");
}
