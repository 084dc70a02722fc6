# SPDX-License-Identifier: LGPL-2.1-or-later
"""The groups and settings of each host with PRODUCT=cluster or amqp, as the outages of outages.py change them. The timeline gets a `member`
entry for as long as a host's configuration lets the clients fence a temporary guest."""

import threading

from product import HOSTS, NAME
from timeline import now

STANDING_GROUP = '/etc/fence-virt/groups.d/standing.conf'
TEMPORARY_GROUP = '/etc/fence-virt/groups.d/temporary.conf'
SETTINGS = '/etc/fence-virt/fence-virt.conf.d/site.conf'    # sorts after hosts.conf


class Policy:
    """The configuration of one host. `default` is None while the host has groups, and otherwise its Default=. `members` are the temporary
    guests in its groups, `protected` those in Never=, and `ignored` the hosts that it does not count."""

    def __init__(self, state, host):
        self.state, self.host, self.lock = state, host, threading.RLock()
        self.default, self.members, self.protected, self.ignored = None, set(), set(), set()
        self.entries = {}

    def settings(self):
        never = [guest.name for guest in self.protected] + ([self.state.unrelated.name] if self.default == 'allow' else [])
        lines = ['[Policy]', f'Default={self.default or "deny"}', f'Never={" ".join(never)}']
        if self.ignored and NAME == 'amqp':
            lines += ['[Amqp]', 'Hosts=', f'Hosts={" ".join(name for name in HOSTS if name not in self.ignored)}']
        elif self.ignored:
            lines += ['[Cluster]', f'VotingOnly={" ".join(self.ignored)}']
        return '\n'.join(lines) + '\n'

    def write_groups(self):
        """A template of the standing group is in /root."""
        if self.default:
            self.host.remove(STANDING_GROUP)
        else:
            self.host.write(STANDING_GROUP, self.host.read('/root/standing.conf'))
        if self.default or not self.members:
            self.host.remove(TEMPORARY_GROUP)
        else:
            self.host.write(TEMPORARY_GROUP, f'[Group]\nMembers={" ".join(guest.member for guest in self.members)}\nSources=key:default\n')

    def change(self, **fields):
        """Sets these attributes, writes the files and reloads the executor. A host without power reads them when it boots."""
        with self.lock:
            vars(self).update(fields)
            self.note(begin=False)
            if not self.default:    # Default=allow is never in effect without the unrelated guest in Never=
                self.write_groups()
            self.host.write(SETTINGS, self.settings())
            self.write_groups()
            self.host.run('systemctl', 'try-reload-or-restart', 'fence-virt-exec.service')
            self.state.timeline.add('setting', now(), now(), host=self.host.name, default=self.default or '',
                                    members=' '.join(guest.member for guest in self.members),
                                    never=' '.join(guest.name for guest in self.protected), ignored=' '.join(self.ignored))
            self.note()

    def set_listed(self, field, guest, listed):
        """Adds the guest to `members` or `protected`, or removes it."""
        with self.lock:
            guests = getattr(self, field)
            if (guest in guests) != listed:
                self.change(**{field: guests ^ {guest}})

    def permits(self, guest):
        """Whether the clients may certainly fence the guest by its name."""
        listed = self.default == 'allow' if self.default else guest in self.members and (guest.matched_by != 'label' or guest.labelled)
        return listed and guest not in self.protected and bool(guest.defined_on) and self.host not in guest.altered_on

    def note(self, begin=True):
        """Ends the `member` entries that no longer apply, and begins the new ones."""
        with self.lock:
            permitted = {guest for guest in self.state.temporary if self.permits(guest)}
            for guest in set(self.entries) - permitted:
                self.entries.pop(guest)['end'] = now()
            for guest in permitted - set(self.entries) if begin else ():
                self.entries[guest] = self.state.timeline.add('member', now(), None, guest=guest.name, host=self.host.name)
