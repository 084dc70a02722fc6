/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The latest requests, from the journal, and where their senders are. */

#include "basic/netlink-dump.h"
#include "health/sources/sources.h"

#include <linux/neighbour.h>
#include <stdio.h>

/* Twice the longest interval that is usual for the monitor of a fence device. */
#define SEEN_USEC (2 * 3600 * USEC_PER_SEC)

/* Each selection has a limit of its own, so that a flood of one kind hides no other. */
enum { RECORDS_MAX = 128, SELECTIONS_MAX = 7, REJECTIONS_MAX = 16 };

typedef struct Sender {
        Address address;
        unsigned link;
        char mac[sizeof("00:00:00:00:00:00")];
} Sender;

typedef struct RequestReader {
        Gathering *gathering;
        Sender *senders; /* room for all */
        size_t n_senders;
} RequestReader;

/* NULL if the source is no address. */
static const Sender *find_sender(RequestReader *reader, const char *source) {
        Sender sender = {};
        Route route;

        if (!address_parse(source, &sender.address))
                return NULL;
        for (size_t i = 0; i < reader->n_senders; i++)
                if (address_equal(&reader->senders[i].address, &sender.address))
                        return &reader->senders[i];
        if (address_find_route(&sender.address, &route) >= 0)
                sender.link = route.index;
        reader->senders[reader->n_senders] = sender;
        return &reader->senders[reader->n_senders++];
}

static RequestOutcome outcome_of(const HistoryRecord *record) {
        static const char *const decisions[] = {
                [REQUEST_SERVED] = "allow", [REQUEST_DENIED] = "deny", [REQUEST_REFUSED] = "refuse"
        };

        return (RequestOutcome) find_word(
                decisions, ELEMENTSOF(decisions), record->decision, REQUEST_CANCELLED);
}

static FenceCause cause_of(const HistoryRecord *record) {
        FenceCause cause =
                (FenceCause) find_word(fence_cause_names, _FENCE_CAUSE_MAX, record->cause, FENCE_CAUSE_NONE);

        return cause == FENCE_CAUSE_TIMEOUT && record->duration_usec < FENCE_TIMEOUT_MIN_USEC
                       ? FENCE_CAUSE_NONE
                       : cause;
}

/* Selections overlap. */
static bool is_known(const HostFacts *f, const HistoryRecord *record) {
        for (size_t i = 0; i < f->n_requests; i++)
                if (f->requests[i].end_usec == record->usec && streq(f->requests[i].source, record->source))
                        return true;
        return false;
}

static void add_request(RequestReader *reader, const HistoryRecord *record) {
        Gathering *g = reader->gathering;

        if (is_known(&g->facts, record))
                return;
        const Sender *sender = g->facts.network.n_links > 0 ? find_sender(reader, record->source) : NULL;
        const SeenRequest request = {
                .outcome = outcome_of(record),
                .listener = (UnitId) find_word(
                        transport_names, _UNIT_TRANSPORT_MAX, record->transport, _UNIT_TRANSPORT_MAX),
                .arrival_usec = record->usec - min_usec(record->duration_usec, record->usec),
                .link = sender ? sender->link : 0,
                .mac = sender ? sender->mac : "",
                .uuid = gathering_copy(g, record->source_uuid),
                .key = gathering_copy(g, record->key),
                .target = gathering_copy(g, record->target),
                .reason = gathering_copy(g, record->reason),
                .cause = cause_of(record),
                .source = gathering_copy(g, record->source),
                .action = gathering_copy(g, record->action),
                .target_uuid = gathering_copy(g, record->target_uuid),
                .end_usec = record->usec,
                .is_fence = streq(record->action, "off") || streq(record->action, "reboot"),
                .has_fenced = history_record_confirms_off(record),
        };
        APPEND(g->facts.requests, g->facts.n_requests, request);
}

/* Returns the time from which on it has read all. */
static uint64_t read_records(
        RequestReader *reader, const char *const matches[], uint64_t since_usec, size_t n_max) {
        History *history = gathering_history(reader->gathering);
        HistoryRecord record = {};

        if (!history || history_select(history, matches) < 0)
                return UINT64_MAX;
        for (size_t n = 0; n < n_max; n++) {
                if (history_previous(history, &record) <= 0 || record.usec < since_usec)
                        return since_usec;
                add_request(reader, &record);
        }
        return record.usec;
}

static void note_neighbour(const void *fixed, RtnetlinkBytes attributes, void *userdata) {
        const struct ndmsg *m = fixed;
        const RequestReader *reader = userdata;
        Address address = { .any.sa_family = m->ndm_family };
        uint8_t mac[ETH_ALEN];

        bool has_address =
                m->ndm_family == AF_INET
                        ? rtnetlink_read(attributes, NDA_DST, &address.ipv4.sin_addr, sizeof(struct in_addr))
                        : rtnetlink_read(
                                  attributes, NDA_DST, &address.ipv6.sin6_addr, sizeof(struct in6_addr));
        if (!has_address || !rtnetlink_read(attributes, NDA_LLADDR, mac, sizeof(mac)))
                return;
        for (Sender *sender = reader->senders; sender < reader->senders + reader->n_senders; sender++)
                if (address_equal(&sender->address, &address))
                        (void) snprintf(sender->mac, sizeof(sender->mac), "%02x:%02x:%02x:%02x:%02x:%02x",
                                mac[0], mac[1], mac[2], mac[3], mac[4], mac[5]);
}

static int compare_ends(const void *a, const void *b) {
        const SeenRequest *x = a, *y = b;

        return (x->end_usec < y->end_usec) - (x->end_usec > y->end_usec);
}

#define MATCHES(...) ((const char *const[]){ __VA_ARGS__, NULL })
#define NETWORK      "FENCE_LISTENER=tcp", "FENCE_LISTENER=multicast"
#define FENCES       "FENCE_ACTION=off", "FENCE_ACTION=reboot"

/* No failure is read that is older than a success which is missing. */
static void read_requests(RequestReader *reader) {
        const HostFacts *f = &reader->gathering->facts;
        uint64_t seen_usec = f->now_usec - SEEN_USEC,
                 settled_usec =
                         min_usec(f->configuration.changed_usec ?: UINT64_MAX, f->executor.loaded_usec);

        (void) read_records(reader,
                MATCHES(FENCES, "FENCE_DECISION=allow", "FENCE_DECISION=deny", "+", FENCES,
                        "FENCE_CAUSE=timeout"),
                settled_usec, RECORDS_MAX);
        if (f->network.n_links > 0)
                /* The executor finds these causes only after it has verified the signature, and that it is no replay. */
                (void) read_records(reader,
                        MATCHES(NETWORK, "FENCE_CAUSE=not-local", "FENCE_CAUSE=no-challenge",
                                "FENCE_CAUSE=no-group"),
                        read_records(
                                reader, MATCHES(NETWORK, "FENCE_DECISION=allow"), seen_usec, RECORDS_MAX),
                        RECORDS_MAX);
        if (!f->costly)
                return;
        seen_usec = read_records(reader, MATCHES("FENCE_DECISION=allow"), seen_usec, RECORDS_MAX);
        (void) read_records(reader, MATCHES("FENCE_DECISION=deny"), seen_usec, REJECTIONS_MAX);
        (void) read_records(reader, MATCHES("FENCE_DECISION=refuse"), seen_usec, REJECTIONS_MAX);
        (void) read_records(reader, MATCHES("FENCE_RESULT=cancelled", "+", "FENCE_CAUSE=unidentified"),
                seen_usec, REJECTIONS_MAX);
}

void gather_requests(Gathering *g) {
        RequestReader reader = { g };

        if (!facts_have_answer(&g->facts))
                return;
        reader.senders = gathering_keep(
                g, must(calloc((size_t) SELECTIONS_MAX * RECORDS_MAX, sizeof(*reader.senders))));
        read_requests(&reader);
        gathering_keep(g, g->facts.requests);
        if (g->facts.n_requests > 0)
                qsort(g->facts.requests, g->facts.n_requests, sizeof(*g->facts.requests), compare_ends);
        if (reader.n_senders > 0)
                (void) netlink_dump(
                        NETLINK_ROUTE, RTM_GETNEIGH, sizeof(struct ndmsg), note_neighbour, &reader);
}
