# SPDX-License-Identifier: LGPL-2.1-or-later
"""Power devices that lose, delay or refuse one step of the exchange, and count their sessions. ipmi_sim can do neither.

User fence, password secret. IPMI 1.5 authenticates with the plain password, and IPMI 2.0 has only the cipher suite 1."""
import contextlib
import hmac
import http.server
import json
import os
import re
import socket
import socketserver
import ssl
import struct
import threading
import time

UUID = "0a1b2c3d-4e5f-4061-8273-000000000002"
GUID = bytes.fromhex(UUID.replace("-", ""))
RMCP, PASSWORD, RMCP_PLUS = b"\x06\x00\xff\x07", 4, 6


class Bmc:
    """fault: "lose" (once), "lose-all", "outage" (from that step on, for ten seconds), "slow" (each time), "late" (once), or a code to
    refuse with."""

    def __init__(self, step=None, fault=None, is_on=True):
        self.step, self.fault, self.is_on = step, fault, is_on
        self.sessions, self.n_hits, self.silent_until = set(), 0, 0

    def plan(self, step):
        """Returns the delay of the reply, or None for none, and the code of a refusal or 0."""
        fault = self.fault if step == self.step else None
        self.n_hits += step == self.step
        is_first = self.n_hits == 1
        if fault == "outage" and is_first:
            self.silent_until = time.monotonic() + 10
        if time.monotonic() < self.silent_until or fault == "lose-all" or (fault == "lose" and is_first):
            return None, 0
        return 1.5 if fault == "slow" else 2.5 if fault == "late" and is_first else 0, fault if isinstance(fault, int) else 0


def checksum(data):
    return bytes([-sum(data) & 0xff])


class IpmiBmc(Bmc):
    STEPS = {(6, 0x38): "capabilities", (6, 0x39): "challenge", (6, 0x3a): "activate", (6, 0x3b): "privilege", (6, 0x37): "guid",
             (0, 1): "status", (0, 2): "command", (6, 0x3c): "close", (6, 1): "device"}

    def start(self):
        self.socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.socket.bind(("127.0.0.1", 0))
        self.port = self.socket.getsockname()[1]
        self.logins = {}
        threading.Thread(target=self.serve, daemon=True).start()

    def serve(self):
        while True:
            packet, sender = self.socket.recvfrom(1024)
            if packet[3] == 6:  # a presence ping
                self.socket.sendto(packet[:8] + b"\x40" + packet[9:11] + b"\x10" + packet[4:8] + bytes(4) + b"\x81" + bytes(7), sender)
                continue
            delay, reply = (self.answer_2_0 if packet[4] == RMCP_PLUS else self.answer_1_5)(packet)
            if delay is not None:
                threading.Timer(delay, self.socket.sendto, (reply, sender)).start()

    def execute(self, step, data, session):
        if step == "challenge":
            return (0, os.urandom(20)) if data[1:].rstrip(b"\0") == b"fence" else (0x81, b"")
        if step == "activate":
            self.sessions.add(session)
            return 0, bytes([PASSWORD]) + session + b"\1\0\0\0\4"
        if step == "close":
            self.sessions.discard(data)
        if step == "command":
            self.is_on = data[0] == 1
        return 0 if step else 0xc1, {"capabilities": b"\1\x90\4\3\0\0\0\0", "privilege": data, "guid": GUID, "device": bytes(15),
                                     "status": bytes([self.is_on, 0, 0])}.get(step, b"")

    def answer_message(self, message, session):
        function, command = message[1] >> 2, message[5]
        step = self.STEPS.get((function, command), "")
        delay, code = self.plan(step)
        data = b""
        if delay is not None and not code:
            code, data = self.execute(step, message[6:-1], session)
        head, body = bytes([message[3], function + 1 << 2]), bytes([message[0], message[4], command, code]) + data
        return delay, head + checksum(head) + body + checksum(body)

    def answer_1_5(self, packet):
        size = 30 if packet[4] else 14
        if packet[4] and packet[13:29].rstrip(b"\0") != b"secret":
            return None, b""
        delay, message = self.answer_message(packet[size:], packet[9:13])
        return delay, packet[:size - 1] + bytes([len(message)]) + message

    def answer_login(self, kind, payload):
        delay, code = self.plan({0x10: "open", 0x12: "rakp1", 0x14: "rakp3"}[kind])
        session = os.urandom(4) if kind == 0x10 else payload[4:8]
        login = self.logins.setdefault(session, {"console": payload[4:8], "random": os.urandom(16)})
        if kind == 0x12:
            login.update(theirs=payload[8:24], user=payload[24:25] + payload[27:])
            code = code or (0 if payload[28:] == b"fence" else 0x0d)
        head = bytes([payload[0], code, 4 * (kind == 0x10), 0]) + login["console"]
        if code or delay is None:
            return delay, head
        if kind == 0x10:
            return delay, head + session + payload[8:]
        if kind == 0x12:
            return delay, head + login["random"] + GUID + hmac.digest(
                b"secret", login["console"] + session + login["theirs"] + login["random"] + GUID + login["user"], "sha1")
        self.sessions.add(session)
        key = hmac.digest(b"secret", login["theirs"] + login["random"] + login["user"], "sha1")
        return delay, head + hmac.digest(key, login["theirs"] + session + GUID, "sha1")[:12]

    def answer_2_0(self, packet):
        kind, session, payload = packet[5] & 0x3f, packet[6:10], packet[16:]
        if kind == 0 and session not in self.sessions:
            return None, b""
        delay, reply = self.answer_login(kind, payload) if kind else self.answer_message(payload, session)
        console = bytes(4) if kind else self.logins[session]["console"]
        return delay, RMCP + bytes([RMCP_PLUS, kind and kind + 1]) + console + packet[10:14] + struct.pack("<H", len(reply)) + reply


class RedfishBmc(Bmc):
    SESSIONS, SYSTEMS = "/redfish/v1/SessionService/Sessions", "/redfish/v1/Systems"
    STEPS = {SESSIONS: "login", "/redfish/v1": "root", SYSTEMS: "systems", SYSTEMS + "/1": "system", SYSTEMS + "/1/reset": "command"}
    location = "{path}"  # of a session; None: it is named only in the body
    protocol_version = "HTTP/1.0"

    def step_of(self, path):
        return self.STEPS[path]

    def execute(self, step, path, token, body):
        if step == "login":
            if json.loads(body) != {"UserName": "fence", "Password": "secret"}:
                return 401, {}, {}
            path += "/" + os.urandom(4).hex()
            self.sessions.add(path)
            location = {"Location": self.location.format(path=path, relative=path[1:], port=self.port)} if self.location else {}
            return 201, {} if location else {"@odata.id": path}, {"X-Auth-Token": path, **location}
        if token not in self.sessions:
            return 401, {}, {}
        if step == "close":
            self.sessions.discard(path)
        if step == "command":
            self.is_on = json.loads(body)["ResetType"] == "On"
        return 200, {"Systems": {"@odata.id": self.SYSTEMS}, "Members": [{"@odata.id": self.SYSTEMS + "/1"}], "UUID": UUID,
                     "PowerState": "On" if self.is_on else "Off", "Actions": {"#ComputerSystem.Reset": {"target": path + "/reset"}}}, {}

    def start(self, tls):
        bmc = self

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version, disable_nagle_algorithm = bmc.protocol_version, True

            def handle(self):
                with contextlib.suppress(ConnectionError, ssl.SSLEOFError):  # the client has given up
                    super().handle()

            def serve(self):
                body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
                step = "close" if self.command == "DELETE" else bmc.step_of(self.path)
                delay, code = bmc.plan(step)
                if delay is None:
                    return
                status, document, headers = (code, {}, {}) if code else bmc.execute(step, self.path, self.headers["X-Auth-Token"], body)
                text = json.dumps(document).encode()
                time.sleep(delay)
                self.send_response(status)
                for name, value in {"Content-Length": len(text), **headers}.items():
                    self.send_header(name, value)
                self.end_headers()
                self.wfile.write(text)

            def log_message(self, *_):
                pass

            do_GET = do_POST = do_DELETE = serve

        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        server.socket = tls.wrap_socket(server.socket, server_side=True)
        self.port = server.server_address[1]
        threading.Thread(target=server.serve_forever, daemon=True).start()


class CrowdedBmc(RedfishBmc):
    """A Redfish service for many machines, which share one power state. uuids: one for each, or None. The first n_boards have no reset action.
    link: the next link of a page, or None for none. count: whether the pages have the total. broken: the path that gets the status `error`."""
    OTHER = "7e57ab1e-0000-4000-8000-"  # begins the UUIDs of the other machines
    protocol_version = "HTTP/1.1"
    gone = None  # the path that gets 404

    def __init__(self, uuids, page=10000, link="{path}?$skip={skip}", count=True, named_by_uuid=False, n_boards=0, broken=None,
                 error=500, **fault):
        super().__init__(**fault)
        self.page, self.link, self.count, self.broken, self.error, self.switched = page, link, count, broken, error, []
        paths = [f"{self.SYSTEMS}/{uuid if named_by_uuid else i}" for i, uuid in enumerate(uuids, 1)]
        self.uuids, self.boards = dict(zip(paths, uuids)), paths[:n_boards]

    @classmethod
    def machines(cls, n, host=None):
        """host: its position, from 1."""
        return [UUID if i == host else f"{cls.OTHER}{i:012}" for i in range(1, n + 1)]

    def step_of(self, path):
        return "system" if path in self.uuids or path == self.gone else "command" if path.endswith("/reset") else self.STEPS[path.partition("?")[0]]

    def list_page(self, skip):
        page = {"Members": [{"@odata.id": path} for path in list(self.uuids)[skip:skip + self.page]]}
        if self.count:
            page["Members@odata.count"] = len(self.uuids)
        if self.link and skip + self.page < len(self.uuids):
            page["Members@odata.nextLink"] = self.link.format(path=self.SYSTEMS, skip=skip + self.page, port=self.port)
        return page

    def execute(self, step, path, token, body):
        if path == self.gone:
            return 404, {}, {}
        status, document, headers = super().execute(step, path, token, body)
        if status != 200 or path == self.broken:
            return self.error if status == 200 else status, document, headers
        if step == "command":
            self.switched.append(path)
        elif step == "systems":
            document = self.list_page(int(path.partition("=")[2] or 0))
        elif step == "system":
            document.update(UUID=self.uuids[path], **{"Actions": {}} if path in self.boards else {})
        return status, document, headers


class Pdu:
    """For fence_netio. It has several outlets, and can be slow to greet, or hang up after a command."""

    def __init__(self, outlets, greeting_sec=0, hangs_up=False):
        self.outlets, self.greeting_sec, self.hangs_up, self.commands = outlets, greeting_sec, hangs_up, []

    def start(self):
        pdu = self

        class Handler(socketserver.StreamRequestHandler):
            def handle(self):
                time.sleep(pdu.greeting_sec)
                self.wfile.write(b"100 HELLO 00000000\r\n")
                for line in self.rfile:
                    match re.sub(rb"\xff[\xfb-\xfe].|\0", b"", line, flags=re.DOTALL).decode().split():
                        case ["port", outlet]:
                            self.wfile.write(b"250 %d\r\n" % pdu.outlets[outlet])
                        case ["port", outlet, value]:
                            pdu.outlets[outlet] = int(value)
                            pdu.commands.append(f"{outlet}={value}")
                            if pdu.hangs_up and value == "0":
                                return
                            self.wfile.write(b"250 OK\r\n")
                        case ["login", *_]:
                            self.wfile.write(b"250 OK\r\n")
                        case ["quit"]:
                            return

        server = socketserver.ThreadingTCPServer(("127.0.0.1", 0), Handler)
        server.daemon_threads = True
        self.port = server.server_address[1]
        threading.Thread(target=server.serve_forever, daemon=True).start()
