# SPDX-License-Identifier: LGPL-2.1-or-later
"""The engine's search language, as far as it finds VMs by name, status and id. As in the engine:

    name=web1                           any case, unless case_sensitive=true; * stands for anything
    name="my vm" or status=up           a value ends at a space, unless it is quoted
    status=up sortby name asc page 2    a page needs max, and asc or desc is needed before "page"
    web                                 without a field: anywhere in the name

Conditions side by side must all be true, and this binds less than "or". Keywords need no space after them: "name=a orange"
is "name=a or ange". An invalid search finds nothing, and the reply is still 200."""

import re

FIELDS = 'name|status|id'
VALUE = re.compile(r'\s*(?:"([^"]*)"|([^\s"]+)(?=\s|$))')
FORBIDDEN = re.compile("[<>&^!']")


class Senseless(Exception):
    """The search finds nothing."""


def pattern(value, case_sensitive):
    return re.compile('.*'.join(map(re.escape, value.split('*'))), re.DOTALL | (0 if case_sensitive else re.IGNORECASE))


class Search:
    def __init__(self, text, case_sensitive):
        self.text = text
        self.case_sensitive = case_sensitive
        self.free = 0               # conditions without a field: one is allowed
        self.groups = []            # all must be true: [[condition and condition] or ...]
        self.order = 'name'
        self.descending = False
        self.page = 1
        while self.text.strip() and not re.match(r'\s*(sortby|page)', self.text, re.IGNORECASE):
            joined = self.take('and|or') if self.groups else None
            self.join(joined, self.condition())
        if self.take('sortby'):
            self.order = self.need(self.take(FIELDS))
            direction = self.take('asc|desc')
            self.descending = direction == 'desc'
            self.need(direction or not self.text.strip())
        if self.take('page'):
            self.page = int(self.need(self.take(r'\d+')))
        self.need(not self.text.strip())

    @staticmethod
    def need(thing):
        if not thing:
            raise Senseless
        return thing

    def take(self, words):
        match = re.match(rf'\s*({words})', self.text, re.IGNORECASE)
        if not match:
            return None
        self.text = self.text[match.end():]
        return match[1].lower()

    def value(self):
        match = self.need(VALUE.match(self.text))
        self.text = self.text[match.end():]
        return match[1] if match[1] is not None else match[2]

    def join(self, joined, condition):
        if joined == 'and':
            self.groups[-1][-1].append(condition)
        elif joined == 'or':
            self.groups[-1].append([condition])
        else:
            self.groups.append([[condition]])

    def condition(self):
        field = self.take(FIELDS)
        if not field:
            self.free += 1
            self.need(self.free == 1)
            word = pattern(f'*{self.value()}*', self.case_sensitive)
            return lambda vm: word.fullmatch(vm.name)
        relation = self.need(self.take('!=|='))
        value = self.value()
        self.need(not FORBIDDEN.search(value))
        wanted = pattern(value, self.case_sensitive)
        return lambda vm: bool(wanted.fullmatch(getattr(vm, field))) == (relation == '=')

    def wants(self, vm):
        return all(any(all(condition(vm) for condition in ands) for ands in group) for group in self.groups)


def cut(vms, most, page):
    if most is None:
        return vms if page == 1 else []
    return vms[(page - 1) * most:page * most]


def by_name(vms):
    """As PostgreSQL sorts in most languages: case matters only between names that are equal otherwise."""
    return sorted(vms, key=lambda vm: (vm.name.lower(), vm.name.swapcase(), vm.id))


def select(vms, text, case_sensitive=False, most=None, filtered=False):
    """The VMs that a request finds. For users with a filter, the engine looks at nothing but the page when a search sorts by
    name and has a maximum: it then answers with VMs that were not asked for."""
    vms = by_name(vms)
    if filtered and most is not None and 'sortby name asc' in text.lower():
        page = re.search(r'page (\d+)', text, re.IGNORECASE)
        return cut(vms, most, int(page[1]) if page else 1)
    try:
        search = Search(text, case_sensitive)
    except Senseless:
        return []
    found = [vm for vm in vms if search.wants(vm)]
    if search.order != 'name':
        found.sort(key=lambda vm: getattr(vm, search.order))
    return cut(found[::-1] if search.descending else found, most, search.page)


def select_for(release, vms, text, case_sensitive, most):
    """The VMs that a request with a filter finds, after BackendVmsResource.list() and getBackendCollection() of that release. One
    query finds the user's VMs, another searches all VMs, and the result is their intersection."""
    own = sorted((vm for vm in vms if vm.granted), key=lambda vm: vm.id)
    if release < '3.6' or not text:
        return own[:most]
    if release >= '4.2.3' and most is not None and 'sortby name asc' in text.lower():
        return select([vm for vm in own if not vm.pooled], text, case_sensitive, most, True)
    if release < '4.4.7':
        return [vm for vm in select(vms, text, case_sensitive, most) if vm in own[:most]]
    found = [vm for vm in select(vms, text, case_sensitive) if vm in own]
    if release == '4.4.7' and most is not None and len(found) < most:
        raise IndexError('subList() beyond the end')
    return found[:most]
