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

/* The members of HostState that a host's line has before the hashes, in the stored order, with their limits. */
#define HOST_FIELDS(F)                           \
        F(record.node, UINT32_MAX)               \
        F(record.gate, GATE_HOOK)                \
        F(record.epoch, INT64_MAX)               \
        F(record.boot, UINT64_MAX)               \
        F(record.version, INT32_MAX)             \
        F(record.evidence, EVIDENCE_POWERED_OFF) \
        F(record.lasting, 1)                     \
        F(record.until_usec, INT64_MAX / 2)      \
        F(seen, 1)                               \
        F(fence_used, 1)                         \
        F(fenced_epoch, INT64_MAX)               \
        F(fenced.n, FENCED_MAX + 1)              \
        F(record.serial, INT64_MAX)              \
        F(record.digest, UINT64_MAX)             \
        F(awaits_report, 1)                      \
        F(fenced_unknown, 1)

/* Those of PeerPower in its line "power". */
#define POWER_FIELDS(F)                          \
        F(devices[0].verified, UINT64_MAX)       \
        F(devices[0].disabled, UINT64_MAX)       \
        F(devices[1].verified, UINT64_MAX)       \
        F(devices[1].disabled, UINT64_MAX)       \
        F(off_epoch, UINT64_MAX)                 \
        F(off_usec, UINT64_MAX)                  \
        F(clocks.ahead_least, UINT64_MAX)        \
        F(clocks.ahead_most, UINT64_MAX)         \
        F(clocks.compared_usec, UINT64_MAX)      \
        F(clocks_boot, UINT64_MAX)               \
        F(wanted, WANT_ON)                       \
        F(wanted_epoch, UINT64_MAX)              \
        F(on_usec, UINT64_MAX)                   \
        F(struck_usec, UINT64_MAX)               \
        F(carrier_changed_usec, UINT64_MAX)      \
        F(devices[0].has_refused, UINT64_MAX)    \
        F(devices[0].commanded_usec, UINT64_MAX) \
        F(devices[0].carrier_mark, UINT64_MAX)   \
        F(devices[1].has_refused, UINT64_MAX)    \
        F(devices[1].commanded_usec, UINT64_MAX) \
        F(devices[1].carrier_mark, UINT64_MAX)   \
        F(devices[0].key, UINT64_MAX)            \
        F(devices[1].key, UINT64_MAX)            \
        F(doubted[0], UINT64_MAX)                \
        F(doubted[1], UINT64_MAX)                \
        F(doubted[2], UINT64_MAX)                \
        F(doubted[3], UINT64_MAX)

/* An earlier format has only the first ones. */
enum { N_FIELDS_1 = 12, N_FIELDS = 16, N_POWER_FIELDS_2 = 10, N_POWER_FIELDS = 27 };
static_assert(POWER_DEVICES_MAX == 2 && POWER_DOUBTED_MAX == 4, "the line has that many");

/* These expand a table for a struct `object` and an array `numbers`. */
#define NUMBER_OF(member, max)  (uint64_t) object->member,
#define LIMIT_OF(member, max)   max,
#define SET_MEMBER(member, max) object->member = (typeof(object->member)) *numbers++;

static void format_numbers(FILE *f, const uint64_t *numbers, size_t n) {
        for (size_t i = 0; i < n; i++)
                (void) fprintf(f, "%" PRIu64 " ", numbers[i]);
}

static void format_host(FILE *f, const HostState *object) {
        format_numbers(f, (const uint64_t[N_FIELDS]){ HOST_FIELDS(NUMBER_OF) }, N_FIELDS);
        for (size_t i = 0; i < object->fenced.n && i < FENCED_MAX; i++)
                (void) fprintf(f, "%u ", object->fenced.hashes[i]);
        (void) fprintf(f, "%s\n", object->name);
}

static void format_power(FILE *f, const PeerPower *object) {
        const uint64_t numbers[N_POWER_FIELDS] = { POWER_FIELDS(NUMBER_OF) };

        if (memcmp(numbers, (const uint64_t[N_POWER_FIELDS]){}, sizeof(numbers)) == 0)
                return;
        (void) fputs(POWER, f);
        format_numbers(f, numbers, N_POWER_FIELDS);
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
                format_power(f, &s->peers[i].power);
                if (s->peers[i].owes_records)
                        (void) fputs(OWES, f);
        }
        (void) fputs(TRAILER, f);
        return text_stream_close(f);
}

static bool parse_host(char *line, size_t n_fields, HostState *object) {
        static const uint64_t limits[N_FIELDS] = { HOST_FIELDS(LIMIT_OF) };
        uint64_t parsed[N_FIELDS] = {}, hash;
        const uint64_t *numbers = parsed;

        if (!text_take_numbers(&line, limits, n_fields, parsed))
                return false;
        *object = (HostState){};
        HOST_FIELDS(SET_MEMBER)
        for (size_t i = 0; i < object->fenced.n && i < FENCED_MAX; i++) {
                if (!text_take_number(&line, UINT32_MAX, &hash))
                        return false;
                object->fenced.hashes[i] = (uint32_t) hash;
        }
        return *line &&
               (size_t) snprintf(object->name, sizeof(object->name), "%s", line) < sizeof(object->name);
}

static bool parse_power(char *line, size_t n_fields, PeerPower *object) {
        static const uint64_t limits[N_POWER_FIELDS] = { POWER_FIELDS(LIMIT_OF) };
        uint64_t parsed[N_POWER_FIELDS] = {};
        const uint64_t *numbers = parsed;

        line += strlen(POWER);
        if (!text_take_numbers(&line, limits, n_fields, parsed) || *line)
                return false;
        *object = (PeerPower){};
        POWER_FIELDS(SET_MEMBER)
        return object->wanted != WANT_NOTHING ||
               (object->devices[0].commanded_usec == 0 && object->devices[1].commanded_usec == 0);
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
