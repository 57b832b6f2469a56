//! `export` and `compare`, and the tests that `export` writes.

use super::Sandbox;
use crate::assert_passes;
use crate::toy::toy;
use std::panic::catch_unwind;

#[test]
fn each_format_is_written_to_a_new_file_or_printed() {
    let sandbox = Sandbox::new();
    let path = sandbox.found();
    for (format, part) in [
        ("itf", "\"vars\":[\"choice\",\"n1\",\"n2\"]"),
        ("shiviz", "\nn2 {\"n1\":1,\"n2\":2}\n"),
        ("perfetto", "\"name\":\"violates count-bounded: "),
        ("mermaid", "    n1->>n2: 1 Low@0\n"),
        ("text", "got 1->2 1"),
        ("test", "    misrule::assert_passes(toy::target(), schedule);\n"),
    ] {
        let printed = sandbox.run(&format!("export {path} --as {format}"));
        printed.expect_out(0, part);
        let ran = sandbox.run(&format!("export {path} --as {format} --out {format}.txt"));
        assert_eq!((ran.code, ran.last("verdict")), (0, "fail"), "{ran:?}");
        assert_eq!(sandbox.read(&format!("{format}.txt")), printed.out);
        let again = sandbox.run(&format!("export {path} --as {format} --out {format}.txt"));
        assert_eq!(again.code, 64, "never overwrites");
    }
    for wrong in ["--as text --function a::b", "--as test --function a::b();c", "--as png", ""] {
        assert_eq!(sandbox.run(&format!("export {path} {wrong}")).code, 64, "{wrong}");
    }
}

#[test]
fn an_exported_test_fails_until_the_bug_is_fixed() {
    let sandbox = Sandbox::new();
    let text = sandbox.read(&sandbox.found());
    let fails = |text: &str| {
        let panic = catch_unwind(|| assert_passes(toy(), text)).err();
        panic.map_or_default(|panic| panic.downcast_ref::<String>().unwrap().clone())
    };
    let shown = fails(&text);
    assert!(shown.starts_with("count-bounded: a node counts 5") && shown.contains("<- violates"), "{shown}");
    assert_eq!(fails(&text.replace("\ncontract", "\nset safe=on\ncontract")), "");
    assert!(fails(&text.replacen("Low 1\n", "High 1\n", 1)).contains("no such message waits"));
    assert!(fails(&text.replace("target toy", "target tyo")).contains("not of `toy`"));
}

#[test]
fn compare_shows_where_two_traces_part() {
    let sandbox = Sandbox::new();
    let path = sandbox.found();
    let ran = sandbox.run(&format!("compare {path} {path}"));
    assert_eq!((ran.code, ran.last("verdict_b")), (0, "fail"), "{ran:?}");
    assert!(ran.out.contains("All steps are the same."), "{}", ran.out);

    let text = sandbox.read(&path);
    let shorter = text.trim_end().rsplit_once('\n').unwrap().0;
    sandbox.write("other.schedule", &format!("{shorter}\ntimer 1 resend\n"));
    let ran = sandbox.run(&format!("compare {path} other.schedule"));
    assert!(
        ran.out.contains("The same up to step 4. Then:") && ran.out.contains("b    timer 1 resend"),
        "{}",
        ran.out
    );
    assert!(ran.out.lines().all(|line| line.chars().count() <= 80 || line.contains(&path)), "{}", ran.out);
    assert_eq!((ran.last("verdict_a"), ran.last("steps_same")), ("fail", "4"));

    // The trace that was recorded with the failure, before a fix.
    let recorded = path.replace("minimized.schedule", "trace.jsonl");
    let ran = sandbox.run(&format!("compare {recorded} {path}"));
    assert!(ran.out.contains("recorded, 5 steps") && ran.out.contains("All steps are the same."), "{ran:?}");
    sandbox.write("bad.jsonl", "{\"step\":1}\n");
    assert_eq!(sandbox.run(&format!("compare {path} bad.jsonl")).code, 65);
    assert_eq!(sandbox.run(&format!("compare {recorded} --set safe=on")).code, 64);

    sandbox.run(&format!("compare {path} --set bug=silent")).expect(0);
    assert_eq!(sandbox.run(&format!("compare {path}")).code, 64, "nothing to compare with");
    assert_eq!(sandbox.run(&format!("compare {path} --set bug=unheard-of")).code, 64);
}
