# SPDX-License-Identifier: LGPL-2.1-or-later
"""A Redfish service with the habits and faults of real BMCs. It takes the arguments of redfish.py, and keeps connections open. The words in
DIRECTORY/quirks apply to each request, and DIRECTORY/requests gets a line for each: METHOD PATH STATUS.

slow        each request takes two seconds          busy-once   the first command, and the next five seconds, get 503
read-only   a command gets 403                      locked      every login gets 401
boards      other systems come before and after     sessions    basic authentication gets 401
slash       a path without a final slash gets 308   moved       the system redirects to another server
html        the system is no JSON                   huge        the system has 2 MiB
anonymous   the system is off, and has no UUID      forgetful   a power-off ends all sessions
mute        a power-off is executed, but the connection closes without a reply
rebooted    as OpenBMC after its own boot: the system is "Off", and only its chassis shows the power"""
import base64
import http.server
import json
import pathlib
import ssl
import subprocess
import sys
import time

address, directory, uuid, *chassis = sys.argv[1:]
ROOT = "/redfish/v1"
SYSTEMS, SESSIONS = ROOT + "/Systems", ROOT + "/SessionService/Sessions"
SYSTEM, BOARD, HYPERVISOR = SYSTEMS + "/host", SYSTEMS + "/board", SYSTEMS + "/hypervisor"
CHASSIS = ROOT + "/Chassis/chassis"
RESET = "/Actions/ComputerSystem.Reset"
tokens, busy_until = set(), None


def has(quirk):
    return quirk in pathlib.Path(directory, "quirks").read_text().split()


def has_power():
    return b"power:1" in subprocess.check_output([*chassis, "get", "power"])


def system(path, its_uuid, is_on):
    return {"UUID": its_uuid, "PowerState": "On" if is_on else "Off", "Actions": {"#ComputerSystem.Reset": {"target": path + RESET}}}


def get(path):
    if path == SYSTEM and has("moved"):
        return 307, {}, {"Location": "https://10.78.0.1" + SYSTEM}
    if path == SYSTEM and (has("html") or has("huge")):
        return 200, b"<html>" if has("html") else {"Name": "x" * 2 * 1024 * 1024, **system(SYSTEM, uuid, False)}, {}
    if path == SYSTEM and has("anonymous"):
        return 200, {"PowerState": "Off"}, {}
    if path == SYSTEM and has("rebooted"):
        return 200, {**system(SYSTEM, uuid, False), "Status": {"State": "Disabled"}, "Links": {"Chassis": [{"@odata.id": CHASSIS}]}}, {}
    if path == CHASSIS:
        return 200, {"PowerState": "On" if has_power() else "Off", "Links": {"ComputerSystems": [{"@odata.id": SYSTEM}]}}, {}
    if path == SYSTEM:
        return 200, system(SYSTEM, uuid, has_power()), {}
    documents = {ROOT: {"Systems": {"@odata.id": SYSTEMS}},
                 SYSTEMS: {"Members": [{"@odata.id": member} for member in ([BOARD, SYSTEM, HYPERVISOR] if has("boards") else [SYSTEM])]},
                 BOARD: {"PowerState": "Off"},
                 HYPERVISOR: system(HYPERVISOR, "7e57ab1e-0000-4000-8000-000000000009", False)}
    return 200 if path in documents else 404, documents.get(path, {}), {}


def command(path, document):
    value = {"On": "1", "ForceOff": "0"}.get(document.get("ResetType"))
    if has("read-only"):
        return 403, {}, {}
    if path != SYSTEM + RESET or value is None:
        return 400, {}, {}
    if has_power() == (value == "1"):
        return 409, {}, {}
    subprocess.check_call([*chassis, "set", "power", value])
    if value == "0" and has("forgetful"):
        tokens.clear()
    if value == "0" and has("mute"):
        while has_power():
            time.sleep(0.1)
        return None, {}, {}
    return 200, {}, {}


def log_in(document):
    if document != {"UserName": "fence", "Password": "secret"} or has("locked"):
        return 401, {}, {}
    token = str(time.monotonic_ns())
    tokens.add(token)
    return 201, {}, {"X-Auth-Token": token, "Location": f"https://{address}{SESSIONS}/{token}"}


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def is_known(self):
        if has("sessions"):
            return self.headers["X-Auth-Token"] in tokens
        return not has("locked") and self.headers["Authorization"] == "Basic " + base64.b64encode(b"fence:secret").decode()

    def answer(self, body):
        global busy_until
        path = self.path.rstrip("/")
        if has("busy-once") and self.command == "POST" and busy_until is None:
            busy_until = time.monotonic() + 5
        if time.monotonic() < (busy_until or 0):
            return 503, {}, {}
        if has("slash") and path == self.path:
            return 308, {}, {"Location": path + "/"}
        if path == SESSIONS:
            return log_in(json.loads(body))
        if not self.is_known():
            return 401, {}, {}
        if self.command == "DELETE":
            tokens.remove(path.rpartition("/")[2])
            return 200, {}, {}
        return command(path, json.loads(body)) if self.command == "POST" else get(path)

    def serve(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        time.sleep(2 if has("slow") else 0)
        status, document, headers = self.answer(body)
        with open(directory + "/requests", "a") as log:
            print(self.command, self.path, status, file=log)
        if status is None:
            self.close_connection = True
            return
        text = document if isinstance(document, bytes) else json.dumps(document).encode()
        self.send_response(status)
        for name, value in {"Content-Length": len(text), **headers}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(text)

    do_GET = do_POST = do_DELETE = serve


server = http.server.ThreadingHTTPServer((address, 443), Handler)
tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
tls.load_cert_chain(directory + "/cert.pem", directory + "/key.pem")
server.socket = tls.wrap_socket(server.socket, server_side=True)
server.serve_forever()
