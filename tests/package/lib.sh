# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=bash
# Helpers for tests/package, on top of tests/lib.sh. The scripts test the packages for the release that the lab hosts run: this machine's, or
# that of LAB_ROOT= (see tools/package).
. "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"

machine=${LAB_ROOT:-}
# shellcheck disable=SC2034
packages=$top/build-package/$(sed -n 's/^VERSION_CODENAME=//p' "$machine/etc/os-release")
