# SPDX-License-Identifier: LGPL-2.1-or-later
"""states.py PEER REGEX: fences domains in each of libvirt's states, pause reasons and job operations. Every value of these three lists in the
host's libvirt needs a row, or an entry in NOT_PRODUCED.

A row is produced three times: for "virsh destroy" as the control, for "off" and for "reboot". Both must succeed, in not much more time than
the control, and "fence-virtctl status" must have predicted that. While the domain may run on the other host, both must be refused instead.

A fourth time, libvirtd is stopped by a signal. Then "off" must succeed for a quiet domain, and be refused with the reason for any other.

Rows run in batches, because the control takes ten seconds for a hung QEMU. Standard error gets the times."""

import contextlib
import dataclasses
import itertools
import json
import os
import re
import signal
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from operator import methodcaller as call

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
from harness import hosts  # noqa: E402
from harness.states import PATIENCE, Guest, enumeration  # noqa: E402

BATCH = 12
CONTROL_BATCH = 36
SLACK = {'off': 4, 'reboot': 9}     # seconds more than the control, on a busy machine. A reboot also waits up to 5 s for the start
KILL_DELAY = 10                     # seconds between libvirt's SIGTERM and its SIGKILL, for which a fence must not wait
REFUSAL_TIMEOUT = 8                 # OperationTimeoutSec= for refusals, which may wait that long for a migration to end
HEALTHY_DELAY = 0.3                 # seconds
SLOW_DELAY = 3                      # seconds; longer than the queries before a destroy may take together
NUMBERS = itertools.count(1)        # of domains

WITHOUT_LIBVIRT = 'alone'           # the fourth action
# The reasons for a refusal without libvirt, by the row's job or name
NEEDS_LIBVIRT = {'START': 'being started', 'RESTORE': 'being started|managed save image', 'SAVE': 'being saved|managed save image',
                 'SNAPSHOT_REVERT': 'being started', 'MIGRATION_IN': 'migrating', 'MIGRATION_OUT': 'migrating',
                 'migration that has lost its client': 'migrating', 'restored paused': 'migrating',
                 'shut off with a managed save image': 'managed save image'}

# Variants of a row
HEALTHY = 'healthy'                     # what holds up the job ends just after the request
STUCK = 'stuck'                         # it ends after the reply
STOPPED = 'QEMU stopped'                # the same, and QEMU gets SIGSTOP in that state
SLOW = 'QEMU slow'                      # QEMU stands still from the request on, for SLOW_DELAY
STOPPED_FIRST = 'QEMU stopped first'    # QEMU gets SIGSTOP before the job, whose first monitor command hangs
DEADLOCKED = 'QEMU deadlocks'           # like STUCK, and QEMU takes SIGTERM without exiting
IDLE = HEALTHY, STOPPED
STARTING = HEALTHY, STUCK, STOPPED
JOB = *STARTING, STOPPED_FIRST

# The job operations, and how libvirt's status file names their jobs. It differs between versions for a revert.
JOB_NAMES = {'START': 'start', 'RESTORE': 'start', 'SAVE': 'save', 'DUMP': 'dump', 'BACKUP': 'backup', 'SNAPSHOT': 'snapshot',
             'SNAPSHOT_REVERT': 'start|snapshot', 'SNAPSHOT_DELETE': 'snapshot', 'MIGRATION_IN': 'migration in', 'MIGRATION_OUT': 'migration out'}


@dataclasses.dataclass
class Row:
    """state: a regular expression for Guest.state(), if it differs between versions. refusal: one for the reason. may_crash: "virsh destroy"
    itself sometimes crashes libvirtd, and then fails. Such a row runs alone, and after a crash only a false success fails it."""
    name: str
    produce: object
    state: str
    job: str = ''
    variants: tuple = IDLE
    refusal: str = ''
    migrates: bool = False
    may_crash: bool = False
    variant: str = ''

    def __str__(self):
        return f'{self.name}, {self.variant}'


TABLE = [
    Row('running', Guest.boot, 'RUNNING', variants=(*IDLE, DEADLOCKED)),
    Row('write to stalled storage', Guest.stalled_write, 'RUNNING', variants=[STUCK]),
    Row('monitor command', Guest.hung_command, 'RUNNING', variants=[STUCK]),
    Row('suspended', Guest.suspend, 'PAUSED_USER'),
    Row('paused through the monitor', Guest.pause_behind_libvirt, 'PAUSED_UNKNOWN'),
    Row('I/O error', Guest.io_error, 'PAUSED_IOERROR'),
    Row('watchdog', Guest.watchdog, 'PAUSED_WATCHDOG'),
    Row('panic', Guest.panic, 'CRASHED'),
    Row('reset after a panic', Guest.reset_after_panic, 'PAUSED_CRASHED'),
    Row('suspended to RAM', Guest.suspend_to_ram, 'PMSUSPENDED'),
    Row('shutting down', Guest.stuck_shutdown, 'SHUTDOWN', variants=(STUCK, STOPPED)),
    Row('shut off', Guest.define, 'SHUTOFF', variants=[HEALTHY]),
    Row('shut off with a managed save image', Guest.saved, 'SHUTOFF', variants=[HEALTHY]),
    Row('restored paused', Guest.restored_paused, 'PAUSED_MIGRATION'),
    Row('reverted paused', Guest.reverted_paused, 'PAUSED_FROM_SNAPSHOT'),
    Row('failed resume', Guest.failed_resume, 'PAUSED_API_ERROR|PAUSED_DUMP'),

    Row('start', Guest.start, 'PAUSED_STARTING_UP', 'START', STARTING),
    Row('start from a managed save image', Guest.start_saved, 'PAUSED_STARTING_UP', 'RESTORE', (STUCK, STOPPED)),
    Row('restore', Guest.restore, 'PAUSED_STARTING_UP', 'RESTORE', (STUCK, STOPPED)),
    # libvirt 9.0 dereferences NULL if the destroy meets the very end of a restore.
    Row('start from a managed save image', Guest.start_saved, 'PAUSED_STARTING_UP', 'RESTORE', [HEALTHY], may_crash=True),
    Row('restore', Guest.restore, 'PAUSED_STARTING_UP', 'RESTORE', [HEALTHY], may_crash=True),
    Row('save', Guest.save, 'PAUSED_SAVE', 'SAVE', JOB),
    Row('managed save', Guest.managed_save, 'PAUSED_SAVE', 'SAVE', JOB),
    Row('dump', Guest.dump, 'PAUSED_DUMP', 'DUMP', JOB),
    Row('live dump', call('dump', '--live'), 'RUNNING', 'DUMP', STARTING),
    Row('memory-only dump', call('dump', '--memory-only'), 'PAUSED_DUMP', 'DUMP', STARTING),
    Row('internal snapshot', Guest.snapshot_internal, 'PAUSED_SAVE', 'SNAPSHOT', JOB),
    Row('external snapshot', Guest.snapshot_external, 'PAUSED_SNAPSHOT', 'SNAPSHOT', JOB),
    Row('live external snapshot', call('snapshot_external', '--live'), 'RUNNING', 'SNAPSHOT', STARTING),
    Row('disk-only snapshot', Guest.snapshot_disks, 'RUNNING', 'SNAPSHOT', STARTING),
    Row('quiesced snapshot', Guest.snapshot_quiesce, 'RUNNING', 'SNAPSHOT', STARTING),
    Row('snapshot revert', Guest.snapshot_revert, 'PAUSED_STARTING_UP', 'SNAPSHOT_REVERT', STARTING),
    Row('snapshot delete', Guest.snapshot_delete, 'RUNNING', 'SNAPSHOT_DELETE', JOB),
    Row('push backup', Guest.backup_push, 'RUNNING', 'BACKUP', JOB),
    Row('pull backup', Guest.backup_pull, 'RUNNING', 'BACKUP', (*IDLE, STOPPED_FIRST, DEADLOCKED)),
    Row('block copy', Guest.block_copy, 'RUNNING', variants=JOB),
    Row('block commit', Guest.block_commit, 'RUNNING'),

    Row('outgoing migration', Guest.migrate, 'RUNNING', 'MIGRATION_OUT', (HEALTHY, STOPPED_FIRST), migrates=True),
    # libvirt 9.0 dereferences NULL in qemuMigrationSrcPerform() if the destroy completes before the migration has noticed it.
    Row('outgoing migration', Guest.migrate, 'RUNNING', 'MIGRATION_OUT', (STOPPED, DEADLOCKED), migrates=True, may_crash=True),
    Row('outgoing migration of a suspended guest', call('migrate', paused=True), 'PAUSED_USER', 'MIGRATION_OUT', [HEALTHY], migrates=True),
    Row('outgoing migration of a suspended guest', call('migrate', paused=True), 'PAUSED_USER', 'MIGRATION_OUT', [STOPPED],
        refusal='(?i)migrat', migrates=True, may_crash=True),
    Row('outgoing migration of a suspended guest', call('migrate', paused=True), 'PAUSED_USER', 'MIGRATION_OUT', [SLOW], migrates=True,
        may_crash=True),
    Row('guest suspended during its migration', Guest.suspend_while_migrating, 'PAUSED_MIGRATION', 'MIGRATION_OUT', [HEALTHY], migrates=True),
    Row('guest suspended during its migration', Guest.suspend_while_migrating, 'PAUSED_MIGRATION', 'MIGRATION_OUT', [SLOW], migrates=True,
        may_crash=True),
    *(Row(*row, refusal='(?i)migrat', migrates=True) for row in (
        ('migration that has sent all memory', Guest.migrate_until_sent, 'PAUSED_MIGRATION', 'MIGRATION_OUT', (STUCK, STOPPED)),
        ('migration of a suspended guest that has sent all memory', call('migrate_until_sent', paused=True), 'PAUSED_USER', 'MIGRATION_OUT',
         (STUCK, STOPPED)),
        ('migration that has lost its client', Guest.migrate_and_lose_client, 'PAUSED_MIGRATION', '', (STUCK, STOPPED)),
        ('post-copy migration', Guest.post_copy, 'PAUSED_POSTCOPY', 'MIGRATION_OUT'),
        ('failed post-copy migration', Guest.failed_post_copy, 'PAUSED_POSTCOPY_FAILED', 'MIGRATION_OUT', (STUCK, STOPPED)),
        ('incoming migration', call('migrate', incoming=True), 'PAUSED_MIGRATION', 'MIGRATION_IN'))),
]

NOT_PRODUCED = {
    'NOSTATE': 'the QEMU driver never reports it',
    'BLOCKED': 'the QEMU driver never reports it',
    'PAUSED_SHUTTING_DOWN': 'the QEMU driver turns it into the state SHUTDOWN',
    'JOB_OPERATION_UNKNOWN': 'the QEMU driver gives every job an operation',
}


def report(name, problem):
    print(f'FAIL {name}: {" ".join(problem.split())}' if problem else f'PASS {name}', flush=True)


def libvirtd():
    """Returns its PID, once it answers."""
    hosts.wait_until('libvirtd', lambda: hosts.run('virsh', 'uri', check=False).returncode == 0, PATIENCE)
    return hosts.run('systemctl', 'show', '-P', 'MainPID', 'libvirtd.service').stdout


class Trial:
    """One action on a domain of its own in the state of a row."""

    def __init__(self, row, action, number, peer):
        self.row, self.action = row, action
        self.guest = Guest(f'{action}{number}', number, peer if row.migrates else None, row.variant == STOPPED_FIRST)
        self.problems, self.state, self.old, self.seconds, self.member = [], None, None, None, None
        self.crashed = False

    def step(self, method):
        """A trial ends at its first exception."""
        try:
            if not self.problems:
                method(self)
        except Exception as error:
            self.problems.append(f'{method.__name__}: {type(error).__name__}: {error}')

    def is_in_state(self):
        self.state = self.guest.state()
        return re.fullmatch('RUNNING' if self.row.variant == STOPPED_FIRST else self.row.state, self.state) and \
            (not self.row.job or re.fullmatch(JOB_NAMES[self.row.job], self.guest.job_status('async') or ''))

    def produce(self):
        self.row.produce(self.guest)
        self.guest.wait_for(f'{self.row.state} {self.row.job}', self.is_in_state)
        self.old = self.guest.qemu()
        if self.row.variant == STOPPED:
            self.guest.stop_qemu()
        elif self.row.variant == DEADLOCKED:
            self.guest.stall_vcpu()

    def confirm(self):
        if not self.is_in_state():
            raise RuntimeError(f'the state did not last: {self.state}, job {self.guest.job_status("async")}')

    def timed(self, *argv):
        may_crash = self.row.may_crash and self.action != WITHOUT_LIBVIRT
        before = may_crash and libvirtd()
        if self.row.variant == SLOW:
            self.guest.stop_qemu()
        delay = SLOW_DELAY if self.row.variant == SLOW else HEALTHY_DELAY
        timer = threading.Timer(delay, self.guest.release if self.row.variant in (HEALTHY, SLOW) else int)
        begin = time.monotonic()
        timer.start()
        done = hosts.run(*argv, check=False, timeout=90)
        self.seconds, has_exited = time.monotonic() - begin, not self.old or self.old.has_exited()
        timer.join()
        self.crashed = may_crash and libvirtd() != before
        return done, has_exited

    def destroy(self):
        done, has_exited = self.timed('virsh', '-q', 'destroy', self.guest.name)
        # A healthy save may end the domain first.
        if done.returncode and 'not running' not in done.stderr and not self.crashed or not has_exited:
            self.problems.append(f'exit status {done.returncode}, QEMU has {"" if has_exited else "not "}exited: {done.stderr}')

    def recorded(self, field):
        hosts.run('journalctl', '--sync')
        return hosts.run('journalctl', '-t', 'fence-virt', '-o', 'cat', f'--output-fields={field}', f'FENCE_TARGET={self.guest.name}',
                         f'FENCE_ACTION={"off" if self.action == WITHOUT_LIBVIRT else self.action}').stdout.strip()

    def reason(self):
        return self.recorded('FENCE_REASON')

    def was_running(self):
        """On a busy machine, a healthy save may end the domain before the request does."""
        return self.old and not (self.row.job == 'SAVE' and self.row.variant == HEALTHY and self.recorded('FENCE_RESULT') == 'already-off')

    def fence(self):
        row, guest = self.row, self.guest
        done, has_exited = self.timed('fence_virt', '-T', '127.0.0.1', '-k', hosts.KEY, '-o', self.action, '-n', guest.name)
        if self.crashed and done.returncode == 1:
            return
        if self.member['fenceable'] != (done.returncode == 0):
            self.problems.append(f'status said fenceable={self.member["fenceable"]} ({self.member["reason"] or "no reason"})')
        if done.returncode != (1 if row.refusal else 0):
            self.problems.append(f'exit status {done.returncode} after {self.seconds:.1f} s ({self.reason()})')
        elif row.refusal:
            if not re.search(row.refusal, reason := self.reason()):
                self.problems.append(f'refused for another reason ({reason})')
            if (new := guest.qemu()) and new.pid != self.old.pid:
                self.problems.append('refused, but another QEMU was started')
        elif not has_exited:
            self.problems.append('succeeded while the old QEMU existed')
        else:
            self.check_outcome()

    def fence_without_libvirt(self):
        refusal = NEEDS_LIBVIRT.get(self.row.job or self.row.name)
        done, has_exited = self.timed('fence_virt', '-T', '127.0.0.1', '-k', hosts.KEY, '-o', 'off', '-n', self.guest.name)
        if done.returncode != (1 if refusal else 0):
            self.problems.append(f'exit status {done.returncode} after {self.seconds:.1f} s ({self.reason()})')
        elif refusal and not re.search(refusal, reason := self.reason()):
            self.problems.append(f'refused for another reason ({reason})')
        elif not refusal and not has_exited:
            self.problems.append('succeeded while the old QEMU existed')

    def was_killed_by_mistake(self):
        """Before 11.3, libvirt can handle the exit of the old QEMU after the restart, and then kills the new one."""
        report = f'Domain {self.guest.name}: libvirt has killed its new QEMU in place of the fenced one'
        return report in hosts.run('journalctl', '-t', 'fence-virt-hook', '-o', 'cat').stdout

    def await_instance(self):
        """Until its clean-up, libvirt reports the old instance as running."""
        guest = self.guest
        guest.wait_for('a new instance', lambda: guest.qemu() and guest.state() == 'RUNNING')
        return guest.qemu()

    def await_restart(self):
        """The new instance may end only by that mistake, and the start must then be repeated."""
        if new := self.await_instance():
            return new
        self.guest.wait_for("the hook's report on the end of the new instance", self.was_killed_by_mistake)
        print(f'# {self.row}: libvirt has killed the new QEMU by mistake', file=sys.stderr, flush=True)
        return self.await_instance()

    def must_stay_off(self, starter_log):
        """A single host does not repeat that start after its reply if the guest has shared disks. See lab/starter-late-exit."""
        return (self.member['fenceable_if_crashed'] is False and self.was_killed_by_mistake() and
                'after the reply it may be started on another host' in starter_log and not self.guest.qemu())

    def check_outcome(self):
        """The job ends once nothing holds it up, and must not bring the old instance back."""
        guest = self.guest
        guest.release()
        if guest.client:
            guest.client.wait(PATIENCE)
            guest.client = None
        starts = self.action == 'reboot' and self.was_running()     # a reboot leaves a domain off that was off
        if starts:
            try:
                new = self.await_restart()
            except TimeoutError as error:
                starter = hosts.run('journalctl', '-t', 'fenced-gate', '-o', 'cat', '-g', rf'{guest.name}\b', check=False).stdout
                if not self.must_stay_off(starter):
                    self.problems.append(f'{error} ({self.reason()}; {" ".join(starter.splitlines()[-2:])})')
                return
        else:
            with contextlib.suppress(TimeoutError):     # libvirt cleans up after the reply
                guest.wait_for_state('SHUTOFF')
            new = guest.qemu()
        state = guest.state()
        if not (new and new.is_cold_boot if starts else not new and state == 'SHUTOFF'):
            self.problems.append(f'afterwards the domain is {state}, ' + ('with its old memory' if new and not new.is_cold_boot else
                                                                          'with a QEMU' if new else 'without a QEMU'))
        if os.path.exists(f'/var/lib/libvirt/qemu/save/{guest.name}.save'):
            self.problems.append('a managed save image remains')
        if guest.peer:
            guest.wait_for('the end of the other instance', lambda: guest.state(guest.peer_uri) == 'SHUTOFF')


def allow(trials):
    hosts.write('/etc/fence-virt/groups.d/table.conf', f'[Group]\nMembers={" ".join(t.guest.name for t in trials)}\nSources=key:contract\n')
    hosts.run('systemctl', 'reload', 'fence-virt-exec.service')
    hosts.run('busctl', 'call', 'org.fencevirt1', '/', 'org.freedesktop.DBus.Peer', 'Ping')     # answered after the reload


def predict(trials):
    """Gives each trial the entry of its domain in "fence-virtctl status"."""
    allow(trials)
    status = json.loads(hosts.run('fence-virtctl', 'status', '--json', '--timeout=20', check=False).stdout)
    members = {member['name']: member for group in status['groups'] if group['name'] == 'table' for member in group['members']}
    for trial in trials:
        trial.member = members[trial.guest.name]
    if status['ready'] != all(member['fenceable'] for member in members.values()):
        report('the verdict of status is that of the members', f'{status["summary"]}: {status["problems"]}')


def remove(trials):
    with ThreadPoolExecutor(CONTROL_BATCH) as pool:
        list(pool.map(lambda trial: trial.guest.remove(), trials))


def run_batch(trials):
    def each(method, threads=len(trials)):
        with ThreadPoolExecutor(threads) as pool:
            list(pool.map(lambda trial: trial.step(method), trials))

    each(Trial.produce, 4)
    each(Trial.confirm)
    before = libvirtd()
    if trials[0].action == 'destroy':
        each(Trial.destroy)
    elif trials[0].action == WITHOUT_LIBVIRT:
        allow(trials)
        os.kill(int(before), signal.SIGSTOP)
        each(Trial.fence_without_libvirt)
        os.kill(int(before), signal.SIGCONT)
    elif produced := [trial for trial in trials if not trial.problems]:
        predict(produced)
        each(Trial.fence)
    # Our own kill of a guest that still migrates, as after a refusal, can crash libvirt 9.0 too. That says nothing about the action.
    migrating = [trial for trial in trials if trial.row.migrates and trial.old and not trial.old.has_exited()]
    remove([trial for trial in trials if trial not in migrating])
    if libvirtd() != before and not trials[0].row.may_crash:
        report(f'libvirtd survives {trials[0].action}', f'it crashed in one of: {"; ".join(str(trial.row) for trial in trials)}')
    remove(migrating)
    libvirtd()


def run(rows, action, peer, size):
    trials = [Trial(row, action, next(NUMBERS), peer) for row in rows]
    safe = [trial for trial in trials if not trial.row.may_crash]
    for batch in [safe[i:i + size] for i in range(0, len(safe), size)] + [[trial] for trial in trials if trial.row.may_crash]:
        run_batch(batch)
        for trial in batch:
            print(f'# {trial.row}: {action} {trial.seconds or 0:.1f} s in {trial.state}', *['libvirtd crashed'] * trial.crashed, *trial.problems,
                  file=sys.stderr, flush=True)
    return trials


def check_lists(trials):
    """A value counts only if a domain was seen to have it."""
    seen = {trial.state for trial in trials} | {f'JOB_OPERATION_{trial.row.job}' for trial in trials}
    seen |= {'PAUSED' for trial in trials if trial.state.startswith('PAUSED_')}
    for kind in 'virDomainState', 'virDomainPausedReason', 'virDomainJobOperation':
        names = {name.removeprefix('VIR_DOMAIN_') for name in enumeration(kind)}
        missing = sorted(names - seen - set(NOT_PRODUCED))
        report(f'each of the {len(names)} values of {kind} has a row', f'none for {" ".join(missing)}' if missing else '' if names else 'no values')
    for name, why in NOT_PRODUCED.items():
        print(f'# {name} is not produced: {why}', file=sys.stderr)


def start_fencing(settings):
    """On an idle machine, the table sends more requests per minute than one requester may."""
    hosts.Ours('tcp', uri=[hosts.QEMU_URI], conf='[Limits]\nFencesPerMinuteRequester=0\nFencesPerMinuteKey=0\n' + settings).start()


def fence_all(controls, peer, settings):
    start_fencing(settings)
    for action in 'off', 'reboot':
        for control, trial in zip(controls, run([control.row for control in controls], action, peer, BATCH)):
            needed = control.seconds - KILL_DELAY if control.seconds >= KILL_DELAY else control.seconds
            # The reboot of a guest with shared disks waits for its launch, and so for a clean-up that a stuck job of its batch holds up.
            if action == 'reboot' and not trial.problems and trial.member['fenceable_if_crashed'] is False:
                needed += KILL_DELAY
            if not trial.problems and not trial.row.refusal and not trial.crashed and trial.seconds > needed + SLACK[action]:
                trial.problems.append(f'took {trial.seconds:.1f} s, and virsh destroy {control.seconds:.1f} s')
            report(f'{trial.row}: {action} {"is refused" if trial.row.refusal else "succeeds"}, as status says', '; '.join(trial.problems))


def fence_all_without_libvirt(rows, peer):
    start_fencing(f'[Executor]\nOperationTimeoutSec={REFUSAL_TIMEOUT}\nWorkersMax={2 * BATCH}\n')
    for trial in run(rows, WITHOUT_LIBVIRT, peer, BATCH):
        outcome = 'is refused' if NEEDS_LIBVIRT.get(trial.row.job or trial.row.name) else 'succeeds'
        report(f'{trial.row}: off without libvirt {outcome}', '; '.join(trial.problems))


def main(peer, selected):
    every = [dataclasses.replace(row, variant=variant) for row in TABLE for variant in row.variants]
    rows = [row for row in every if re.search(selected, str(row))]
    if not rows:
        sys.exit(f'no row matches {selected}')
    hosts.make_keys()
    controls = run(rows, 'destroy', peer, CONTROL_BATCH)
    for control in controls:
        report(f'{control.row}: control: virsh destroy ends it', '; '.join(control.problems))
    controls = [control for control in controls if not control.problems]
    if rows == every:
        check_lists(controls)
    fence_all([control for control in controls if not control.row.refusal], peer, '')
    fence_all([control for control in controls if control.row.refusal], peer, f'[Executor]\nOperationTimeoutSec={REFUSAL_TIMEOUT}\n')
    fence_all_without_libvirt([control.row for control in controls], peer)


if __name__ == '__main__':
    main(*sys.argv[1:])
