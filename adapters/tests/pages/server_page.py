"""Writes the page of a server that loses a write, among other faults and with markup in a long log."""

import json
import pathlib
import subprocess
import sys

STORE = pathlib.Path(__file__).resolve().parents[1] / "servers" / "store.py"
REQUESTS = {"get": {"send": "GET /{key}"}, "put": {"send": "PUT /{key}/{value}"}}
OPERATORS = {"chatter": "sh -c 'seq 450; echo \"</script><img src=x>\"'"}
SCHEDULE = f"""misrule schedule 7
target server 0.1.0
set client=http:80
set node={sys.executable} -S {STORE} lazy
set nodes=2
set operators={json.dumps(OPERATORS)}
set requests={json.dumps(REQUESTS)}
contract tcp,ordered
seed 1

request 1 put k0=7 client=1
timer 1 replies
cut 1->2
pause 2
request 2 put k1=8 client=2
timer 1 3s
kill 2
request 2 chatter
stall 2 500
timer 1 1s
heal 1->2
crash 1
timer 2 100ms
restart 1
timer 1 1s
request 1 get k0 client=1
timer 1 replies
"""


def write_server_page(misrule, page):
    schedule = page.with_suffix(".schedule")
    schedule.write_text(SCHEDULE)
    page.write_bytes(subprocess.check_output([misrule, "export", schedule, "--trust", "--as", "html"]))
