# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=sh
# Prints the state that connect-facts.h lists. On a connected host, the last line is the JSON of "fence-virtctl host".

# Ends whatever a login script has printed.
echo
systemctl -q is-active corosync && timeout -s KILL 10 corosync-cmapctl nodelist.node. runtime.members. 2>/dev/null | awk '
        { split($1, key, /[.]/) }
        key[4] == "name" { name = $4 }
        key[4] == "nodeid" { id = $4; print "loaded=" id; if (name) print "loaded-name:" id "=" name; name = "" }
        key[4] == "ring0_addr" { print "loaded-address:" id "=" $4 }
        key[4] == "status" && $4 == "joined" { print "member=" key[3] }'
sed -n 's,^    <\(name\|uuid\)>\(.*\)</.*,domain=\2,p' @LIBVIRT_STATUS_DIR@/*.xml 2>/dev/null
! systemctl -q is-enabled @CLUSTER_UNIT@ || @SBINDIR@/fence-virtctl host --json || :
