# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=sh
# facts.sh NAME...: prints the facts that connect-facts.h lists, and looks up these names of hosts.
. ./executor-files.sh
. ./settings.sh
conf=@COROSYNC_CONF@ key=@COROSYNC_KEY@

succeeds() { "$@" >/dev/null 2>&1; }

# Ends whatever a login script has printed.
echo

backend='' only_host=''
for file in @CONFDIR@/fence-virt.conf @CONFDIR@/fence-virt.conf.d/*.conf; do
        if is_only_host_file "$file"; then
                echo has=only-host-file
                continue
        fi
        found=$(assignments "$file" | grep ^Backend=) && backend=$found
        found=$(assignments "$file" | grep ^OnlyHost=) || continue
        if echo "$found" | grep -qiE '=(1|yes|true|on)$'; then only_host=$file; else only_host=; fi
done
[ -z "$only_host" ] || printf 'only-host=%s\n' "$only_host"
[ ! -e @ONLY_HOST_REMOVED_PATH@ ] || echo has=only-host-file

echo "machine=$(cat /etc/machine-id)"
echo "hostname=$(uname -n)"
echo "host-id=$(systemd-id128 machine-id -a @HOST_ID_APPLICATION@)"

# The executor chooses these names and contents, so only digits may pass. A newline would begin a fact, and a NUL would hide all later ones.
# A slow disk must not look like a missing file, with which another machine could take the place of a host that runs.
filter_state() { # FILE SED-SCRIPT
        text=$(read_as_executor "$1") || case $? in 124 | 137) fail "Timed out reading $1. Check its disk." ;; esac
        printf '%s\n' "$text" | sed -n "$2"
}
limit_files @STATE_DIR@/@GATE_DECLARATION@.[0-9]*
for file in @STATE_DIR@/@GATE_DECLARATION@.[0-9]*; do
        node=${file#@STATE_DIR@/@GATE_DECLARATION@.}
        case $node in *[!0-9]*) continue ;; esac
        echo has=met-peers
        filter_state "$file" "s/^machine \([0-9a-f]\{32\}\)\$/host-id:$node=\1/p"
done
filter_state @STATE_DIR@/hosts '2s/^\([0-9]\{1,10\}\) .*/own-node=\1/p'

for address in $(hostname -I); do
        echo "address=$address"
done
names=$(sed -n 's/^[[:space:]]*ring[0-7]_addr:[[:space:]]*\([A-Za-z][-A-Za-z0-9._]*\)[[:space:]]*$/\1/p' $conf 2>/dev/null)
for name in "$@" $names; do
        echo "looked-up=$name"
        getent ahosts "$name" | sed -n "s/^\([^ ]*\) *DGRAM.*/resolves:$name=\1/p"
        # Without an IPv6 address of its own, a host omits those of others above.
        getent hosts "$name" | sed -n "s/^\([^ ]*:[^ ]*\) .*/resolves:$name=\1/p"
done

succeeds systemctl cat @CLUSTER_UNIT@ && echo has=fence-virt
sed -n 's/^[[:space:]]*Host[[:space:]]*=[[:space:]"]*\([^[:space:]"]*\).*/device=\1/p' @POWER_CONF@ 2>/dev/null

if succeeds command -v corosync; then
        echo has=corosync
elif succeeds apt-get --simulate --no-remove install corosync; then
        echo has=apt-get
elif succeeds dnf info corosync; then
        echo has=dnf
fi
if [ -e $conf ] || [ -h $conf ]; then
        echo has=conf
        sed 's/^/conf=/' $conf || exit
        echo
        sum=$(md5sum <$conf) && dpkg-query -W -f '${Conffiles}\n' corosync 2>/dev/null | grep -qxF " $conf ${sum%% *}" && echo has=stock-conf
fi
[ ! -e @COROSYNC_CONF_REMOVED@ ] || echo has=been-removed
if [ -e $key ]; then
        printf key=
        base64 -w 0 $key || exit
        echo
fi

for unit in corosync pacemaker @CLUSTER_UNIT@ @LISTENER_UNITS@ @METRICS_TIMER_UNIT@; do
        succeeds systemctl is-active $unit && echo active=$unit
        [ "$(systemctl is-enabled $unit 2>/dev/null)" = enabled ] && echo enabled=$unit
done
for unit in corosync @CLUSTER_UNIT@ fence-virt-cluster.service fence-virt-outage.service @EXECUTOR_UNIT@; do
        case $(systemctl is-enabled $unit 2>/dev/null) in masked*) echo masked=$unit ;; esac
done
case $(systemctl is-enabled @METRICS_TIMER_UNIT@ 2>/dev/null) in disabled) echo has=disabled-metrics ;; esac
if succeeds systemctl is-active corosync; then
        @SBINDIR@/fence-virtctl verdict 2>/dev/null | grep -q '"may_need_reload":true' && echo has=unloaded-change
fi
if succeeds systemctl is-active @CLUSTER_UNIT@ && ! succeeds @SBINDIR@/fence-virtctl host; then
        echo has=unconnected-executor
fi
if [ -e @RESTART_DROPIN@ ] || [ -h @RESTART_DROPIN@ ]; then
        echo has=restart-dropin
fi

case $backend in
Backend=cluster)
        echo has=fixed-backend
        exit 0
        ;;
'' | Backend= | Backend=auto) ;;
*) echo "other-backend=$backend" ;;
esac
succeeds systemctl is-enabled @CLUSTER_UNIT@ && exit 0
for file in @AMQP_CONF@ @DELEGATE_CONF@ @MANAGER_CONF@ /etc/vdsm/vdsm.id; do
        [ ! -e $file ] || echo other-backend=$file
done
# The errors may contain the name of a key, whose backslashes echo would interpret.
errors=$(@SBINDIR@/fence-virtctl check 2>&1) || printf '%s\n' "$errors" | sed 's/^/invalid=/'
