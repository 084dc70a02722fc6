/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "peers/states/host-states.h"

#include "basic/text-file.h"

#include <inttypes.h>

#define HEADER_1 "fence-virt hosts 1"
#define HEADER_2 "fence-virt hosts 2"
#define HEADER   "fence-virt hosts 3"
#define POWER    "power "
#define OWES     "owes-records\n"
#define TRAILER  "end\n"

/* The numbers of a host's line before the hashes, in the stored order. */
enum {
        FIELD_NODE,
        FIELD_GATE,
        FIELD_EPOCH,
        FIELD_BOOT,
        FIELD_VERSION,
        FIELD_EVIDENCE,
        FIELD_LASTING,
        FIELD_UNTIL,
        FIELD_SEEN,
        FIELD_FENCE_USED,
        FIELD_FENCED_EPOCH,
        FIELD_N_FENCED,
        FIELD_SERIAL, /* and the rest: since format 2 */
        FIELD_DIGEST,
        FIELD_AWAITS_REPORT,
        FIELD_FENCED_UNKNOWN,
        N_FIELDS,
        N_FIELDS_1 = FIELD_SERIAL,
};

/* Those of its line "power". */
enum {
        FIELD_VERIFIED_0,
        FIELD_DISABLED_0,
        FIELD_VERIFIED_1,
        FIELD_DISABLED_1,
        FIELD_OFF_EPOCH,
        FIELD_OFF_TIME,
        FIELD_AHEAD_LEAST,
        FIELD_AHEAD_MOST,
        FIELD_COMPARED,
        FIELD_CLOCKS_BOOT,
        FIELD_WANTED, /* and the rest: since format 3 */
        FIELD_WANTED_EPOCH,
        FIELD_ON_TIME,
        FIELD_STRUCK,
        FIELD_CARRIER_CHANGED,
        FIELD_REFUSED_0,
        FIELD_COMMANDED_0,
        FIELD_CARRIER_MARK_0,
        FIELD_REFUSED_1,
        FIELD_COMMANDED_1,
        FIELD_CARRIER_MARK_1,
        FIELD_KEY_0,
        FIELD_KEY_1,
        FIELD_DOUBTED_0,
        FIELD_DOUBTED_1,
        FIELD_DOUBTED_2,
        FIELD_DOUBTED_3,
        N_POWER_FIELDS,
        N_POWER_FIELDS_2 = FIELD_WANTED,
};
static_assert(POWER_DEVICES_MAX == 2 && POWER_DOUBTED_MAX == 4, "the line has that many");

static void format_host(FILE *f, const HostState *h) {
        const HostRecord *r = &h->record;
        const uint64_t numbers[N_FIELDS] = { [FIELD_NODE] = r->node,
                [FIELD_GATE] = r->gate,
                [FIELD_EPOCH] = r->epoch,
                [FIELD_BOOT] = r->boot,
                [FIELD_VERSION] = r->version,
                [FIELD_EVIDENCE] = r->evidence,
                [FIELD_LASTING] = r->lasting,
                [FIELD_UNTIL] = r->until_usec,
                [FIELD_SEEN] = h->seen,
                [FIELD_FENCE_USED] = h->fence_used,
                [FIELD_FENCED_EPOCH] = h->fenced_epoch,
                [FIELD_N_FENCED] = h->fenced.n,
                [FIELD_SERIAL] = r->serial,
                [FIELD_DIGEST] = r->digest,
                [FIELD_AWAITS_REPORT] = h->awaits_report,
                [FIELD_FENCED_UNKNOWN] = h->fenced_unknown };

        for (size_t i = 0; i < ELEMENTSOF(numbers); i++)
                (void) fprintf(f, "%" PRIu64 " ", numbers[i]);
        for (size_t i = 0; i < h->fenced.n && i < FENCED_MAX; i++)
                (void) fprintf(f, "%u ", h->fenced.hashes[i]);
        (void) fprintf(f, "%s\n", h->name);
}

static void format_power(FILE *f, const HostState *h) {
        const PeerPower *p = &h->power;
        const uint64_t numbers[N_POWER_FIELDS] = { [FIELD_VERIFIED_0] = p->devices[0].verified,
                [FIELD_DISABLED_0] = p->devices[0].disabled,
                [FIELD_VERIFIED_1] = p->devices[1].verified,
                [FIELD_DISABLED_1] = p->devices[1].disabled,
                [FIELD_OFF_EPOCH] = p->off_epoch,
                [FIELD_OFF_TIME] = p->off_usec,
                [FIELD_AHEAD_LEAST] = (uint64_t) p->clocks.ahead_least,
                [FIELD_AHEAD_MOST] = (uint64_t) p->clocks.ahead_most,
                [FIELD_COMPARED] = p->clocks.compared_usec,
                [FIELD_CLOCKS_BOOT] = p->clocks_boot,
                [FIELD_WANTED] = p->wanted,
                [FIELD_WANTED_EPOCH] = p->wanted_epoch,
                [FIELD_ON_TIME] = p->on_usec,
                [FIELD_STRUCK] = p->struck_usec,
                [FIELD_CARRIER_CHANGED] = p->carrier_changed_usec,
                [FIELD_REFUSED_0] = p->devices[0].has_refused,
                [FIELD_COMMANDED_0] = p->devices[0].commanded_usec,
                [FIELD_CARRIER_MARK_0] = p->devices[0].carrier_mark,
                [FIELD_REFUSED_1] = p->devices[1].has_refused,
                [FIELD_COMMANDED_1] = p->devices[1].commanded_usec,
                [FIELD_CARRIER_MARK_1] = p->devices[1].carrier_mark,
                [FIELD_KEY_0] = p->devices[0].key,
                [FIELD_KEY_1] = p->devices[1].key,
                [FIELD_DOUBTED_0] = p->doubted[0],
                [FIELD_DOUBTED_1] = p->doubted[1],
                [FIELD_DOUBTED_2] = p->doubted[2],
                [FIELD_DOUBTED_3] = p->doubted[3] };

        if (memcmp(numbers, (const uint64_t[N_POWER_FIELDS]){}, sizeof(numbers)) == 0)
                return;
        (void) fputs(POWER, f);
        for (size_t i = 0; i < ELEMENTSOF(numbers); i++)
                (void) fprintf(f, "%" PRIu64 " ", numbers[i]);
        (void) fputc('\n', f);
}

int host_states_format(const HostStates *s, char **ret) {
        size_t size;
        FILE *f = open_memstream(ret, &size);

        if (!f)
                return -ENOMEM;
        (void) fputs(HEADER "\n", f);
        format_host(f, &(HostState){ .record = s->own,
                               .awaits_report = s->is_new,
                               .fenced_unknown = s->records_lost,
                               .name = "-" });
        for (size_t i = 0; i < s->n; i++) {
                format_host(f, &s->peers[i]);
                format_power(f, &s->peers[i]);
                if (s->peers[i].owes_records)
                        (void) fputs(OWES, f);
        }
        (void) fputs(TRAILER, f);
        return text_stream_close(f);
}

static bool parse_host(char *line, size_t n_fields, HostState *ret) {
        static const uint64_t limits[N_FIELDS] = { [FIELD_NODE] = UINT32_MAX,
                [FIELD_GATE] = GATE_HOOK,
                [FIELD_EPOCH] = INT64_MAX,
                [FIELD_BOOT] = UINT64_MAX,
                [FIELD_VERSION] = INT32_MAX,
                [FIELD_EVIDENCE] = EVIDENCE_POWERED_OFF,
                [FIELD_LASTING] = 1,
                [FIELD_UNTIL] = INT64_MAX / 2,
                [FIELD_SEEN] = 1,
                [FIELD_FENCE_USED] = 1,
                [FIELD_FENCED_EPOCH] = INT64_MAX,
                [FIELD_N_FENCED] = FENCED_MAX + 1,
                [FIELD_SERIAL] = INT64_MAX,
                [FIELD_DIGEST] = UINT64_MAX,
                [FIELD_AWAITS_REPORT] = 1,
                [FIELD_FENCED_UNKNOWN] = 1 };
        uint64_t v[N_FIELDS] = {}, hash;

        for (size_t i = 0; i < n_fields; i++)
                if (!line || !text_take_number(&line, limits[i], &v[i]))
                        return false;
        *ret = (HostState){ .record = { .node = v[FIELD_NODE],
                                    .gate = v[FIELD_GATE],
                                    .epoch = v[FIELD_EPOCH],
                                    .boot = v[FIELD_BOOT],
                                    .version = v[FIELD_VERSION],
                                    .evidence = v[FIELD_EVIDENCE],
                                    .lasting = v[FIELD_LASTING],
                                    .until_usec = v[FIELD_UNTIL],
                                    .serial = v[FIELD_SERIAL],
                                    .digest = v[FIELD_DIGEST] },
                .seen = v[FIELD_SEEN],
                .fence_used = v[FIELD_FENCE_USED],
                .fenced_epoch = v[FIELD_FENCED_EPOCH],
                .fenced.n = v[FIELD_N_FENCED],
                .awaits_report = v[FIELD_AWAITS_REPORT],
                .fenced_unknown = v[FIELD_FENCED_UNKNOWN] };
        for (size_t i = 0; i < ret->fenced.n && i < FENCED_MAX; i++) {
                if (!text_take_number(&line, UINT32_MAX, &hash))
                        return false;
                ret->fenced.hashes[i] = (uint32_t) hash;
        }
        return *line && (size_t) snprintf(ret->name, sizeof(ret->name), "%s", line) < sizeof(ret->name);
}

static bool parse_power(char *line, size_t n_fields, PeerPower *ret) {
        uint64_t v[N_POWER_FIELDS] = {};

        line += strlen(POWER);
        for (size_t i = 0; i < n_fields; i++)
                if (!text_take_number(&line, UINT64_MAX, &v[i]))
                        return false;
        if (*line || v[FIELD_WANTED] > WANT_ON ||
                (v[FIELD_WANTED] == WANT_NOTHING &&
                        (v[FIELD_COMMANDED_0] != 0 || v[FIELD_COMMANDED_1] != 0)))
                return false;
        *ret = (PeerPower){ .devices[0].verified = v[FIELD_VERIFIED_0],
                .devices[0].disabled = v[FIELD_DISABLED_0],
                .devices[1].verified = v[FIELD_VERIFIED_1],
                .devices[1].disabled = v[FIELD_DISABLED_1],
                .off_epoch = v[FIELD_OFF_EPOCH],
                .off_usec = v[FIELD_OFF_TIME],
                .clocks.ahead_least = (int64_t) v[FIELD_AHEAD_LEAST],
                .clocks.ahead_most = (int64_t) v[FIELD_AHEAD_MOST],
                .clocks.compared_usec = v[FIELD_COMPARED],
                .clocks_boot = v[FIELD_CLOCKS_BOOT],
                .wanted = (WantedPower) v[FIELD_WANTED],
                .wanted_epoch = v[FIELD_WANTED_EPOCH],
                .on_usec = v[FIELD_ON_TIME],
                .struck_usec = v[FIELD_STRUCK],
                .carrier_changed_usec = v[FIELD_CARRIER_CHANGED],
                .devices[0].has_refused = v[FIELD_REFUSED_0] != 0,
                .devices[0].commanded_usec = v[FIELD_COMMANDED_0],
                .devices[0].carrier_mark = v[FIELD_CARRIER_MARK_0],
                .devices[1].has_refused = v[FIELD_REFUSED_1] != 0,
                .devices[1].commanded_usec = v[FIELD_COMMANDED_1],
                .devices[1].carrier_mark = v[FIELD_CARRIER_MARK_1],
                .devices[0].key = v[FIELD_KEY_0],
                .devices[1].key = v[FIELD_KEY_1],
                .doubted[0] = v[FIELD_DOUBTED_0],
                .doubted[1] = v[FIELD_DOUBTED_1],
                .doubted[2] = v[FIELD_DOUBTED_2],
                .doubted[3] = v[FIELD_DOUBTED_3] };
        return true;
}

typedef struct Format {
        const char *header;
        size_t n_fields, n_power_fields;
} Format;

static const Format *find_format(const char *header) {
        static const Format formats[] = { { HEADER_1, N_FIELDS_1, N_POWER_FIELDS_2 },
                { HEADER_2, N_FIELDS, N_POWER_FIELDS_2 }, { HEADER, N_FIELDS, N_POWER_FIELDS } };

        for (size_t i = 0; i < ELEMENTSOF(formats); i++)
                if (streq(header, formats[i].header))
                        return &formats[i];
        return NULL;
}

int host_states_parse(char *text, HostStates *ret) {
        const Format *format = find_format(strsep(&text, "\n"));
        HostStates s = {};
        HostState h;

        if (!format || !parse_host(strsep(&text, "\n"), format->n_fields, &h))
                return -EBADMSG;
        s.own = h.record;
        s.is_new = h.awaits_report;
        s.records_lost = h.fenced_unknown;
        while (!text || !streq(text, TRAILER)) {
                if (!parse_host(strsep(&text, "\n"), format->n_fields, &h) ||
                        host_states_find(&s, h.record.node) || !host_states_add(&s, h.record.node))
                        return -EBADMSG;
                if (text && starts_with(text, POWER) &&
                        !parse_power(strsep(&text, "\n"), format->n_power_fields, &h.power))
                        return -EBADMSG;
                h.owes_records = text && starts_with(text, OWES);
                if (h.owes_records)
                        text += strlen(OWES);
                s.peers[s.n - 1] = h;
        }
        *ret = s;
        return 0;
}
