# SPDX-License-Identifier: LGPL-2.1-or-later
"""The program behind tools/check: selects among the jobs of meson.build, has "meson test" run them, and reports their results."""

import fcntl
import json
import os
import re
import signal
import subprocess
import sys
import tempfile
import time
from contextlib import suppress
from dataclasses import dataclass
from fnmatch import fnmatchcase
from pathlib import Path
from types import FrameType
from typing import NoReturn

from job import JOBS_LOCK, LOGS, TOP, Result, file_of, last_line, result_of, results_in

DEFAULT = ["criterion", "simulator", "smoke"]
COLLECTIONS = {"quick": ["criterion", "lint-changed"], "unit": ["tools", "mutants"]}
# These stages run only when they are named. The jobs of the others are divided between "full" and "long".
NAMED_ONLY = ("lint-changed", "vm", "pacemaker", "releases", "prepare")
LINTERS = {"lint", "lint-changed", "analyzer"}
SHOWN_FAILURES = 20  # for each stage
LEFT = TOP / "build-check/left"


@dataclass
class Job:
    name: str
    stage: str
    is_alone: bool
    groups: list[str]  # of tools/deps
    needs: list[str]  # names of preparations
    promises: list[str]  # their numbers
    result: Result | None = None


def refuse(message: str) -> NoReturn:
    print(f"check: {message}", file=sys.stderr)
    sys.exit(2)


def parse(words: list[str]) -> list[str]:
    names = []
    for word in words:
        if word.startswith("--since="):
            os.environ["LINT_BASE"] = word.removeprefix("--since=")
        elif not word.startswith("-"):
            names += [name for each in word.split() for name in COLLECTIONS.get(each, [each.removeprefix("tests/")])]
        elif word != "--list":
            refuse(f"no such option: {word}. See tools/check --help")
    if any(word.startswith("--since=") for word in words) and "lint-changed" not in names:
        refuse("--since= goes with quick")
    return names or DEFAULT


def set_up(build: str) -> list[Job]:
    """Returns all jobs, in the order of their priorities."""
    setup = subprocess.run(["meson", "setup", build, TOP / "tools/check.d"], stdout=subprocess.PIPE, text=True, check=False)
    if setup.returncode != 0:
        refuse(f"cannot set up tools/check.d/meson.build:\n{setup.stdout}")
    tests = json.loads(Path(build, "meson-info/intro-tests.json").read_text())
    return [Job(test["name"], test["suite"][0].removeprefix("check:"), not test["is_parallel"], test["env"].get("CHECK_GROUPS", "").split(),
                [f"prepare/{need}" for need in test["env"].get("CHECK_NEEDS", "").split()], test["env"].get("CHECK_PROMISES", "").split())
            for test in sorted(tests, key=lambda test: -int(test["priority"]))]


def select(jobs: list[Job], names: list[str]) -> list[Job]:
    """Adds the preparations. A name is that of a stage or a job, "promises", "full" or "long"."""
    patterns = re.findall(r"^[^#\s]\S*", (TOP / "tools/check.d/long").read_text(), re.M)

    def names_of(job: Job) -> set[str]:
        names = {job.stage, job.name, "promises"} if job.promises else {job.stage, job.name}
        if job.stage in NAMED_ONLY:
            return names
        is_long = job.stage == "long" or any(fnmatchcase(job.name, pattern) for pattern in patterns)
        return names | {"long" if is_long else "full"}

    chosen = [job for job in jobs if job.stage != "prepare" and names_of(job).intersection(names)]
    if unknown := set(names).difference(*map(names_of, chosen)):
        refuse(f"no such stage or script: {' '.join(sorted(unknown))}")
    wanted = {name for job in chosen for name in (job.name, *job.needs)}
    return [job for job in jobs if job.name in wanted]


def names_left(jobs: list[Job], selected: list[Job]) -> str:
    """The tests that have not passed. A stage stands for all its jobs, except that "long" would also name others."""
    left = [job for job in selected if job.stage != "prepare" and (not job.result or job.result.failures)]
    divided = {job.stage for job in jobs if job not in left} | {"long"}
    return " ".join(dict.fromkeys(job.name if job.stage in divided else job.stage for job in left))


def summary(jobs: list[Job]) -> str:
    results = [job.result for job in jobs if job.result and job.stage != "prepare"]
    return f"{sum(result.n_passed for result in results)} passed, {sum(len(result.failures) for result in results)} failed"


def report(job: Job, result: Result, selected: list[Job]) -> None:
    stage = [other for other in selected if other.stage == job.stage]
    n_shown = sum(len(other.result.failures) for other in stage if other.result)
    job.result = result
    if job.stage == "prepare":  # the jobs that need it report its failure
        return
    for failure in result.failures[:max(0, SHOWN_FAILURES - n_shown)]:
        print(f"FAIL {failure}"[:400])
    if all(other.result for other in stage):
        print(f"{job.stage}: {summary(stage)} ({sum(other.result.seconds for other in stage if other.result):.0f} s)")


def read_promises() -> dict[str, str]:
    return dict(re.findall(r"^(\d+) +(.*)", (TOP / "tools/check.d/promises").read_text(), re.M))


def check_promises(jobs: list[Job]) -> None:
    """A mistyped number would take a script out of its row unnoticed."""
    if odd := set(read_promises()).symmetric_difference(number for job in jobs for number in job.promises):
        refuse(f'promise {min(odd)} is missing from tools/check.d/promises, or from the lines "# Promises:" of the scripts')


def report_promises(selected: list[Job]) -> None:
    for number, title in read_promises().items():
        jobs = [job for job in selected if number in job.promises]
        failed = [job.name for job in jobs if not job.result or job.result.failures]
        print(f"promise {number:>2}  {title:56} {'FAILED' if failed else 'shown ':6}  {' '.join(failed or (job.name for job in jobs))}")


def describe_progress(log: Path) -> str:
    """The last step that ninja or meson has counted, or else the number of results."""
    if step := re.match(r"\[(\d+)/(\d+)\] ", last_line(log)):
        return f"building {step[1]} of {step[2]}"
    if step := re.match(r" *(\d+)/(\d+) ", last_line(log)):
        return f"test program {step[1]} of {step[2]}"
    return f"{len(results_in(log, 'PASS')) + len(results_in(log, 'FAIL'))} done"


def show_progress(selected: list[Job], seconds: int) -> None:
    logs = {job.name: file_of(job.name, ".log") for job in selected if not job.result}
    running = "; ".join(f"{name}: {describe_progress(log)}" for name, log in logs.items() if log.exists())
    print(f"  [{seconds // 60}:{seconds % 60:02}] {len(selected) - len(logs)} of {len(selected)} jobs; {running}")


def follow(meson: "subprocess.Popen[bytes]", jobs: list[Job], selected: list[Job]) -> None:
    interval = float(os.environ.get("PROGRESS_SECONDS", 15))
    began = shown = time.monotonic()
    while meson.returncode is None:
        with suppress(subprocess.TimeoutExpired):
            meson.wait(0.5)
        for job in selected:
            if not job.result and (result := result_of(job.name)):
                report(job, result, selected)
                LEFT.write_text(names_left(jobs, selected) + "\n")
        if meson.returncode is None and time.monotonic() >= shown + interval:
            shown = time.monotonic()
            show_progress(selected, int(shown - began))


def wait_for_jobs() -> None:
    with JOBS_LOCK.open("a") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)


def lock_checkout() -> int:
    try:
        LOGS.mkdir(parents=True, exist_ok=True)
        fd = os.open(TOP / "build-check/check.lock", os.O_WRONLY | os.O_CREAT, 0o644)
        fcntl.flock(fd, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except PermissionError:
        refuse(f"cannot write to {TOP}/build-check. Run it with sudo")
    except BlockingIOError:
        refuse(f"another run is using {TOP}/build-check. Wait for it to end, or use another clone")
    wait_for_jobs()  # of a run that was killed
    return fd


def run_tests(build: str, jobs: list[Job], selected: list[Job], shows_promises: bool) -> int:
    lock_fd = lock_checkout()
    LEFT.write_text(names_left(jobs, selected) + "\n")
    for job in selected:
        for suffix in (".log", ".log.err", ".result"):
            file_of(job.name, suffix).unlink(missing_ok=True)
    if status := subprocess.call([TOP / "tools/deps", "build", *{group for job in selected for group in job.groups}]):
        return status
    # Only the linters reject a compiler's warning. They share their builds with the other stages.
    if any(job.stage in LINTERS for job in selected):
        os.environ["WERROR"] = "true"

    # A script waits for about half of its time.
    n_processes = os.environ.get("CHECK_JOBS") or str(len(os.sched_getaffinity(0)) + 1)
    with file_of("meson", ".log").open("wb") as log:
        meson = subprocess.Popen(["setpriv", "--pdeathsig", "TERM", "meson", "test", "-C", build, "--no-rebuild", "--print-errorlogs",
                                  "--num-processes", n_processes, *(job.name for job in selected)],
                                 stdin=subprocess.DEVNULL, stdout=log, stderr=log, pass_fds=[lock_fd], start_new_session=True)
    is_interrupted = False

    def interrupt(number: int, frame: FrameType | None) -> None:
        nonlocal is_interrupted
        is_interrupted = True
        meson.terminate()

    for number in (signal.SIGHUP, signal.SIGINT, signal.SIGTERM):
        signal.signal(number, interrupt)
    follow(meson, jobs, selected)
    wait_for_jobs()
    if is_interrupted:
        print(f"check: interrupted. To run what has not passed: tools/check {names_left(jobs, selected)}")
        return 1

    for job in selected:
        if not job.result:
            report(job, Result(0, [f"{job.name}: has no result, see {file_of('meson', '.log')}"]), selected)
    if shows_promises:
        report_promises(selected)
    has_failed = any(job.result and job.result.failures for job in selected)
    if has_failed:
        print(f"check: see {LOGS}")
    print(summary(selected))
    return int(has_failed)


def main() -> int:
    names = parse(sys.argv[1:])
    with tempfile.TemporaryDirectory(prefix="check-") as build:
        jobs = set_up(build)
        if "promises" in names:
            check_promises(jobs)
        selected = select(jobs, names)
        if "--list" not in sys.argv:
            return run_tests(build, jobs, selected, "promises" in names)
    signal.signal(signal.SIGPIPE, signal.SIG_DFL)
    print(*(job.name + " alone" * job.is_alone for job in selected), sep="\n")
    return 0


if __name__ == "__main__":
    sys.stdout = open(sys.stdout.fileno(), "w", buffering=1, errors="replace", closefd=False)
    with suppress(KeyboardInterrupt):  # before the first job
        sys.exit(main())
    sys.exit(1)
