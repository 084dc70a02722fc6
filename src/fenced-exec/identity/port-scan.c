/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "identity/port-scan.h"
#include "backends/query.h"
#include "log.h"
#include "names.h"
#include "request/listing.h"

#include <string.h>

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
static void ask(PortScan *s) {
        Dispatcher *e = s->dispatcher;
        const TaskRequest request = { .kind = WORKER_JOB_LIST_PORTS,
                .deadline_usec = event_now(e->event) + e->rules.settings->operation_timeout_usec };

        if (!s->query)
                (void) query_new(&e->here, &request, false, on_listed, s, &s->query);
}

void port_scan_learn(PortScan *s, const char *port, const char *uuid) {
        const char *before = port_cache_find(&s->ports, port);

        if (!before || strcmp(before, uuid) != 0)
                ask(s);
        port_cache_learn(&s->ports, port, uuid);
}

void port_scan_in_use(PortScan *s) {
        if (!s->scanned)
                ask(s);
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

void port_scan_done(PortScan *s) {
        query_free(s->query);
        port_cache_done(&s->ports);
}
