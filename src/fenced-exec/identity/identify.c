/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "identity/identify.h"
#include "basic/ellipsize.h"
#include "basic/log.h"
#include "basic/names.h"
#include "request/listing.h"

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

enum { NAMES_SHOWN = 800 }; /* bytes */

static bool can_spoof(const WorkerRecord *record, const char *labels, void *userdata) {
        return record->state == 0;
}

static void on_listed(const QueryResult *result, void *userdata) {
        PortScan *s = userdata;
        char names[NAMES_SHOWN];

        s->query = NULL;
        if (result->n_answered == 0)
                return;
        port_cache_replace(&s->ports, result->records, result->n_records);
        list_names(result->records, result->n_records, can_spoof, NULL, names, sizeof(names));
        if (names[0] && !s->logged)
                log_notice(
                        "LocalGuestsOnly=yes: these domains can spoof the addresses of others on their bridge, "
                        "so requests from it get no per-domain rights. To change that, give them the "
                        "filter clean-traffic with IP=: %s",
                        names);
        s->logged = true;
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
        s->scanned = s->logged = false;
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

static const char busy[] = "too many requests are waiting for the hypervisors";

void identities_done(Identities *all) {
        port_scan_done(&all->ports);
        port_cache_done(&all->cids);
}

void identify_done(Identify *i) {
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
                (i->format == FORMAT_MULTICAST && !port_cache_find(&i->all->ports.ports, i->port.name)))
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

static bool is_clean(const char *name, void *userdata) {
        const QueryResult *result = userdata;

        for (size_t k = 0; k < result->n_records; k++)
                if (streq(result->records[k].port, name))
                        return true;
        return false;
}

/* Any domain on the bridge that can spoof addresses could have sent the request with this domain's address. Returns
 * NULL if none can, otherwise the value for FENCE_SOURCE_FILTER. */
static const char *check_spoofing(const Identify *i, QueryResult *result) {
        if (!is_clean(i->port.name, result))
                return "none";
        bool all_clean = neighbour_knows_all_ports(&i->all->kernel, i->port.bridge, is_clean, result);
        return all_clean ? NULL : "partial";
}

static void on_port(const QueryResult *result, void *userdata) {
        Identify *i = userdata;
        Requester *requester = i->requester;
        const Lookup *domain = result->domain;
        QueryResult copy = *result;

        i->query = NULL;
        if (result->outcome != RESOLVE_FOUND || domain->power != POWER_ON) {
                const char *reason =
                        result->last_error[0] ? result->last_error : resolve_outcome_reason(result->outcome);
                i->done(handle_unidentified(i, result, reason), i->userdata);
                return;
        }
        requester->unknown[0] = '\0';
        port_scan_learn(&i->all->ports, i->port.name, domain->uuid);
        const char *filter = check_spoofing(i, &copy);
        if (filter) {
                COPY_STRING(requester->filter, filter);
                memcpy(requester->likely_uuid, domain->uuid, sizeof(requester->likely_uuid));
        } else
                requester_set_domain(requester, domain->name, domain->uuid, domain->labels);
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

static IdentifyStatus query_port(Identify *i, bool labels, uint64_t deadline_usec, const char **ret_reason) {
        const TaskRequest request = { .kind = WORKER_JOB_IDENTIFY_PORT,
                .trace = i->trace,
                .target = i->port.name,
                .domain = port_cache_find(&i->all->ports.ports, i->port.name),
                .labels = labels,
                .deadline_usec = deadline_usec };

        return start_query(i, &request, i->local_only ? on_port : on_likely_port, ret_reason);
}

static void take_port(Identify *i, const Neighbour *port) {
        i->port = *port;
        memcpy(i->requester->port, port->name, sizeof(i->requester->port));
}

static IdentifyStatus find_port(Identify *i, bool labels, uint64_t deadline_usec, const char **ret_reason) {
        Neighbour port = {};
        NeighbourOutcome outcome = find_neighbour(i, i->requester, &port);

        port_scan_in_use(&i->all->ports);
        if (outcome == NEIGHBOUR_NO_ENTRY && i->format == FORMAT_MULTICAST)
                return IDENTIFY_OK;
        *ret_reason = neighbour_outcome_reason(outcome);
        if (outcome != NEIGHBOUR_FOUND)
                return IDENTIFY_REFUSED;
        take_port(i, &port);
        return query_port(i, labels, deadline_usec, ret_reason);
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
        if (i->local_only)
                return find_port(i, labels, deadline_usec, ret_reason);
        return is_frame || i->format == FORMAT_VSOCK ? start_query(i, &request, on_domain, ret_reason)
                                                     : IDENTIFY_OK;
}

void identify_note_port(Identify *i) {
        Neighbour port;

        if (!i->local_only && find_neighbour(i, i->requester, &port) == NEIGHBOUR_FOUND && port.is_tap)
                i->port = port;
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
        if (i->port.port == 0)
                take_port(i, &port);
        return port.port == i->port.port && port.bridge == i->port.bridge
                       ? NULL
                       : "LocalGuestsOnly=yes, and the address of the guest has moved to another port of the "
                         "bridge: another domain may be faking it";
}

IdentifyStatus identify_late(Identify *i, bool labels, uint64_t deadline_usec, const char **ret_reason) {
        if (i->local_only)
                return requester_uuid(i->requester)[0] ? IDENTIFY_OK
                                                       : query_port(i, labels, deadline_usec, ret_reason);
        if (i->port.port == 0)
                return IDENTIFY_OK;
        uint64_t until_usec = event_now(i->all->dispatcher->event) + LIKELY_DOMAIN_USEC;
        IdentifyStatus status =
                query_port(i, false, until_usec < deadline_usec ? until_usec : deadline_usec, ret_reason);
        return status == IDENTIFY_REFUSED ? IDENTIFY_OK : status;
}
