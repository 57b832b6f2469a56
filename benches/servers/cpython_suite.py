"""Runs a module of CPython's tests for cpython.py, natively or in a node: cpython_suite.py MODULE.

It runs the tests that the file `wanted` names, or all if there is no such file.
"""

import json
import os
import re
import sys
import unittest
from collections.abc import Iterator
from pathlib import Path

# These look up real hosts, use socket families that servers do not, or only repeat a call for seconds.
LEFT_OUT = re.compile(
    r"HostnameRes|host_resolution|test_idna|etaddrinfo|getnameinfo|sethostname"
    r"|CAN|ISOTP|J1939|RDS|VSOCK|TIPC|SCTP|UDPLITE|Bluetooth|QIPCRTR|KernelCrypto|StressTest"
)


def cases(suite: unittest.TestSuite) -> Iterator[unittest.TestCase]:
    for test in suite:
        yield from cases(test) if isinstance(test, unittest.TestSuite) else [test]


def main() -> None:
    wanted = set(Path("wanted").read_text().split()) if Path("wanted").exists() else None
    for test in cases(unittest.defaultTestLoader.loadTestsFromName(f"test.test_{sys.argv[1]}")):
        name = test.id().split(".", 2)[2]
        if LEFT_OUT.search(name) or (wanted is not None and name not in wanted):
            continue
        result = unittest.TestResult()
        # A suite also runs the fixtures of the test's class.
        unittest.TestSuite([test]).run(result)
        problems = [text.strip().splitlines()[-1] for _, text in result.errors + result.failures]
        problems += [f"skipped: {why}" for _, why in result.skipped]
        os.write(1, f"\nresult {json.dumps([name, problems[0][:160] if problems else ''])}\n".encode())


if __name__ == "__main__":
    main()
