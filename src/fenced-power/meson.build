# SPDX-License-Identifier: LGPL-2.1-or-later
# All but main() is a library, for the unit tests.
power_sources = ['agent.c', 'bmc-reply.c', 'carrier.c', 'device.c', 'driver.c', 'ipmi.c', 'learned.c', 'power-job.c',
                 'probe.c', 'redfish.c']
power_deps = [audit_dep, http_dep, jsonc]
libpower = static_library('power', power_sources, dependencies: power_deps)
power_dep = declare_dependency(link_with: libpower, include_directories: include_directories('.'), dependencies: power_deps)

fenced_power = executable('fenced-power', 'main.c', dependencies: power_dep, install: true, install_dir: libexecdir)
