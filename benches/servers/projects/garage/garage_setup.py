"""garage_setup.py ADDRESS...: joins the nodes, and creates the bucket and the key that garage_client.py uses."""

import json
import sys
import time
from http.client import HTTPConnection
from typing import Any

ADDRESSES = sys.argv[1:]
KEY = "GK" + "0" * 24


def ask(call: str, body: object = None, address: str = ADDRESSES[0]) -> Any:
    server = HTTPConnection(address, 3903, timeout=5)
    method, text = ("GET", None) if body is None else ("POST", json.dumps(body))
    server.request(method, f"/v2/{call}", text, {"Authorization": "Bearer admin"})
    reply = server.getresponse()
    if reply.status != 200:
        sys.exit(f"{call}: {reply.read().decode()}")
    return json.load(reply)


ids = {address: next(iter(ask("GetNodeInfo?node=self", address=address)["success"])) for address in ADDRESSES}
for address in ADDRESSES:
    ask("ConnectClusterNodes", [f"{node}@{peer}:3901" for peer, node in ids.items() if peer != address], address)
if ask("GetClusterLayout")["version"] == 0:
    roles = [{"id": node, "zone": address, "capacity": 10**9, "tags": []} for address, node in ids.items()]
    ask("UpdateClusterLayout", {"roles": roles})
    ask("ApplyClusterLayout", {"version": 1})
if not ask("ListKeys"):
    ask("ImportKey", {"accessKeyId": KEY, "secretAccessKey": "0" * 64})
bucket = (ask("ListBuckets") or [ask("CreateBucket", {"globalAlias": "test"})])[0]
ask("AllowBucketKey", {"bucketId": bucket["id"], "accessKeyId": KEY, "permissions": {"read": True, "write": True}})
# Garage saves the addresses of its peers once a minute. Until then, restarted nodes cannot find each other.
time.sleep(61)
