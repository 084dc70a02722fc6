# SPDX-License-Identifier: LGPL-2.1-or-later
"""job.py NAME KIND SECONDS COMMAND...: runs one job for "meson test", in a lab and a cgroup of its own, and judges its output."""

import fcntl
import json
import os
import secrets
import subprocess
import sys
import threading
import time
from contextlib import suppress
from dataclasses import asdict, dataclass
from enum import Enum
from pathlib import Path

TOP = Path(__file__).resolve().parents[2]
LOGS = TOP / "build-check/logs"
# Each job has a shared lock on it until it has cleaned up.
JOBS_LOCK = TOP / "build-check/jobs.lock"
CGROUPS = Path("/sys/fs/cgroup/unified" if os.path.isdir("/sys/fs/cgroup/unified") else "/sys/fs/cgroup")


class Kind(Enum):
    SCRIPT = "script"  # one test, whose assertions print PASS NAME or FAIL NAME: WHY
    CASES = "cases"  # each such line is a test
    PREPARATION = "preparation"  # only its exit status counts


@dataclass
class Result:
    n_passed: int
    failures: list[str]  # each "NAME: WHY"
    seconds: float = 0


def file_of(name: str, suffix: str) -> Path:
    return LOGS / (name.replace("/", "-") + suffix)


def result_of(name: str) -> Result | None:
    file = file_of(name, ".result")
    return Result(**json.loads(file.read_text())) if file.exists() else None


def lines_of(log: Path) -> list[str]:
    return log.read_bytes().decode(errors="replace").split("\n")


def results_in(log: Path, word: str) -> list[str]:
    return [line.removeprefix(f"{word} ") for line in lines_of(log) if line.startswith(f"{word} ")]


def last_line(log: Path) -> str:
    return next((line for line in reversed(lines_of(log)) if line), "")


def judge(name: str, kind: Kind, status: int, log: Path, error_log: Path) -> Result:
    """A test passes if it exits with 0, has passed an assertion and has failed none."""
    n_passed, failures = len(results_in(log, "PASS")), results_in(log, "FAIL")
    if kind is Kind.PREPARATION:
        return Result(0, [f"{name}: ended with {status}: {last_line(log)}"] if status != 0 else [])
    if not failures and (status != 0 or n_passed == 0):
        return Result(n_passed if kind is Kind.CASES else 0, [f"{name}: ended with {status} after {n_passed} assertions: {last_line(error_log)}"])
    if kind is Kind.CASES:
        return Result(n_passed, failures)
    return Result(0, [f"{name}: {len(failures)} assertions, first: {failures[0]}"]) if failures else Result(1, [])


def make_cgroup() -> tuple[str, Path | None]:
    """Returns the lab's tag too: tools/lab puts its hosts below the cgroup of that name. Without root there is neither."""
    while True:
        tag = "c" + secrets.token_hex(3)[1:]
        try:
            (CGROUPS / tag).mkdir()
            (CGROUPS / tag / "_job").mkdir()
        except FileExistsError:
            continue
        except OSError:
            return tag, None
        return tag, CGROUPS / tag


def clean_up(cgroup: Path) -> None:
    """Ends all that the job has left."""
    (cgroup / "cgroup.kill").write_text("1")
    subprocess.run(["timeout", "-k", "5", "120", "tools/lab", "down-all", "--force"], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL,
                   check=False)
    deadline = time.monotonic() + 5  # a process that waits for storage may never end
    while cgroup.exists() and time.monotonic() < deadline:
        with suppress(OSError):
            for folder, _, _ in os.walk(cgroup, topdown=False):
                os.rmdir(folder)
        time.sleep(0.05)


def execute(name: str, kind: Kind, seconds: str, command: list[str], parent_pipe: int) -> Result:
    for need in os.environ.pop("CHECK_NEEDS", "").split():
        prepared = result_of(f"prepare/{need}") or Result(0, [f"prepare/{need} has no result"])
        if prepared.failures:
            return Result(0, [f"{name}: not run, since {prepared.failures[0]}"])

    os.environ["LAB_TAG"], cgroup = make_cgroup()
    # meson has set MALLOC_PERTURB_, which would slow down every program that a script runs.
    for variable in ("CHECK_GROUPS", "CHECK_PROMISES", "LAB_DIR", "MALLOC_PERTURB_"):
        os.environ.pop(variable, None)
    log = file_of(name, ".log")
    error_log = file_of(name, ".log.err") if kind is Kind.SCRIPT else log
    began = time.monotonic()
    with log.open("ab") as output, error_log.open("ab") as errors:
        process = subprocess.Popen(["bash", "-c", 'echo $$ >"$0" && exec "$@"', f"{cgroup}/_job/cgroup.procs" if cgroup else os.devnull,
                                    "timeout", "--verbose", "-k", "30", seconds, *command],
                                   stdin=subprocess.DEVNULL, stdout=output, stderr=errors, start_new_session=True)

    def end_with_parent() -> None:
        os.read(parent_pipe, 1)
        process.terminate()

    threading.Thread(target=end_with_parent, daemon=True).start()
    status = process.wait()
    if cgroup:
        clean_up(cgroup)
    result = judge(name, kind, status, log, error_log)
    result.seconds = time.monotonic() - began
    return result


def main() -> int:
    name, kind, seconds, *command = sys.argv[1:]
    os.chdir(TOP)
    fcntl.flock(os.open(JOBS_LOCK, os.O_RDWR | os.O_CREAT, 0o644), fcntl.LOCK_SH)

    # An interrupted meson kills our process group within half a second. A child outside that group gives the job time to clean up.
    parent, (read_end, write_end) = os.getpid(), os.pipe()
    if child := os.fork():
        return os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])
    os.setsid()
    os.close(write_end)

    result = execute(name, Kind(kind), seconds, command, read_end)
    if os.getppid() == parent:  # an interrupted job has no result
        partial = file_of(name, ".partial")
        partial.write_text(json.dumps(asdict(result)))
        partial.replace(file_of(name, ".result"))
    return int(bool(result.failures))


if __name__ == "__main__":
    sys.exit(main())
