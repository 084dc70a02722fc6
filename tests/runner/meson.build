# SPDX-License-Identifier: LGPL-2.1-or-later
criterion = declare_dependency(include_directories: '.', link_with: static_library('runner', 'runner.c'))
