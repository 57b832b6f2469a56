use super::{Cause, stable_words};
use misrule_world::Rng;

const PYTHON: &str = "Traceback (most recent call last):
  File \"/tmp/x81/node.py\", line 12, in <module>
    serve()
  File \"/tmp/x81/node.py\", line 7, in read
    return json.loads(values[key])
           ^^^^^^^^^^^^^^^^^^^^^^^
  File \"/usr/lib/python3.11/json/__init__.py\", line 346, in loads
    return _default_decoder.decode(s)
json.decoder.JSONDecodeError: Expecting value: line 1 column 1 (char 0)";

fn signature(log: &str) -> String {
    Cause::of(&log.lines().collect::<Vec<_>>()).unwrap().signature
}

#[test]
fn a_signature_has_the_kind_and_the_place_of_a_failure_but_no_value() {
    for (log, expected) in [
        (PYTHON, "json.decoder.JSONDecodeError in read at return json.loads(values[key])"),
        (
            "thread 'worker' (812) panicked at src/log.rs:2:5:\nentry 7 is gone\nnote: run with",
            "thread panicked at log.rs entry is gone",
        ),
        (
            "panic: no entry 17\ngoroutine 1 [running]:\npanic({0x1})\n\tpanic.go:7\n\
             main.(*Log).get(0xc0)\n\tm.go:3",
            "panic no entry in main.(*Log).get",
        ),
        (
            "n.js:1\nTypeError: Cannot read 'k3'\n    at parse (node:json:1)\n    \
             at apply (/a/n.js:1:7)\nNode.js v26",
            "TypeError Cannot read in apply",
        ),
        (
            "Exception in thread \"main\" java.io.IOException: gone\n\tat java.io.F.f(F.java:1)\n\
             \tat kv.Log.get(Log.java:9)",
            "Exception in thread java.io.IOException gone in kv.Log.get",
        ),
        (
            "db: pool.c:77: take_slot: Assertion `free > 0' failed.\n=== CRASH REPORT ===\n\
             unexpected_error_replies:0",
            "db pool.c take_slot Assertion free failed",
        ),
        (
            "7:M 09 Jan 2027 # === ASSERTION FAILED ===\n\
             7:M 09 Jan 2027 # ==> db.c:12 'de != NULL' is not true\n\
             # Errorstats\ntotal_error_replies:0",
            "ASSERTION FAILED db.c de NULL is not true",
        ),
        ("received {\"type\": \"read\"}", "received"),
        (
            "Traceback (most recent call last):\n  File \"a.py\", line 1, in put\nsqlite3.IntegrityError: x",
            "sqlite3.IntegrityError in put",
        ),
        (
            "  + Exception Group Traceback (most recent call last):\n  |   File \"a.py\", line 9, in main\n  \
             | ExceptionGroup: unhandled errors in a TaskGroup (1 sub-exception)\n  +-+------ 1 ------\n    \
             | Traceback (most recent call last):\n    |   File \"a.py\", line 3, in put\n    \
             | KeyError: 7\n    +------",
            "KeyError in put",
        ),
        ("replayed with 0 errors\nlistening\nno free slot", "replayed with errors; no free slot"),
        ("ERROR: no disk\nup\nERROR: aborting\nbye", "ERROR no disk; ERROR aborting; bye"),
        ("error in the header:\nno magic", "error in the header no magic"),
        ("listening\nSat Jan 9 10:00:01 can't open 'a.db', giving up", "cant open giving up"),
    ] {
        assert_eq!(signature(log), expected);
    }
}

#[test]
fn only_an_exception_a_panic_or_an_assertion_is_certain() {
    for (line, is_certain) in [("Assertion `x' failed", true), ("error: peer is slow", false), ("up", false)]
    {
        assert_eq!(Cause::of(&[line]).unwrap().is_certain, is_certain, "{line}");
    }
    assert_eq!(Cause::of(&[]), None);
    assert_eq!(Cause::exception(&["error: no need to panic"], false), None);
}

#[test]
fn of_chained_exceptions_the_one_that_was_not_caught_counts() {
    let thrown = |name: &str| {
        format!("Traceback (most recent call last):\n  File \"a.py\", line 1, in f\n{name}: x\n")
    };
    let link = "The above exception was the direct cause of the following exception:\n";
    let log = [thrown("First"), link.to_owned(), thrown("Second"), thrown("Later")].concat();
    let lines: Vec<_> = log.lines().collect();
    assert_eq!(Cause::exception(&lines, false).unwrap().signature, "Second in f");
    assert_eq!(Cause::exception(&lines, true).unwrap().signature, "Later in f");
}

#[test]
fn any_lines_have_a_cause_whose_words_have_no_numbers() {
    let mut pieces: Vec<&str> = PYTHON.lines().collect();
    pieces.extend(["'", "é\"", "\tat ", "\tx.go:", "panic: =", " ", "(", "12", "\n", "\n", "\n"]);
    let mut rng = Rng::new(1);
    for _ in 0..500 {
        let log: String = (0..8).map(|_| pieces[rng.below(pieces.len() as u32) as usize]).collect();
        let lines: Vec<_> = log.lines().collect();
        assert!(Cause::of(&lines).is_some_and(|cause| cause.at < lines.len()), "{log}");
        assert!(stable_words(&log).split(' ').all(|word| word.parse::<u32>().is_err()), "{log}");
    }
}
