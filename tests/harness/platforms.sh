# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=bash
# Helpers for the stand-in of platforms.py, on top of tests/lib.sh.
#
#   platforms_on HOST MACHINE=SECONDS...   starts it there, with machines whose stop takes so long, and writes a delegate.conf without any
#                                  timeout. fence_pve has the machines named pve*, and fence_vmware_rest the others
#   $platforms                     its directory, as a path here
#   has_had MACHINE EVENTS         succeeds when that is the machine's whole log, such as "stop stopped start"
[ -n "${scratch:-}" ] || . "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"

platforms_on() {
        local machine name pve=() vcenter=() account=("Option="{ip=127.0.0.1,ipport=8006,ssl_insecure=1,username=fence,password=secret})
        platforms=$(root_of "$1")/run/platforms
        put "$1" /run/platforms/login <<<0
        for machine in "${@:2}"; do
                name=${machine%=*}
                echo "${machine#*=}" >"$platforms/$name.vm"
                if [[ $name = pve* ]]; then
                        pve+=("Domain=$name=$name")
                else
                        vcenter+=("Domain=$name=$name")
                fi
        done
        host "$1" systemd-run -q --unit=platforms python3 "$top/tests/harness/platforms.py" /run/platforms
        wait_until 60 test -e "$platforms/ready" || die "there is no platform"
        printf '%s\n' '[Delegate]' Agent=fence_pve "${account[@]}" Option=pve_node_auto=1 "${pve[@]}" \
                Agent=fence_vmware_rest "${account[@]}" "${vcenter[@]}" | put "$1" /etc/fence-virt/delegate.conf
        host "$1" chmod 0600 /etc/fence-virt/delegate.conf
}

has_had() {
        local events=
        [ ! -e "$platforms/$1.log" ] || events=$(xargs <"$platforms/$1.log")
        echo "the log of $1: $events"
        [ "$events" = "$2" ]
}
