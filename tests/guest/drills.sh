# SPDX-License-Identifier: LGPL-2.1-or-later
# shellcheck shell=bash
# The drills of docs/before-production.md, on top of nodes.sh. Pacemaker runs a web server inside two guests, and a client keeps asking it.
# The commands are those of the guide's table.
#
#   ${drills[@]}                   the drills of one host, in the order in which they can run
#   drill_image SIDE               makes the image of the guests. SIDE is "ours", or "debian" for fence_virtd and its agent
#   one_host_up SIDE               does that, boots h1, and forms the cluster
#   client_up HOST                 starts the client on the bridge lan of that host
#   form_cluster                   boots the guests, and configures the service and the fence device $device
#   run_drill ROW                  repairs the cluster and runs a drill. Sets $drill to its name, and:
#                                    $survivor       the node whose QEMU still runs: active, passive, both or neither
#                                    $served_after   seconds from the fault until the client is served for good; 0 if it always
#                                                    was, or "never"
#   judge_drill ROW                checks that result
. "$(dirname "${BASH_SOURCE[0]}")/nodes.sh"
. "$top/tests/harness/networks.sh"

# The name; the cluster's settings; who must survive; the function that causes the fault.
# shellcheck disable=SC2034 # for the scripts
drills=(
        "the passive node loses its network, without the priority|plain|active|cut_passive"
        "corosync is blocked, without the priority|plain|active passive|block_corosync"
        "the active node loses its link|priority|passive|unplug"
        "the active node takes its interface down|priority|passive|take_down"
        "the port of the active node leaves the bridge|priority|passive|cut_active"
        "the passive node loses its network|priority|active|cut_passive"
        "corosync is blocked|priority|active|block_corosync"
        "both nodes lose their network for 30 s|priority|active|cut_both_briefly"
        "both nodes lose their network for 120 s|priority|active|cut_both_for_long"
        "the kernel crashes|priority|passive|crash_kernel"
        "corosync is killed|priority|passive|kill_corosync"
        "the guest is suspended|priority|passive|suspend_guest"
        "a resource fails to stop|priority|passive|break_resource"
        "QEMU is killed|priority|passive|kill_qemu"
        "QEMU is killed, with start_if_off|start_if_off|passive|kill_qemu"
        "the active node loses its link, with the delay of SAP's guide|sap|passive|unplug"
        "the port of the active node leaves the bridge, with the delays of crmsh|crmsh|passive|cut_active"
)
# priority-fencing-delay, pcmk_delay_max, stonith-timeout and start_if_off
declare -A values_of=([plain]='0 0 60 0' [priority]='15s 0 60 0' [start_if_off]='15s 0 60 1' [sap]='30 0 150 0' [crmsh]='60 30s 71 0')
service_agent=/usr/lib/ocf/resource.d/test/web
declare -A pids=()

# A web server on a floating address. Its page is the name of its node.
install /dev/stdin "$scratch/web" <<'END'
#!/bin/sh
case $1 in
start)
        mkdir -p /run/www && hostname >/run/www/index.html && ip addr add 10.99.0.100/32 dev eth0 && httpd -h /run/www || exit 1
        arping -U -c 1 -w 1 -I eth0 10.99.0.100 || :
        ;;
stop) killall httpd; ip addr del 10.99.0.100/32 dev eth0; rm -rf /run/www ;;
monitor) [ -e /run/www ] || exit 7 ;;
meta-data) echo '<resource-agent name="web"><version>1.1</version><parameters/><actions/></resource-agent>' ;;
esac
END

# Like wait_until, but leaves the processors to the emulated guests.
poll() { # SECONDS CMD...
        local end=$((SECONDS + $1))
        until "${@:2}" >/dev/null 2>&1; do
                ((SECONDS < end)) || return 1
                sleep 1
        done
}

# --- the client ------------------------------------------------------------------------------------------------------
client_up() {
        stranger_join "$1" bridge client 10.99.0.50
        host "$1" systemd-run -q -p NetworkNamespacePath=/run/netns/client -p StandardOutput=append:/run/answers \
                python3 -u "$top/tests/guest/client.py" http://10.99.0.100/ || die "the client does not start"
        answers=$(root_of "$1")/run/answers
}

serving_node() { tail -n 1 "$answers" | sed -n 's/.* node//p' | grep .; }

seconds_until_served() { # NUMBER
        awk -v began="$began" -v node="node$1" '$1 < began { next }
                $2 != node { is_away = 1; next }
                is_away { is_away = 0; seconds = $1 - began }
                END { printf "%.0f\n", seconds }' "$answers"
}

# --- the cluster -----------------------------------------------------------------------------------------------------
host_of() { echo "${guest_host[web$1]}"; }
port_of() { host "$(host_of "$1")" virsh -q domiflist "web$1" | awk '{ print $1 }'; }
is_killed() { qemu_gone "$(host_of "$1")" "${pids[$1]}"; }
has_rebooted() { qemu_replaced "$(host_of "$1")" "web$1" "${pids[$1]}"; }

join_cluster() { # NUMBER
        guest_ready "web$1"
        host "$(host_of "$1")" virsh -q domif-setlink "web$1" "$(port_of "$1")" up >&2 # a reboot keeps the state of the link
        guest_join "web$1" "10.99.0.1$1"
        node_start "$1"
}

await_cluster() { # NUMBER
        await "control: node$1 sees both nodes" "web$1" "crm_mon -1 | grep 'Online: . node1 node2 '"
}

configure() { # XML
        guest_run web1 "cibadmin --modify -o configuration -X \"<configuration>$1</configuration>\"" >&2 ||
                die "Pacemaker does not take the configuration"
}

form_cluster() {
        guest_boot web1 web2
        join_cluster 1
        join_cluster 2
        await_cluster 1
        configure "<resources>$device
                <primitive id='service' class='ocf' provider='test' type='web'>
                  <meta_attributes id='service-m'><nvpair id='sticky' name='resource-stickiness' value='100'/></meta_attributes>
                  <operations><op id='service-monitor' name='monitor' interval='10s'/></operations>
                </primitive></resources>"
        await "control: the fence device starts" web1 "crm_mon -1 | grep 'fence-web.*Started'"
        settings=plain pids=()
}

apply_settings() { # SETTINGS
        local delay random timeout starts
        [ "$1" != "$settings" ] || return 0
        read -r delay random timeout starts <<<"${values_of[$1]}"
        configure "<crm_config><cluster_property_set id='survivor'><nvpair id='delay' name='priority-fencing-delay' value='$delay'/>
                <nvpair id='timeout' name='stonith-timeout' value='$timeout'/></cluster_property_set></crm_config>
                <resources><primitive id='service'><meta_attributes id='service-m'>
                <nvpair id='priority' name='priority' value='10'/></meta_attributes></primitive></resources>"
        configure "<resources><primitive id='fence-web'><instance_attributes id='fence-web-a'>
                <nvpair id='random' name='pcmk_delay_max' value='$random'/>
                <nvpair id='start_if_off' name='start_if_off' value='$starts'/></instance_attributes></primitive></resources>"
        settings=$1
}

# Without exactly one survivor, the cluster begins anew.
repair_cluster() {
        local n
        [ ${#pids[@]} != 0 ] || return 0
        if [ -z "$fenced" ]; then
                for n in 1 2; do
                        host "$(host_of $n)" virsh -q destroy "web$n" >&2
                done
                form_cluster
                return
        fi
        guest_run "web$((3 - fenced))" 'iptables -F' || die "the firewall stays"
        has_rebooted "$fenced" || guest_boot "web$fenced"
        join_cluster "$fenced"
        await_cluster "$fenced"
}

drill_image() {
        local files=("${node_files[@]}" "$scratch/web=$service_agent" /usr/sbin/crm_resource /usr/sbin/crm_simulate
                /usr/sbin/xtables-legacy-multi=/usr/sbin/iptables /usr/lib/*/xtables/libxt_standard.so +iptable_filter)
        [ "$1" = ours ] || files+=(/usr/sbin/fence_virt=/usr/sbin/fence_xvm)
        nodes_configure 10.99.0.1 10000 # the token is long, because the guests are emulated
        guest_image_name=drills-$1 network_guests_image "${files[@]}"
}

one_host_up() {
        drill_image "$1"
        if [ "$1" = ours ]; then host_up h1; else boot h1; fi
        guests_on h1
        network_up h1 bridge
        client_up h1
        guest_define h1 web1 nic-lan
        guest_define h1 web2 nic-lan
        if [ "$1" = ours ]; then
                device=$(device_xml "$(printed_device h1)")
        else
                share_key "$xvm_key" h1 <<<"$guests_key"
                virtd_up h1 multicast "key_file = \"$xvm_key\"; interface = \"lan\";"
                device=$(device_xml 'pcmk_host_map=node1:web1;node2:web2' fence_xvm)
        fi
        form_cluster
}

# --- the faults ------------------------------------------------------------------------------------------------------
# Types the command of the guide's row, in which this node takes the place of node1.
type_drill() { # ROW NUMBER
        local line command
        # shellcheck disable=SC2016 # the backquotes are Markdown
        line=$(grep -F "| $1 |" "$top/docs/before-production.md" | grep -oE '`[a-z]+1# [^`]+`' | tr -d '`') ||
                die "the guide has no drill '$1'"
        command=$(sed "s/web1/web$2/g; s/vnet0/$(port_of "$2")/; s/ADDRESS2/10.99.0.1$((3 - $2))/g; s|SCRIPT|$service_agent|" <<<"${line#*# }")
        case $line in
        kvm1*) host "$(host_of "$2")" sh -ec "$command" ;;
        *) guest_run "web$2" "setsid sh -ec 'sleep 0.2; $command' >/dev/ttyS0 2>&1 &" ;; # a crashed guest would not answer
        esac >&2 || die "$drill: $command fails"
}

unplug() { type_drill 'node1 loses its link' "$active"; }
take_down() { type_drill 'node1 takes its interface down' "$active"; }
leave_bridge() { type_drill 'the port of node1 leaves the bridge' "$1"; }
cut_active() { leave_bridge "$active"; }
cut_passive() { leave_bridge "$passive"; }
block_corosync() { type_drill 'corosync is blocked between the nodes' "$active"; }
kill_corosync() { type_drill 'corosync is killed' "$active"; }
suspend_guest() { type_drill 'the guest is suspended' "$active"; }
break_resource() { type_drill 'the service fails to stop' "$active"; }
kill_qemu() { type_drill 'QEMU is killed' "$active"; }

crash_kernel() {
        guest_run "web$active" 'echo 0 >/proc/sys/kernel/panic' # as in Debian; the guests of the tests would reset
        type_drill 'the kernel crashes' "$active"
}

cut_both_briefly() { cut_both 30; }
cut_both_for_long() { cut_both 120; }

cut_both() { # SECONDS
        local n
        leave_bridge 1
        leave_bridge 2
        sleep "$1"
        is_decided && is_decided_while_cut=yes || is_decided_while_cut=no
        for n in 1 2; do
                is_killed $n || host h1 ip link set "$(port_of $n)" master lan
        done
}

# --- a drill ---------------------------------------------------------------------------------------------------------
is_decided() { is_killed 1 || is_killed 2; }

is_served_by_survivor() {
        local n
        n=$(serving_node) && not is_killed "$n"
}

run_drill() {
        local wanted fault n left=()
        IFS='|' read -r drill wanted _ fault <<<"$1"
        repair_cluster
        apply_settings "$wanted"
        await "control: the cluster is at rest" web1 'crm_resource --wait'
        poll 120 serving_node || die "$drill: there is no service"
        active=$(serving_node) passive=$((3 - active)) served_after=never fenced=
        pids=([1]="$(guest_pid web1)" [2]="$(guest_pid web2)") began=$EPOCHREALTIME

        "$fault"
        poll 180 is_decided
        poll 90 is_served_by_survivor
        sleep 5 # for a second kill
        for n in 1 2; do
                is_killed $n || left+=("$n")
        done
        case ${left[*]} in
        "$active") survivor=active fenced=$passive ;;
        "$passive") survivor=passive fenced=$active ;;
        '') survivor=neither ;;
        *) survivor=both ;;
        esac
        ! is_served_by_survivor || served_after=$(seconds_until_served "$(serving_node)")
        echo "$drill: survivor $survivor, served after $served_after" >&2
}

judge_drill() {
        local right fault
        IFS='|' read -r _ _ right fault <<<"$1"
        check_match "$drill: the ${right/ / or the } node survives" "^(${right/ /|})\$" "$survivor"
        [ -n "$fenced" ] || return 0
        if [ "$survivor" = active ] && [[ $fault != cut_both* ]]; then
                check_equal "$drill: the service is not interrupted" 0 "$served_after"
        else
                check_match "$drill: a client reaches the service" '^[1-9][0-9]*$' "$served_after"
        fi
        if [ "$fault" = kill_qemu ] && [ "$settings" != start_if_off ]; then
                check_equal "$drill: the node stays off" "shut off" "$(guest_state "web$fenced")"
        else
                check "$drill: the other node boots again" poll 60 has_rebooted "$fenced"
        fi
        [ "$fault" = cut_both_for_long ] || return 0
        check_equal "$drill: it was fenced before the network returned" yes "$is_decided_while_cut"
        check_match "$drill: Pacemaker has taken the fence" '<fence_event .*status="success"' \
                "$(guest_run "web$active" "stonith_admin --history node$passive --output-as=xml")"
}
