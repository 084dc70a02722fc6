#!/usr/bin/python3
# SPDX-License-Identifier: LGPL-2.1-or-later
"""Checks that the SELinux module has a rule for each path that a unit mounts or loads as a credential. Prints TAP."""
import re
import sys
from collections.abc import Iterator
from pathlib import Path

TOP = Path(__file__).resolve().parents[2]

# The settings that name mount points, with the directory that their values are relative to.
MOUNTS = {'BindPaths': '', 'BindReadOnlyPaths': '', 'ExecPaths': '', 'InaccessiblePaths': '', 'NoExecPaths': '', 'ReadOnlyPaths': '',
          'ReadWritePaths': '', 'TemporaryFileSystem': '', 'CacheDirectory': '/var/cache/', 'ConfigurationDirectory': '/etc/',
          'LogsDirectory': '/var/log/', 'RuntimeDirectory': '/run/', 'StateDirectory': '/var/lib/'}
# Other settings that may mount something. Before you add one to REVIEWED, compare systemd's namespace.c with Fedora's rules for init_t.
SANDBOX = re.compile(r'Bind(?!IPv6Only|sTo|ToDevice)|DynamicUser|Extension|LogNamespace|Mount|Private|Proc|Protect|Root|\w*Credential')
REVIEWED = {'PrivateDevices', 'PrivateIPC', 'PrivateMounts', 'PrivateNetwork', 'PrivateTmp', 'PrivateUsers', 'ProcSubset', 'ProtectClock',
            'ProtectControlGroups', 'ProtectHome', 'ProtectHostname', 'ProtectKernelLogs', 'ProtectKernelModules', 'ProtectKernelTunables',
            'ProtectProc', 'ProtectSystem', 'LoadCredential', 'SetCredential'}
# The types of our own that systemd may read.
CREDENTIAL_TYPES = {'fence_virt_conf_t', 'fence_virt_key_t', 'fence_virt_state_t'}


def settings() -> Iterator[tuple[str, str]]:
    for unit in sorted((TOP / 'units').rglob('*')):
        if unit.is_file() and re.search(r'\.(conf|service|socket)', unit.name):
            text = unit.read_text(encoding='utf-8').replace('\\\n', ' ').replace('@CONFDIR@', '/etc/fence-virt')
            yield from re.findall(r'^(\w+)=(.*)', text, re.M)


def mount_points() -> Iterator[str]:
    for name, value in settings():
        for word in value.split() if name in MOUNTS else ():
            fields = word.lstrip('-+').split(':')
            yield MOUNTS[name] + fields[1 if name.startswith('Bind') and len(fields) > 1 else 0]


def rules(templates: str) -> set[tuple[str, str]]:
    """The paths and types in the calls of these templates."""
    module = (TOP / 'selinux/fence_virt.te').read_text(encoding='utf-8')
    return {(path, label) for paths, label in re.findall(rf'^fence_virt_(?:{templates})\(([^,]+), (\w+)', module, re.M)
            for path in paths.split()}


def own_type(path: str) -> str:
    """The type that our file contexts give to the path, or ''. The more specific ones come later."""
    contexts = (TOP / 'selinux/fence_virt.fc').read_text(encoding='utf-8')
    rows = re.findall(r'^(/[^\s$]+)\s.*:(fence_virt_\w+),', contexts, re.M)
    rows += [(f'/run/{name}', f'fence_virt_{label}_t') for name, label in re.findall(r'^fence_virt_runtime\((.+), (\w+)\)', contexts, re.M)]
    return next((label for pattern, label in reversed(rows) if re.fullmatch(pattern, path)), '')


def main() -> int:
    mounted, granted = set(mount_points()), rules('mount|new_mount_point')
    loaded = {value.split(':', 1)[-1] for name, value in settings() if name == 'LoadCredential'}
    foreign, readable = {path for path in loaded if own_type(path) not in CREDENTIAL_TYPES}, {path for path, _ in rules('credential')}
    checks = {
        'each mount point has a rule': mounted - {path for path, _ in granted},
        'each rule has a mount point': {path for path, _ in granted} - mounted,
        'the rule for a path of ours names its type': {path for path, label in granted if own_type(path) not in ('', label)},
        'the credentials and their rules agree': foreign ^ readable,
        'each setting of the sandboxes was reviewed': {name for name, _ in settings() if SANDBOX.match(name)} - REVIEWED - set(MOUNTS),
    }
    print(f'1..{len(checks)}')
    for number, (name, wrong) in enumerate(checks.items(), 1):
        print(f'not ok {number} - {name}: {" ".join(sorted(wrong))}' if wrong else f'ok {number} - {name}')
    return int(any(checks.values()))


if __name__ == '__main__':
    sys.exit(main())
