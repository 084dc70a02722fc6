/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "identity/identify.h"
#include "basic/ellipsize.h"
#include "basic/log.h"
#include "basic/names.h"
#include "identity/callback-client.h"
#include "ipc/callback-protocol.h"

/* --- the port cache --- */

void port_cache_done(PortCache *p) {
        free(p->entries);
        *p = (PortCache){};
}

static void port_set(Port *port, const char *name, const char *uuid) {
        *port = (Port){};
        COPY_STRING(port->name, name);
        COPY_STRING(port->uuid, uuid);
}

void port_cache_replace(PortCache *p, const WorkerRecord *records, size_t n) {
        size_t n_taken = n < PORTS_MAX ? n : PORTS_MAX;
        Port *entries = calloc(n_taken + 1, sizeof(*entries));

        if (!entries)
                return;
        for (size_t i = 0; i < n_taken; i++)
                port_set(entries + i, records[i].port, records[i].uuid);
        port_cache_done(p);
        *p = (PortCache){ entries, n_taken };
}

static Port *port_cache_entry(const PortCache *p, const char *name) {
        for (size_t i = 0; i < p->n; i++)
                if (streq(p->entries[i].name, name))
                        return p->entries + i;
        return NULL;
}

void port_cache_learn(PortCache *p, const char *name, const char *uuid) {
        Port *port = port_cache_entry(p, name);

        if (!port && p->n >= PORTS_MAX) {
                p->n--;
                memmove(p->entries, p->entries + 1, p->n * sizeof(*p->entries));
        }
        if (!port) {
                Port *entries = realloc(p->entries, (p->n + 1) * sizeof(*entries));
                if (!entries)
                        return;
                p->entries = entries;
                port = entries + p->n++;
        }
        port_set(port, name, uuid);
}

const char *port_cache_find(const PortCache *p, const char *name) {
        const Port *port = port_cache_entry(p, name);

        return port ? port->uuid : NULL;
}

/* --- the port scan --- */

static void on_listed(const QueryResult *result, void *userdata) {
        PortScan *s = userdata;

        s->query = NULL;
        if (result->n_answered > 0)
                port_cache_replace(&s->ports, result->records, result->n_records);
}

/* No request depends on the result, so a failure is not retried. */
static void start_scan(PortScan *s) {
        Dispatcher *dispatcher = s->dispatcher;
        const TaskRequest request = { .kind = WORKER_JOB_LIST_PORTS,
                .deadline_usec =
                        event_now(dispatcher->event) + dispatcher->rules.settings->operation_timeout_usec };

        if (!s->query)
                (void) query_new(&dispatcher->local, &request, false, on_listed, s, &s->query);
}

/* Records where a domain was found. Rescans if that is new, since other domains may have moved too. */
static void port_scan_learn(PortScan *s, const char *port, const char *uuid) {
        const char *before = port_cache_find(&s->ports, port);

        if (!before || !streq(before, uuid))
                start_scan(s);
        port_cache_learn(&s->ports, port, uuid);
}

/* Call when a request arrives over such a transport. Scans once per load. */
static void port_scan_in_use(PortScan *s) {
        if (!s->scanned)
                start_scan(s);
        s->scanned = true;
}

/* LocalGuestsOnly= is off by default for TCP, so if it is on, TCP is in use. It is on by default for multicast, which
 * is in use only if the callback socket exists. */
void port_scan_loaded(PortScan *s) {
        const Settings *now = s->dispatcher->rules.settings;

        s->query = query_free(s->query);
        s->scanned = false;
        if (now->tcp_local_only || (now->multicast_local_only && access(CALLBACK_SOCKET_PATH, F_OK) == 0))
                port_scan_in_use(s);
}

static void port_scan_done(PortScan *s) {
        query_free(s->query);
        port_cache_done(&s->ports);
}

/* --- requests --- */

/* How long a request waits for a domain that it can do without. It allows for a worker's fallback from a hung libvirt. */
#define LIKELY_DOMAIN_USEC (3 * USEC_PER_SEC)

/* A guest answers ARP or neighbor discovery within milliseconds. If it does not, its agent sends another copy. */
#define NEIGHBOUR_WAIT_USEC USEC_PER_SEC

/* The kernel's events would need another netlink socket, so this polls. */
typedef struct NeighbourWait {
        int callback_fd;
        sd_event_source *timer;
        uint64_t began_usec;
} NeighbourWait;

static const char busy[] = "too many requests are waiting for the hypervisors";

void identities_done(Identities *all) {
        port_scan_done(&all->ports);
        port_cache_done(&all->macs);
        port_cache_done(&all->cids);
}

static NeighbourWait *neighbour_wait_free(NeighbourWait *wait) {
        if (!wait)
                return NULL;
        sd_event_source_disable_unref(wait->timer);
        safe_close(wait->callback_fd);
        free(wait);
        return NULL;
}

static PortCache *port_cache_of(const Identify *i) {
        return neighbour_has_port(&i->port) ? &i->all->ports.ports : &i->all->macs;
}

void identify_done(Identify *i) {
        i->wait = neighbour_wait_free(i->wait);
        i->query = query_free(i->query);
        i->process.pidfd = safe_close(i->process.pidfd);
}

bool identify_is_local_only(const Identities *all, RequestFormat format) {
        const Settings *s = all->dispatcher->rules.settings;

        return (format == FORMAT_MULTICAST && s->multicast_local_only) ||
               (format == FORMAT_STREAM && s->tcp_local_only);
}

static IdentifyStatus start_query(
        Identify *i, const TaskRequest *request, QueryDone done, const char **ret_reason) {
        *ret_reason = busy;
        return query_new(&i->all->dispatcher->local, request, true, done, i, &i->query) < 0
                       ? IDENTIFY_REFUSED
                       : IDENTIFY_PENDING;
}

/* If no hypervisor is reachable to identify the domain, the requester gets a failure reply at once. Any other
 * unidentified requester is refused without a reply. A multicast request may come from another host's guest, which must
 * keep waiting for that host, so it gets the failure only if a domain was seen at its port before. */
static const char *handle_unidentified(Identify *i, const QueryResult *result, const char *reason) {
        if (result->outcome != RESOLVE_UNREACHABLE ||
                (i->format == FORMAT_MULTICAST && !port_cache_find(port_cache_of(i), i->port.name)))
                return reason;
        ellipsize(i->requester->unknown, sizeof(i->requester->unknown), "%s", reason);
        return NULL;
}

/* --- channels and vsock --- */

static void on_domain(const QueryResult *result, void *userdata) {
        Identify *i = userdata;
        Requester *requester = i->requester;
        const Lookup *domain = result->domain;
        const char *last_error =
                result->last_error[0] ? result->last_error : "the requester is not a running local domain";
        bool found = result->outcome == RESOLVE_FOUND && domain->power == POWER_ON;

        i->query = NULL;
        if (found) {
                requester_set_domain(requester, domain->name, domain->uuid, domain->labels);
                if (i->format == FORMAT_VSOCK)
                        port_cache_learn(&i->all->cids, requester->source, requester->uuid);
                else
                        COPY_STRING(
                                requester->source, requester->name[0] ? requester->name : requester->uuid);
        }
        i->done(found || !i->domain_required ? NULL : handle_unidentified(i, result, last_error),
                i->userdata);
}

/* --- bridge ports --- */

static NeighbourOutcome find_neighbour(const Identify *i, const Requester *peer, Neighbour *ret) {
        return neighbour_find(&i->all->kernel, peer->family, peer->address, peer->interface, ret);
}

static void on_port(const QueryResult *result, void *userdata) {
        Identify *i = userdata;
        Requester *requester = i->requester;
        const Lookup *domain = result->domain;

        i->query = NULL;
        if (result->outcome != RESOLVE_FOUND || domain->power != POWER_ON) {
                const char *reason =
                        result->last_error[0] ? result->last_error : resolve_outcome_reason(result->outcome);
                i->done(handle_unidentified(i, result, reason), i->userdata);
                return;
        }
        requester->unknown[0] = '\0';
        if (neighbour_has_port(&i->port))
                port_scan_learn(&i->all->ports, i->port.name, domain->uuid);
        else
                port_cache_learn(&i->all->macs, i->port.name, domain->uuid);
        memcpy(requester->likely_uuid, domain->uuid, sizeof(requester->likely_uuid));
        i->done(NULL, i->userdata);
}

/* With LocalGuestsOnly=no. The loser of a duel may die during the lookup, and must not then count as a guest of another host. */
static void on_likely_port(const QueryResult *result, void *userdata) {
        Identify *i = userdata;
        PortCache *cache = &i->all->ports.ports;
        bool found = result->outcome == RESOLVE_FOUND && result->domain->power == POWER_ON;

        i->query = NULL;
        if (found)
                port_cache_learn(cache, i->port.name, result->domain->uuid);
        const char *uuid = found || result->outcome == RESOLVE_UNREACHABLE
                                   ? port_cache_find(cache, i->port.name)
                                   : NULL;
        if (uuid) {
                COPY_STRING(i->requester->likely_uuid, uuid);
                memcpy(i->requester->port, i->port.name, sizeof(i->requester->port));
        }
        i->has_stopped = neighbour_port_is_gone(&i->all->kernel, &i->port);
        i->done(NULL, i->userdata);
}

static void on_hinted_mac(const QueryResult *result, void *userdata) {
        Identify *i = userdata;
        bool found = result->outcome == RESOLVE_FOUND && result->domain->power == POWER_ON;

        i->query = NULL;
        if (found)
                port_cache_learn(&i->all->macs, i->port.name, result->domain->uuid);
        i->done(found ? NULL : "no running domain has the MAC address", i->userdata);
}

static IdentifyStatus query_port(Identify *i, uint64_t deadline_usec, const char **ret_reason) {
        const TaskRequest request = { .kind = neighbour_has_port(&i->port) ? WORKER_JOB_IDENTIFY_PORT
                                                                           : WORKER_JOB_IDENTIFY_MAC,
                .trace = i->trace,
                .target = i->port.name,
                .domain = port_cache_find(port_cache_of(i), i->port.name),
                .deadline_usec = deadline_usec };

        if (i->is_hint)
                return start_query(i, &request, on_hinted_mac, ret_reason);
        return start_query(i, &request, i->local_only ? on_port : on_likely_port, ret_reason);
}

static IdentifyStatus take_neighbour(
        Identify *i, NeighbourOutcome outcome, const Neighbour *port, const char **ret_reason) {
        *ret_reason = neighbour_outcome_reason(outcome);
        if (outcome != NEIGHBOUR_FOUND)
                return IDENTIFY_REFUSED;
        i->port = *port;
        if (neighbour_has_port(port) && i->is_hint)
                return port->is_tap ? IDENTIFY_OK : IDENTIFY_REFUSED;
        if (neighbour_has_port(port))
                memcpy(i->requester->port, port->name, sizeof(i->requester->port));
        return query_port(i, i->deadline_usec, ret_reason);
}

static int on_neighbour_timer(sd_event_source *s, uint64_t usec, void *userdata) {
        Identify *i = userdata;
        uint64_t now = event_now(i->all->dispatcher->event), waited_usec = now - i->wait->began_usec;
        const char *reason = NULL;
        Neighbour port = {};
        NeighbourOutcome outcome = find_neighbour(i, i->requester, &port);

        if (outcome == NEIGHBOUR_NO_ENTRY && waited_usec < NEIGHBOUR_WAIT_USEC) {
                event_arm(s, now + USEC_PER_MSEC + waited_usec / 4);
                return 0;
        }
        i->wait = neighbour_wait_free(i->wait);
        IdentifyStatus status = take_neighbour(i, outcome, &port, &reason);
        if (status != IDENTIFY_PENDING)
                i->done(status == IDENTIFY_OK ? NULL : reason, i->userdata);
        return 0;
}

static IdentifyStatus await_neighbour(Identify *i, const char **ret_reason) {
        sd_event *event = i->all->dispatcher->event;
        uint64_t now = event_now(event);

        *ret_reason = "out of memory";
        i->wait = calloc(1, sizeof(*i->wait));
        if (!i->wait)
                return IDENTIFY_REFUSED;
        i->wait->began_usec = now;
        i->wait->callback_fd = callback_request(
                i->all->callback, i->requester, CALLBACK_PORT_NONE, now + NEIGHBOUR_WAIT_USEC);
        if (i->wait->callback_fd < 0) {
                *ret_reason = NO_CALLBACK_REASON;
                return IDENTIFY_REFUSED;
        }
        trace_log(i->trace, "Waiting for the guest's MAC address.");
        return sd_event_add_time(event, &i->wait->timer, CLOCK_MONOTONIC, now + USEC_PER_MSEC, 1,
                       on_neighbour_timer, i) < 0
                       ? IDENTIFY_REFUSED
                       : IDENTIFY_PENDING;
}

static IdentifyStatus find_port(Identify *i, uint64_t deadline_usec, const char **ret_reason) {
        Neighbour port = {};
        NeighbourOutcome outcome = find_neighbour(i, i->requester, &port);

        i->deadline_usec = deadline_usec;
        if (outcome == NEIGHBOUR_NO_ENTRY && i->format == FORMAT_MULTICAST)
                return await_neighbour(i, ret_reason);
        return take_neighbour(i, outcome, &port, ret_reason);
}

bool identify_is_on_wrong_interface(const Identify *i) {
        return i->format == FORMAT_MULTICAST && identify_is_local_only(i->all, i->format) &&
               find_neighbour(i, i->requester, &(Neighbour){}) == NEIGHBOUR_WRONG_INTERFACE;
}

IdentifyStatus identify_is_guest(Identify *i, uint64_t deadline_usec) {
        const char *reason;

        i->is_hint = true;
        return find_port(i, deadline_usec, &reason);
}

/* --- all transports --- */

IdentifyStatus identify(Identify *i, bool labels, uint64_t deadline_usec, const char **ret_reason) {
        bool is_frame = i->format == FORMAT_FRAME;
        const TaskRequest request = {
                .kind = is_frame ? WORKER_JOB_IDENTIFY_PROCESS : WORKER_JOB_IDENTIFY_CID,
                .trace = i->trace,
                .target = is_frame ? i->process.path : NULL,
                .subject = is_frame ? (uint64_t) i->process.pid : i->requester->cid,
                .domain = is_frame ? NULL : port_cache_find(&i->all->cids, i->requester->source),
                .labels = labels,
                .deadline_usec = deadline_usec,
        };

        i->local_only = identify_is_local_only(i->all, i->format);
        if (i->local_only) {
                port_scan_in_use(&i->all->ports);
                return find_port(i, deadline_usec, ret_reason);
        }
        return is_frame || i->format == FORMAT_VSOCK ? start_query(i, &request, on_domain, ret_reason)
                                                     : IDENTIFY_OK;
}

void identify_note_port(Identify *i) {
        Neighbour port;

        if (!i->local_only && find_neighbour(i, i->requester, &port) == NEIGHBOUR_FOUND && port.is_tap)
                i->port = port;
}

bool identify_has_domain(const Identify *i) {
        return requester_uuid(i->requester)[0] || i->port.port != 0;
}

static bool is_same_process(const Identify *i, int fd) {
        PeerProcess now;

        if (peer_process_from_socket(fd, &now) < 0)
                return false;
        safe_close(now.pidfd);
        return now.pid == i->process.pid && streq(now.path, i->process.path) &&
               peer_process_is_alive(i->process.pidfd) == 1;
}

bool identify_is_same_peer(const Identify *i, int fd) {
        Requester now = *i->requester;

        return i->format == FORMAT_FRAME
                       ? is_same_process(i, fd)
                       : requester_from_peer(fd, &now) >= 0 && requester_same_address(&now, i->requester);
}

const char *identify_check_port(Identify *i, int fd) {
        Requester now = *i->requester;
        Neighbour port = {};

        if (!i->local_only)
                return NULL;
        if (requester_from_peer(fd, &now) < 0)
                return "LocalGuestsOnly=yes, and the guest is gone";
        NeighbourOutcome outcome = find_neighbour(i, &now, &port);
        if (outcome != NEIGHBOUR_FOUND)
                return neighbour_outcome_reason(outcome);
        return port.port == i->port.port && port.bridge == i->port.bridge && streq(port.name, i->port.name)
                       ? NULL
                       : "LocalGuestsOnly=yes, and the address of the guest has moved to another port of the "
                         "bridge, or MAC address: another domain may be faking it";
}

IdentifyStatus identify_late(Identify *i, uint64_t deadline_usec, const char **ret_reason) {
        if (i->local_only)
                return requester_uuid(i->requester)[0] ? IDENTIFY_OK
                                                       : query_port(i, deadline_usec, ret_reason);
        if (i->port.port == 0)
                return IDENTIFY_OK;
        uint64_t until_usec = event_now(i->all->dispatcher->event) + LIKELY_DOMAIN_USEC;
        IdentifyStatus status =
                query_port(i, until_usec < deadline_usec ? until_usec : deadline_usec, ret_reason);
        return status == IDENTIFY_REFUSED ? IDENTIFY_OK : status;
}
