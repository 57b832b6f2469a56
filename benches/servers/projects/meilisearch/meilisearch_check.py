"""Checks that each swap happens once, and that each task ends. A task may fail only through the client's fault."""

import json
import sys

last = {entry["f"]: entry["value"].get("value") for entry in map(json.loads, sys.stdin) if entry["type"] == "ok"}
tasks = last.get("tasks", [])
broken = [task for task in tasks if task["error"] and task["error"]["type"] != "invalid_request"]
waiting = [task for task in tasks if task["status"] != "failed"]
if missing := sorted({"left", "swaps", "tasks"} - last.keys()):
    verdict = {"verdict": "pending", "property": "state-is-shown", "message": f"`{missing[0]}` never succeeded"}
elif waiting:
    task = waiting[-1]
    verdict = {"verdict": "pending", "property": "tasks-end", "message": f"task {task['uid']} is {task['status']}"}
elif last["left"] != ["left", "right"][last["swaps"] % 2]:
    message = f"after {last['swaps']} swaps, the index `left` is the one that began as `{last['left']}`"
    verdict = {"verdict": "pending", "property": "swaps-happen-once", "message": message}
elif broken:
    task = broken[-1]
    message = f"task {task['uid']} ({task['type']}) failed: {task['error']['message']}"
    verdict = {"verdict": "fail", "property": "tasks-succeed", "message": message, "detail": task["type"]}
else:
    verdict = {"verdict": "pass"}
print(json.dumps(verdict))
