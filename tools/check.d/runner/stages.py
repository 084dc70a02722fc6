# SPDX-License-Identifier: LGPL-2.1-or-later
"""The stages of tools/check: their packages and jobs, and what the jobs read."""

import os
import re
from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace
from enum import Enum, auto
from fnmatch import fnmatchcase

from tree import Tree

DOCUMENTS = ("docs", "man", "HACKING.md", "NEWS", "README.md")
HARNESS = ("tests/lib.sh", "tests/harness", "tests/ovirt")
LINT_RULES = (".clang-format", ".clang-tidy", ".shellcheckrc")
# With the C files of the other folders, these make up the test programs that meson builds.
BUILT_TESTS = ("tests/data", "tests/fuzz", "tests/unit")
# These count only for the jobs that name them. Any other file, also in a new folder, is part of the product.
OUTSIDE_THE_PRODUCT = (*DOCUMENTS, "tests", "ansible", "tools/check", "tools/check.d", "tools/bench", "tools/bench-chart", "tools/demo",
                       "tools/demo-broker", "tools/demo-hosts", ".ci", *LINT_RULES)
# These say how a job is built, run and judged.
EVERY_JOB = ("tools/check.d/lib.sh", "tools/check.d/runner/execute.py", "tools/check.d/runner/stages.py")


class Kind(Enum):
    SCRIPT = auto()  # one test, whose assertions print PASS NAME or FAIL NAME: WHY
    SUITE = auto()  # each such line is a test
    PREPARATION = auto()  # builds what other jobs need; only its exit status counts


class Reads(Enum):
    """What a job depends on without naming it."""
    PRODUCT = auto()  # with the harness
    BUILT_TESTS = auto()
    DOCUMENTS = auto()
    LINT_RULES = auto()
    EVERYTHING = auto()
    MIRRORS = auto()  # the packages of another release, which it downloads


@dataclass(frozen=True)
class Job:
    name: str
    kind: Kind
    program: str
    arguments: tuple[str, ...] = ()
    environment: tuple[tuple[str, str], ...] = ()  # "{top}" in a value is the top of the tree
    needs: tuple["Job", ...] = ()
    reads: frozenset[Reads] = frozenset()
    is_alone: bool = False  # it judges times, or uses all processors
    seconds: int = 1800  # only a hang takes this long

    def also(self, *reads: Reads) -> "Job":
        return replace(self, reads=self.reads.union(reads))

    def variant(self, name: str, *needs: "Job", **environment: str) -> "Job":
        return replace(self, name=f"{self.name}@{name}", needs=self.needs + needs, environment=tuple(environment.items()))


def preparation(*arguments: str) -> Job:
    return Job("prepare/" + "-".join(arguments), Kind.PREPARATION, "tools/check.d/prepare", arguments, is_alone=True, seconds=7200)


def suite(name: str, seconds: int = 7200) -> Job:
    return Job(name, Kind.SUITE, f"tools/check.d/{name}", is_alone=True, seconds=seconds)


PROGRAMS = preparation("programs").also(Reads.PRODUCT)
UNIT_PROGRAMS = preparation("unit-programs")
PACKAGES = preparation("packages").also(Reads.PRODUCT)
TESTED_PACKAGES = preparation("tested-packages").also(Reads.PRODUCT, Reads.BUILT_TESTS, Reads.DOCUMENTS)
TRIXIE_ROOT = preparation("trixie-root").also(Reads.PRODUCT, Reads.BUILT_TESTS, Reads.MIRRORS)
OTHER_PACKAGES = preparation("other-packages").also(Reads.PRODUCT, Reads.MIRRORS)
PACEMAKER_ROOT = preparation("pacemaker-root").also(Reads.MIRRORS)
IN_TRIXIE = "{top}/build-package/root"
IN_TESTING = "{top}/build-check/pacemaker-root"


def script(tree: Tree, path: str, *needs: Job) -> Job:
    """Its first comment may have the lines "Schedule: alone" and "Timeout: SECONDS"."""
    text = tree.text(path)
    if "$BUILD/tests/unit/" in text:
        needs += (UNIT_PROGRAMS,)
    versions = re.findall(r"^ *(?:release_build|upgrade_\w+) (\d+\.\d+\.\d+(?:-\w+)?)\b", text, re.M)
    needs += tuple(preparation("release", version) for version in versions)
    timeout = re.search(r"^# Timeout: (\d+)$", text, re.M)
    return Job(path.removeprefix("tests/"), Kind.SCRIPT, path, needs=needs, is_alone=bool(re.search("^# Schedule: alone", text, re.M)),
               seconds=int(timeout[1]) if timeout else Job.seconds)


def scripts(tree: Tree, folder: str, *needs: Job) -> Iterator[Job]:
    """Also those that have lost their mode: they must fail, not vanish. Python files are helpers."""
    for path in sorted(tree.below(f"tests/{folder}")):
        if os.path.dirname(path) == f"tests/{folder}" and not path.endswith(".py"):
            if tree.is_executable(path) or tree.contents(path).startswith(b"#!"):
                yield script(tree, path, *needs)


def tool_tests(tree: Tree) -> Iterator[Job]:
    for job in scripts(tree, "tools"):
        yield replace(job, needs=(PROGRAMS,)) if '"$BUILD"' in tree.text(job.program) else job
    for path in ("tests/bench/chart_test.py", "tests/bench/compare_test.py", "tests/truth/checker_test.py"):
        yield script(tree, path)


def package_tests(tree: Tree) -> Iterator[Job]:
    """On Debian 13 also the tests whose result depends on the version of Pacemaker or libvirt."""
    yield from scripts(tree, "package", TESTED_PACKAGES, PROGRAMS)
    for job in scripts(tree, "package", PROGRAMS):
        yield job.variant("trixie", TRIXIE_ROOT, LAB_ROOT=IN_TRIXIE).also(Reads.DOCUMENTS)
    yield script(tree, "tests/operator/pacemaker-domains", PROGRAMS).variant("trixie", TRIXIE_ROOT, NODE_ROOT=IN_TRIXIE)
    for name in ("states", "restart-definition", "migration-state", "snapshots"):
        yield script(tree, f"tests/lab/{name}", PROGRAMS).variant("trixie", TRIXIE_ROOT, LAB_ROOT=IN_TRIXIE)


def pacemaker_tests(tree: Tree) -> Iterator[Job]:
    for job in (script(tree, "tests/cluster/device-timing", PROGRAMS), *scripts(tree, "pacemaker", PROGRAMS)):
        yield job.variant("testing", PACEMAKER_ROOT, NODE_ROOT=IN_TESTING)


@dataclass(frozen=True)
class Stage:
    groups: str  # of tools/deps, beside "build"
    jobs: Callable[[Tree], Iterator[Job] | list[Job]]


def one(job: Job) -> Callable[[Tree], list[Job]]:
    return lambda tree: [job]


def folder(name: str, *needs: Job) -> Callable[[Tree], Iterator[Job]]:
    return lambda tree: scripts(tree, name, *needs)


CODE = (Reads.PRODUCT, Reads.BUILT_TESTS)
# Jobs that run alone do so in this order.
STAGES = {
    "lint": Stage("unit clang lint", one(suite("lint").also(Reads.EVERYTHING))),
    "criterion": Stage("unit", one(suite("criterion").also(*CODE))),
    "lint-changed": Stage("unit clang lint history", one(suite("lint-changed").also(Reads.EVERYTHING))),
    "sanitize": Stage("unit clang", one(suite("sanitize").also(*CODE))),
    "simulator": Stage("unit", one(replace(suite("simulator").also(*CODE), needs=(PROGRAMS,), is_alone=False))),
    "smoke": Stage("unit lab guest corosync bmc", folder("smoke", PROGRAMS)),
    "analyzer": Stage("unit clang lint", one(suite("analyzer").also(*CODE, Reads.LINT_RULES))),
    "tools": Stage("unit history clang lint lab guest package", tool_tests),
    "mutants": Stage("unit history", lambda tree: [script(tree, f"tests/{kind}simulator/run") for kind in ("", "worker-", "start-")]),
    "model": Stage("model", folder("model")),
    "fuzz": Stage("clang", one(suite("fuzz").also(*CODE))),
    "options": Stage("unit lab", folder("options")),
    "package": Stage("unit package lab guest", package_tests),
    "upgrade": Stage("unit history lab corosync doctor bmc", folder("upgrade", PROGRAMS)),
    "interop": Stage("unit interop lab guest networks hosts", folder("interop", PROGRAMS)),
    "guest": Stage("unit lab guest networks hosts operator doctor", folder("guest", PROGRAMS)),
    "operator": Stage("unit lab guest networks hosts operator doctor ansible", folder("operator", PROGRAMS)),
    "admin": Stage("unit lab guest networks hosts operator resources doctor bmc package ansible cockpit", folder("admin", PROGRAMS, PACKAGES)),
    "cluster": Stage("unit lab networks hosts operator resources doctor bmc repository", folder("cluster", PROGRAMS)),
    "lab": Stage("unit lab guest hosts tpm doctor ansible", folder("lab", PROGRAMS)),
    "truth": Stage("unit lab guest hosts bmc", one(replace(suite("truth"), needs=(PROGRAMS,)))),
    "long": Stage("unit history lab guest networks hosts operator resources doctor bmc", folder("long", PROGRAMS)),
    "vm": Stage("unit package lab guest corosync doctor vm cross",
                lambda tree: (replace(job, seconds=5400) for job in scripts(tree, "vm", PROGRAMS, PACKAGES, OTHER_PACKAGES))),
    "pacemaker": Stage("unit lab hosts vm doctor", pacemaker_tests),
    "releases": Stage("roots", one(suite("releases", seconds=43200).also(Reads.EVERYTHING, Reads.MIRRORS))),
}

DEFAULT = ["criterion", "simulator", "smoke"]
# Names for several stages. "unit" is what earlier releases called those two.
COLLECTIONS = {
    "quick": ["criterion", "lint-changed"],
    "unit": ["tools", "mutants"],
}
# These stages run only when they are named. The jobs of the others are divided between "full" and "long".
NAMED_ONLY = ("lint-changed", "vm", "pacemaker", "releases")
LONG_TABLE = "tools/check.d/long"


def long_table(tree: Tree) -> dict[str, str]:
    """Patterns of jobs, each with the job of full that tests the same mechanism."""
    return dict(re.findall(r"^([^#\s]\S*) *(\S*)", tree.text(LONG_TABLE), re.M))


def named_jobs(tree: Tree, names: list[str]) -> dict[str, list[Job]]:
    """The jobs that these names stand for, by their stage. A name is that of a stage or a job, "full" or "long"."""
    patterns = long_table(tree)

    def names_of(stage: str, job: Job) -> set[str]:
        is_long = stage == "long" or any(fnmatchcase(job.name, pattern) for pattern in patterns)
        return {stage, job.name} if stage in NAMED_ONLY else {stage, job.name, "long" if is_long else "full"}

    chosen = {name: [job for job in stage.jobs(tree) if names_of(name, job).intersection(names)] for name, stage in STAGES.items()}
    return {name: jobs for name, jobs in chosen.items() if jobs}
