# SPDX-License-Identifier: LGPL-2.1-or-later
"""Finds the files on which a job's result depends.

They are the job's program, the places that the job and its preparations declare, and all that the program names, directly or through
other test code. A name counts wherever it stands, except in a comment. A computed path counts as the folder of its literal part. A
wrong guess should run a test too often, never too seldom."""

import os
import re
from collections.abc import Iterator

from stages import BUILT_TESTS, DOCUMENTS, EVERY_JOB, HARNESS, LINT_RULES, OUTSIDE_THE_PRODUCT, Job, Reads
from tree import Tree, is_below

# The computed paths in these files are pages or sources that their callers name.
NAMED_BY_CALLERS = ("tests/harness/guide.py", "tests/harness/manual.sh", "tests/harness/mutants.sh")
# Test code builds the paths of such files from parts, so the name alone counts, in whichever folder.
FOUND_BY_NAME = (".md", ".scd", ".py", ".S")
# Test code names these folders as Python's search path. Its imports say what it uses of them.
SEARCH_PATHS = ("tests", "tests/harness", "tests/interop")

# The comments of shell, Python and C that begin a line, and the lines with which a script finds the top of the tree.
NO_CODE = re.compile(r'^ *#(?!\s*(include|define)\b).*|^"""(?s:.*?)"""|^ */\*(?s:.*?)\*/|^top=.*|^cd "\$top"$', re.M)
OWN_FOLDER = re.compile(r"\$\(dirname \$(0|\{BASH_SOURCE\[0\]\})\)|\$\{0%/\*\}")
WORD = re.compile(r"[\w$./*@+{},-]+")
BRACES = re.compile(r"\{([^{}]*,[^{}]*)\}")
WHOLE_TREE = re.compile(r"^.*(?<!LAB_SHOW)[ =]\$top/?(?=[\s);]|$)", re.M)
COMPUTED_PAGE = re.compile(r"(\*|\$\w+)\.(md|scd)$")
IMPORT = re.compile(r"(?:\bfrom ([\w.]+) )?(?:\bimport|\bpython3 -m) (\([^)]*\)|[\w., ]+)")


def expand_braces(word: str) -> list[str]:
    if not (braces := BRACES.search(word)):
        return [part.strip("{}") for part in word.split(",")]
    return [result for choice in braces[1].split(",") for result in expand_braces(word[:braces.start()] + choice + word[braces.end():])]


def is_test_code(path: str) -> bool:
    if is_below(path, ("tests/data", "tests/fuzz/corpus")):
        return path.endswith(".py")
    return is_below(path, ("tests", "tools")) and not is_below(path, ("tools/check.d/runner",)) and not path.endswith("-exempt")


class Inputs:
    def __init__(self, tree: Tree) -> None:
        self.tree = tree
        self._by_name: dict[str, set[str]] = {}
        self._named: dict[str, set[str]] = {}
        for path in tree.stamps:
            self._by_name.setdefault(os.path.basename(path), set()).add(path)
        self._product = self.tree.below("") - self.tree.below(*OUTSIDE_THE_PRODUCT)
        self._built_tests = self.tree.below(*BUILT_TESTS) | {path for path in self.tree.below("tests") if path.endswith((".c", ".h", "meson.build"))}

    def of(self, job: Job) -> set[str]:
        reads = job.reads.union(*(preparation.reads for preparation in job.needs))
        if Reads.EVERYTHING in reads:
            return self.tree.below("")
        found = self.tree.below(*EVERY_JOB, *(preparation.program for preparation in job.needs))
        if Reads.LINT_RULES in reads:
            found |= self.tree.below(*LINT_RULES)
        found |= self._closure(job.program, self._built_tests if Reads.BUILT_TESTS in reads else set())
        if Reads.PRODUCT in reads:
            found |= self._product | self.tree.below(*HARNESS)
        if Reads.DOCUMENTS in reads:
            found |= self.tree.below(*DOCUMENTS)
        return found

    def _closure(self, program: str, others: set[str]) -> set[str]:
        found: set[str] = set()
        pending = self.tree.below(program) | others
        while pending:
            found.add(path := pending.pop())
            if is_test_code(path):
                if path not in self._named:
                    self._named[path] = set().union(*self._references(path))
                pending |= self._named[path] - found
        return found

    def _references(self, path: str) -> Iterator[set[str]]:
        text = re.sub(r"[\"']", "", NO_CODE.sub("", self.tree.text(path)))
        if path.endswith(".sh") and re.search(r"dirname \$0|\$\{0%", text):  # the folder of whichever script sources it
            yield self.tree.below("tests")
        text = re.sub(r"\$\{(\w+)\}", r"$\1", OWN_FOLDER.sub("$OWN_FOLDER", text))
        # What the tools compute are places in the product, or paths that their callers name.
        is_literal_only = path in NAMED_BY_CALLERS or is_below(path, ("tools",))
        for command in [] if is_literal_only else WHOLE_TREE.findall(text):
            yield self._product | self._built_tests | self.tree.below("man") if "meson setup" in command else self.tree.below("")
        for package, modules in IMPORT.findall(text):
            for name in re.findall(r"\w+", f"{package} {modules}"):
                yield set(filter(is_test_code, self._by_name.get(f"{name}.py", ())))
        words = [word for word in set(WORD.findall(text)) if "/" in word or "." in word or "$OWN_FOLDER" in word or word in DOCUMENTS]
        for word in {word for written in words for word in expand_braces(written)}:
            if not is_literal_only or not re.search(r"[$*]", word.removeprefix("$top").removeprefix("$OWN_FOLDER")):
                yield self._meanings(word, os.path.dirname(path))

    def _meanings(self, word: str, folder: str) -> set[str]:
        if "$BUILD/tests/" in word:
            return self._built_tests
        if "$top/" in word:
            return self._place("", word.partition("$top/")[2])
        if "$OWN_FOLDER" in word:
            return self._place(folder, word.partition("$OWN_FOLDER")[2].lstrip("/"))
        if COMPUTED_PAGE.search(word):
            return self.tree.below(*DOCUMENTS)
        found = self._by_bare_name(os.path.basename(word), folder)
        if re.search(r"\w/[\w$*]", word):
            if not word.startswith("/") and word.partition("/")[0] in self.tree.folders:
                found |= self._place("", word)
            while folder:
                found |= self.tree.below(os.path.normpath(f"{folder}/{word}"))
                folder = os.path.dirname(folder)
        return found

    def _by_bare_name(self, name: str, folder: str) -> set[str]:
        """A name without a dot is no script's: many of those are ordinary words."""
        if name.endswith(FOUND_BY_NAME) or (name in DOCUMENTS and name in self.tree):
            return set(self._by_name.get(name, ()))
        return self.tree.below(f"{folder}/{name}") if "." in name.strip(".") else set()

    def _place(self, base: str, written: str) -> set[str]:
        literal = re.split(r"[$*]", written)[0]
        if literal != written:
            return self.tree.below(os.path.normpath(f"/{base}/{os.path.dirname(literal)}").lstrip("/"))
        path = os.path.normpath(os.path.join(base, written))
        return set() if path in SEARCH_PATHS else self.tree.below(path)
