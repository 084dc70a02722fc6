# SPDX-License-Identifier: LGPL-2.1-or-later
"""The table of bmc-exchange: FENCED-POWER CERTIFICATE KEY"""
import concurrent.futures
import functools
import os
import re
import socket
import ssl
import subprocess
import sys
import time

from harness.faulty_bmc import UUID, CrowdedBmc, IpmiBmc, Pdu, RedfishBmc
from harness.power_job import format_job, parse_reply

OPTIONS = {"lan": "auth=password", "lanplus": "lanplus=1 cipher=1", "redfish": "auth=session ssl_insecure=1"}
LOGINS = {"lan": ["challenge", "activate", "privilege"], "lanplus": ["open", "rakp1", "rakp3", "privilege"]}
# The failure, of which only "login" pauses the device, and the message
WORKS = "none", ""
SILENT, STALLED, BUSY = ("silent", "No BMC answers"), ("busy", "has stopped answering"), ("busy", "is busy")
IGNORED = "busy", "has stopped answering. Check the user name"
PASSWORD, PRIVILEGE = ("login", "refuses the user name or password"), ("bad-reply", "refuses the privilege level")


def ipmi_rows(protocol):
    for step in "capabilities", *LOGINS[protocol], "guid", "status", "command":
        yield step, "lose", WORKS
        yield step, "slow", WORKS
        yield step, "late", WORKS
        yield step, 1 if step in ("open", "rakp1", "rakp3") else 0xc0, BUSY
        # IPMI 1.5 refuses a password in this way.
        yield step, "lose-all", {"capabilities": SILENT, "activate": PASSWORD, "challenge": IGNORED, "rakp1": IGNORED}.get(step, STALLED)
    for step in LOGINS[protocol]:
        yield step, "outage", WORKS
    yield "privilege", 0x81, PRIVILEGE
    yield "command", 0xd4, ("bad-reply", "refuses the command")
    if protocol == "lan":
        yield from (("activate", code, BUSY) for code in (0x81, 0x82, 0x83))
        yield "activate", 0x86, PRIVILEGE
    else:
        yield "open", 0x11, ("bad-reply", "cipher suite")
        yield "rakp1", 0x0a, PRIVILEGE
        yield "rakp3", 0x0f, PASSWORD


def redfish_rows():
    for step in "login", "root", "systems", "system", "command":
        yield step, "slow", WORKS
        yield step, "lose-all", SILENT if step == "login" else STALLED
        yield step, 503, BUSY
        yield step, 403, ("busy", "refuses another session") if step == "login" else ("bad-reply", "role Operator")


def crowded_rows():
    machines, systems = CrowdedBmc.machines, CrowdedBmc.SYSTEMS
    cut = "bad-reply", "list of systems is incomplete.*systems_uri="
    yield "the 33rd of 42 systems", CrowdedBmc(machines(42, 33)), WORKS
    yield "the last of 300, in pages", CrowdedBmc(machines(300, 300), page=50), WORKS
    yield "pages with absolute links", CrowdedBmc(machines(9, 9), page=2, link="https://127.0.0.1:{port}{path}?$skip={skip}"), WORKS
    yield "none of 42 systems", CrowdedBmc(machines(42)), ("identity", "lists 42 systems.*systems_uri=")
    yield "none of two systems", CrowdedBmc(machines(2)), ("identity", "lists 2 systems.*systems_uri=")
    yield "a list that is shorter than its count", CrowdedBmc(machines(42, 33), page=1, link=None), cut
    yield "a cut list that has the host", CrowdedBmc(machines(42, 3), page=5, link=None), WORKS
    yield "a cut list of one system without a UUID", CrowdedBmc([None, UUID], page=1, link=None), cut
    yield "pages in a loop", CrowdedBmc(machines(9, 9), page=2, link="{path}", count=False), cut
    yield "a next page on another server", CrowdedBmc(machines(9, 9), page=2, link="https://127.0.0.2:{port}{path}", count=False), cut
    yield "a page that fails", CrowdedBmc(machines(9, 9), page=2, broken=systems + "?$skip=2"), ("bad-reply", "the 2 systems.*status 500")
    yield "slow pages behind the host's", CrowdedBmc(machines(250, 1), page=2, step="systems", fault="slow"), WORKS
    yield "the host's system fails", CrowdedBmc(machines(3, 2), broken=systems + "/2"), ("bad-reply", "the 2 systems.*status 500")
    yield "another system fails", CrowdedBmc(machines(3, 3), broken=systems + "/2"), WORKS
    yield "another system is unavailable", CrowdedBmc(machines(3, 3), broken=systems + "/2", error=503), WORKS
    yield "several systems without a UUID", CrowdedBmc([None] * 3), ("bad-reply", "lists 3 systems.*systems_uri=")
    yield "boards and one system without a UUID", CrowdedBmc([None] * 3, n_boards=2), ("identity", "only after a real test")
    slow = {"step": "system", "fault": "slow"}
    yield "too slow for the search", CrowdedBmc(machines(42, 33), **slow), ("busy", "has run out.*systems_uri=")
    yield "slow, with UUIDs in the paths", CrowdedBmc(machines(42, 33), named_by_uuid=True, **slow), WORKS
    login = "username=fence", "password=secret"
    yield "slow, with systems_uri=", CrowdedBmc(machines(42, 33), **slow), WORKS, *login, f"systems_uri={systems}/33"
    yield "a wrong systems_uri=", CrowdedBmc(machines(42, 33)), ("identity", "another machine"), *login, f"systems_uri={systems}/32"


def run_job(kind, agent, options, *settings, digest=0):
    candidate = os.memfd_create("power.conf")
    lines = "[Power]", "Host=kvm2", "Agent=" + agent, "MayPowerOff=yes", *settings, *("Option=" + option for option in options), ""
    os.pwrite(candidate, "\n".join(lines).encode(), 0)
    ours, theirs = socket.socketpair(socket.AF_UNIX, socket.SOCK_SEQPACKET)
    with theirs:
        process = subprocess.Popen(["sh", "-c", 'exec "$0" 3<&0 </dev/null', sys.argv[1]], stdin=theirs, stderr=subprocess.DEVNULL)
    socket.send_fds(ours, [format_job(kind, "kvm2", UUID, "192.0.2.1", digest=digest)], [candidate])
    os.close(candidate)
    return ours, process


def start_job(bmc, protocol, kind, *options):
    bmc.start(tls) if protocol == "redfish" else bmc.start()
    return run_job(kind, "fence_redfish" if protocol == "redfish" else "fence_ipmilan",
                   ["ip=127.0.0.1", f"ipport={bmc.port}", *OPTIONS[protocol].split(), *(options or ("username=fence", "password=secret"))])


def check(bmc, protocol, expected, *options):
    kind = "read" if bmc.is_on else "on"
    connection, process = start_job(bmc, protocol, kind, *options)
    with connection:
        reply = parse_reply(connection.recv(4096))
    process.wait()
    if bmc.step and bmc.n_hits == 0:
        return "the step was not reached"
    # An unanswered command is followed by readings.
    if bmc.step == "command" and expected == STALLED:
        expected = "none", 'still reports "off"'
    elif (reply.power == "on") != (expected == WORKS):
        return str(reply)
    if reply.failure != expected[0] or not re.search(expected[1], reply.message):
        return str(reply)
    if CrowdedBmc.OTHER in reply.message and len(bmc.uuids) > 1:
        return "the UUID of one of several systems is offered: " + reply.message
    if expected == SILENT and reply.command_msec != 0:
        return "a silence was measured as the speed of the device"
    # Neither a login whose last reply is late, nor a logout that is lost, can be helped.
    if bmc.sessions and (bmc.step, bmc.fault) not in (("rakp3", "late"), ("privilege", "outage")):
        return "a session stays open"
    return None


def check_crowded_command():
    bmc = CrowdedBmc(CrowdedBmc.machines(42, 33), page=10, is_on=False)
    return check(bmc, "redfish", WORKS) or (None if bmc.switched == [bmc.SYSTEMS + "/33/reset"] else f"it switched {bmc.switched}")


def check_withdrawal(protocol):
    bmc = IpmiBmc("status", "lose-all")
    connection, process = start_job(bmc, protocol, "read")
    while bmc.n_hits == 0 and process.poll() is None:
        time.sleep(0.05)
    had_session = bool(bmc.sessions)
    connection.close()
    process.wait()
    return None if had_session and not bmc.sessions else "a session stays open, or there was none"


def fnv(text):
    return functools.reduce(lambda value, byte: (value ^ byte) * 1099511628211 % 2**64, text.encode(), 14695981039346656037)


def ask_pdu(pdu, kind, digest=0):
    """The PDU counts as tested; see host_device_binding()."""
    plug, options = ",".join(pdu.outlets), ["ip=127.0.0.1", f"ipport={pdu.port}", "username=fence"]
    mark = (fnv(f"{UUID}fence_netio={plug}") + sum(map(fnv, options))) % 2**64
    connection, process = run_job(kind, "fence_netio", [*options, "plug=" + plug, "password=secret"], f"Tested={mark:016x}", digest=digest)
    with connection:
        reply = parse_reply(connection.recv(4096))
    process.wait()
    return reply


def check_pdu(pdu, kind, commands):
    pdu.start()
    reply = ask_pdu(pdu, kind, ask_pdu(pdu, "read").digest if kind == "test" else 0)
    return None if reply.power == ("off" if kind == "test" else "on") and pdu.commands == commands else f"{reply} after {pdu.commands}"


def check_replaced_system():
    """The real test was that of the first system, which has no UUID. Now only the second is listed."""
    bmc = CrowdedBmc([None])
    bmc.start(tls)
    options = ["ip=127.0.0.1", f"ipport={bmc.port}", *OPTIONS["redfish"].split(), "username=fence"]
    mark = (fnv(f"{UUID}fence_redfish=") + sum(map(fnv, options))) % 2**64

    def read():
        connection, process = run_job("read", "fence_redfish", [*options, "password=secret"], f"Tested={mark:016x}")
        with connection:
            reply = parse_reply(connection.recv(4096))
        process.wait()
        return reply

    tested = read()
    with open(f"/var/lib/fence-virt-power/{fnv('kvm2 fence_redfish'):016x}", "w", encoding="ascii") as file:
        file.write(f"fence-virt device 1\ndigest {tested.digest} \nsystem {bmc.SYSTEMS}/1\nend\n")
    bmc.uuids = {bmc.SYSTEMS + "/2": None}
    bmc.gone = bmc.SYSTEMS + "/1"
    reply = read()
    return None if tested.power == "on" and reply.power != "on" and "may be another machine" in reply.message else f"{tested} {reply}"


def cases():
    yield "pdu: a slow login works, as under Pacemaker", check_pdu, Pdu({"1": 1}, greeting_sec=7), "read", []
    yield "pdu: a failure after the command is followed by on", check_pdu, Pdu({"1": 1}, hangs_up=True), "test", ["1=0", "1=1"]
    yield "pdu: an outlet is switched on although another is on", check_pdu, Pdu({"1": 1, "2": 0}), "on", ["2=1"]
    for name, bmc, *rest in crowded_rows():
        yield "redfish: " + name, check, bmc, "redfish", *rest
    yield "redfish: the real test of one system does not cover another", check_replaced_system
    yield "redfish: only the host is switched among 42 systems", check_crowded_command
    yield ("redfish: the UUID of the only system comes with a warning", check, CrowdedBmc(CrowdedBmc.machines(1)), "redfish",
           ("identity", CrowdedBmc.OTHER + ".*With a wrong UUID.*--test-by-power-off$"))
    for protocol in OPTIONS:
        kind = RedfishBmc if protocol == "redfish" else IpmiBmc
        for step, fault, expected in redfish_rows() if protocol == "redfish" else ipmi_rows(protocol):
            what = fault if isinstance(fault, str) else f"refuse with {fault if protocol == 'redfish' else hex(fault)}"
            yield f"{protocol}: {step}: {what}", check, kind(step, fault, step != "command"), protocol, expected
        yield f"{protocol}: a wrong password", check, kind(), protocol, PASSWORD, "username=fence", "password=wrong"
        yield f"{protocol}: a wrong user", check, kind(), protocol, PASSWORD, "username=wrong", "password=secret"
    for protocol in LOGINS:
        yield f"{protocol}: a withdrawn job closes its session", check_withdrawal, protocol
    for location in "https://127.0.0.1:{port}{path}", "https://127.0.0.1{path}", "https://bmc.invalid:443{path}", "{relative}", None:
        bmc = RedfishBmc()
        bmc.location = location
        yield f"redfish: a session at the location {location}", check, bmc, "redfish", WORKS


tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
tls.load_cert_chain(*sys.argv[2:4])
with concurrent.futures.ThreadPoolExecutor(24) as pool:
    for name, future in [(name, pool.submit(*call)) for name, *call in cases()]:
        print(f"FAIL {name}: {future.result()}" if future.result() else f"PASS {name}", flush=True)
