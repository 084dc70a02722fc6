# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=sh
# Functions for fence-virt.conf and its drop-ins.
export LC_ALL=C

# Prints the file without comments, quotes and blanks.
assignments() { # FILE
        sed -E 's/(^|[[:space:]])[#;].*//' "$1" 2>/dev/null | tr -cd '!#-&(-~\n' | grep .
}

# True of the file of "add --only-host" while it has no other setting.
is_only_host_file() { # FILE
        [ "$1" = @ONLY_HOST_PATH@ ] && assignments "$1" | tr -d '\n' | grep -qixE '\[Libvirt]OnlyHost=(1|yes|true|on)'
}
