# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=bash
# A file server that can hang, on top of tests/lib.sh.
#
#   filer_up HOST NAME [SOURCE]    mounts SOURCE [/srv/NAME] at /mnt/NAME. While the unit NAME is stopped by a signal, every access waits
[ -n "${scratch:-}" ] || . "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"

filer_up() {
        host "$1" mkdir -p "/srv/$2" "/mnt/$2"
        host "$1" systemd-run -q --unit="$2" bindfs -f -o attr_timeout=0,entry_timeout=0 "${3:-/srv/$2}" "/mnt/$2"
        wait_until 20 host "$1" mountpoint "/mnt/$2" || die "cannot mount /mnt/$2"
}
