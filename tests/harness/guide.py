#!/usr/bin/python3
# SPDX-License-Identifier: LGPL-2.1-or-later
"""Reads the procedures of the manual: code blocks of commands with a prompt, each followed by key lines of its output.

guide.py steps PAGE HEADING [BLOCK...]   prints the prompt, the command and the output of each step in that section, each ended by NUL.
                                         BLOCK counts the section's blocks with commands from 1
guide.py compare SHOWN                   fails unless standard input has the lines of the text SHOWN, in that order
guide.py untyped TOP                     fails if a block of TOP/docs is not followed by any script of TOP/tests
"""

import pathlib
import re
import sys

PROMPT = re.compile(r"(hosts|nodes|kvm\d|node\d)# (.*)")
# Whatever differs from one run to the next, other than by a fault.
VARYING = re.compile(r"\d{4}-\d\d-\d\d \d\d:\d\d:\d\d|\b[\d.]+ m?s\b|\b[0-9a-f]{32}\b")
FOLLOW = re.compile(r"""\b(?:follow|type_section) (\S+\.md) (?:'([^']*)'|"([^"]*)")((?: \d+\b(?!>))*)""")


def blocks(page):
    """Yields the heading and the steps of each block with commands. A step is [prompt, command, line of output...]."""
    heading, lines = None, None
    for line in page.read_text(encoding="utf-8").splitlines():
        if line == "```" and lines is None:
            lines = []
        elif line == "```":
            if PROMPT.fullmatch(lines[0]):
                yield heading, steps_of(lines)
            lines = None
        elif lines is not None:
            lines.append(line)
        elif line.startswith("#"):
            heading = line.lstrip("# ")


def steps_of(lines):
    steps = []
    for line in lines:
        if command := PROMPT.fullmatch(line):
            steps.append(list(command.groups()))
        else:
            steps[-1].append(line)
    return steps


def print_steps(page, heading, *numbers):
    section = [steps for title, steps in blocks(pathlib.Path(page)) if title == heading]
    numbers = [int(number) for number in numbers] or range(1, len(section) + 1)
    if not section or max(numbers) > len(section):
        return f"{page} has {len(section)} blocks of commands under '{heading}'"
    for number in numbers:
        for prompt, command, *output in section[number - 1]:
            print(prompt, command, "\n".join(output), sep="\0", end="\0")
    return None


def normalized(line):
    return VARYING.sub("\1", " ".join(line.split()))


def rows(text):
    """Joins the wrapped lines of a table's last column, since the widths of the other columns decide where they break."""
    return re.sub(r"\n {40,}", " ", text).splitlines()


def compare(shown):
    printed = map(normalized, rows(sys.stdin.read()))
    for line in rows(shown):
        pattern = ".*".join(re.escape(part.strip()) for part in normalized(line).split("..."))
        if line != "..." and not any(re.fullmatch(pattern, candidate) for candidate in printed):
            return f"no later line of the output is: {line}"
    return None


def untyped(top):
    top = pathlib.Path(top)
    followed = set()
    for script in top.glob("tests/*/*"):
        if script.is_file() and script.suffix in ("", ".sh"):
            for page, single, double, numbers in FOLLOW.findall(script.read_text(encoding="utf-8", errors="replace")):
                followed.update((page, single or double, number) for number in numbers.split() or ["all"])
    missing = []
    for page in sorted(top.glob("docs/*.md")):
        counts = {}
        for heading, _ in blocks(page):
            counts[heading] = counts.get(heading, 0) + 1
            if not followed & {(page.name, heading, "all"), (page.name, heading, str(counts[heading]))}:
                missing.append(f"no test follows block {counts[heading]} of '{heading}' in {page.name}")
    return "\n".join(missing) or None


if __name__ == "__main__":
    sys.exit({"steps": print_steps, "compare": compare, "untyped": untyped}[sys.argv[1]](*sys.argv[2:]))
