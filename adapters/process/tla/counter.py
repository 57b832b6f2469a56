import json
import sys

me = 0
known: dict[int, int] = {}  # how much each node has added, as far as this one knows


def send(dest: str, **body: object) -> None:
    print(json.dumps({"src": f"n{me}", "dest": dest, "body": body}), flush=True)


def tell(**fields: object) -> None:
    print("misrule:", json.dumps(fields), file=sys.stderr, flush=True)


for line in sys.stdin:
    message = json.loads(line)
    src, body = message["src"], message["body"]
    if body["type"] == "init":
        me = int(body["node_id"][1:])
        known = {int(name[1:]): 0 for name in body["node_ids"]}
        send(src, type="init_ok", in_reply_to=body["msg_id"])
    elif body["type"] == "add":
        known[me] += body["delta"]
        tell(event="Add", args=[me, body["delta"]])
        for other in known.keys() - {me}:
            send(f"n{other}", type="count", count=known[me])
        send(src, type="add_ok", in_reply_to=body["msg_id"])
    elif body["type"] == "count":
        other = int(src[1:])
        if body["count"] > known[other] or "--bug" in sys.argv:
            known[other] = body["count"]
            tell(event="Merge", args=[me, other, body["count"]])
    elif body["type"] == "read":
        send(src, type="read_ok", value=sum(known.values()), in_reply_to=body["msg_id"])
    tell(view={"known": list(known.values())})
