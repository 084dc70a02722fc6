# SPDX-License-Identifier: LGPL-2.1-or-later
"""Models the mock engine's virtual machines and their state transitions on stop and start."""

import time
import uuid

RUNNING = ('up', 'powering_up', 'powering_down', 'migrating', 'wait_for_launch', 'reboot_in_progress')
STOPPABLE = RUNNING + ('paused', 'not_responding', 'suspended')
BUSY = ('saving_state', 'restoring_state')
# Replies omit the status of a VM whose status is '': its image is broken.
STATUSES = STOPPABLE + BUSY + ('unknown', 'unassigned', 'down', 'image_locked', '')

SAVING = 'Cannot stop VM. VM is saving or restoring its state.'
NOT_RUNNING = 'VM is not running.'
IS_RUNNING = 'Cannot run VM. VM is running.'
BACKUP = 'Cannot stop VM. The VM is during a backup operation.'
LOCKED = 'Cannot run VM. Related operation is currently in progress.'
NO_ROOM = 'Cannot run VM. There is no host that satisfies current scheduling constraints.'


class Clock:
    """The engine's time of day."""
    ahead = 0.0

    @classmethod
    def now(cls):
        return time.time() + cls.ahead


class Refused(Exception):
    """The engine does not do that to a VM with this status."""


class Machine:
    def __init__(self, name):
        self.name = name
        self.id = str(uuid.uuid4())
        self.status = 'up'
        self.takes = 0.0            # seconds that an operation takes; None: until the test sends "settle"
        self.meanwhile = None       # the status until then, if not the usual one
        self.tasks = False          # an operation starts tasks in the engine: the reply is 202, or waits for them
        self.granted = True         # to users who are not administrators
        self.may = True             # such a user may also stop and start it
        self.fresh = False          # its start time is the time of the reply
        self.backup = False         # a backup is in progress
        self.pooled = False         # a member of a pool, on which the user's role is inherited
        self.room = True            # a host has the memory to start it
        self.migrates = None        # its migration ends just before the next stop; see end_migration()
        self.stop_time = None       # of Clock
        self.stop_reason = None     # of the stop that a host has executed since the last start
        self.coming = None          # the status after that time
        self.due = None

    def settle(self):
        """Call before reading the state. Returns the time until the next status change, or None if none is pending."""
        if self.coming is None or self.due is None:
            return None
        left = self.due - time.monotonic()
        if left > 0:
            return left
        self.arrive()
        return None

    def arrive(self):
        if self.coming is not None:
            self.status, self.coming, self.due = self.coming, None, None
            if self.status == 'down':
                self.stop_time = Clock.now()

    def end_migration(self, seconds):
        """The VM runs on, but the engine takes it for down until it polls the destination."""
        self.status, self.coming, self.due = 'down', 'up', time.monotonic() + seconds
        self.stop_time, self.migrates = Clock.now(), None

    def become(self, status, meanwhile):
        self.coming = status
        self.status = self.meanwhile or meanwhile
        self.due = None if self.takes is None else time.monotonic() + self.takes
        self.settle()

    def stop(self, reason=None):
        if self.migrates:
            self.end_migration(self.migrates)
        if self.status in BUSY:
            raise Refused(SAVING)
        if self.status != 'down' and self.status not in STOPPABLE:
            raise Refused(NOT_RUNNING)
        if self.status not in ('down', 'suspended'):
            self.stop_reason = reason
        if self.status != 'down':
            self.become('down', 'powering_down')

    def start(self):
        if self.status == 'image_locked':
            raise Refused(LOCKED)
        if self.status not in ('down', 'suspended', 'paused'):
            raise Refused(IS_RUNNING)
        if not self.room:
            raise Refused(NO_ROOM)
        self.stop_reason = None
        self.become('up', 'powering_up')

    def reset(self):
        if self.status not in RUNNING or self.status == 'wait_for_launch':
            raise Refused(NOT_RUNNING)
        self.become('up', 'reboot_in_progress')

    def shutdown(self):
        """Asks the guest, which hangs and does nothing. A VM that is not up is stopped instead."""
        if self.status == 'up':
            self.status = 'powering_down'
        else:
            self.stop()
