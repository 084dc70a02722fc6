# SPDX-License-Identifier: LGPL-2.1-or-later
executable('load', 'load.c', 'exchange.c', dependencies: auth_dep)
executable('scaling-run', 'scaling-run.c')
if want_agent
        executable('agent-v1', 'agent-v1.c', '..' / '..' / 'src' / 'agent' / 'main.c', version_h, dependencies: agent_dep,
                c_args: static_agent_arg,
                link_args: (static_agent ? ['-static-pie'] : []) + ['-Wl,--wrap=request_build', '-Wl,--wrap=handshake_start', '-Wl,--wrap=auth_is_host_challenge'])
endif
