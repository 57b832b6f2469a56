"""Runs CPython's tests of system calls natively and in a node. Prints a row for each that passes natively.

    cpython.py MISRULE [MODULE...] > results/cpython.csv

It needs root, and Debian's libpython3.11-testsuite, redis-server and iproute2. The native run has the user
`nobody`, as a node does, and a network namespace with only the loopback interface.
"""

import argparse
import csv
import json
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

MODULES = ["os", "socket", "signal", "mmap", "fcntl", "select", "selectors", "poll", "epoll"]
SUITE = Path(__file__).with_name("cpython_suite.py")
PYTHON = "/usr/bin/python3"
ENVIRONMENT = {"PATH": "/usr/bin:/usr/sbin", "HOME": "/nonexistent"}
ISOLATED = 'ip link set lo up && exec setpriv --reuid=65534 --regid=65534 --clear-groups "$@"'
WAITS = ["timer 1 3s"] * 100


def run(command: list[str], directory: Path) -> subprocess.CompletedProcess[str]:
    return subprocess.run(
        command, cwd=directory, env=ENVIRONMENT, input="", capture_output=True, errors="replace", check=False
    )


def problems_in(output: str) -> dict[str, str]:
    """By the name of the test. One that passes has the empty text."""
    return dict(json.loads(pair) for pair in re.findall(r"result (\[.*\])$", output, re.MULTILINE))


def natively(module: str, directory: Path) -> list[str]:
    done = run(["unshare", "--net", "sh", "-c", ISOLATED, "sh", PYTHON, SUITE.name, module], directory)
    if done.returncode != 0:
        sys.exit(done.stderr)
    return [name for name, problem in problems_in(done.stdout).items() if not problem]


def simulated(misrule: Path, module: str, tests: list[str], directory: Path) -> dict[str, str]:
    """Runs tests as an operator's command, until one ends the replay or hangs."""
    lines = [
        "misrule schedule 7",
        "target server 0.1.0",
        "set nodes=1",
        "set node=redis-server --hz 1",
        "set client=resp:6379",
        'set requests={"get":{"send":"GET {key}"},"put":{"send":"SET {key} {value}"}}',
        "set files=" + json.dumps({"wanted": " ".join(tests)}),
        "set operators=" + json.dumps({"run": f"{PYTHON} {SUITE.name} {module}"}),
        "contract tcp,ordered",
        "seed 1\n",
        "request 1 run",
    ]
    (directory / "tests.schedule").write_text("\n".join([*lines, *WAITS, ""]))
    done = run([str(misrule), "replay", "tests.schedule", "--log"], directory)
    problems = problems_in(done.stdout + done.stderr)
    if missing := [name for name in tests if name not in problems]:
        error = re.search(r"error: ([^;\n]*)", done.stderr)
        problems[missing[0]] = error[1] if error else "did not end"
    return problems


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("misrule", type=lambda text: Path(text).resolve(strict=True))
    parser.add_argument("modules", nargs="*", default=MODULES)
    asked = parser.parse_args()
    out = csv.writer(sys.stdout, lineterminator="\n")
    out.writerow(["module", "test", "difference"])
    for module in asked.modules:
        with tempfile.TemporaryDirectory() as scratch:
            shutil.chown(scratch, "nobody")
            shutil.copy(SUITE, scratch)
            tests = natively(module, Path(scratch))
            while tests:
                problems = simulated(asked.misrule, module, tests, Path(scratch))
                out.writerows([module, *row] for row in problems.items())
                sys.stdout.flush()
                tests = [name for name in tests if name not in problems]


if __name__ == "__main__":
    main()
