# SPDX-License-Identifier: LGPL-2.1-or-later
callback_inc = include_directories('.')
libcallback = static_library('callback', 'address-check.c', include_directories: callback_inc, dependencies: shared_dep)
callback_dep = declare_dependency(link_with: libcallback, include_directories: callback_inc, dependencies: shared_dep)

fenced_callback = executable('fenced-callback', 'main.c', dependencies: [callback_dep, libsystemd],
        install: true, install_dir: libexecdir)
