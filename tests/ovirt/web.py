# SPDX-License-Identifier: LGPL-2.1-or-later
"""The mock engine's HTTP server: authentication, routing, replies and fault injection."""

import base64
import html
import http.server
import json
import os
import re
import secrets
import ssl
import time
import urllib.parse

import documents
import machines
import search

REPLIES = os.path.join(os.path.dirname(os.path.abspath(__file__)), '../data/ovirt')
XML = 'application/xml;charset=UTF-8'
HTML = 'text/html;charset=UTF-8'
JSON = 'application/json'
# Elements that engine 3.x accepts. Its XML parser rejects unknown ones, such as <reason>
OLD_ACTION = re.compile(r'\s*<action\s*/>\s*|\s*<action>\s*(<async>\w+</async>)?\s*</action>\s*')


class Answer(Exception):
    """Raised to send the reply from any depth of the handler."""

    def __init__(self, status, body='', kind=XML, **headers):
        super().__init__(status)
        self.status, self.kind, self.headers = status, kind, headers
        self.body = body if isinstance(body, bytes) else body.encode()


def unauthorized():
    return Answer(401, documents.page('Unauthorized'), HTML, WWW_Authenticate='Basic realm="ENGINE"')


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = 'HTTP/1.1'

    def setup(self):
        super().setup()
        self.engine = self.server.engine

    def log_message(self, *_):
        """The engine has a log of its own."""

    def date_time_string(self, timestamp=None):
        return super().date_time_string(machines.Clock.now())

    def do_GET(self):
        self.serve()

    def do_POST(self):
        self.serve()

    def serve(self):
        url = urllib.parse.urlsplit(self.path)
        path, *matrix = url.path.split(';')
        # a parameter may follow ? or ; or be a header. Before 4.0, only the search may follow the question mark
        query = urllib.parse.parse_qsl(url.query, keep_blank_values=True)
        if self.engine.is_old():
            query = [(name, value) for name, value in query if name == 'search']
        self.parameters = dict(query + urllib.parse.parse_qsl('&'.join(matrix), keep_blank_values=True))
        self.body = self.rfile.read(int(self.headers.get('Content-Length') or 0)).decode(errors='replace')
        self.form = dict(urllib.parse.parse_qsl(self.body))
        self.session = None
        record = self.engine.log(self.command, self.path, self.headers, self.body)
        how = self.engine.misbehaviour(f'{self.command} {self.path}')
        try:
            self.misbehave(how)
            self.route(path.rstrip('/'))
        except Answer as answer:
            record['status'] = answer.status
            self.reply(answer, how)

    def parameter(self, name, default=None):
        return self.parameters.get(name, self.headers.get(name, default))

    # --- routing ------------------------------------------------------------------------------------------------------
    def route(self, path):
        if path == '/ovirt-engine/sso/oauth/token' and self.command == 'POST' and not self.engine.is_old():
            self.log_in()
        if path == '/ovirt-engine/services/sso-logout' and not self.engine.is_old():
            self.engine.sessions.pop(self.form.get('token'), None)
            raise Answer(200, '{}', JSON)
        if path == '/ovirt-engine/services/pki-resource':
            raise Answer(200, self.engine.authority, 'application/x-x509-ca-cert')
        match = re.fullmatch(r'(/api|/ovirt-engine/api)(?:/v(\d+))?(/.*)?', path)
        if not match or (match[1] == '/api' and not self.engine.is_old()):
            raise Answer(404, documents.page('Not Found'), HTML)
        self.base = match[1]
        version = '3' if self.engine.is_old() else match[2] or self.headers.get('Version') or '4'
        if version not in ('3', '4'):
            raise Answer(400, documents.page('Bad Request'), HTML)
        self.version = int(version)
        user = self.authenticate()
        if self.version not in self.engine.versions():
            raise Answer(404, documents.page('Not Found'), HTML)
        with self.engine.changed:
            self.resource((match[3] or '').split('/')[1:], user)

    def resource(self, path, user):
        vms = self.engine.settled()
        if len(path) == 3 and path[0] == 'vms' and path[2] in ('stop', 'start', 'reset', 'shutdown') and self.command == 'POST':
            self.act(next((vm for vm in vms if vm.id == path[1]), None), path[2], user)
        if self.command != 'GET':
            raise Answer(404)
        filtered = self.parameter('filter', str(not user.admin and self.engine.release >= '4.2')).lower() == 'true'
        # 3.x cannot compose the entry point without its statistics, which are for administrators
        if not filtered and not user.admin and (path or self.engine.is_old()):
            raise Answer(400, documents.fault('Query execution failed due to insufficient permissions.'))
        if not path:
            raise Answer(200, documents.root(self.base, self.engine.release, self.version))
        visible = [vm for vm in vms if vm.granted or not filtered]
        if path == ['vms']:
            most = self.parameter('max')
            query = self.parameter('search', ''), self.parameter('case_sensitive') == 'true', int(most) if most else None
            try:
                found = search.select_for(self.engine.release, vms, *query) if filtered else search.select(vms, *query)
            except IndexError:
                raise Answer(500, documents.fault('Internal Engine Error')) from None
            raise Answer(200, documents.HEAD + documents.vms(self.base, found, self.version))
        for vm in visible:
            if path == ['vms', vm.id]:
                raise Answer(200, documents.HEAD + documents.vm(self.base, vm, self.version))
        raise Answer(404)

    def act(self, vm, action, user):
        def refuse(status, detail):
            raise Answer(status, documents.action('failed', self.version, documents.fault(detail)))

        if self.engine.is_old() and not OLD_ACTION.fullmatch(self.body):
            refuse(400, 'unexpected element')
        if not vm:
            refuse(400, 'VM does not exist.')
        if not user.admin and not (vm.granted and vm.may):
            refuse(403, 'User is not authorized to perform this action.')
        forced = action == 'stop' and self.engine.release > '4.4.5' and re.search(r'<force>\s*true\s*</force>', self.body)
        if vm.backup and not forced and (action, vm.status) != ('stop', 'down'):
            refuse(409, machines.BACKUP)
        reason = re.search(r'<reason>(.*)</reason>', self.body) if action == 'stop' else None
        try:
            getattr(vm, action)(*([html.unescape(reason[1])] if reason else []))
        except machines.Refused as refused:
            refuse(409, str(refused))
        self.engine.changed.notify_all()
        if vm.tasks and re.search(r'<async>\s*false\s*</async>', self.body):
            self.engine.until(lambda: vm.coming is None)
        elif vm.tasks:
            raise Answer(202, documents.action('pending', self.version, '    <async>true</async>\n'))
        raise Answer(200, documents.action('complete', self.version))

    # --- authentication -----------------------------------------------------------------------------------------------
    def log_in(self):
        def refuse(code, why):
            raise Answer(400, json.dumps({'error_code': code, 'error': why}), JSON)

        if self.headers.get('Accept') != 'application/json':
            refuse('invalid_request', "Missing parameter: 'Accept Header'")
        if self.form.get('grant_type') != 'password':
            refuse('unsupported_grant_type', 'The authorization grant type is not supported by the authorization server.')
        user = self.engine.user(self.form.get('username'), self.form.get('password'))
        if not user:
            refuse('access_denied', f"Cannot authenticate user '{self.form.get('username')}': The user name or password is incorrect..")
        token = secrets.token_urlsafe(1500 if user.name.endswith('@internalsso') else 64)
        # without this scope a token is issued, but the API rejects it
        if 'ovirt-app-api' in self.form.get('scope', '').split():
            self.engine.sessions[token] = user
        raise Answer(200, json.dumps({'access_token': token, 'scope': self.form.get('scope', ''), 'exp': '9223372036854775807',
                                      'token_type': 'bearer'}), JSON)

    def authenticate(self):
        scheme, _, value = self.headers.get('Authorization', '').partition(' ')
        cookie = re.search(r'JSESSIONID=([^;]+)', self.headers.get('Cookie', ''))
        persistent = 'persistent-auth' in self.headers.get('Prefer', '')
        user = self.engine.sessions.get(cookie[1]) if cookie else None
        if cookie and not persistent and scheme != 'Bearer':
            self.engine.sessions.pop(cookie[1], None)
        if not user and scheme == 'Bearer':
            user = self.engine.sessions.get(value)
        elif not user and scheme == 'Basic':
            user = self.engine.user(*base64.b64decode(value).decode(errors='replace').partition(':')[::2])
            if user and persistent:
                self.session = secrets.token_urlsafe(24)
                self.engine.sessions[self.session] = user
        if not user:
            raise unauthorized()
        return user

    # --- answers ------------------------------------------------------------------------------------------------------
    def misbehave(self, how):
        """Sends a faulty reply instead of executing the request."""
        if how == 'unauthorized':
            raise unauthorized()
        if how == 'error':
            raise Answer(500, documents.fault('Internal Engine Error'))
        if how == 'html':
            raise Answer(200, documents.page('The engine is starting'), HTML)
        if how == 'redirect':
            raise Answer(302, '', HTML, Location='/elsewhere')
        if how == 'fault':
            raise Answer(200, documents.action('failed', 4, documents.fault('Internal Engine Error')))
        if how and how.endswith('.xml'):
            with open(os.path.join(REPLIES, how), 'rb') as file:
                raise Answer(200, file.read())
        if how == 'delayed':
            time.sleep(10)
        if how == 'silent':
            with self.engine.changed:
                self.engine.until(lambda: not self.engine.rules)
            raise Answer(503)

    def reply(self, answer, how):
        body = answer.body
        if how == 'large':
            body += b'<!--' + b'x' * 10_000_000 + b'-->\n'
        self.close_connection |= how in ('half', 'silent', 'lost')
        try:
            if how in ('silent', 'lost'):
                return
            self.send_response(answer.status)
            self.send_header('Content-Type', answer.kind)
            self.send_header('Content-Length', str(len(body)))
            if self.session:
                self.send_header('Set-Cookie', f'JSESSIONID={self.session}; Path=/ovirt-engine/api; Secure')
            for name, value in answer.headers.items():
                self.send_header(name.replace('_', '-'), value)
            self.end_headers()
            if how == 'slow':
                self.trickle(body)
            else:
                self.wfile.write(body[:len(body) // 2] if how == 'half' else body)
        except (ConnectionError, ssl.SSLError):
            self.close_connection = True

    def trickle(self, body):
        for i in range(len(body)):
            self.wfile.write(body[i:i + 1])
            with self.engine.changed:
                self.engine.changed.wait(0.2)
