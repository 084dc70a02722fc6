/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "identity/identify.h"
#include "backends/query.h"
#include "ellipsize.h"

#include <stdio.h>
#include <string.h>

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

static IdentifyStatus ask(Identify *i, const TaskRequest *request, QueryDone done, const char **ret_reason) {
        *ret_reason = busy;
        return query_new(&i->all->dispatcher->here, request, true, done, i, &i->query) < 0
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
        Requester *r = i->requester;
        const Lookup *d = result->domain;
        const char *last_error =
                result->last_error[0] ? result->last_error : "the requester is not a running local domain";
        bool found = result->outcome == RESOLVE_FOUND && d->power == POWER_ON;

        i->query = NULL;
        if (found) {
                requester_set_domain(r, d->name, d->uuid, d->labels);
                if (i->format == FORMAT_VSOCK)
                        port_cache_learn(&i->all->cids, r->source, r->uuid);
                else
                        (void) snprintf(r->source, sizeof(r->source), "%s", r->name[0] ? r->name : r->uuid);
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
                if (strcmp(result->records[k].port, name) == 0)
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
        Requester *r = i->requester;
        const Lookup *d = result->domain;
        QueryResult copy = *result;

        i->query = NULL;
        if (result->outcome != RESOLVE_FOUND || d->power != POWER_ON) {
                const char *reason =
                        result->last_error[0] ? result->last_error : resolve_outcome_reason(result->outcome);
                i->done(handle_unidentified(i, result, reason), i->userdata);
                return;
        }
        r->unknown[0] = '\0';
        port_scan_learn(&i->all->ports, i->port.name, d->uuid);
        const char *filter = check_spoofing(i, &copy);
        if (filter) {
                (void) snprintf(r->filter, sizeof(r->filter), "%s", filter);
                memcpy(r->likely_uuid, d->uuid, sizeof(r->likely_uuid));
        } else
                requester_set_domain(r, d->name, d->uuid, d->labels);
        i->done(NULL, i->userdata);
}

static IdentifyStatus ask_port(Identify *i, bool labels, uint64_t deadline_usec, const char **ret_reason) {
        const TaskRequest request = { .kind = WORKER_JOB_IDENTIFY_PORT,
                .target = i->port.name,
                .domain = port_cache_find(&i->all->ports.ports, i->port.name),
                .labels = labels,
                .deadline_usec = deadline_usec };

        return ask(i, &request, on_port, ret_reason);
}

static void take_port(Identify *i, const Neighbour *port) {
        i->port = *port;
        memcpy(i->requester->port, port->name, sizeof(i->requester->port));
}

static IdentifyStatus find_port(Identify *i, bool labels, uint64_t deadline_usec, const char **ret_reason) {
        Neighbour port = {};
        NeighbourOutcome o = find_neighbour(i, i->requester, &port);

        port_scan_in_use(&i->all->ports);
        if (o == NEIGHBOUR_NO_ENTRY && i->format == FORMAT_MULTICAST)
                return IDENTIFY_OK;
        *ret_reason = neighbour_outcome_reason(o);
        if (o != NEIGHBOUR_FOUND)
                return IDENTIFY_REFUSED;
        take_port(i, &port);
        return ask_port(i, labels, deadline_usec, ret_reason);
}

/* --- all transports --- */

IdentifyStatus identify(Identify *i, bool labels, uint64_t deadline_usec, const char **ret_reason) {
        bool is_frame = i->format == FORMAT_FRAME;
        const TaskRequest request = {
                .kind = is_frame ? WORKER_JOB_IDENTIFY_PROCESS : WORKER_JOB_IDENTIFY_CID,
                .target = is_frame ? i->process.path : NULL,
                .subject = is_frame ? (uint64_t) i->process.pid : i->requester->cid,
                .domain = is_frame ? NULL : port_cache_find(&i->all->cids, i->requester->source),
                .labels = labels,
                .deadline_usec = deadline_usec,
        };

        i->local_only = identify_is_local_only(i->all, i->format);
        if (i->local_only)
                return find_port(i, labels, deadline_usec, ret_reason);
        return is_frame || i->format == FORMAT_VSOCK ? ask(i, &request, on_domain, ret_reason) : IDENTIFY_OK;
}

static bool is_same_process(const Identify *i, int fd) {
        PeerProcess now;

        if (peer_process_from_socket(fd, &now) < 0)
                return false;
        safe_close(now.pidfd);
        return now.pid == i->process.pid && strcmp(now.path, i->process.path) == 0 &&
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
        NeighbourOutcome o = find_neighbour(i, &now, &port);
        if (o != NEIGHBOUR_FOUND)
                return neighbour_outcome_reason(o);
        if (i->port.port == 0)
                take_port(i, &port);
        return port.port == i->port.port && port.bridge == i->port.bridge
                       ? NULL
                       : "LocalGuestsOnly=yes, and the address of the guest has moved to another port of the "
                         "bridge: another domain may be faking it";
}

IdentifyStatus identify_late(Identify *i, bool labels, uint64_t deadline_usec, const char **ret_reason) {
        return i->local_only && !requester_uuid(i->requester)[0]
                       ? ask_port(i, labels, deadline_usec, ret_reason)
                       : IDENTIFY_OK;
}
