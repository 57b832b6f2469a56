"""Runs other projects' tests of system calls natively and in a node. README.md has the method.

    suites.py MISRULE go                  > go.csv
    suites.py MISRULE libuv BUILT_SOURCE  > libuv.csv
    suites.py MISRULE ltp BUILT_SOURCE    > ltp.csv

It prints a row for each test that passes natively, and exits with 1 if a difference is neither reported by
misrule nor listed in documented.toml. It needs root and iproute2.
"""

import argparse
import csv
import os
import re
import shutil
import subprocess
import sys
import tempfile
import tomllib
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from shlex import quote

DIFFERENCES = Path(__file__).resolve().parents[3] / "fuzzer/sim/syscalls/README.md"
GO_PACKAGES = ["os", "net", "syscall", "time"]
ENVIRONMENT = {"PATH": "/usr/bin:/usr/sbin", "HOME": "/nonexistent"}
# A test sees only loopback, and can signal only its own processes.
NAMESPACES = ["unshare", "--net", "--ipc", "--pid", "--mount-proc", "--kill-child"]
NOBODY = ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"]
COMMAND = "parallel_driver_test"
SCHEDULE = f"""misrule schedule 7
target server 0.1.0
set nodes=1
set template=template
contract tcp,ordered
seed 1

request 1 {COMMAND} seed=1
timer 1 10m
"""
SECONDS_MAX = 30
PASSED = "the test exits with 0"
# Go and libuv exit with 0 after a test that they skip.
SKIPPED = re.compile(r"(^|command: )--- SKIP|# SKIP", re.MULTILINE)
# libuv tries io_uring in each test, and does without it.
REPORT = re.compile(
    r"(?:misrule lacks (?!io_uring_setup)|^error: |^warning: (?=a program was too busy))([^;\n]*)", re.MULTILINE
)
COMPLAINT = re.compile(r"TFAIL|TBROK|TCONF|TWARN|Assertion failed|_test\.go:\d+:|panic:|not ok|SKIP")


def output_of(*command: str | Path) -> str:
    return subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True).stdout


def show_to_node(source: Path) -> None:
    """A node sees a directory in the real /tmp only if it is on a search path."""
    ENVIRONMENT["PATH"] += f":{source}"


def tests_of_go(scratch: Path) -> dict[str, str]:
    """Like the other suites, it gives each test's name and its shell command."""
    source = Path(output_of("go", "env", "GOROOT").strip(), "src").resolve()
    show_to_node(source)
    # Some tests skip unless they find the program `go`.
    show_to_node(Path(shutil.which("go") or "").parent)
    tests = {}
    for package in GO_PACKAGES:
        program = scratch / f"{package}.test"
        output_of("go", "test", "-c", "-vet=off", "-o", program, package)
        run = f"cd {quote(str(source / package))} && {program} -test.short -test.v"
        for name in output_of(program, "-test.list", "^Test").split():
            tests[f"{package}.{name}"] = f"{run} -test.run '^{name}$'"
    return tests


def tests_of_libuv(source: Path) -> dict[str, str]:
    show_to_node(source)
    program = next(source.rglob("uv_run_tests_a"))
    names = [line.split()[0] for line in output_of(*NOBODY, program, "--list").splitlines()]
    run = f"mkdir test && cp -r {quote(str(source / 'test/fixtures'))} test && {quote(str(program))}"
    return {name: f"{run} {name}" for name in names}


def tests_of_ltp(source: Path) -> dict[str, str]:
    built = [path.with_suffix("") for path in sorted(source.glob("testcases/kernel/syscalls/*/*.c"))]
    programs = [path for path in built if path.is_file() and not path.name.endswith(("_child", "_helper"))]
    # A node has no file with the kernel's configuration, for which some tests look first.
    return {it.name: f"KCONFIG_SKIP_CHECK=1 PATH=$PATH:{quote(str(it.parent))} {it.name}" for it in programs}


def run(test: str, misrule: Path | None) -> str:
    """Runs a shell command in a node, or natively without `misrule`. Returns all output."""
    with tempfile.TemporaryDirectory() as scratch:
        shutil.chown(scratch, "nobody")
        script = Path(scratch, "template", COMMAND)
        script.parent.mkdir()
        script.write_text(f"#!/bin/sh\n{test} </dev/null\necho the test exits with $?\n")
        script.chmod(0o755)
        Path(scratch, "test.schedule").write_text(SCHEDULE)
        native = [*NAMESPACES, "sh", "-c", 'ip link set lo up && "$@"', "sh", *NOBODY, str(script)]
        command = [str(misrule), "replay", "test.schedule", "--log"] if misrule else native
        return subprocess.run(
            ["timeout", "--signal=KILL", str(SECONDS_MAX), *command],
            cwd=scratch,
            env=ENVIRONMENT,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            errors="replace",
            check=False,
        ).stdout


def has_passed(output: str) -> bool:
    return PASSED in output and not SKIPPED.search(output)


def judge(output: str) -> tuple[str, str]:
    """The result of a run in a node, and the reason for it."""
    if has_passed(output):
        return "agrees", ""
    if lacking := REPORT.findall(output):
        return "reported", ", ".join(dict.fromkeys(lacking))
    complaints = (line.split("command: ")[-1].strip() for line in output.splitlines() if COMPLAINT.search(line))
    return "differs", next(complaints, "it does not end")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("misrule", type=lambda text: Path(text).resolve(strict=True))
    parser.add_argument("suite", choices=["go", "libuv", "ltp"])
    parser.add_argument("source", nargs="?", type=lambda text: Path(text).resolve(strict=True))
    parser.add_argument("--rows", type=Path, help="run only the tests of these earlier rows, and none natively")
    parser.add_argument("--logs", type=Path, help="a directory for the output of each test that does not agree")
    asked = parser.parse_args()
    if (asked.source is None) != (asked.suite == "go"):
        parser.error("libuv and ltp need their built source, and go needs none")
    areas = tomllib.loads(Path(__file__).with_name("documented.toml").read_text())
    page = DIFFERENCES.read_text()
    if unknown := [area for suite in areas.values() for area in suite if f"\n| {area} |" not in page]:
        parser.error(f"{DIFFERENCES} has no rows {unknown}")
    documented = {test: area for area, tests in areas.get(asked.suite, {}).items() for test in tests}
    out = csv.writer(sys.stdout, lineterminator="\n")
    out.writerow(["test", "result", "reason"])
    silent = 0
    with tempfile.TemporaryDirectory() as scratch:
        Path(scratch).chmod(0o755)
        lister = {"go": tests_of_go, "libuv": tests_of_libuv, "ltp": tests_of_ltp}[asked.suite]
        tests = lister(asked.source or Path(scratch))
        if asked.rows:
            names = [row["test"] for row in csv.DictReader(asked.rows.read_text().splitlines())]
        else:
            # Native tests mostly sleep.
            with ThreadPoolExecutor(6) as pool:
                outputs = pool.map(lambda test: run(test, None), tests.values())
                names = [name for name, output in zip(tests, outputs, strict=True) if has_passed(output)]
        with ThreadPoolExecutor(os.cpu_count()) as pool:
            outputs = pool.map(lambda name: run(tests[name], asked.misrule), names)
            for name, output in zip(names, outputs, strict=True):
                result, reason = judge(output)
                if result == "differs" and name in documented:
                    result, reason = "documented", documented[name]
                if result != "agrees" and asked.logs:
                    (asked.logs / f"{asked.suite}-{name}.log").write_text(output)
                silent += result == "differs"
                out.writerow([name, result, reason[:200]])
    sys.exit(silent > 0 or not names)


if __name__ == "__main__":
    main()
