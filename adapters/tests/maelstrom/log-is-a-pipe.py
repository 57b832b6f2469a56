"""A correct echo node that does all its input and output through asyncio, its log too."""
import asyncio
import json
import sys


async def main():
    loop = asyncio.get_running_loop()
    lines = asyncio.StreamReader()
    await loop.connect_read_pipe(lambda: asyncio.StreamReaderProtocol(lines), sys.stdin)
    out, _ = await loop.connect_write_pipe(asyncio.Protocol, sys.stdout)
    log, _ = await loop.connect_write_pipe(asyncio.Protocol, sys.stderr)
    async for line in lines:
        log.write(b"got " + line)
        message = json.loads(line)
        body = message["body"]
        reply = {"type": body["type"] + "_ok", "in_reply_to": body["msg_id"]}
        if "echo" in body:
            reply["echo"] = body["echo"]
        out.write(json.dumps({"src": message["dest"], "dest": message["src"], "body": reply}).encode() + b"\n")


asyncio.run(main())
