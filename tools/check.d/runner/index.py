#!/usr/bin/env python3
# SPDX-License-Identifier: LGPL-2.1-or-later
"""index.py [--check]: writes the index of the test scripts at the end of HACKING.md, or fails if it is outdated."""

import re
import sys
from collections.abc import Iterator
from pathlib import Path

from stages import STAGES, Kind
from tree import Tree

PAGE = Path(__file__).resolve().parents[3] / "HACKING.md"
MARKER = "<!-- tools/check.d/runner/index.py writes the rest of this file. -->\n"


def first_sentence(tree: Tree, path: str) -> str:
    comment = re.match(r'(?:#!.*\n)?# SPDX.*\n(?:((?:# .*\n)+)|"""((?s:.*?))""")', tree.text(path))
    if not comment:
        sys.exit(f"{path} needs a first comment that says what it tests")
    text = " ".join(re.sub("^# ", "", comment[1] or comment[2], flags=re.M).split())
    return re.sub(r"([|*<])", r"\\\1", re.split(r"(?<=\.) ", text)[0])


def index(tree: Tree) -> Iterator[str]:
    """A script that also runs on another release stands under the stage of its folder."""
    for name, stage in STAGES.items():
        paths = [job.program for job in stage.jobs(tree) if job.kind is Kind.SCRIPT and ("@" not in job.name or f"/{name}/" in job.program)]
        if paths:
            yield f"\n| stage `{name}` | |\n|---|---|\n"
        for path in dict.fromkeys(paths):
            yield f"| `{path.removeprefix('tests/')}` | {first_sentence(tree, path)} |\n"


def main() -> str | None:
    old = PAGE.read_text(encoding="utf-8")
    new = old[:old.index(MARKER)] + MARKER + "".join(index(Tree(PAGE.parent)))
    if sys.argv[1:] == ["--check"]:
        return None if new == old else "The index of HACKING.md is outdated. Run: tools/check.d/runner/index.py"
    PAGE.write_text(new, encoding="utf-8")
    return None


if __name__ == "__main__":
    sys.exit(main())
