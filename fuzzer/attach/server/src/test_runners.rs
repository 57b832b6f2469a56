//! Reads the output of the common test runners.

/// The name of the test that has failed, if a runner says so in this line. What follows
/// the name, such as a time or an exception, differs between runs.
pub(crate) fn failed_test(line: &str) -> Option<&str> {
    let line = line.trim();
    let after = |start| line.strip_prefix(start);
    let of_pytest = after("FAILED ").and_then(|it| it.split(" - ").next()).filter(|it| it.contains("::"));
    let of_unittest = after("FAIL: ").or(after("ERROR: ")).filter(|name| name.starts_with("test"));
    let of_cargo = after("test ").and_then(|it| it.strip_suffix(" ... FAILED"));
    let of_tap =
        after("not ok ").map(|it| it.trim_start_matches(|it: char| it.is_ascii_digit() || " -".contains(it)));
    // Jest puts the same mark before what a suite has logged, and before its own warnings.
    let of_jest = after("● ").filter(|name| *name != "Console" && !name.ends_with("Warning:"));
    let of_go_or_node = after("--- FAIL: ").or(after("✖ ")).or(of_jest);
    of_pytest.or(of_unittest).or(of_cargo).or(of_tap).or(of_go_or_node)?.split(" (").next()
}

#[cfg(test)]
mod tests {
    use super::failed_test;

    #[test]
    fn a_failing_suite_is_known_by_its_first_failing_test() {
        for (line, expected) in [
            ("FAILED tests/shop.py::test_s3 - OSError: 7", Some("tests/shop.py::test_s3")),
            ("ERROR: test_pay (shop.Orders.test_pay)", Some("test_pay")),
            ("FAIL: test_pay (shop.Orders.test_pay)", Some("test_pay")),
            ("--- FAIL: TestPay (0.31s)", Some("TestPay")),
            ("not ok 2 - pays once", Some("pays once")),
            ("test pays ... FAILED", Some("pays")),
            ("✖ pays once (3.1ms)", Some("pays once")),
            ("  ● shop › pays", Some("shop › pays")),
            ("  ● Console", None),
            ("● Validation Warning:", None),
            ("FAILED (errors=1)", None),
            ("ERROR: no connection", None),
        ] {
            assert_eq!(failed_test(line), expected);
        }
    }
}
