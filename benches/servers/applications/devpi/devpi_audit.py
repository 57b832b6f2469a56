"""A pytest plugin that checks all stored files, and then removes what earlier runs have left."""

import hashlib
import json
from typing import Any
from urllib.request import Request, urlopen

import pytest

HEADERS = {"Accept": "application/json", "Authorization": "Basic cm9vdDo="}  # root, without a password


def ask(url: str, method: str = "GET") -> Any:
    with urlopen(Request(url, method=method, headers=HEADERS), timeout=30) as reply:
        return json.load(reply).get("result")


def check_files(index: str) -> None:
    for project in ask(index)["projects"]:
        for release in ask(f"{index}/{project}").values():
            for link in release.get("+links", []):
                with urlopen(link["href"], timeout=30) as reply:
                    digest = hashlib.sha256(reply.read()).hexdigest()
                assert link["hash_spec"] == f"sha256={digest}", f"{link['href']} is damaged"


@pytest.fixture(scope="session", autouse=True)
def audit(pytestconfig: pytest.Config) -> None:
    """The tests use fixed names, so their users must go before each run."""
    server = pytestconfig.getoption("live_url")
    for name, user in ask(server).items():
        if name != "root":
            for index in user["indexes"]:
                check_files(f"{server}/{name}/{index}")
            ask(f"{server}/{name}", "DELETE")
