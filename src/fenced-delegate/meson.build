# SPDX-License-Identifier: LGPL-2.1-or-later
# All but main() is a library, for the unit tests.
libdelegate = static_library('delegate', 'agent-call.c', 'delegate.c', 'map.c', 'power.c',
        dependencies: [job_dep, libcrypto])
delegate_dep = declare_dependency(link_with: libdelegate, include_directories: include_directories('.'),
        dependencies: [job_dep, libcrypto])

fenced_delegate = executable('fenced-delegate', 'main.c', dependencies: delegate_dep, install: true, install_dir: libexecdir)
