# SPDX-License-Identifier: LGPL-2.1-or-later
"""For tests/lab/untrusted-state, as root on its host.

    places                 prints "USER DIRECTORY" for each directory of ours that a service user can write
    plant KIND OUTSIDE     each of those users plants KIND under the names in /opt/names, in its directories of /opt/places
    clear                  removes what was planted
    watch DIRECTORY LOG    appends every access to the directory or its files"""

import ctypes
import glob
import os
import pwd
import shutil
import struct
import subprocess
import sys

ODD = os.fsdecode(b"a b\n'\"$(x)\\n\x1b[0m\xff-*")
IN_ALL_EVENTS = 0xFFF


def as_user(name, function):
    """True if the function, called in a child process, returns True."""
    child = os.fork()
    if child == 0:
        user = pwd.getpwnam(name)
        os.initgroups(name, user.pw_gid)
        os.setgid(user.pw_gid)
        os.setuid(user.pw_uid)
        os._exit(0 if function() else 1)
    return os.waitpid(child, 0)[1] == 0


def print_places():
    users = [user.pw_name for user in pwd.getpwall() if user.pw_name.startswith("fence-virt")]
    for top in glob.glob("/run/fence-virt*") + glob.glob("/var/lib/fence-virt*") + ["/etc/fence-virt"]:
        for directory, _, _ in os.walk(top):
            for user in users:
                if as_user(user, lambda path=directory: os.access(path, os.W_OK | os.X_OK)):
                    print(user, directory, flush=True)


def read_lines(path):
    with open(path, encoding="utf-8") as file:
        return file.read().splitlines()


def places():
    return [line.split(" ", 1) for line in read_lines("/opt/places")]


def planted_paths(directory):
    for name in read_lines("/opt/names"):
        stem, suffix = os.path.splitext(name)
        yield f"{directory}/{name}", f"{directory}/{stem}{ODD}{suffix}"


def remove(path):
    if os.path.isdir(path) and not os.path.islink(path):
        shutil.rmtree(path)
    elif os.path.lexists(path):
        os.unlink(path)


def plant_file(kind, path, odd_path, outside):
    targets = {"link": f"{outside}/hosts", "directory-link": outside, "dangling-link": f"{outside}/new"}
    if kind == "odd-name":
        with open(odd_path, "wb") as file:
            file.write(os.fsencode(ODD))
        return
    remove(path)
    if kind in targets:
        os.symlink(targets[kind], path)
    elif kind == "fifo":
        os.mkfifo(path)
    else:
        with open(path, "wb") as file:
            file.write(b"restart web1\n")
            file.truncate(1 << 40)


def plant(kind, directory, outside):
    if kind == "replaced-directory":
        if os.access(os.path.dirname(directory), os.W_OK) and not os.path.islink(os.path.dirname(directory)):
            remove(directory)
            os.symlink(outside, directory)
        return True
    for path, odd_path in planted_paths(directory) if os.path.isdir(directory) else ():
        try:
            plant_file(kind, path, odd_path, outside)
        except (FileExistsError, FileNotFoundError):
            pass  # fenced-gate works there at the same time
    return True


def clear():
    for _, directory in places():
        if os.path.islink(directory):
            os.unlink(directory)
        for paths in planted_paths(directory) if os.path.isdir(directory) else ():
            for path in paths:
                remove(path)


def watch(directory, log):
    libc = ctypes.CDLL(None)
    events = libc.inotify_init()
    assert libc.inotify_add_watch(events, os.fsencode(directory), IN_ALL_EVENTS) >= 0
    with open(log, "a", encoding="utf-8") as file:
        subprocess.run(["systemd-notify", "--ready"], check=True)
        while True:
            data = os.read(events, 4096)
            while data:
                _, mask, _, size = struct.unpack_from("iIII", data)
                print(f"{mask:#010x}", data[16:16 + size].rstrip(b"\0"), file=file, flush=True)
                data = data[16 + size:]


def main(verb, *arguments):
    if verb == "plant":
        kind, outside = arguments
        for user, directory in places():
            assert as_user(user, lambda path=directory: plant(kind, path, outside)), directory
    else:
        {"places": print_places, "clear": clear, "watch": watch}[verb](*arguments)


main(*sys.argv[1:])
