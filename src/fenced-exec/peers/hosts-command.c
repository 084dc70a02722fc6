/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Executes the commands of host-command.h, from fence-virtctl and fenced-gate. */

#include "basic/log.h"
#include "ipc/host-command.h"
#include "peers/hosts-private.h"
#include "peers/power/control.h"
#include "state/files.h"

#include <stdarg.h>
#include <sys/socket.h>
#include <sys/un.h>

static _printf_(3, 4) int print_reply(FILE *f, int error, const char *format, ...) {
        va_list ap;

        va_start(ap, format);
        (void) vfprintf(f, format, ap);
        va_end(ap);
        return error;
}

static void print_expiry(FILE *f, const HostRecord *r) {
        time_t when = time(NULL) + (time_t) ((r->until_usec - now_boottime()) / USEC_PER_SEC);
        struct tm tm;

        /* strftime() may read /etc/localtime again. */
        if (localtime_r(&when, &tm))
                (void) fprintf(f, "%02d:%02d:%02d %s", tm.tm_hour, tm.tm_min, tm.tm_sec, tm.tm_zone);
}

static void print_peer(FILE *f, int width, const Peer *p) {
        const HostState *h = peer_state(p);
        const Backend *b = peer_backend(p);
        const char *detail = b->off             ? evidence_to_string((Evidence) h->record.evidence)
                             : b->unresponsive  ? b->remedy
                             : b->last_error[0] ? b->last_error
                                                : "-";

        (void) fprintf(f, "%-*s  %-10u  %-12s  %s", width, h->name, h->record.node, peer_state_to_string(p),
                detail);
        if (b->off && !h->record.lasting) {
                (void) fputs(", expires at ", f);
                print_expiry(f, &h->record);
        }
        (void) fputc('\n', f);
}

static int list_hosts(const Hosts *hosts, FILE *f) {
        size_t width = strlen("HOST");

        for (size_t i = 0; i < hosts->states.n; i++)
                if (strlen(hosts->states.peers[i].name) > width)
                        width = strlen(hosts->states.peers[i].name);
        (void) fprintf(f, "%-*s  %-10s  %-12s  DETAIL\n", (int) width, "HOST", "NODE ID", "STATE");
        for (size_t i = 0; i < hosts->n; i++)
                print_peer(f, (int) width, hosts->peers[i]);
        if (hosts->states.own.gate != GATE_HOOK)
                (void) fputs("\nThis host has no start gate; see fenced-gate(8).", f);
        else
                (void) fprintf(f, "\nThe start gate of this host is %s%s",
                        hosts->states.gate_open ? "open." : "closed: ", hosts_gate_reason(hosts));
        for (size_t i = 0; i < hosts->n; i++)
                if (hosts->peers[i]->warning[0])
                        (void) fprintf(f, "\nWarning: %s.", hosts->peers[i]->warning);
        for (size_t i = 0; i < hosts->n; i++)
                peer_power_print_wanted(hosts->peers[i], f);
        return 0;
}

static int refuse_running(const Peer *p, FILE *f) {
        /* The broker notices a dead host when a message cannot be delivered. */
        peer_write(p->host, MESSAGE_PING, &(PeerCall){}, NULL, NULL);
        return print_reply(f, EBUSY,
                "Command refused: %s is %s, so it is running. If it has just lost power, try again in half a minute.",
                peer_state(p)->name, p->hosts->paths->outage ? "in the cluster" : "connected to the broker");
}

/* True if a domain can be fenced from here, but the peer has not declared that its gate holds it. */
static bool has_undeclared_member(const Peer *p) {
        const Dispatcher *dispatcher = p->hosts->dispatcher;

        for (size_t i = 0; i < dispatcher->inventory.n; i++) {
                const KnownDomain *known = &dispatcher->inventory.list[i];
                const PolicyDomain domain = { known->name, known->uuid, known->labels };
                bool is_member = policy_has_member(dispatcher->rules.policy, &domain) &&
                                 !policy_protects(dispatcher->rules.policy, &domain);

                if (domain_is_target(known->flags) && is_member && !peer_down_covers(p, known->uuid))
                        return true;
        }
        return false;
}

static const char *why_evidence_expires(const HostStates *states, const HostState *h) {
        if (h->record.gate != GATE_HOOK)
                return "that host has declared no start gate";
        if (host_states_counts_others(states, h))
                return "that host counts other hosts than this one";
        if (h->awaits_report || !host_has_current_copy(h))
                return "that host has not declared its start gate to this one since it last ran";
        return "this host is not connected to a majority of the hosts";
}

static int confirm_off(Peer *p, FILE *f) {
        HostState *h = peer_state(p);

        if (host_states_confirm(&p->hosts->states, h, now_boottime()) < 0)
                return refuse_running(p, f);
        if (has_undeclared_member(p))
                h->record.until_usec = now_boottime() + CONFIRMATION_USEC;
        if (h->record.until_usec == 0)
                (void) fprintf(f, "The guests of %s now count as off, until it rejoins.", h->name);
        else if (h->record.lasting) {
                (void) fprintf(f,
                        "The guests of %s now count as off, until it rejoins. Keep it powered off for ten minutes: for the group members that it has not declared, this confirmation expires at ",
                        h->name);
                print_expiry(f, &h->record);
        } else {
                (void) fprintf(f,
                        "The guests of %s now count as off. Keep it powered off for ten minutes: this confirmation expires at ",
                        h->name);
                print_expiry(f, &h->record);
                (void) fprintf(f, ", because %s.", why_evidence_expires(&p->hosts->states, h));
        }
        if (h->power.wanted != WANT_NOTHING)
                (void) fprintf(f, "\nThis host will not switch %s on again; do that yourself.", h->name);
        return 0;
}

static int forget_peer(Peer *p, FILE *f) {
        HostState *h = peer_state(p);

        if (h->configured)
                return print_reply(f, EEXIST,
                        "Cannot forget %s: remove it from %s first. Do that only if it will never run its guests again, since they then count as off.",
                        h->name, p->hosts->cluster->kind->nodes);
        if (host_states_forget(h) < 0)
                return refuse_running(p, f);
        return print_reply(f, 0, "Forgot %s. Its guests count as off from now on.", h->name);
}

static int withdraw_evidence(Peer *p, FILE *f) {
        HostState *h = peer_state(p);

        host_states_withdraw(h);
        h->fence_used = true; /* also a verdict of Pacemaker that could not be applied yet */
        return print_reply(f, 0, "%s does not count as down any more.", h->name);
}

/* A host whose fence-virt is stopped still runs its guests. The broker knows only the executors, so the probe stands in for the membership. */
static const char *find_sign_of_service(const Peer *p, SwitchFlags flags) {
        const HostState *h = peer_state(p);

        if (p->hosts->paths->outage)
                return host_is_running(h) ? "is in the cluster" : NULL;
        if (host_is_running(h))
                return "is connected to the broker";
        return flags & SWITCH_PEER_ANSWERS && !host_is_in_maintenance(h) ? "answers on the network" : NULL;
}

static int refuse_power_off(const Peer *p, SwitchFlags flags, FILE *f) {
        const Hosts *hosts = p->hosts;
        const char *name = peer_state(p)->name;

        if (host_is_running(peer_state(p)))
                peer_write(p->host, MESSAGE_PING, &(PeerCall){}, NULL, NULL); /* see refuse_running() */
        if (!peer_backend(p)->unresponsive)
                return print_reply(f, EBUSY,
                        "Command refused: %s is in service. Move its guests away, and shut it down there. If it has just hung, try again in half a minute.",
                        name);
        if (flags & SWITCH_FORCE)
                return 0;
        const char *sign = find_sign_of_service(p, flags);
        if (sign)
                return print_reply(f, EBUSY,
                        "Command refused: the fence-virt of %s does not answer, but that host %s, so its guests may be in service. For the cure, run fence-virtctl there. To cut the power nevertheless, add --force.",
                        name, sign);
        if (hosts->states.own.evidence == EVIDENCE_MAINTENANCE || !hosts_transport_is_up(hosts))
                return print_reply(f, ENOTCONN,
                        "Command refused: this host is out of service itself, so it cannot tell whether %s is in service. For the cure, run fence-virtctl. To cut the power nevertheless, add --force.",
                        name);
        if (!host_states_has_majority(&hosts->states))
                return print_reply(f, ENOTCONN,
                        "Command refused: this host is not connected to a majority of the hosts, so %s may be in service with the others. Give the command on one of those. If they are lost too, add --force.",
                        name);
        return 0;
}

static int may_switch_off(const Peer *p, SwitchFlags flags, FILE *f) {
        int error = refuse_power_off(p, flags, f);

        /* A host that has just hung is a member until corosync notices that. */
        if (error == EBUSY && peer_backend(p)->unresponsive && host_is_running(peer_state(p)))
                return EAGAIN;
        if (error == 0 && p->hosts->paths->outage && !p->hosts->states.quorate &&
                !host_is_in_maintenance(peer_state(p)))
                (void) fputs("This host has no quorum, so the fault may be its own.", f);
        return error;
}

static int take_turn(Peer *p, const HostCommand *command, FILE *f) {
        int error = refuse_power_off(p, (SwitchFlags) command->flags, f)
                            ?: peer_power_take_turn(p, (SwitchFlags) command->flags, f);

        if (error == 0)
                hosts_record_event(p->hosts, peer_state(p)->name, "power-off", command->user, "ordered",
                        "The operator switches it off, and it stays off");
        return error;
}

/* The operator's word is no evidence: this host reads the devices itself, as after any loss. */
static int await_evidence(Peer *p, FILE *f) {
        const HostStates *states = &p->hosts->states;
        const HostState *h = peer_state(p);

        peer_power_attend(p);
        if (host_is_running(h))
                return print_reply(f, EAGAIN, "it is still connected");
        if (!host_states_can_last(states, h))
                return print_reply(f, ENODATA, "%s", why_evidence_expires(states, h));
        if (!h->record.lasting)
                return print_reply(f, EAGAIN,
                        "another device or host contradicts that, or the device has stopped answering");
        return 0;
}

static int may_switch_on(const Peer *p, FILE *f) {
        const HostState *h = peer_state(p);

        if (now_boottime() >= h->record.until_usec)
                return 0;
        (void) fprintf(f,
                "Command refused: %s could start guests that count as off. Try again when its confirmation has expired, at ",
                h->name);
        print_expiry(f, &h->record);
        return EBUSY;
}

static Peer *find_by_name(const Hosts *hosts, const char *name) {
        uint32_t node = nodes_find(&hosts->cluster->nodes, name);

        for (size_t i = 0; node == 0 && i < hosts->states.n; i++)
                if (streq(hosts->states.peers[i].name, name) ||
                        hosts->states.peers[i].record.node == node_id_parse(name))
                        node = hosts->states.peers[i].record.node;
        return hosts_find(hosts, node);
}

static void record_command(const Peer *p, const HostCommand *command) {
        static const struct {
                const char *action, *reason;
        } verbs[] = {
                [HOST_OFF] = { "confirm-off", "The operator has confirmed that it has no power" },
                [HOST_UNKNOWN] = { "unknown", "It does not count as down any more" },
                [HOST_FORGET] = { "forget", "The operator has confirmed that it will run no guests again" },
        };

        hosts_record_event(p->hosts, peer_state(p)->name, verbs[command->verb].action, command->user, "done",
                verbs[command->verb].reason);
}

static int execute_for_peer(Hosts *hosts, const HostCommand *command, FILE *f) {
        Peer *p = find_by_name(hosts, command->name);

        if (hosts->ring == 0 && hosts_are_starting(hosts))
                return print_reply(f, EAGAIN, "The executor is still starting. Try again.");
        if (!p && nodes_find(&hosts->cluster->nodes, command->name) != 0)
                return print_reply(f, EINVAL, "Command refused: %s is this host, or a voting-only node.",
                        command->name);
        if (!p)
                return print_reply(f, ENOENT,
                        "%s has no host \"%s\". To list the hosts, run: fence-virtctl host",
                        hosts->cluster->kind->nodes, command->name);
        if (command->verb == HOST_DESCRIBE)
                return peer_power_describe(p, f);
        if (command->verb == HOST_CHECK_POWER)
                return peer_power_check(p, (CheckPowerFlags) command->flags, f);
        if (command->verb == HOST_NOTE_DEVICE)
                return peer_power_note(p, &command->note, f);
        if (command->verb == HOST_CANCEL_POWER)
                return peer_power_cancel(p, f);
        if (command->verb == HOST_MAY_SWITCH_OFF)
                return may_switch_off(p, (SwitchFlags) command->flags, f);
        if (command->verb == HOST_TAKE_TURN)
                return take_turn(p, command, f);
        if (command->verb == HOST_AWAIT_EVIDENCE)
                return await_evidence(p, f);
        if (command->verb == HOST_MAY_SWITCH_ON)
                return may_switch_on(p, f);
        int error = command->verb == HOST_OFF      ? confirm_off(p, f)
                    : command->verb == HOST_FORGET ? forget_peer(p, f)
                                                   : withdraw_evidence(p, f);

        if (error == 0)
                record_command(p, command);
        for (size_t i = 0; error == 0 && i < hosts->n; i++) {
                const Peer *other = hosts->peers[i];
                const Backend *b = peer_backend(other);
                bool gets_report = !b->unresponsive && hosts_own_epoch_is_stored(hosts);

                if (other != p && !b->off && !gets_report)
                        (void) fprintf(f,
                                "\n%s was not notified. If it is running, run the same command there.",
                                b->address);
        }
        return error;
}

static int enter_maintenance(Hosts *hosts, const HostCommand *command, FILE *f) {
        size_t n_connected = 0;

        for (size_t i = 0; i < hosts->states.n; i++)
                n_connected += hosts->states.peers[i].connected;
        if (!hosts->paths->outage && !(command->flags & LEAVE_SHUTDOWN))
                return print_reply(f, EINVAL, "the AMQP backend does not depend on corosync");
        if (hosts->states.own.gate == GATE_HOOK &&
                strtoull(command->name, NULL, 10) != hosts->declaration.stored_digest)
                return print_reply(f, ESTALE,
                        "the declaration of the start gate is being changed, or cannot be written");
        const char *why = n_connected > 0 ? hosts_gate_close(hosts) : "no other host is connected";
        if (why)
                return print_reply(f, EINVAL, "%s", why);
        if (hosts->states.n > 1 && 2 * n_connected <= hosts->states.n + 1)
                (void) fprintf(f,
                        "Only %zu of %zu hosts will be left, so the absent ones do not count as down, and stopped guests cannot be fenced. Let one of them rejoin. Or power them off, and confirm that every ten minutes; see \"Two of three hosts in maintenance\" in maintenance.md.",
                        n_connected, hosts->states.n + 1);
        return 0;
}

static int check_settled(const Hosts *hosts) {
        for (size_t i = 0; i < hosts->states.n; i++)
                if (hosts->states.peers[i].connected && !hosts->states.peers[i].synced)
                        return EAGAIN;
        return hosts_gate_is_opening(hosts) || !hosts_own_epoch_is_stored(hosts) ? EAGAIN : 0;
}

/* Returns the errno for the reply. */
static int execute_command(Hosts *hosts, const HostCommand *command, FILE *f) {
        switch (command->verb) {
        case HOST_LIST:
                return list_hosts(hosts, f);
        case HOST_OFF:
        case HOST_UNKNOWN:
        case HOST_FORGET:
        case HOST_DESCRIBE:
        case HOST_CHECK_POWER:
        case HOST_CANCEL_POWER:
        case HOST_NOTE_DEVICE:
        case HOST_MAY_SWITCH_OFF:
        case HOST_TAKE_TURN:
        case HOST_AWAIT_EVIDENCE:
        case HOST_MAY_SWITCH_ON:
                return execute_for_peer(hosts, command, f);
        case HOST_PAUSE:
                hosts_power_set_pause(hosts, strtoull(command->operand, NULL, 10), command->user);
                return 0;
        case HOST_EXPECT_LEAVE:
                COPY_STRING(hosts->leaving_user, command->user);
                utf8_make_printable(hosts->leaving_user, strlen(hosts->leaving_user));
                return 0;
        case HOST_LEAVE:
                return enter_maintenance(hosts, command, f);
        case HOST_START:
                return start_permission_poll(hosts, command, f);
        case HOST_COUNT_SERVING:
                return print_reply(f, 0, "%zu", hosts_gate_count_serving(hosts));
        case HOST_SETTLED:
                return check_settled(hosts);
        default:
                return print_reply(f, EOPNOTSUPP, "Unknown command.");
        }
}

static int on_command(int fd, void *userdata) {
        Hosts *hosts = userdata;
        struct ucred peer = {};
        HostReply reply = {};
        HostCommand command;
        int r = ipc_recv(fd, IPC_HOST_COMMAND, &command, sizeof(command), MSG_DONTWAIT);

        if (r < 0)
                return r;
        if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &(socklen_t){ sizeof(peer) }) < 0 ||
                peer.uid != 0)
                return -EPERM;
        /* The client has timed out, and told the operator that the command failed. */
        if (recv(fd, &(char){ 0 }, 1, MSG_DONTWAIT | MSG_PEEK) == 0)
                return -ECONNRESET;
        command.name[sizeof(command.name) - 1] = '\0';
        FILE *f = fmemopen(reply.text, sizeof(reply.text) - 1, "w");
        if (!f)
                return -ENOMEM;
        hosts_update(hosts);
        reply.error = (uint32_t) execute_command(hosts, &command, f);
        (void) fclose(f);
        hosts_update(hosts);
        return ipc_send(fd, IPC_HOST_REPLY, &reply, sizeof(reply), MSG_DONTWAIT);
}

int hosts_listen(Hosts *hosts) {
        _cleanup_close_ int fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
        struct sockaddr_un sa = { .sun_family = AF_UNIX };

        if (fd < 0)
                return -errno;
        tzset(); /* otherwise the first command would read /etc/localtime */
        (void) snprintf(sa.sun_path, sizeof(sa.sun_path), "%s/" HOSTS_SOCKET_NAME,
                state_dir_path(hosts->paths->run_dir));
        (void) unlink(sa.sun_path);
        if (bind(fd, (const void *) &sa, sizeof(sa)) < 0 || listen(fd, IPC_CLIENTS_MAX) < 0)
                return -errno;
        hosts->commands = (IpcServer){ on_command, hosts };
        int r = ipc_server_start(&hosts->commands, hosts->dispatcher->event, fd);
        if (r < 0)
                return r;
        fd = -1;
        return 0;
}
