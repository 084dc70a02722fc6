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

enum { N_FIELDS_1 = 12, N_FIELDS = 16 }; /* the numbers before the hashes */
enum { N_POWER_FIELDS_2 = 10, N_POWER_FIELDS = 27 };
static_assert(POWER_DEVICES_MAX == 2 && POWER_DOUBTED_MAX == 4, "the line has that many");

static void format_host(FILE *f, const HostState *h) {
        const HostRecord *r = &h->record;
        const uint64_t numbers[N_FIELDS] = { r->node, r->gate, r->epoch, r->boot, r->version, r->evidence,
                r->lasting, r->until_usec, h->seen, h->fence_used, h->fenced_epoch, h->fenced.n, r->serial,
                r->digest, h->awaits_report, h->fenced_unknown };

        for (size_t i = 0; i < ELEMENTSOF(numbers); i++)
                (void) fprintf(f, "%" PRIu64 " ", numbers[i]);
        for (size_t i = 0; i < h->fenced.n && i < FENCED_MAX; i++)
                (void) fprintf(f, "%u ", h->fenced.hashes[i]);
        (void) fprintf(f, "%s\n", h->name);
}

static void format_power(FILE *f, const HostState *h) {
        const PeerPower *p = &h->power;
        const uint64_t numbers[N_POWER_FIELDS] = { p->devices[0].verified, p->devices[0].disabled,
                p->devices[1].verified, p->devices[1].disabled, p->off_epoch, p->off_usec,
                (uint64_t) p->clocks.ahead_least, (uint64_t) p->clocks.ahead_most, p->clocks.compared_usec,
                p->clocks_boot, p->wanted, p->wanted_epoch, p->on_usec, p->struck_usec,
                p->carrier_changed_usec, p->devices[0].has_refused, p->devices[0].commanded_usec,
                p->devices[0].carrier_mark, p->devices[1].has_refused, p->devices[1].commanded_usec,
                p->devices[1].carrier_mark, p->devices[0].key, p->devices[1].key, p->doubted[0],
                p->doubted[1], p->doubted[2], p->doubted[3] };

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
        static const uint64_t limits[N_FIELDS] = { UINT32_MAX, GATE_HOOK, INT64_MAX, UINT64_MAX, INT32_MAX,
                EVIDENCE_POWERED_OFF, 1, INT64_MAX / 2, 1, 1, INT64_MAX, FENCED_MAX + 1, INT64_MAX,
                UINT64_MAX, 1, 1 };
        uint64_t v[N_FIELDS] = {}, hash;

        for (size_t i = 0; i < n_fields; i++)
                if (!line || !text_take_number(&line, limits[i], &v[i]))
                        return false;
        *ret = (HostState){ .record = { v[0], v[1], v[2], v[3], v[4], v[5], v[6], v[7], v[12], v[13] },
                .seen = v[8],
                .fence_used = v[9],
                .fenced_epoch = v[10],
                .fenced.n = v[11],
                .awaits_report = v[14],
                .fenced_unknown = v[15] };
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
        if (*line || v[10] > WANT_ON || (v[10] == WANT_NOTHING && (v[16] != 0 || v[19] != 0)))
                return false;
        *ret = (PeerPower){ .devices = { { v[21], v[0], v[1], v[15] != 0, v[16], v[17] },
                                    { v[22], v[2], v[3], v[18] != 0, v[19], v[20] } },
                .doubted = { v[23], v[24], v[25], v[26] },
                .off_epoch = v[4],
                .off_usec = v[5],
                .clocks = { (int64_t) v[6], (int64_t) v[7], v[8] },
                .clocks_boot = v[9],
                .wanted = (WantedPower) v[10],
                .wanted_epoch = v[11],
                .on_usec = v[12],
                .struck_usec = v[13],
                .carrier_changed_usec = v[14] };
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
