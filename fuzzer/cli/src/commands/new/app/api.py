"""PUT /orders/ID places an order. GET /waiting lists the orders that have no receipt yet."""

import json
import os
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import psycopg


class Shop(BaseHTTPRequestHandler):
    def do_PUT(self) -> None:
        order = self.path.removeprefix("/orders/")
        with psycopg.connect(os.environ["DATABASE_URL"], autocommit=True) as db:
            if db.execute("insert into orders values (%s) on conflict do nothing", [order]).rowcount:
                # This stands for a call to a payment service.
                time.sleep(0.1)
                db.execute("insert into jobs values (%s)", [order])
        self.reply(order)

    def do_GET(self) -> None:
        with psycopg.connect(os.environ["DATABASE_URL"]) as db:
            rows = db.execute("select id from orders where not has_receipt").fetchall()
        self.reply([order for (order,) in rows])

    def reply(self, value: object) -> None:
        body = json.dumps(value).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


ThreadingHTTPServer(("", 8000), Shop).serve_forever()
