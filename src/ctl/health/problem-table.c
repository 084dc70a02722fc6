/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Every problem that fence-virtctl reports. fence-virtctl-json(5) lists the IDs, which are stable. A key that starts with "any/" is for
 * problem_amend(), and its severity is not used.
 *
 * The commands of a problem may be run without further thought. A cure that stops a guest, asserts that a host has no power, or belongs
 * on another machine is given in words only. */

#include "health/problem.h"
#include "journal/history.h"
#include "qemu/hook-state.h"
#include "util/group-file.h"

#define FAIL SEVERITY_FAIL
#define WARN SEVERITY_WARN
#define OK   SEVERITY_OK

#define RELOAD_TEXT "systemctl reload fence-virt-exec"
/* {reload} is "restart" if the executor is not running: "reload-or-restart" would join a start that is already failing. */
#define RELOAD_OR_RESTART "systemctl {reload} fence-virt-exec"
/* A host has only one of the two daemons, and systemctl tolerates a missing unit only in a pattern. */
#define RELOAD_LIBVIRT   "systemctl try-reload-or-restart 'libvirtd*.service' 'virtqemud*.service'"
#define RESET_FAILED     "systemctl reset-failed {subject}"
#define UNMASK_AND_START "systemctl unmask {masked}\nsystemctl start {subject}"
#define UNMASK_LIBVIRT   "systemctl unmask {masked_service} {socket} {read_only_socket}\n"

/* The summary and the cause of a problem of one member. */
#define MEMBER_TEXTS "{member} cannot be {outcome}: {reason}", "{reason}"
#define FILE_MODE_CAUSE                                                                                  \
        "it belongs to user {uid} and group {gid}, and has mode {mode}. The executor runs as " EXEC_USER \
        ", and loads no change while a file is rejected"
#define RESTRICT_KEY     "chown -h {owner}: {subject}\nchmod 0600 {subject}\n" RELOAD_OR_RESTART
#define REPLACE_CHANNEL  "replace the channel, then shut {subject} down and start it"
#define CORRECT_HOST_MAP "on a cluster node{remark}: pcs stonith update {device} pcmk_host_map=\"{map}\""

/* clang-format gives up on a table of this size. */
/* clang-format off */
static const ProblemType types[] = {
        /* The executor and the listeners */
        { "executor-not-running", FAIL, "{subject} is {state}. For details, run: systemctl status {subject}",
                "it was never started, was stopped, or has failed", "start it",
                "systemctl restart {subject}" },
        { "executor-not-running/rejected", FAIL, "{error}",
                "the executor cannot start with this configuration", "correct it, then restart the executor",
                "systemctl restart {subject}" },
        { "executor-not-running/not-set-up", FAIL, "this host is not set up yet",
                "no group is configured, and no listener is active",
                "name the guests that may fence each other, or import the configuration of fence_virtd. For a new group, run: fence-virtctl add GROUP DOMAIN=NODE..." },
        { "executor-not-running/no-bus", FAIL,
                "the state of {subject} is unknown, because the system bus does not answer", "{error}",
                "see systemctl status dbus.service. Fencing may still work" },
        { "executor-not-answering", FAIL, "{subject} does not answer on the system bus", "{error}",
                "restart it", "systemctl restart {subject}" },
        { "executor-not-answering/busy", FAIL, .cause = "too many health checks are in progress",
                .cure = "try again" },
        { "executor-not-answering/no-name", FAIL, .cause = "it cannot own the name " MANAGER_NAME,
                .commands = "systemctl reload dbus.service\nsystemctl restart {subject}" },
        { "executor-not-answering/outdated", FAIL, .cause = "it was not restarted after an upgrade",
                .commands = "systemctl restart {subject}" },
        { "no-listener", FAIL, "no listener is active", "no socket unit accepts the requests of guests",
                "enable the socket of the guests' transport: serial (for channels), vsock, tcp or multicast",
                "systemctl enable --now " SERIAL_SOCKET_UNIT },
        { "no-listener/unknown", FAIL, "the state of the listeners is unknown", "systemd does not answer",
                "see journalctl _PID=1" },
        { "no-listener/only-peers", WARN, "guests cannot send requests to this host",
                "only the socket for other hosts is active",
                "unless all guests ask another host, run fence-virtctl add here, or enable the socket of their transport" },
        { "unit-failed", FAIL, "{subject} has failed", "see journalctl -u {subject}",
                "remove that cause, then start it", RESET_FAILED "\nsystemctl start {subject}" },
        { "unit-failed/metrics", WARN, .commands = RESET_FAILED "\nsystemctl start {subject}" },
        { "unit-failed/instance", WARN, .cure = "remove that cause, then clear its state",
                .commands = RESET_FAILED },
        { "no-requester", FAIL, "no requester of group {subject} can fence {target}",
                "{member} has no connected channel, and the group has no Sources=",
                "add a channel to each member, or name a key in Sources=" },
        { "no-requester/disconnected", FAIL,
                .cure = "connect the channel of {member}, which is reported separately" },
        { "no-requester/network", FAIL,
                .cause = "{member} has no connected channel, and no network listener is active",
                .cure = "enable the socket of the guests' transport: tcp, multicast or vsock. Or add channels with fence-virtctl add",
                .commands = "systemctl enable --now fence-virt-listen@tcp.socket" },
        { "no-requester/vsock", FAIL,
                .cause = "{member} has no connected channel, and runs without a <vsock> device",
                .cure = "attach <vsock model='virtio'/> to each member, or add channels with fence-virtctl add. "
                        "If the guests use tcp or multicast, enable that socket" },
        { "no-requester/no-key", FAIL, .cause = "{member} has no connected channel, and there is no key",
                .cure = "copy the guests' key to " CONFDIR
                        "/keys and reload, or add channels with fence-virtctl add" },
        { "no-requester/peer", WARN, "this host accepts no requests for group {subject}",
                "{member} has no connected channel, and cannot reach a network listener here",
                "unless the guests ask another host, enable the socket of their transport: tcp, multicast or vsock",
                "systemctl enable --now fence-virt-listen@tcp.socket" },

        /* The findings of GetHealth. org.fencevirt1(5) describes {detail} and {hint}. */
        { "configuration-rejected", FAIL, "the old configuration is in force", "{detail}",
                "correct the file, then reload", "systemctl reload " EXECUTOR_UNIT },
        { "configuration-outdated", FAIL, "the files have changed since they were loaded",
                "a file in " CONFDIR " was edited without a reload", "reload",
                "systemctl reload " EXECUTOR_UNIT },
        { "no-groups", FAIL, "no group is configured",
                GROUP_FILES_DIR " has no file NAME.conf, so every request is denied",
                "name the guests that may fence each other: fence-virtctl add GROUP DOMAIN..." },
        { "no-domains", FAIL, "there is no domain to fence",
                "the backend {backend} shows no domain that the policy covers",
                "define the guests, or correct Members=, Backend= or URI=" },
        { "no-keys", WARN, "there is no key", "requests over TCP and multicast are rejected without one",
                "if guests use them, create a key and copy it to the guests: fence-virtctl key new default" },
        { "key-missing", FAIL, "group {detail} names key:{subject}, but there is no such key",
                "the keys of this host are: {hint}",
                "correct Sources= in " GROUP_FILES_DIR "/{detail}.conf, or copy the key to " CONFDIR
                "/keys; then reload" },
        { "key-missing/misspelled", FAIL,
                .cure = "if you meant key:{meant}, correct the name in {places}, then run " RELOAD_TEXT
                        ". Every holder of that key can then fence the group" },
        { "key-duplicate", FAIL, "group {detail} names key:{subject}, which matches no request",
                "the keys {hint} and {subject} are identical, so requests count as key:{hint}",
                "write key:{hint} in Sources= of " GROUP_FILES_DIR "/{detail}.conf, then run " RELOAD_TEXT },
        { "key-duplicate/legacy", FAIL,
                .cause = LEGACY_KEY_PATH
                " is identical to the key {subject}, so requests count as key:{hint}",
                .cure = "write key:{hint} in Sources= of " GROUP_FILES_DIR
                        "/{detail}.conf and reload. Or move " LEGACY_KEY_PATH
                        " away and restart fence-virt-exec; an agent on this machine then needs key_file=" },
        { "never-unmatched", WARN, "Never={subject} protects nothing",
                "no domain has that name, UUID or label",
                "correct or remove the entry in " CONFDIR "/fence-virt.conf, then reload" },
        { "never-unmatched/misspelled", WARN, "Never={subject} protects nothing. Did you mean {hint}?" },
        { "labels-invalid", WARN, "{subject}: {detail}",
                "Members=metadata: may miss this domain, and any Never=metadata: protects it",
                "correct its labels; see METADATA in fence-virt-groups(5)" },
        { "backend-unreachable", FAIL, "{subject}: {detail}", "{detail}",
                "start or restart libvirt's daemon; fence-virtctl doctor names the unit" },
        { "backend-unreachable/ovirt", FAIL,
                .cure = "check the engine, and its address and account in " MANAGER_CONF },
        { "backend-unreachable/engine-login", FAIL,
                .cure = "correct User= and Password= in " MANAGER_CONF ", then run " RELOAD_TEXT },
        { "backend-unreachable/engine-certificate", FAIL,
                .cure = "set CaFile= in " MANAGER_CONF
                        " to the CA of the engine, and use the name of its certificate in Url=. Then run " RELOAD_TEXT },
        { "backend-unreachable/engine-connection", FAIL,
                .cure = "start the engine. If it runs, check Url= in " MANAGER_CONF
                        ", name resolution and the firewall" },
        { "backend-unreachable/delegate", FAIL,
                .cure = "check the platform, and the agent's options in " DELEGATE_CONF },
        { "backend-timeout", FAIL, "{subject} did not answer in time",
                "it hangs or is slow, so the state of its domains is unknown",
                "to tell which, wait longer: fence-virtctl status --timeout=30" },
        { "backend-read-only", FAIL, "{subject} cannot stop a domain", "{detail}",
                "give fenced-change(8) access to libvirt on that host" },
        { "backend-read-only/socket", FAIL, .commands = "systemctl restart fence-virt-change.socket" },
        /* The remedy is no command: declaring a running host down corrupts data. */
        { "peer-unreachable", FAIL, "{subject}: {detail}",
                "no domain that may run on {subject} can be confirmed off until that host answers or is down",
                "{hint}" },
        { "peer-unreachable/broker-login", FAIL,
                .cure = "correct User=, Password= or the virtual host of Url= in " AMQP_CONF
                        ", then restart fence-virt-amqp" },
        { "peer-unreachable/broker-certificate", FAIL,
                .cure = "set CaFile= in " AMQP_CONF
                        " to the CA of the broker, and use the name of its certificate in Url=. Then restart fence-virt-amqp" },
        { "peer-unreachable/broker-connection", FAIL,
                .cure = "start the broker. If it runs, check Url= and CaFile= in " AMQP_CONF
                        ", and the firewall of its host" },
        { "peer-unreachable/broker-permission", FAIL,
                .cure = "give the user its permissions on the broker, as in fenced-amqp(8)" },
        { "peer-down", WARN, "{subject} is down, and its guests count as off", "{detail}",
                "start the host again; it rejoins by itself" },
        { "peer-warning", WARN, "a failure of {subject} may need a manual confirmation", "{detail}",
                "remove that cause, or be prepared to run: fence-virtctl host NAME off" },
        { "groups-differ", FAIL, "group {detail} is missing on {subject}",
                "the host of the requester and the host of the target must both allow a request",
                "make " GROUP_FILES_DIR "/{detail}.conf the same on both hosts, then reload on both" },
        { "groups-differ/different", FAIL, "group {detail} differs on {subject}" },
        { "groups-differ/unused", WARN },
        { "groups-differ/additional", WARN, "{subject} has groups that this host lacks",
                .cure = "make " GROUP_FILES_DIR "/*.conf the same on both hosts, then reload on both" },
        { "keys-differ", WARN, "the key {detail} differs on {subject}",
                "a guest has only one of the two, so the other host refuses its requests",
                "on the host whose key the guests have, run this and follow its advice: fence-virtctl key rotate {detail:q} --all-hosts" },
        { "keys-differ/missing", WARN, "the key {detail} is missing on {subject}",
                "that host refuses the requests of guests that have it",
                "copy it: fence-virtctl key new {detail:q} --all-hosts" },
        { "keys-differ/next", WARN, "the new key {detail} is missing on {subject}",
                "its rotation has not reached that host, which refuses guests that have the new key",
                "copy it: fence-virtctl key rotate {detail:q} --all-hosts" },
        { "keys-differ/previous", WARN, "{subject} has only the new key {detail}",
                "its rotation is finished there, so that host refuses guests that have the old key",
                "give every guest the new key, then run: fence-virtctl key rotate {detail:q} --finish" },
        { "keys-differ/legacy", WARN, "the key {detail} differs or is missing on {subject}",
                "one of the hosts refuses the requests of guests that have it",
                "copy the guests' key to " LEGACY_KEY_PATH
                " on both hosts, with mode 0600, and run on both: systemctl restart fence-virt-exec" },
        { "keys-differ/hosts", WARN, "{subject} still uses the previous key of the hosts",
                "the key has changed only here. The two hosts lose each other when either restarts fence-virt",
                "give all hosts the same {detail}. With corosync, load it with corosync-cfgtool -R. "
                "Then run on each: " RELOAD_TEXT },
        { "corosync-unsupported", FAIL, "the hosts cannot work with corosync's configuration", "{detail}",
                "correct {subject} on every host, then restart corosync on each" },
        { "gate-closed", FAIL, "the start gate is closed, so fenced guests cannot be started here",
                "{detail}",
                "it opens when the other hosts answer or are down; see fence-virtctl host and fenced-gate(8)" },
        { "states-not-saved", WARN, "the host states cannot be written to disk",
                STATE_DIR " is full, read-only or stalled; see journalctl -u " EXECUTOR_UNIT,
                "make it writable, or repair its storage" },
        { "hook-inactive", WARN,
                "the libvirt hook is inactive: migrations are not recorded, and there is no start gate",
                HOOK_WATCH_UNIT " does not report the state of the hook",
                "restart it. If that fails, see journalctl -u " HOOK_WATCH_UNIT,
                "systemctl unmask " HOOK_WATCH_UNIT "\nsystemctl restart " HOOK_WATCH_UNIT },
        { "hook-inactive/missing", WARN,
                .cause =
                        HOOK_SCRIPT_PATH ", " HOOK_DAEMON_SCRIPT_PATH " or " HOOK_PROGRAM_PATH " is missing",
                .cure = "reinstall the package" },
        { "hook-inactive/not-executable", WARN, .cause = "a file of the hook is not executable",
                .cure = "correct its mode, then reload libvirt. Domains keep running",
                .commands = "chmod 0755 " HOOK_SCRIPT_PATH " " HOOK_DAEMON_SCRIPT_PATH " " HOOK_PROGRAM_PATH
                            "\n" RELOAD_LIBVIRT },
        { "hook-inactive/no-policy", WARN,
                .cause =
                        "SELinux is active without the policy of fence-virt. If it is enforcing, no channel connects either",
                .cure = "install fence-virt-selinux; see fence-virt-selinux(7)" },
        { "hook-inactive/not-loaded", WARN,
                .cause =
                        "the running libvirt daemon has not called the hook since that was installed or changed",
                .cure = "reload libvirt. Domains keep running", .commands = RELOAD_LIBVIRT },

        /* Members. These are warnings for a domain that can be fenced now, or is in no group. */
        { "member-absent", FAIL, MEMBER_TEXTS,
                "correct Members=, or define the domain, or remove the member with fence-virtctl remove. If it runs on an independent host, add it again with --allow-absent" },
        { "member-absent/misspelled", FAIL,
                .cure = "if you meant {meant}, which is in no group, correct the name in {places}, then run " RELOAD_TEXT
                        ". The group can then fence that domain" },
        { "member-absent/elsewhere", WARN, "{subject} is not on this host. Did you mean {meant}?",
                "AllowAbsent= permits that, but {meant} is here, and in no group",
                "if {subject} is a guest of another host, nothing. Otherwise correct Members= and AllowAbsent=, then reload" },
        { "member-absent/quoted", FAIL, .cause = "the quotes in Members= make one name of several",
                .cure = "remove the quotes in {places}, then run " RELOAD_TEXT },
        { "member-ambiguous", FAIL, MEMBER_TEXTS,
                "rename one of the domains, or name the member by its UUID, here and in the cluster's host map" },
        { "member-denied", FAIL, MEMBER_TEXTS,
                "remove it from Never=, or add off to Actions=. If it only sends requests, move its UUID from Members= to Sources=" },
        { "member-labels", FAIL, MEMBER_TEXTS,
                "see METADATA in fence-virt-groups(5). Alternatively, replace each metadata: entry of Never= by names or UUIDs" },
        { "member-denied-by-peer", FAIL, MEMBER_TEXTS,
                "give that host the same group files and Never=, then reload there" },
        { "member-state-unknown", FAIL, MEMBER_TEXTS, "see journalctl -u " EXECUTOR_UNIT },
        { "member-state-unknown/no-contact", FAIL,
                .cure = "restore the backend's contact with the machine. If the backend is only slow, run: fence-virtctl status --timeout=30" },
        { "member-state-unknown/off-untrusted", FAIL,
                .cure = "see what the agent's \"off\" proves in fenced-delegate(8)" },
        { "member-state-unknown/stray-process", FAIL,
                .cure = "libvirt no longer controls that process. Kill it, and check its storage if it survives SIGKILL" },
        { "member-migrating", FAIL, MEMBER_TEXTS,
                "wait for the migration to end. If it has failed, check the other host, and destroy the instance that you do not want. If the one here is left, run virsh suspend and virsh resume on it, or shut it down and start it" },
        { "member-ungated", FAIL, MEMBER_TEXTS,
                "make sure that the host is powered off, then confirm it: fence-virtctl host NAME off" },
        { "member-unreachable", FAIL,
                "these members depend on a backend or host that does not answer: {members}",
                "{member}: {reason}", "see the problem of that backend or host" },
        { "shared-storage", FAIL,
                "off cannot be confirmed without OnlyHost= when these guests have stopped: {members}",
                "{member}: {reason}",
                "if no other host can run them, set OnlyHost=yes in [Libvirt] of fence-virt.conf(5) and reload. Otherwise connect the hosts with Backend=cluster or amqp" },
        { "any/more-members", FAIL, "{count} more members have the same problem",
                "fence-virtctl status --json has the reason for each" },

        /* The loss of a host */
        { "power-device-failing", WARN, "the power device {agent} of {subject} does not work{effect}",
                "{error}",
                "remove that cause, then check the device: fence-virtctl host {subject:q} power" },
        { "power-device-disabled", WARN, "the power device {agent} of {subject} is disabled{effect}",
                "{error}",
                "correct its address or outlet, and set it up again: fence-virtctl host {subject:q} power{options} {agent} OPTION=VALUE..." },
        { "loss-needs-person", WARN,
                "the loss of {hosts} needs a person: the guests there cannot be fenced until it is confirmed",
                "{reason}",
                "remove that cause, or be prepared to run on another host: fence-virtctl host {host:q} off" },
        { "loss-needs-person/no-device", WARN,
                .cure = "on every other host, set up or repair {whose} BMC as in fenced-power(8): fence-virtctl host {host:q} power --may-power-off fence_ipmilan ip=ADDRESS username=USER lanplus=1" },

        /* doctor/configuration.c */
        { "configuration", OK, "the configuration in " CONFDIR " is valid" },
        { "configuration-invalid", FAIL, "the configuration is invalid, so no change to it takes effect",
                "{error}", "correct the file, then run " RELOAD_TEXT },
        { "configuration-invalid/ca-file", FAIL, .cure = "make the certificate readable",
                .commands = "chmod a+r {subject}\nsystemctl try-restart {service}\n" RELOAD_OR_RESTART },
        { "configuration-invalid/unchecked", FAIL, "the configuration cannot be checked",
                "cannot run " LIBEXECDIR "/fenced-exec: {error}", "reinstall the package" },
        { "configuration-warning", WARN, "the configuration may not mean what was intended", "{warning}",
                "correct the file, then run " RELOAD_TEXT },
        { "file-unreadable", FAIL, "{subject} cannot be read by the executor", FILE_MODE_CAUSE,
                .commands = "chgrp " EXEC_USER " {subject}\nchmod {who}+rX {subject}\n" RELOAD_OR_RESTART },
        { "key-unreadable", FAIL, "{subject} cannot be read by the executor", FILE_MODE_CAUSE,
                .commands = RESTRICT_KEY },
        { "key-exposed", FAIL, "{subject} can be accessed by other users", FILE_MODE_CAUSE,
                "restrict the file. If another user may have read it, also run fence-virtctl key rotate",
                RESTRICT_KEY },
        { "password-exposed", WARN, "{subject} can be accessed by other users",
                "it is the place for passwords, but has mode {mode}",
                .commands = "chmod 0600 {subject}\n" RELOAD_OR_RESTART },
        { "group-file-ignored", FAIL, "{subject} is ignored", "the name of a group file must end in .conf",
                .commands = "mv -n {subject} {new_path}\n" RELOAD_OR_RESTART },

        /* doctor/backends.c */
        { "libvirt", OK, "libvirt answers in {msec} ms, and has {count} {domains}" },
        { "unit-unavailable", FAIL, "{subject} is {state}", "the executor needs this unit to serve requests",
                .commands = UNMASK_AND_START },
        { "any/libvirt-hangs", FAIL,
                .cure = "restart {daemon}; its domains keep running. If it fails again, see journalctl -u {daemon}",
                .commands = UNMASK_LIBVIRT "systemctl restart {daemon}.service" },
        /* systemd refuses to start the socket of a running service. */
        { "any/libvirt-stopped", FAIL, .cause = "{stopped_socket} is not active",
                .cure = "start the sockets of {daemon}. Running domains are not affected",
                .commands = UNMASK_LIBVIRT
                "systemctl stop {running_service}\nsystemctl start {enabled_socket} {read_only_socket}\nsystemctl enable --now {disabled_socket} {read_only_socket}" },
        { "tpm-not-persistent", WARN, "{subject} will lose the contents of its TPM when it is fenced",
                "libvirt deletes the state of an emulated TPM when a transient domain stops",
                "make the domain persistent: save the output of virsh dumpxml --migratable --security-info, and pass it to virsh define. To keep it transient, add persistent_state='yes' to the TPM's <backend> as well, shut it down, undefine it with --keep-tpm --keep-nvram, and create it from that file" },

        /* doctor/hosts.c */
        { "peers", OK, "all {count} hosts answer" },
        { "peers-not-connected", FAIL, "this host is not connected to the other hosts",
                "{subject} is not enabled", "enable it, on every host",
                "systemctl unmask {masked}\nsystemctl enable --now {subject}" },
        { "corosync-stopped", FAIL, "corosync is not running", "it carries the messages between the hosts",
                .commands = UNMASK_AND_START },
        { "corosync-not-enabled", WARN, "corosync will not run after a reboot",
                "it is not enabled. Until it is started, the start gate holds this host's fenceable guests",
                .commands = "systemctl enable {subject}" },
        { "restart-needed", WARN, "{subject} has changed since it was read",
                "{service} reads it only when it starts", .commands = "systemctl restart {service}" },
        { "power-device", OK, "the power device {agent} of {subject} works" },
        { "power-not-checked", WARN, "the power devices of {subject} were not checked now", "{error}",
                "try again: fence-virtctl host {subject:q} power" },
        { "power-host-unknown", WARN, "the power device of {subject} is not used",
                POWER_CONF ":{line}: Host= names none of the other hosts",
                "write the name as fence-virtctl host lists it and reload, or run: fence-virtctl host {subject:q} power --remove" },
        { "host-loss", OK, "if {subject} is lost, {outlook}" },

        /* doctor/transports.c */
        { "socket", OK, "requests are accepted over {transport}" },
        { "socket-not-enabled", WARN, "{subject} will not listen after a reboot",
                "it was started, possibly through its service, but is not enabled",
                .commands = "systemctl enable {subject}" },
        { "socket-stopped", FAIL, "{subject} is not listening",
                "it is enabled, but was stopped or never started", .commands = UNMASK_AND_START },
        { "socket-stopped/failed", FAIL, .cause = "it failed to start. See journalctl -u {subject}",
                .commands = UNMASK_AND_START },
        { "socket-stopped/fence-virtd", FAIL,
                .cause = "it failed to start, and fence_virtd uses the same port",
                .commands = UNMASK_AND_START },
        { "socket-stopped/port", FAIL,
                .cause =
                        "it failed to start: the configuration was invalid, or another process had the port. See journalctl -u {subject}, and ss -lnp sport = :{port}",
                .commands = UNMASK_AND_START },
        { "fence-virtd-running", WARN, "fence_virtd is still running",
                "it may answer the guests too, and ignores the groups of fence-virt",
                "stop it. If its configuration was not imported yet, first run fence-virtctl import /etc/fence_virt.conf",
                "systemctl disable --now {unit}\nkill {pid}" },
        { "fence-virtd-running/blocks", FAIL,
                .cause = "it holds the port of a listener, and ignores the groups of fence-virt",
                .commands = "systemctl disable --now {unit}\nkill {pid}" },
        { "channels", OK, "{count} {members_have} a connected channel" },
        { "channel-disconnected", FAIL, "the channel of {subject} is not connected",
                "no listener serves its socket, or QEMU may not connect to it. See journalctl -t fence-virt-hook",
                .commands = "systemctl restart " SERIAL_SOCKET_UNIT },
        { "channel-disconnected/stuck", FAIL,
                .cause =
                        "its QEMU has not reconnected since the listener restarted. With libvirt 9.0, a hot-plugged channel never does",
                .cure = "attach the channel again. To prevent a recurrence, shut {subject} down and start it once" },
        { "channel-disconnected/no-socket", FAIL, .cause = SERIAL_SOCKET_UNIT " is not active",
                .commands = "systemctl enable --now " SERIAL_SOCKET_UNIT },
        { "channel-disconnected/invalid", FAIL, .cause = "its definition is wrong: {flaw}",
                .cure = REPLACE_CHANNEL },
        { "channel-invalid", FAIL, "a channel of {subject} is defined wrongly",
                "its definition is wrong: {flaw}", REPLACE_CHANNEL },
        { "channel-not-live", FAIL, "{subject} has no channel yet",
                "it was added to the definition, and {subject} has not been powered off since. A reboot is not enough",
                "attach it to the running domain. If that is not possible, shut the domain down and start it" },
        { "channel-not-persistent", WARN, "{subject} will lose its channel when it is fenced",
                "the channel was attached to the running domain, but is not in its definition" },
        { "channel-missing", FAIL, "{subject} has no channel, so it cannot fence the other members",
                "its definition has none, and the group has no Sources=. libvirt silently drops a <channel> that is outside <devices>" },
        { "any/channel-pending", FAIL,
                .cause =
                        "{member} has a channel in its definition, but runs without a virtio-serial controller to attach it to",
                .cure = "shut {member} down and start it. A reboot is not enough" },
        { "any/channel-by-hand", FAIL, .cure = "add a channel as in fence-virt-channels(5)" },

        /* doctor/network.c. A firewall gives warnings, because it is not known on which interface the guests' requests arrive. */
        { "firewall-blocks", WARN, "firewalld blocks {port}/{protocol} on {subject}",
                "the interface is in the zone {zone}, which lists neither the port nor the service fence-virt",
                .commands =
                        "firewall-cmd --zone={zone} --add-port={port}/{protocol}\nfirewall-cmd --permanent --zone={zone} --add-port={port}/{protocol}" },
        { "firewall-blocks/iptables", WARN, "iptables may block {port}/{protocol}",
                "the chain INPUT drops or rejects packets, and no rule accepts just this port",
                "unless another rule admits the guests, accept the port, also in the rules that are loaded at boot",
                "iptables -I INPUT -p {protocol} --dport {port} -j ACCEPT" },
        { "firewall-blocks/ufw", WARN, "iptables may block {port}/{protocol}",
                "ufw has no rule that accepts just this port", .commands = "ufw allow {port}/{protocol}" },
        { "unit-unavailable/multicast", FAIL, "{subject} is not running",
                "only the service joins the multicast group, so no request arrives that would start it",
                .commands = UNMASK_AND_START },
        { "multicast-interface", FAIL, "multicast requests from the guests on {subject} do not arrive",
                "the listener has not joined {address} there: --interface= excludes the bridge, or joining failed. See systemctl status {service}",
                "if these guests use multicast, add --interface={subject} with systemctl edit {service}, and restart that service" },
        { "multicast-interface/serves-another", WARN },
        { "multicast-no-address", WARN, "multicast requests from {subject} cannot be answered",
                "the host connects back to the guest, but has no IPv4 address on this bridge",
                "give {subject} an address in the guests' network, or use channels, which need no network" },
        { "multicast-snooping", WARN, "multicast on {subject} may stop arriving",
                "the bridge snoops IGMP but is not a querier, so memberships depend on another querier, and expire if that is unreliable",
                "turn snooping off, also in the bridge's permanent configuration",
                "ip link set dev {subject} type bridge mcast_snooping 0" },

        /* doctor/activity.c */
        { "request-denied", WARN, "a request from {request} was denied {ago}", "{reason}",
                "fence-virtctl explain shows the rule that applies, and journalctl -t fence-virt all records" },
        { "request-refused", WARN, "a request from {request} was refused {ago}", "{reason}",
                "fence-virtctl explain shows the rule that applies, and journalctl -t fence-virt all records" },
        { "request-refused/cancelled", WARN, "a request from {request} was not completed {ago}" },
        /* By FENCE_CAUSE= */
        { "any/unknown-key", WARN,
                .cure = "copy the key to /etc/cluster/fence_xvm.key in that guest again. fence-virtctl key list shows this host's keys" },
        { "any/different-key", WARN,
                .cure = "use the same key and the same -C hash in the guest as on this host" },
        { "any/no-challenge", WARN, .cure = "open 1229/tcp in the firewall of the guest" },
        { "any/not-local", WARN,
                .cure = "use a channel or TCP, or see LocalGuestsOnly= in fence-virt.conf(5)" },
        { "any/weak-hash", WARN,
                .cure = "upgrade the agent in the guest, or see MinimumHash= in fence-virt.conf(5)" },
        { "any/no-group", WARN,
                .cure = "if the cluster names the wrong domain, correct pcmk_host_map of its fence device. Otherwise put the guest or its key into one group with the domain, using fence-virtctl add" },
        { "never-heard", WARN, "no request from {subject} is in the journal",
                "the agent is not installed there, or the cluster has no fence device, or monitors it from another node",
                "run in {subject}: fence_virt -o monitor" },
        { "never-proven", WARN, "fencing in group {subject} was never proven",
                "this host has no record of a fence. Only a real one shows that the cluster maps its nodes to the right domains",
                "when a member may be power-cycled, run: fence-virtctl test {subject:q} --real" },
        { "proven", OK, "fencing in group {subject} was proven {ago}" },
        { "proven/fenced", OK, "a member of group {subject} was fenced {ago}" },

        /* The verdicts of doctor and test */
        { "fenceable", OK, "{subject} is {state}, and can be fenced" },
        { "fenceable/group", OK, "every member of group {subject} can be fenced ({count})" },
        { "fenceable/here", OK, "every member of group {subject} on this host can be fenced ({count})" },
        { "fenceable/elsewhere", OK, "{subject} is left to another host" },
        { "fenceable/all", OK, "every domain can be fenced ({count})" },
        { "not-fenceable", FAIL, "{subject} cannot be fenced", "{reason}" },
        { "not-fenceable/no-members", FAIL, "the executor knows no member of group {subject}",
                "it does not answer, has not loaded the group, or no domain has the group's labels" },

        /* test --real */
        { "no-target", FAIL, "there is no domain to fence", "no member runs on this host",
                "start the member, or run this command on its host" },
        { "no-target/named", FAIL, .cause = "no member called {name} runs on this host" },
        { "not-confirmed", FAIL, "the test was not confirmed",
                .cure = "type the domain's name, or use --yes" },
        { "not-asked", FAIL, "the cluster did not fence the domain in time",
                "the command was not run, the fence device is not started, or the cluster does not map {node} to {subject}",
                CORRECT_HOST_MAP },
        { "not-asked/suspect", FAIL,
                .cause = "the last request was from {requester} for {target}: {reason}" },
        { "wrong-target", FAIL, "the cluster asked for the wrong domain",
                "{requester} asked for {target}, so the cluster does not map {node} to {subject}",
                CORRECT_HOST_MAP },
        { "wrong-target/fenced", FAIL, "the cluster fenced the wrong domain" },
        { "fence-failed", FAIL, "the cluster's request failed", "{reason}",
                "run fence-virtctl doctor, and correct what it reports" },
        { "fence-not-observed", FAIL, "cannot follow the journal", "{error}" },
        { "fence-not-observed/no-proof", FAIL, "the request proves nothing", "{subject} {event}",
                "repeat the test while {subject} runs, and give the command on another node" },
        { "proof-not-saved", WARN, "cannot save the proof in " PROOF_DIR, "{error}" },
        { "not-returned", WARN, "{subject} has sent no request since it was started",
                "it is still booting, its cluster services do not start at boot, or another node monitors the fence device",
                "check that {node} has rejoined its cluster" },
        { "not-returned/off", WARN, "{subject} is still off", "{reason}", "start it" },
        { "fence-proven", OK, "{requester} can fence {subject}" },
};
/* clang-format on */

const ProblemType *problem_type_find(const char *key) {
        for (size_t i = 0; i < ELEMENTSOF(types); i++)
                if (streq(types[i].key, key))
                        return &types[i];
        return NULL;
}
