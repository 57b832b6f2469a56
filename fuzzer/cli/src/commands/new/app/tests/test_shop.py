"""An ordinary test of the running shop. It knows nothing of misrule."""

import json
import os
import time
import unittest
import uuid
from urllib.request import Request, urlopen


def ask(method, path):
    with urlopen(Request(os.environ["SHOP_URL"] + path, method=method), timeout=5) as response:
        return json.load(response)


class Orders(unittest.TestCase):
    def test_each_order_gets_a_receipt(self):
        for _ in range(3):
            ask("PUT", f"/orders/{uuid.uuid4().hex[:8]}")
        time.sleep(3)
        self.assertEqual(ask("GET", "/waiting"), [])
