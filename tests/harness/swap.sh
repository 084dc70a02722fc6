# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=bash
# A host that runs Debian's fence_virtd and then swaps it for fence-virt, on top of tests/lib.sh.
#
#   share_key PATH HOST...         installs standard input there, with mode 0600
#   virtd_up HOST LISTENER SETTINGS [GROUPS [URI]]   writes /etc/fence_virt.conf, and starts fence_virtd
#   import_virtd HOST [OPTION...]  runs "import --apply". Its output is in $scratch/import
#   swap_daemons HOST              types the commands that it has printed; fails if fence_virtd stays
#   swap HOST [OPTION...]          both
[ -n "${scratch:-}" ] || . "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"

# shellcheck disable=SC2034
xvm_key=/etc/cluster/fence_xvm.key

share_key() {
        local name
        cat >"$scratch/key"
        for name in "${@:2}"; do
                install -D -m 0600 "$scratch/key" "$(root_of "$name")$1"
        done
}

virtd_up() {
        printf '%s\n' "fence_virtd { listener = \"$2\"; backend = \"libvirt\"; }" "listeners { $2 { $3 } }" \
                "backends { libvirt { uri = \"${5:-qemu:///system}\"; } }" "${4:-}" | put "$1" /etc/fence_virt.conf
        host "$1" sh -c 'systemctl -q enable fence_virtd && systemctl restart fence_virtd' >&2 || die "fence_virtd does not start on $1"
}

import_virtd() {
        host "$1" fence-virtctl import /etc/fence_virt.conf --apply "${@:2}" >"$scratch/import" 2>&1 || ! cat "$scratch/import" >&2
}

type_swap_commands() { # HOST
        host "$1" sh -c "$(sed -n '/^Now type/,$s/^  //p' "$scratch/import")"
}

swap_daemons() {
        type_swap_commands "$1" >&2
        [ "$(host "$1" systemctl is-active fence_virtd)" = inactive ]
}

swap() {
        import_virtd "$@" && swap_daemons "$1"
}
