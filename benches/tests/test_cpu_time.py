"""Budgets are in CPU time, so the scripts must count each process of a campaign, also one that has ended."""

import signal
import subprocess
import sys
import unittest
from pathlib import Path

BENCHES = Path(__file__).resolve().parents[1]
sys.path[:0] = [str(BENCHES), str(BENCHES / "soak")]
import soak
from process_tree import usage

BURNT = 0.3
# The kernel rounds each of a process's times down to a tick.
COUNTED = BURNT - 0.05
MIB = 64
PRELUDE = f"""
import os, sys, time
def burn():
    while time.process_time() < {BURNT}:
        pass
def pause():
    print(flush=True)
    sys.stdin.read()
"""


def paused(code):
    """A process that has reached `pause`. It goes on when its input is closed."""
    process = subprocess.Popen([sys.executable, "-c", PRELUDE + code], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
    assert process.stdout.readline() == b"\n"
    return process


class CpuTime(unittest.TestCase):
    def test_a_running_grandchild_counts(self):
        code = f"""
if os.fork() or os.fork():
    os.wait()
else:
    burn()
    held = b"x" * ({MIB} << 20)
    pause()
"""
        with paused(code) as process:
            used = usage(process.pid)
        self.assertGreaterEqual(used.cpu_seconds, COUNTED)
        self.assertGreaterEqual(used.resident_kib, MIB << 10)
        self.assertEqual(usage(process.pid), (0, 0))

    def test_a_child_that_has_ended_counts(self):
        code = """
if os.fork():
    os.wait()
    pause()
else:
    burn()
"""
        with paused(code) as process:
            self.assertGreaterEqual(usage(process.pid).cpu_seconds, COUNTED)

    def test_the_orphan_of_a_killed_worker_counts(self):
        code = """
if os.fork():
    os.wait()
else:
    burn()
    pause()
"""
        soak.adopt_orphans()
        before = soak.cpu_seconds()
        with paused(code) as process:
            process.kill()
            self.assertEqual(process.wait(), -signal.SIGKILL)
        self.assertGreaterEqual(soak.cpu_seconds() - before, COUNTED)
