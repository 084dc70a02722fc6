#!/usr/bin/python3
# SPDX-License-Identifier: LGPL-2.1-or-later
"""A mock oVirt engine: serves API 3 and 4 over TLS, with virtual machines that exist only in memory.

    engine.py DIRECTORY [PORT]          runs until SIGTERM, or until its standard input ends if that is a pipe or socket
    engine.py tell DIRECTORY WORD...    gives a running engine a command, and prints the answer

The engine writes into DIRECTORY: ca.pem for clients to trust, and `control`, a unix socket. Once it is listening it prints
"ready PORT". The engine is at https://127.0.0.1:PORT/ovirt-engine/api, and is called localhost and engine.test. With a PORT, other machines can
reach it, too.

Users (password "secret"): admin@internal sees all VMs, fence@internal those that were granted. So does
fence@ovirt@internalsso, a user of Keycloak, whose tokens are much longer.

A command is a line of words, quoted as for a shell; it comes over `control` or standard input. The answer is one line:
"ok", "ok VALUE" or "error WHY".

    add NAME [KEY=VALUE...]     a new VM, also if there is one of that name; answers its id
    set NAME|ID [KEY=VALUE...]
    status NAME|ID
    remove NAME|ID
    settle                      completes all pending operations
    misbehave HOW [REGEX [TIMES]]   to requests like "GET /ovirt-engine/api/vms?search=name=web1" (percent-decoded) that
                                contain REGEX
    behave
    clock SECONDS               the engine's clock is so far ahead of ours
    expire                      invalidates all tokens and cookies issued so far
    certificate good|expired|foreign-name|foreign-ca|none   for new connections; none: TLS never begins
    release 3.5|3.6|4.1|4.3|4.4.7|4.5   3.x knows API 3 only, and no tokens; 4.1 and 4.3 both, later ones only API 4. For their
                                lists, see select_for() in search.py
    requests [REGEX]            the request log, in JSON, without passwords and tokens
    count [REGEX]               the number of requests
    forget                      clears the request log
    await REGEX [NUMBER]        answers when so many (1) such requests have come

Keys of a VM:
    id, name, status (up), stop_reason
    takes=SECONDS|never (0)     until an operation completes; never: until "settle". As in a real engine the reply comes
                                before that, says 200 and "complete", and the status is powering_down or powering_up
    meanwhile=STATUS            another status until then
    tasks=yes|no (no)           yes: the reply is 202, or waits until the operation completes if the client wants that
    granted=yes|no (yes)        fence@internal sees it
    may=yes|no (yes)            fence@internal may stop and start it
    backup=yes|no (no)          it cannot be started, and "stop" needs <force>, which 4.3 ignores
    fresh=yes|no (no)           it has just been started; otherwise replies have no start time
    room=yes|no (yes)           no: the engine finds no host to start it on
    stopped=SECONDS             its stop time was so long ago; otherwise only a "stop" gives it one
    migrated=SECONDS            it runs, but is reported as down for so long, as by 4.5.7 at the end of a migration
    migrates=SECONDS            the same begins just before the next "stop", which the engine then skips
    pooled=yes|no (no)          a member of a pool, on which the user's role is inherited

HOW: unauthorized, error (500), html (instead of XML), redirect, fault (in a reply that says 200), silent (no answer), delayed
(by ten seconds), or a file of tests/data/ovirt: a recorded real reply. After executing the request: large (10 MB), half, slow,
lost (no answer)."""

import collections
import http.server
import json
import os
import re
import shlex
import signal
import socket
import socketserver
import stat
import sys
import threading
import urllib.parse

import certificates
import machines
import web

User = collections.namedtuple('User', 'name password admin')
USERS = (User('admin@internal', 'secret', True), User('fence@internal', 'secret', False), User('fence@ovirt@internalsso', 'secret', False))
MISBEHAVIOURS = ('unauthorized', 'error', 'html', 'redirect', 'fault', 'silent', 'delayed', 'large', 'half', 'slow', 'lost',
                 *(name for name in os.listdir(web.REPLIES) if name.endswith('.xml')))
VERSIONS = {'3.5': (3,), '3.6': (3,), '4.1': (3, 4), '4.3': (3, 4), '4.4.7': (4,), '4.5': (4,)}
YES = {'yes': True, 'no': False}


class Engine:
    """The engine's state. The condition variable `changed` protects all of it, and is notified on every change."""

    def __init__(self, authority):
        self.changed = threading.Condition(threading.RLock())
        self.authority = authority
        self.vms = []
        self.sessions = {}      # token or cookie -> user
        self.requests = []
        self.rules = []         # [how to misbehave, to which requests, how often]
        self.certificate = 'good'
        self.release = '4.3'

    def versions(self):
        return VERSIONS[self.release]

    def is_old(self):
        return self.release < '4'

    def settled(self):
        for vm in self.vms:
            vm.settle()
        return self.vms

    def until(self, condition):
        """Waits for the condition. The caller holds the lock."""
        while True:
            soon = [time for time in (vm.settle() for vm in self.vms) if time is not None]
            if condition():
                return
            self.changed.wait(min(soon, default=None))

    @staticmethod
    def user(name, password):
        return next((user for user in USERS if (user.name, user.password) == (name, password)), None)

    def misbehaviour(self, request):
        with self.changed:
            for rule in self.rules:
                if rule[2] > 0 and rule[1].search(urllib.parse.unquote(request)):
                    rule[2] -= 1
                    return rule[0]
        return None

    def log(self, method, path, headers, body):
        names = ('Version', 'Filter', 'Accept', 'Content-Type', 'Correlation-Id')
        entry = {'request': f'{method} {path}', 'status': None, 'authorization': headers.get('Authorization', '').split(' ')[0],
                 **{name: headers[name] for name in names if name in headers},
                 'body': re.sub(r'((?:password|token)=)[^&]*', r'\1...', body)}
        with self.changed:
            self.requests.append(entry)
            self.changed.notify_all()
        return entry


class Control:
    """The commands, each a method"""

    def __init__(self, engine):
        self.engine = engine

    def obey(self, line):
        try:
            command, *words = shlex.split(line)
            method = getattr(self, 'do_' + command, None)
            if not method:
                return f'error no such command: {command}'
            with self.engine.changed:
                answer = method(*words)
                self.engine.changed.notify_all()
            return 'ok' if answer is None else f'ok {answer}'
        except (KeyError, TypeError, ValueError, re.error) as error:
            return f'error {type(error).__name__}: {error}'

    def vm(self, name):
        found = [vm for vm in self.engine.settled() if name in (vm.name, vm.id)]
        if len(found) != 1:
            raise ValueError(f'{len(found)} VMs are called {name}')
        return found[0]

    @staticmethod
    def one_of(values, value):
        if value not in values:
            raise ValueError(f'{value} is none of {", ".join(values)}')
        return value

    def change(self, vm, words):
        for word in words:
            key, value = word.split('=', 1)
            if key == 'migrated':
                vm.end_migration(float(value))
                continue
            if key == 'stopped':
                key, value = 'stop_time', machines.Clock.now() - float(value)
            elif key == 'migrates':
                value = float(value)
            elif key == 'takes':
                value = None if value == 'never' else float(value)
            elif key in ('tasks', 'granted', 'may', 'backup', 'pooled', 'fresh', 'room'):
                value = YES[value]
            elif key == 'status':
                vm.coming = None
            elif key != 'meanwhile':
                self.one_of(('id', 'name', 'stop_reason'), key)
            if key in ('status', 'meanwhile'):
                self.one_of(machines.STATUSES, value)
            setattr(vm, key, value)

    def do_add(self, name, *words):
        vm = machines.Machine(name)
        self.change(vm, words)
        self.engine.vms.append(vm)
        return vm.id

    def do_set(self, name, *words):
        self.change(self.vm(name), words)

    def do_status(self, name):
        return self.vm(name).status

    def do_remove(self, name):
        self.engine.vms.remove(self.vm(name))

    def do_settle(self):
        for vm in self.engine.vms:
            vm.arrive()

    def do_misbehave(self, how, to='', times='inf'):
        self.engine.rules.insert(0, [self.one_of(MISBEHAVIOURS, how), re.compile(to), float(times)])

    def do_behave(self):
        self.engine.rules.clear()

    @staticmethod
    def do_clock(seconds):
        machines.Clock.ahead = float(seconds)

    def do_expire(self):
        self.engine.sessions.clear()

    def do_certificate(self, kind):
        self.engine.certificate = self.one_of((*certificates.KINDS, 'none'), kind)

    def do_release(self, release):
        self.engine.release = self.one_of(VERSIONS, release)

    def matching(self, to):
        return [entry for entry in self.engine.requests if re.search(to, urllib.parse.unquote(entry['request']))]

    def do_requests(self, to=''):
        return json.dumps(self.matching(to))

    def do_count(self, to=''):
        return len(self.matching(to))

    def do_forget(self):
        self.engine.requests.clear()

    def do_await(self, to, number='1'):
        self.engine.until(lambda: len(self.matching(to)) >= int(number))


class Server(http.server.ThreadingHTTPServer):
    def __init__(self, engine, contexts, port):
        super().__init__(('' if port else '127.0.0.1', port), web.Handler)
        self.engine, self.contexts = engine, contexts

    def finish_request(self, request, client_address):
        """Performs the TLS handshake in the connection's thread, so that it does not block other clients."""
        with self.engine.changed:
            self.engine.until(lambda: self.engine.certificate != 'none')
        with self.contexts[self.engine.certificate].wrap_socket(request, server_side=True) as secured:
            super().finish_request(secured, client_address)

    def handle_error(self, request, client_address):
        if not isinstance(sys.exc_info()[1], OSError):
            super().handle_error(request, client_address)


class ControlHandler(socketserver.StreamRequestHandler):
    def handle(self):
        for line in self.rfile:
            self.wfile.write(self.server.control.obey(line.decode()).encode() + b'\n')


class ControlServer(socketserver.ThreadingMixIn, socketserver.UnixStreamServer):
    daemon_threads = True


def tell(directory, words):
    with socket.socket(socket.AF_UNIX) as control:
        control.connect(os.path.join(directory, 'control'))
        control.sendall(shlex.join(words).encode() + b'\n')
        said, _, answer = control.makefile().readline().rstrip('\n').partition(' ')
    if answer:
        print(answer, file=sys.stdout if said == 'ok' else sys.stderr)
    return said != 'ok'


def run(directory, port=0):
    os.makedirs(directory, exist_ok=True)
    certificates.make(directory)
    with open(os.path.join(directory, 'ca.pem'), 'rb') as file:
        engine = Engine(file.read())
    control = Control(engine)
    server = Server(engine, certificates.contexts(directory), int(port))
    path = os.path.join(directory, 'control')
    if os.path.exists(path):
        os.unlink(path)
    listener = ControlServer(path, ControlHandler)
    listener.control = control
    for each in (server, listener):
        threading.Thread(target=each.serve_forever, daemon=True).start()
    print('ready', server.server_address[1], flush=True)
    if stat.S_ISFIFO(os.fstat(0).st_mode) or stat.S_ISSOCK(os.fstat(0).st_mode):
        for line in sys.stdin:
            print(control.obey(line), flush=True)
    else:
        signal.pause()


if __name__ == '__main__':
    if len(sys.argv) > 3 and sys.argv[1] == 'tell':
        sys.exit(tell(sys.argv[2], sys.argv[3:]))
    if len(sys.argv) not in (2, 3):
        sys.exit(__doc__)
    run(*sys.argv[1:])
