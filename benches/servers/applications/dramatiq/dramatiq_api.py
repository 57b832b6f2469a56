"""`POST /jobs/N` sends a message, and `GET /done` lists the jobs that have run."""

import json
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import redis
from dramatiq_tasks import finished, submit


class Handler(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        try:
            submit(int(self.path.removeprefix("/jobs/")))
        except redis.RedisError as error:
            self.reply(503, {"error": str(error)})
        else:
            self.reply(200, {})

    def do_GET(self) -> None:
        try:
            done = finished()
        except redis.RedisError as error:
            self.reply(503, {"error": str(error)})
        else:
            self.reply(200, {"done": done})

    def reply(self, status: int, value: object) -> None:
        body = json.dumps(value).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


if __name__ == "__main__":
    ThreadingHTTPServer(("", 8000), Handler).serve_forever()
