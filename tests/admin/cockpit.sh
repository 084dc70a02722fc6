# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=bash
# Helpers for the Cockpit page, on top of tests/harness/cluster.sh.
#
#   browse PART...       starts Cockpit on kvm1, and runs these functions of cockpit_page.py. Screenshots go to build-check/screenshots
. "$(dirname "${BASH_SOURCE[0]}")/../harness/cluster.sh"
corosync_realtime=no

browse() {
        host kvm1 sh -ec 'useradd -m visitor; printf "%s\n" root:lab visitor:lab | chpasswd; : >/etc/cockpit/disallowed-users
                systemctl start cockpit.socket' || die "Cockpit does not start"
        mkdir -p "$top/build-check/screenshots"
        adopt nsenter -t "$(lab leader kvm1)" -n env TMPDIR="$scratch" /usr/bin/python3 "$top/tests/admin/cockpit_page.py" "$top/tools/lab" \
                "$top/build-check/screenshots" "$@"
}
