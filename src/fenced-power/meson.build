# SPDX-License-Identifier: LGPL-2.1-or-later
# All but main() is a library, for the unit tests.
libpower = static_library('power', 'device.c', 'ipmi.c', 'power-job.c', 'probe.c', 'redfish.c', dependencies: [audit_dep, jsonc])
power_dep = declare_dependency(link_with: libpower, include_directories: include_directories('.'), dependencies: [audit_dep, jsonc])

fenced_power = executable('fenced-power', 'main.c', dependencies: power_dep, install: true, install_dir: libexecdir)
