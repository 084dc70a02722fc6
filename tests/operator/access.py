# SPDX-License-Identifier: LGPL-2.1-or-later
"""Runs random commands on a host whose guests keep asking over TCP, with each key that they hold, about every domain.

    access.py SEED EPISODES STEPS

What a command announces must be what the guests then see, and status must agree with a real off."""

import ctypes
import json
import os
import pathlib
import random
import re
import shlex
import socket
import subprocess
import sys
import threading
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / 'interop'))
import fx2  # noqa: E402

DOMAINS = ['web1', 'web2', 'db1']
ETC, LEGACY = pathlib.Path('/etc/fence-virt'), pathlib.Path('/etc/cluster/fence_xvm.key')
CHANGES = {'now': 'gains', 'no longer': 'loses', 'still': 'keeps'}


def run(*argv):
    return subprocess.run(argv, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=90, check=False)


def need(condition, why):
    if not condition:
        raise AssertionError(why)


class Guest(threading.Thread):
    def __init__(self, n):
        super().__init__(daemon=True)
        self.netns, self.host, self.address = f'g{n}', f'10.77.{n}.1', f'10.77.{n}.2'
        self.keys, self.rounds = {}, []

    def allowed(self, secret, domain):
        try:
            with socket.create_connection((self.host, fx2.PORT), timeout=20) as peer:
                return fx2.Guest(fx2.Key(secret), fx2.STATUS, domain, v1=False).ask_stream(peer).status in (fx2.SUCCESS, fx2.IS_OFF)
        except (fx2.Refused, OSError):
            return False

    def run(self):
        need(ctypes.CDLL(None).setns(os.open(f'/run/netns/{self.netns}', os.O_RDONLY), 0) == 0, 'no namespace')
        while True:
            self.rounds.append({(self, secret, domain): self.allowed(secret, domain)
                                for secret in list(self.keys.values()) for domain in DOMAINS})
            time.sleep(0.1)

    def off(self, secret, domain):
        with open('/run/guest.key', 'wb', opener=lambda path, flags: os.open(path, flags, 0o600)) as file:
            file.write(secret)
        agent = ['fence_virt', '-T', self.host, '-k', '/run/guest.key', '-o', 'off', '-n', domain]
        return run('ip', 'netns', 'exec', self.netns, *agent).returncode == 0


def observe():
    """Each guest's first round that begins after now."""
    wanted = [len(guest.rounds) + 2 for guest in guests]
    while any(len(guest.rounds) < n for guest, n in zip(guests, wanted)):
        need(all(guest.is_alive() for guest in guests), 'a guest has stopped asking')
        time.sleep(0.02)
    return {pair: allowed for guest in guests for pair, allowed in guest.rounds[-1].items()}


def host_keys():
    paths = [*ETC.glob('keys/*.key'), *LEGACY.parent.glob(LEGACY.name)]
    return dict(sorted(((path.name.split('.')[0], 'new' if '.next.' in path.name else 'old'), path.read_bytes()) for path in paths))


def from_text(output):
    for who, adverb, whom in re.findall(r'^Access: (.*) may (now|no longer|still) fence (.*)\.$', output, re.M):
        for key in re.finditer(r'key:(\w+)(?: \((old|new)\))?(?: from ([\d.]+))?', who):
            for domain in DOMAINS if whom == 'any domain' else set(whom.split(', ')) & set(DOMAINS):
                yield (*key.groups(), domain), CHANGES[adverb]


def from_json(output):
    rows = json.loads(output)['access']
    named = {domain for row in rows for domain in [*row['targets'], *(who.get('domain') for who in row['requesters'])]}
    for row in rows:
        targets = set(row['targets']) | (set(DOMAINS) - named if None in row['targets'] else set())
        for who in row['requesters']:
            for domain in targets - {None} if 'key' in who else []:
                yield (who['key'], who.get('generation'), who.get('from'), domain), row['change']


def announced(rows, names, guest, domain):
    for source in guest.address, None:
        for name, generation in names:
            if change := rows.get((name, generation, source, domain)) or rows.get((name, None, source, domain)):
                return change
    return None


def choose(rng):
    group, key = rng.choice(['web', 'db']), rng.choice([name for name, _ in host_keys()] + ['shop'])
    some = rng.sample(DOMAINS, rng.randint(1, 2))
    add = ['add', group, *(f'{domain}=n-{domain}' for domain in some), '--no-channel']
    return rng.choice([
        add, add + [f'--key={key}'], add + [f'--key={key}'], add + ['--exact', '--exact-keys', f'--key={key}'],
        ['remove', group, f'n-{some[0]}'], ['remove', group], ['remove', group, f'--key={key}'],
        ['key', 'new', 'shop'], ['key', 'rotate', key], ['key', 'rotate', key, '--fx2'], ['key', 'rotate', key, '--finish'],
        ['key', 'rotate', key, '--finish', '--force'], ['key', 'remove', key], ['key', 'remove', key, '--force'],
        ['import', '/etc/old.conf', '--apply']])


def step(words):
    """Returns the command that a refusal offers, or None."""
    before, old_keys, imports = observe(), host_keys(), words[0] == 'import'
    first = [len(guest.rounds) for guest in guests]
    dry = None if imports else run('fence-virtctl', *words, '--dry-run', '--json')
    done = run('fence-virtctl', *words)
    if imports and done.returncode == 0:
        need(run('systemctl', 'restart', 'fence-virt-exec').returncode == 0, 'the executor does not restart')
    need(done.returncode in (0, 1), done.stdout)
    rows, new_keys = dict(from_text(done.stdout)), host_keys()
    if dry and done.returncode == 0:
        need(dict(from_json(dry.stdout.splitlines()[-1])) == rows, f'the dry run said {dry.stdout}, the command {done.stdout}')
    for guest in guests:
        for (name, generation), secret in new_keys.items():
            if generation == 'old':
                guest.keys.setdefault(name, secret)
    for (guest, secret, domain), now in (after := observe()).items():
        was = before.get((guest, secret, domain), False)
        said = announced(rows, [name for name, s in [*old_keys.items(), *new_keys.items()] if s == secret][:1], guest, domain)
        expected = {(True, False): ['loses'], (False, True): ['gains'], (True, True): ['keeps', None], (False, False): [None]}
        need(said in expected[was, now], f'{guest.address} to {domain}: {was}, then {now}, but announced {said}: {done.stdout}')
        need(said != 'loses' or words[0] != 'key' or '--force' in words, f'{guest.address} lost {domain} without --force')
        seen[said] = seen.get(said, 0) + 1
    for guest, n in zip(guests, [] if imports else first):
        need(all(ok or not (before.get(pair) and after.get(pair)) for answers in guest.rounds[n:] for pair, ok in answers.items()),
             f'a request of {guest.address} failed meanwhile')
    offer = re.search(r'^  fence-virtctl (.*)', done.stdout, re.M) if done.returncode else None
    return offer and shlex.split(offer[1])


def update_guests(rng):
    keys = host_keys()
    for guest in guests:
        held = {name: secret if secret in keys.values() else keys.get((name, 'old'), secret) for name, secret in guest.keys.items()}
        guest.keys = held | {name: secret for (name, generation), secret in keys.items() if generation == 'new' and rng.random() < 0.6}


def check_status(domain):
    status = json.loads(run('fence-virtctl', 'status', '--json').stdout.splitlines()[-1])
    green = any(member['fenceable'] for group in status['groups'] for member in group['members'] if member['name'] == domain)
    fenced = any(guest.off(secret, domain) for guest in guests for secret in guest.keys.values() if secret in host_keys().values())
    need(fenced == ('shut off' in run('virsh', 'domstate', domain).stdout), f'off of {domain} has a wrong result')
    if fenced:
        run('virsh', 'start', domain)
    need(green == fenced, f'status has {domain} as {green}, but off gives {fenced}: {status["summary"]}')


def reset(rng):
    run('sh', '-c', f'rm -f {ETC}/groups.d/* {ETC}/keys/* {ETC}/fence-virt.conf.d/* {LEGACY}')
    (ETC / 'fence-virt.conf').write_text('[Limits]\nQuestionsPerSec=0\n')      # a guest asks about every domain ten times a second
    key = rng.choice([LEGACY, pathlib.Path('/etc/old.key')])
    key.parent.mkdir(exist_ok=True)
    key.write_bytes(rng.randbytes(64))
    key.chmod(0o600)
    groups = rng.choice(['', f'groups {{ group = "web" {{ uuid = "web1"; uuid = "web2"; ip = "{guests[0].address}"; }} }}'])
    pathlib.Path('/etc/old.conf').write_text(f'fence_virtd {{ listener = "tcp"; backend = "libvirt"; }}\n'
                                             f'listeners {{ tcp {{ key_file = "{key}"; address = "0.0.0.0"; }} }}\n{groups}\n')
    need(run('systemctl', 'restart', 'fence-virt-exec').returncode == 0, 'the executor does not start')
    for guest in guests:
        guest.keys = {name: secret for (name, _), secret in host_keys().items()}


def episode(rng, steps, log):
    reset(rng)
    words = ['import', '/etc/old.conf', '--apply'] if rng.random() < 0.75 else None
    for _ in range(steps):
        log.append(words or choose(rng))
        words = step(log[-1])
        update_guests(rng)
        check_status(rng.choice(DOMAINS))


guests, seen = [Guest(1), Guest(2)], {}
for thread in guests:
    thread.start()
for seed in range(int(sys.argv[1]), int(sys.argv[1]) + int(sys.argv[2])):
    commands = []
    try:
        episode(random.Random(seed), int(sys.argv[3]), commands)
        print(f'PASS seed {seed}: every change of access is announced, and status agrees with off', flush=True)
    except AssertionError as error:
        print(f'FAIL seed {seed}: {str(error)!a} after: {"; ".join(map(shlex.join, commands))}', flush=True)
print(f'{"PASS" if {"gains", "loses", "keeps"} <= set(seen) else "FAIL"} the guests saw each kind of change: {seen}')
