# SPDX-License-Identifier: LGPL-2.1-or-later
# All but main() is a library, for the unit tests.
libmanager = static_library('manager', 'settings.c', 'engine.c', 'lookup.c', 'power.c', 'reply.c',
        dependencies: [job_dep, jsonc, http_dep, xml_dep])
manager_dep = declare_dependency(link_with: libmanager, include_directories: include_directories('.'),
        dependencies: [job_dep, jsonc, http_dep, xml_dep])

fenced_manager = executable('fenced-manager', 'main.c', dependencies: manager_dep, install: true, install_dir: libexecdir)
