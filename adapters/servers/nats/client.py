"""Keeps a set in a JetStream stream: `add` publishes a message, and `read` fetches them all.
For the workload `unique-ids`, `generate` claims the place after the last message, which only one client may get.

    client.py ADDRESS            answers the requests on standard input
    client.py ADDRESS --create   makes the stream
"""

import asyncio
import json
import sys
from contextlib import suppress
from typing import Any

import nats
from nats.js import JetStreamContext
from nats.js.errors import NotFoundError

STREAM = "set"


async def perform(stream: JetStreamContext, request: dict[str, Any]) -> dict[str, Any]:
    if request["type"] == "add":
        await stream.publish(STREAM, str(request["element"]).encode())
        return {"type": "add_ok"}
    if request["type"] == "generate":
        last = (await stream.stream_info(STREAM)).state.last_seq
        await stream.publish(STREAM, headers={"Nats-Expected-Last-Subject-Sequence": str(last)})
        return {"type": "generate_ok", "id": last}
    elements = []
    state = (await stream.stream_info(STREAM)).state
    for number in range(1, state.last_seq + 1):
        with suppress(NotFoundError):
            data = (await stream.get_msg(STREAM, number)).data or b""
            elements.append(int(data) if data.isdigit() else repr(data))
    return {"type": "read_ok", "value": elements}


async def answer(stream: JetStreamContext, request: dict[str, Any]) -> None:
    try:
        reply = await perform(stream, request)
    except (nats.errors.Error, OSError) as error:
        reply = {"type": "error", "text": str(error)}
    print(json.dumps({**reply, "in_reply_to": request["msg_id"]}), flush=True)


async def log(error: Exception) -> None:
    print(repr(error), file=sys.stderr)


async def main() -> None:
    connection = await nats.connect(sys.argv[1], error_cb=log, max_reconnect_attempts=-1, reconnect_time_wait=1, dont_randomize=True)
    stream = connection.jetstream(timeout=1)
    if "--create" in sys.argv:
        await stream.add_stream(name=STREAM, num_replicas=3)
        return
    lines = asyncio.StreamReader()
    await asyncio.get_running_loop().connect_read_pipe(lambda: asyncio.StreamReaderProtocol(lines), sys.stdin)
    async with asyncio.TaskGroup() as tasks:
        async for line in lines:
            tasks.create_task(answer(stream, json.loads(line)))


asyncio.run(main())
