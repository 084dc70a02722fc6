# SPDX-License-Identifier: LGPL-2.1-or-later
"""Tests the mock engine's search. The cases follow from the source of oVirt 4.5 (SyntaxChecker, BackendVmsResource)."""

import search

NAMES = ('web1', 'WEB1', 'web2', 'my vm', 'a*b', 'aXb', 'or', 'orange')
# search, maximum, case_sensitive, filtered -> what is found
ROWS = (
    ('', None, False, False, ['a*b', 'aXb', 'my vm', 'or', 'orange', 'web1', 'WEB1', 'web2']),
    ('name=web1', None, False, False, ['web1', 'WEB1']),
    ('name=web1', None, True, False, ['web1']),
    ('name = WEB1', 1, False, False, ['web1']),
    ('name=web*', None, True, False, ['web1', 'web2']),
    ('name=a*b', None, True, False, ['a*b', 'aXb']),
    ('name=my vm', None, True, False, []),
    ('name="my vm"', None, True, False, ['my vm']),
    ('name=web2 or name=or', None, True, False, ['or', 'web2']),
    ('name="or"', None, True, False, ['or']),
    ('name=web1 or name=web2 web', None, True, False, ['web1', 'web2']),
    ('name=web1 orange', None, True, False, ['orange', 'web1']),
    ("name=it's", None, True, False, []),
    ('name=', None, True, False, []),
    ('eb', None, True, False, ['web1', 'web2']),
    ('sortby name desc page 2', 3, False, False, ['orange', 'or', 'my vm']),
    ('sortby name asc page 3', 3, False, False, ['WEB1', 'web2']),
    ('sortby name page 1', 3, False, False, []),
    ('page 2', None, False, False, []),
    ('name=web2 sortby name asc', 2, False, False, ['web2']),
    ('name=web2 sortby name asc', 2, False, True, ['a*b', 'aXb']),
)


class Vm:
    def __init__(self, name):
        self.name = self.id = name
        self.status = 'up'


for text, most, case_sensitive, filtered, wanted in ROWS:
    found = [vm.name for vm in search.select([Vm(name) for name in NAMES], text, case_sensitive, most, filtered)]
    label = f'search "{text}"' + f' max={most}' * (most is not None) + ' by any case' * (not case_sensitive) + ' filtered' * filtered
    print(f'PASS {label}' if found == wanted else f'FAIL {label}: found {found}, not {wanted}')
