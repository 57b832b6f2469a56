#!/usr/bin/env python3
"""An mdBook preprocessor that keeps the manual's links to source files working.

Those links leave docs/, so the book does not contain what they name. They lead into the checkout instead, or to the URL in
MISRULE_SOURCE_URL, under which a host shows the repository's files.
"""

import json
import os
import posixpath
import re
import sys
from typing import Any


def relinked(page: str, text: str) -> str:
    def replace(link: re.Match[str]) -> str:
        path = posixpath.normpath(posixpath.join("docs", posixpath.dirname(page), link[1]))
        if path.startswith("docs/"):
            return link[0]
        checkout = posixpath.relpath(".", posixpath.dirname(f"target/book/{page}"))
        base = os.environ.get("MISRULE_SOURCE_URL", checkout).rstrip("/")
        # mdBook would turn a relative link to NAME.md into one to NAME.html.
        return f"]({base}/{path.replace('.md', '%2Emd')})"

    return re.sub(r"\]\((\.\./[^)]*)\)", replace, text)


def visit(items: list[Any]) -> None:
    for chapter in (item["Chapter"] for item in items if "Chapter" in item):
        chapter["content"] = relinked(chapter["path"], chapter["content"])
        visit(chapter["sub_items"])


def main() -> None:
    if sys.argv[1:2] == ["supports"]:
        return
    _context, book = json.load(sys.stdin.buffer)
    visit(book["items"])
    json.dump(book, sys.stdout)


if __name__ == "__main__":
    main()
