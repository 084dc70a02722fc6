# SPDX-License-Identifier: LGPL-2.1-or-later
"""The files of a checkout, as they were when it was first looked at."""

import hashlib
import os
import re
import subprocess
import tempfile
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from pathlib import Path

# The repository, builds, logs, and what editors and patch leave behind.
NO_SOURCE = re.compile(r"\.git|build[^/]*|compile_commands\.json|[^/]*\.(log|out)|(.*/)?(__pycache__|[^/]*(~|\.orig|\.rej)|\.[^/]*\.sw.)")


def is_below(path: str, places: Iterable[str]) -> bool:
    """A place is a file or a folder, and "" is the whole tree."""
    return any(place in ("", path) or path.startswith(place + "/") for place in places)


class Tree:
    """Paths are relative to the top."""

    def __init__(self, top: Path) -> None:
        self.top = top
        self.folder_stamps: dict[str, int] = {}
        self.stamps = dict(self._scan(""))
        self.folders: dict[str, list[str]] = {}  # with all files below each
        for path in self.stamps:
            folder = path
            while folder:
                folder = folder.rpartition("/")[0]
                self.folders.setdefault(folder, []).append(path)
        self._digests: dict[str, str] = {}

    def _scan(self, folder: str) -> Iterator[tuple[str, tuple[int, int]]]:
        for entry in os.scandir(self.top / folder):
            if NO_SOURCE.fullmatch(folder + entry.name):
                continue
            if entry.is_dir(follow_symlinks=False):
                self.folder_stamps[folder + entry.name] = entry.stat().st_ctime_ns
                yield from self._scan(f"{folder}{entry.name}/")
                continue
            try:
                status = entry.stat(follow_symlinks=False)
            except FileNotFoundError:  # an editor's temporary file
                continue
            yield folder + entry.name, (status.st_ino, status.st_ctime_ns)

    def __contains__(self, path: str) -> bool:
        return path in self.stamps

    def below(self, *places: str) -> set[str]:
        """See is_below()."""
        return {place for place in places if place in self.stamps}.union(*(self.folders.get(place, ()) for place in places))

    def is_executable(self, path: str) -> bool:
        return os.access(self.top / path, os.X_OK)

    def contents(self, path: str) -> bytes:
        """Nothing for a file that is gone, or is no regular file."""
        file = self.top / path
        return file.read_bytes() if file.is_file() else b""

    def text(self, path: str) -> str:
        return self.contents(path).decode(errors="replace")

    def digest(self, paths: Iterable[str]) -> str:
        """Of a file's mode it covers only what git keeps, so that it is the same in every clone."""
        result = hashlib.sha256()
        for path in sorted(paths):
            if path not in self._digests:
                link = os.readlink(self.top / path) if os.path.islink(self.top / path) else ""
                self._digests[path] = f"{self.is_executable(path)} {link} {hashlib.sha256(self.contents(path)).hexdigest()}"
            result.update(os.fsencode(f"{path}\0{self._digests[path]}\0"))
        return result.hexdigest()


@contextmanager
def tree_of_commit(top: Path, commit: str) -> Iterator[Tree]:
    """Leaves the repository as it is. Raises CalledProcessError if it lacks the commit."""
    with tempfile.TemporaryDirectory() as scratch:
        git = ["git", "-c", f"safe.directory={top}", f"--git-dir={top}/.git", f"--work-tree={scratch}/tree"]
        environment = {**os.environ, "GIT_INDEX_FILE": f"{scratch}/index"}
        os.mkdir(f"{scratch}/tree")
        subprocess.run([*git, "read-tree", "--reset", "-u", "--end-of-options", commit], env=environment, check=True)
        yield Tree(Path(scratch, "tree"))
