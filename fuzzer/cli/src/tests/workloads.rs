//! `history` on banks, counters, sets, and registers that held values before the history began.

use super::jepsen::{check, expect};

macro_rules! case {
    ($name:literal) => {
        include_str!(concat!("histories/", $name, ".edn"))
    };
}

#[test]
fn each_workload_passes_a_valid_history_and_names_the_lines_of_an_invalid_one() {
    for (spec, valid, invalid, report) in [
        (
            "bank",
            case!("bank/valid"),
            case!("bank/invalid"),
            "wrong-total: the balances add up to 70, not to 100 as in the first read
  line 1-2         process 0: read -> [[0,60],[1,40]]
  line 4-5         process 1: read -> [[0,30],[1,40]]\n",
        ),
        (
            "counter",
            case!("counter/valid"),
            case!("counter/invalid"),
            "out-of-bounds: a read returned 3, but the adds allow 5 to 9
  line 11-12       process 1: read -> 3\n",
        ),
        (
            "set",
            case!("set/valid"),
            case!("set/invalid"),
            "lost: the final read lacks 2, whose add was acknowledged before
  line 3-4         process 1: add 2 -> ok
  line 9-10        process 1: read -> [1,3]\n",
        ),
        (
            "set-full",
            case!("set-full/valid"),
            case!("set-full/invalid"),
            "lost: the last read lacks 1, whose add was acknowledged before
  line 1-4         process 0: add 1 -> ok
  line 11-12       process 1: read -> [2]\n",
        ),
    ] {
        expect(valid, spec, 0, "");
        let ran = check(invalid, spec);
        assert!(ran.code == 1 && ran.out.starts_with(report) && ran.err.is_empty(), "{ran:?}");
        let without_reads: Vec<&str> = valid.lines().filter(|line| !line.contains(":read")).collect();
        expect(&without_reads.join("\n"), spec, 2, "the verdict is inconclusive: no read succeeded");
        expect(valid, &format!("{spec} --sequential"), 64, "--sequential does not apply");
        assert_eq!(check(valid, &format!("{spec} --steps 1")).code, 2);
    }
}

#[test]
fn flags_describe_a_bank() {
    let valid = case!("bank/valid");
    expect(valid, "bank --total 100 --accounts 0,1,2", 0, "");
    expect(valid, "bank --total -100", 1, "");
    expect(valid, "bank --accounts 0", 1, "");
    let overdrawn = valid.replace("{0 30, 1 70}", "{0 -30, 1 130}");
    expect(&overdrawn, "bank", 1, "");
    expect(&overdrawn, "bank --negative-balances", 0, "");
    for flag in ["--total 1", "--accounts 1", "--negative-balances", "--strict", "--initial 0"] {
        expect(case!("counter/valid"), &format!("counter {flag}"), 64, "does not apply to --spec counter");
    }
    let json = r#"{"process":0,"type":"invoke","f":"read"}
{"process":0,"type":"ok","f":"read","value":{"0":60,"1":40}}"#;
    expect(json, "bank --total 100 --accounts 0,1", 0, "");
    expect(json, "bank", 2, "no total is given");
}

#[test]
fn a_set_may_be_stale_but_has_no_element_twice_or_without_a_cause() {
    let stale = "0 :invoke :add 1\n0 :ok :add 1\n0 :invoke :read nil\n0 :ok :read #{}\n\
                 0 :invoke :read nil\n0 :ok :read #{1}";
    expect(stale, "set-full", 0, "line 4: stale: a read lacks 1");
    expect(stale, "set-full --strict", 1, "");
    let told = check(stale, "set-full --json").json();
    let excused = &told["excused"][0];
    assert!(excused["name"] == "stale" && excused["count"] == 1 && told["unchecked"].is_null(), "{told}");
    assert_eq!(excused["operations"][1]["returned"], 4);
    let early = "0 :invoke :read nil\n0 :ok :read #{1}\n0 :invoke :add 1\n0 :ok :add 1".to_owned();
    for (text, name) in [
        (stale.replace(":ok :add", ":fail :add"), "failed-add"),
        (stale.replace("#{1}", "[1 1]"), "duplicated"),
        (stale.replace("#{1}", "#{1 2}"), "unexpected"),
        (early, "future-read"),
    ] {
        for spec in ["set", "set-full"] {
            check(&text, spec).expect_out(1, name);
        }
    }
}

#[test]
fn a_bank_that_is_first_read_after_a_transfer_needs_its_total() {
    let late = case!("bank/valid").splitn(3, '\n').last().unwrap();
    expect(late, "bank", 2, "add --total");
    expect(late, "bank --total 100", 0, "");
    expect(late, "bank --total 130", 1, "");
}

#[test]
fn each_key_is_an_object_of_its_own() {
    let text = "0 :invoke :add [:a 1]\n0 :ok :add [:a 1]\n0 :invoke :add [:b 2]\n0 :ok :add [:b 2]\n\
                0 :invoke :read [:a nil]\n0 :ok :read [:a #{1}]\n";
    expect(text, "set", 65, "add --independent");
    expect(text, "set --independent", 2, "key \"b\": no read succeeded");
    let both = format!("{text}0 :invoke :read nil\n0 :ok :read [:b #{{2}}]\n0 :invoke :read nil");
    expect(&both, "set --independent", 0, "");
    expect(&both.replace("#{2}", "#{1 2}"), "set --independent", 1, "");
}

#[test]
fn a_history_of_another_workload_is_refused_at_its_position() {
    expect(case!("bank/valid"), "counter", 65, "history:3:57: expected add, read, found `transfer`");
    expect(case!("set/valid"), "counter", 65, "history:10:68: `read` answers a whole number, found [1,2,3]");
    expect(case!("counter/valid"), "set", 65, "history:5:67: `read` answers a set or a list, found 2");
}

#[test]
fn a_long_read_is_cut_in_the_report() {
    let elements: Vec<String> = (0..10_000).map(|element| element.to_string()).collect();
    let ran = check(&format!("0 :invoke :read nil\n0 :ok :read [{}]", elements.join(" ")), "set");
    assert!(ran.code == 1 && ran.out.contains("(10000 in all)") && ran.out.len() < 500, "{ran:?}");
}

#[test]
fn values_from_before_the_history_hide_no_anomaly() {
    let skew = case!("preloaded-values/write-skew");
    let ran = check(skew, "rw-register --preloaded --consistency-models serializable");
    assert!(ran.code == 1 && ran.out.starts_with("G2-item: "), "{ran:?}");
    expect(skew, "rw-register --preloaded --consistency-models snapshot-isolation", 0, "");
    expect(case!("preloaded-values/lost-update"), "rw-register --preloaded", 1, "");
    for model in misrule_history::transactions::Model::ALL {
        let flags = format!("rw-register --preloaded --consistency-models {model}");
        expect(case!("preloaded-values/valid"), &flags, 0, "");
    }
}
