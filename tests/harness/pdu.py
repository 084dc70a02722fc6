# SPDX-License-Identifier: LGPL-2.1-or-later
"""The part of a NETIO-230B that fence_netio uses. Started by bmc.sh: ADDRESS CHASSIS-PROGRAM HOST

Like a real PDU, it reports the position of each relay, whatever the host does."""
import re
import socketserver
import subprocess
import sys

address, *chassis = sys.argv[1:]
relays = {"1": "1", "2": "1"}


class Handler(socketserver.StreamRequestHandler):
    is_logged_in = False

    def answer(self, words):
        match words:
            case ["login", *credentials]:
                self.is_logged_in = credentials == ["fence", "secret"]
                return "250 OK" if self.is_logged_in else "503 INVALID LOGIN"
            case ["port", outlet] if self.is_logged_in and outlet in relays:
                return "250 " + relays[outlet]
            case ["port", outlet, "0" | "1" as value] if self.is_logged_in and outlet in relays:
                if outlet == "1" and relays[outlet] != value:
                    subprocess.check_call([*chassis, "set", "power", value])
                relays[outlet] = value
                return "250 OK"
        return "502 UNKNOWN COMMAND"

    def handle(self):
        self.wfile.write(b"100 HELLO 00000000\r\n")
        for line in self.rfile:
            # This drops the option negotiation of telnet.
            words = re.sub(rb"\xff[\xfb-\xfe].|\0", b"", line, flags=re.DOTALL).decode().split()
            if words == ["quit"]:
                return
            if words:
                self.wfile.write(self.answer(words).encode() + b"\r\n")


socketserver.ThreadingTCPServer((address, 1234), Handler).serve_forever()
