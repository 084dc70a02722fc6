# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=bash
# Reads commands from the manual, on top of tests/lib.sh.
[ -n "${scratch:-}" ] || . "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"

code_block() { # FILE HEADING N: prints the Nth code block after that heading
        sed -n "/^$2\$/,\$p" "$top/$1" | awk -v n="$3" '/^```/ { i++; next } i == 2 * n - 1' | grep '' || echo false
}
