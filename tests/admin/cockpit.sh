# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=bash disable=SC2154 # tests/lib.sh sets "top" and "scratch"
# Helpers for the Cockpit page, on top of tests/cluster/site.sh.
#
#   cockpit_up HOST...   starts Cockpit, for the user admin, who may use sudo
#   browse PART...       runs these functions of cockpit_page.py, with a browser on kvm1. Screenshots go to build-check/screenshots

cockpit_up() {
        local h
        for h; do
                host "$h" sh -ec 'useradd -m -G sudo admin; echo admin:lab | chpasswd; systemctl start cockpit.socket' || die "Cockpit does not start on $h"
        done
}

browse() {
        mkdir -p "$top/build-check/screenshots"
        adopt nsenter -t "$(lab leader kvm1)" -n env TMPDIR="$scratch" /usr/bin/python3 "$top/tests/admin/cockpit_page.py" "$top/tools/lab" \
                "$top/build-check/screenshots" "$@"
}
