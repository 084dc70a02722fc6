# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=bash
# Helpers for hosts that fence-virtctl sets up over ssh, on top of tests/lib.sh.
#
#   ssh_up HOST...                 starts sshd, and lets root on each log in to the others. Names resolve as on Debian: a host's own
#                                  to 127.0.1.1
#   corosync_remove HOST...        purges corosync there, and gives apt a local repository that has it. Needs `tools/deps repository`
[ -n "${scratch:-}" ] || . "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"

ssh_up() {
        local h other
        [ -e "$scratch/id" ] || ssh-keygen -q -t ed25519 -N '' -f "$scratch/id"
        for h; do
                put "$h" /root/.ssh/authorized_keys <"$scratch/id.pub"
                put "$h" /root/.ssh/config <<<'StrictHostKeyChecking accept-new'
                install -m 0600 "$scratch/id" "$(root_of "$h")/root/.ssh/id_ed25519"
                sed -i "/ $h\$/d" "$(root_of "$h")/etc/hosts"
                for other; do
                        echo "$(if [ "$other" = "$h" ]; then echo 127.0.1.1; else address "$other"; fi) $other"
                done >>"$(root_of "$h")/etc/hosts"
                host "$h" systemctl -q enable --now ssh >&2 || die "no SSH server on $h"
        done
}

# Lab hosts reach no mirror, so the package is put together again from this machine's files.
corosync_repository() {
        local tree=$scratch/corosync file
        mkdir -p "$tree/DEBIAN" "$scratch/repository"
        dpkg-query -L corosync | sed -n 's,^/\(..\),\1,p' | while read -r file; do
                [ -d "/$file" ] && mkdir -p "$tree/$file" || [ ! -e "/$file" ] || cp -a "/$file" "$tree/$file"
        done
        for file in conffiles postinst prerm postrm; do
                cp "/var/lib/dpkg/info/corosync.$file" "$tree/DEBIAN/$file"
        done
        dpkg-query -s corosync | sed '/^Status:/d; /^Conffiles:/d; /^ \//d' >"$tree/DEBIAN/control"
        dpkg-deb -Znone -b "$tree" "$scratch/repository/corosync.deb" >&2 &&
                (cd "$scratch/repository" && dpkg-scanpackages . >Packages)
}

corosync_remove() {
        local h root
        [ -d "$scratch/repository" ] || corosync_repository || die "cannot make a package of corosync"
        for h; do
                root=$(root_of "$h")
                cp -r "$scratch/repository" "$root/srv/repository"
                rm -f "$root"/etc/apt/sources.list.d/* "$root"/etc/apt/apt.conf.d/*prox*
                put "$h" /etc/apt/sources.list <<<'deb [trusted=yes] file:/srv/repository ./'
                host "$h" sh -c 'apt-get -qq update && DEBIAN_FRONTEND=noninteractive apt-get -qq purge corosync' >&2 </dev/null ||
                        die "cannot remove corosync from $h"
        done
}
