#!/usr/bin/python3
# SPDX-License-Identifier: LGPL-2.1-or-later
"""links.py DIRECTORY: prints each link of the installed Markdown files that leads to no file or heading in DIRECTORY, and then exits with 1."""

import pathlib
import re
import sys


def prose(page):
    return re.sub(r"^ *```.*?^ *```", "", page.read_text(encoding="utf-8"), flags=re.M | re.S)


def anchors(page):
    return {re.sub(r"[^\w -]", "", title.lower()).replace(" ", "-") for title in re.findall(r"^#+ (.*)", prose(page), flags=re.M)}


def faults(top):
    if not (top / "README.md").is_file():
        yield f"{top} has no README.md"
    for page in sorted(top.rglob("*.md")):
        for link in re.findall(r"\]\((?![a-z]+:)([^)\s]+)\)", prose(page)):
            name, _, anchor = link.partition("#")
            target = (page.parent / name).resolve() if name else page
            if not target.is_relative_to(top) or not target.exists():
                yield f"{page.relative_to(top)}: {name} is not installed"
            elif anchor and anchor not in anchors(target):
                yield f"{page.relative_to(top)}: {link} is not a heading"


sys.exit("\n".join(faults(pathlib.Path(sys.argv[1]).resolve())) or None)
