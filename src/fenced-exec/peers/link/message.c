/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "peers/link/message.h"

#include "basic/little-endian.h"

typedef enum FieldKind { FIELD_NUMBER, FIELD_BYTES, FIELD_TEXT } FieldKind;

typedef struct Field {
        FieldKind kind;
        size_t offset, size;
        uint64_t max; /* of a number */
} Field;

struct Layout {
        const Field *fields;
        size_t n;
};

#define FIELD_OF(type, member) offsetof(type, member), sizeof(((type *) 0)->member)
#define NUMBER(type, member, max) \
        { FIELD_NUMBER, FIELD_OF(type, member), max }
#define BYTES(type, member) \
        { FIELD_BYTES, FIELD_OF(type, member), 0 }
#define TEXT(type, member) \
        { FIELD_TEXT, FIELD_OF(type, member), 0 }
#define LAYOUT(fields) \
        { fields, ELEMENTSOF(fields) }

/* Identifies the header layout. The protocol version is negotiated. */
static const uint8_t magic[8] = "FVHOST1";

static const Field head_fields[] = {
        NUMBER(MessageHeader, kind, _MESSAGE_TYPE_MAX - 1),
        BYTES(MessageHeader, from),
        BYTES(MessageHeader, to),
        NUMBER(MessageHeader, boot, UINT64_MAX),
        NUMBER(MessageHeader, incarnation, UINT64_MAX),
        NUMBER(MessageHeader, clock_usec, UINT64_MAX),
        NUMBER(MessageHeader, number, UINT64_MAX),
        NUMBER(MessageHeader, arrived_usec, UINT64_MAX),
};
static const Layout head_layout = LAYOUT(head_fields);

static void put_bytes(PeerMessage *m, const void *bytes, size_t n) {
        if (m->bad || n > sizeof(m->bytes) - m->n) {
                m->bad = true;
                return;
        }
        memcpy(m->bytes + m->n, bytes, n);
        m->n += n;
}

static void get_bytes(PeerMessage *m, void *ret, size_t n) {
        if (m->bad || n > m->n - m->at) {
                m->bad = true;
                return;
        }
        memcpy(ret, m->bytes + m->at, n);
        m->at += n;
}

static void put_number(PeerMessage *m, uint64_t value, size_t size) {
        uint8_t bytes[8];

        le_write(bytes, value, size);
        put_bytes(m, bytes, size);
}

static uint64_t get_number(PeerMessage *m, size_t size) {
        uint8_t bytes[8] = {};

        get_bytes(m, bytes, size);
        return le_read(bytes, size);
}

static uint64_t load_number(const void *p, size_t size) {
        return size == 1 ? *(const uint8_t *) p : size == 4 ? *(const uint32_t *) p : *(const uint64_t *) p;
}

static void store_number(void *p, size_t size, uint64_t value) {
        if (size == 1)
                *(uint8_t *) p = (uint8_t) value;
        else if (size == 4)
                *(uint32_t *) p = (uint32_t) value;
        else
                *(uint64_t *) p = value;
}

void message_put(PeerMessage *m, const Layout *layout, const void *object) {
        for (const Field *f = layout->fields; f < layout->fields + layout->n; f++) {
                const char *p = (const char *) object + f->offset;

                if (f->kind == FIELD_NUMBER)
                        put_number(m, load_number(p, f->size), f->size);
                else if (f->kind == FIELD_BYTES)
                        put_bytes(m, p, f->size);
                else {
                        put_number(m, strnlen(p, f->size), 2);
                        put_bytes(m, p, strnlen(p, f->size));
                }
        }
}

static void get_text(PeerMessage *m, char *ret, size_t size) {
        size_t n = get_number(m, 2);

        m->bad = m->bad || n >= size;
        memset(ret, 0, size);
        if (!m->bad)
                get_bytes(m, ret, n);
        m->bad = m->bad || strlen(ret) != n;
}

bool message_get(PeerMessage *m, const Layout *layout, void *ret) {
        for (const Field *f = layout->fields; f < layout->fields + layout->n; f++) {
                char *p = (char *) ret + f->offset;

                if (f->kind == FIELD_NUMBER) {
                        uint64_t value = get_number(m, f->size);

                        m->bad = m->bad || value > f->max;
                        store_number(p, f->size, value);
                } else if (f->kind == FIELD_BYTES)
                        get_bytes(m, p, f->size);
                else
                        get_text(m, p, f->size);
        }
        return !m->bad;
}

bool message_is_read(const PeerMessage *m) {
        return m->at == m->n;
}

void message_begin(PeerMessage *m, const MessageHeader *head) {
        m->n = m->at = 0;
        m->bad = false;
        put_bytes(m, magic, sizeof(magic));
        message_put(m, &head_layout, head);
}

int message_sign(PeerMessage *m, const AuthKey *key) {
        uint8_t mac[MESSAGE_MAC_SIZE];

        auth_peer_mac(key, m->bytes, m->n, mac);
        put_bytes(m, mac, sizeof(mac));
        return m->bad ? -EMSGSIZE : 0;
}

int message_open(PeerMessage *m, const AuthKey *key, MessageHeader *ret) {
        uint8_t mac[MESSAGE_MAC_SIZE], first[sizeof(magic)] = {};

        m->at = 0;
        m->bad = false;
        if (m->n < sizeof(mac))
                return -EBADMSG;
        m->n -= sizeof(mac);
        auth_peer_mac(key, m->bytes, m->n, mac);
        if (!auth_equal(mac, m->bytes + m->n, sizeof(mac)))
                return -EBADMSG;
        get_bytes(m, first, sizeof(first));
        if (memcmp(first, magic, sizeof(magic)) != 0)
                return -EPROTONOSUPPORT;
        return message_get(m, &head_layout, ret) && ret->kind > 0 ? 0 : -EOPNOTSUPP;
}

void message_put_extension(PeerMessage *m, uint16_t tag, const void *value, uint16_t size) {
        put_number(m, tag, 2);
        put_number(m, size, 2);
        put_bytes(m, value, size);
}

typedef struct Extent {
        size_t at, size;
} Extent;

/* Returns like message_get_extension(). */
static int find_extension(PeerMessage *m, uint16_t tag, Extent *ret) {
        size_t start = m->at;
        bool found = false;

        while (!m->bad && !message_is_read(m)) {
                bool wanted = get_number(m, 2) == tag;
                size_t n = get_number(m, 2);

                if (m->bad || n > m->n - m->at || (wanted && found))
                        return -EBADMSG;
                if (wanted)
                        *ret = (Extent){ m->at, n };
                found = found || wanted;
                m->at += n;
        }
        m->at = start;
        return m->bad ? -EBADMSG : found;
}

int message_get_extension(PeerMessage *m, uint16_t tag, void *ret, size_t size) {
        Extent value = {};
        int r = find_extension(m, tag, &value);

        if (r <= 0)
                return r;
        if (value.size < size)
                return -EBADMSG;
        memcpy(ret, m->bytes + value.at, size);
        return 1;
}

/* Versions */

void negotiation_offer(PeerMessage *hello) {
        static const uint8_t range[] = { PEER_VERSION_MIN, PEER_VERSION_MAX };

        message_put_extension(hello, PEER_TAG_VERSIONS, range, sizeof(range));
}

int negotiation_accept(PeerMessage *hello) {
        uint8_t range[2] = {};

        if (message_get_extension(hello, PEER_TAG_VERSIONS, range, sizeof(range)) <= 0)
                return -EPROTONOSUPPORT;
        int version = range[1] < PEER_VERSION_MAX ? range[1] : PEER_VERSION_MAX;
        return version >= range[0] && version >= PEER_VERSION_MIN ? version : -EPROTONOSUPPORT;
}

/* Traces */

static_assert(sizeof(Trace) == 17, "the struct is the value of its extension field");

void message_put_trace(PeerMessage *m, Trace trace) {
        trace.forced = trace_is_on(trace);
        if (trace_has_request(trace))
                message_put_extension(m, PEER_TAG_TRACE, &trace, sizeof(trace));
}

Trace message_get_trace(PeerMessage *m) {
        Trace trace = {};

        return message_get_extension(m, PEER_TAG_TRACE, &trace, sizeof(trace)) > 0 ? trace : (Trace){};
}

void message_put_fence(PeerMessage *m, Action action) {
        if (action_kills(action))
                message_put_extension(m, PEER_TAG_FENCE, &(uint8_t){ (uint8_t) action }, 1);
}

Action message_get_fence(PeerMessage *m) {
        uint8_t action = 0;

        return message_get_extension(m, PEER_TAG_FENCE, &action, 1) > 0 &&
                               (action == ACTION_OFF || action == ACTION_REBOOT)
                       ? (Action) action
                       : ACTION_NULL;
}

/* Of the requester, only what selects its groups. */
static const Field claimant_fields[] = {
        NUMBER(Requester, family, UINT16_MAX),
        BYTES(Requester, address),
        NUMBER(Requester, cid, UINT32_MAX),
        TEXT(Requester, key),
        TEXT(Requester, uuid),
        TEXT(Requester, name),
        TEXT(Requester, labels),
};
static const Layout claimant_layout = LAYOUT(claimant_fields);

static const Field claim_fields[] = { TEXT(NodeClaim, node) };
static const Layout claim_layout = LAYOUT(claim_fields);

void message_put_claim(PeerMessage *m, const NodeClaim *claim) {
        if (!claim->node[0])
                return;
        PeerMessage value = {};
        message_put(&value, &claim_layout, claim);
        message_put(&value, &claimant_layout, &claim->requester);
        message_put_extension(m, PEER_TAG_NODE, value.bytes, (uint16_t) value.n);
}

/* Makes the value of an extension field a message of its own. Returns like message_get_extension(). */
static int open_extension(PeerMessage *m, uint16_t tag, PeerMessage *ret) {
        Extent extent = {};
        int r = find_extension(m, tag, &extent);

        ret->n = ret->at = 0;
        ret->bad = false;
        if (r > 0)
                put_bytes(ret, m->bytes + extent.at, extent.size);
        return r;
}

int message_get_claim(PeerMessage *m, NodeClaim *ret) {
        NodeClaim claim = {};
        PeerMessage value;
        int r = open_extension(m, PEER_TAG_NODE, &value);

        if (r <= 0)
                return r;
        if (!message_get(&value, &claim_layout, &claim) ||
                !message_get(&value, &claimant_layout, &claim.requester))
                return -EBADMSG;
        *ret = claim;
        return 1;
}

static const Field sighting_fields[] = {
        NUMBER(Sighting, kind, UINT32_MAX),
        NUMBER(Sighting, by_names, 1),
        TEXT(Sighting, node),
        TEXT(Sighting, uuid),
        TEXT(Sighting, name),
        TEXT(Sighting, labels),
        TEXT(Sighting, other_uuid),
        TEXT(Sighting, other_name),
};
static const Layout sighting_layout = LAYOUT(sighting_fields);

enum { SIGHTINGS_MAX = 2 * NODE_REPORT_NODES_MAX + 2 };

static_assert(SIGHTINGS_MAX * (sizeof(Sighting) + 16) + 4096 < LINK_MESSAGE_MAX, "those of a report fit");

void message_put_sightings(PeerMessage *m, const PeerSightings *sightings) {
        assert(sightings->found.n <= SIGHTINGS_MAX);
        if (sightings->found.n == 0)
                return;
        PeerMessage value = {};
        message_put(&value, &claimant_layout, &sightings->requester);
        for (size_t i = 0; i < sightings->found.n; i++)
                message_put(&value, &sighting_layout, &sightings->found.list[i]);
        message_put_extension(m, PEER_TAG_SIGHTINGS, value.bytes, (uint16_t) value.n);
}

int message_get_sightings(PeerMessage *m, PeerSightings *ret) {
        PeerMessage value;
        int r = open_extension(m, PEER_TAG_SIGHTINGS, &value);

        if (r <= 0)
                return r;
        if (!message_get(&value, &claimant_layout, &ret->requester))
                return -EBADMSG;
        while (!message_is_read(&value)) {
                Sighting s = {};

                if (!message_get(&value, &sighting_layout, &s) || ret->found.n == SIGHTINGS_MAX)
                        return -EBADMSG;
                r = sightings_append(&ret->found, &s);
                if (r < 0)
                        return r;
        }
        return 1;
}

static const Field restart_notice_fields[] = {
        BYTES(RestartNotice, id),
        NUMBER(RestartNotice, end, RESTART_WAS_CANCELLED),
        TEXT(RestartNotice, proof),
        TEXT(RestartNotice, message),
};
const Layout restart_notice_layout = LAYOUT(restart_notice_fields);

static const Field event_notice_fields[] = {
        TEXT(EventNotice, action),
        TEXT(EventNotice, result),
        TEXT(EventNotice, user),
        TEXT(EventNotice, reason),
};
const Layout event_notice_layout = LAYOUT(event_notice_fields);

void message_put_notice(PeerMessage *m, uint16_t tag, const Layout *layout, const void *notice) {
        PeerMessage value = {};

        message_put(&value, layout, notice);
        message_put_extension(m, tag, value.bytes, (uint16_t) value.n);
}

bool message_get_notice(PeerMessage *m, uint16_t tag, const Layout *layout, void *ret) {
        PeerMessage value;

        return open_extension(m, tag, &value) > 0 && message_get(&value, layout, ret);
}

enum { RELEASE_SIZE = WIRE_UUID_SIZE + sizeof(uint64_t) };

void message_put_release(PeerMessage *m, const LockRelease *release) {
        const uint64_t ended_usec = htole64(release->ended_usec);
        uint8_t value[RELEASE_SIZE];

        memcpy(value, release->uuid, WIRE_UUID_SIZE);
        memcpy(value + WIRE_UUID_SIZE, &ended_usec, sizeof(ended_usec));
        message_put_extension(m, PEER_TAG_RELEASE, value, sizeof(value));
}

bool message_get_release(PeerMessage *m, LockRelease *ret) {
        uint8_t value[RELEASE_SIZE];
        LockRelease release = {};

        if (message_get_extension(m, PEER_TAG_RELEASE, value, sizeof(value)) <= 0)
                return false;
        memcpy(release.uuid, value, WIRE_UUID_SIZE);
        memcpy(&release.ended_usec, value + WIRE_UUID_SIZE, sizeof(release.ended_usec));
        release.ended_usec = le64toh(release.ended_usec);
        if (!wire_is_uuid(release.uuid))
                return false;
        *ret = release;
        return true;
}

/* Bodies */

static const Field query_fields[] = {
        NUMBER(PeerQuery, kind, UINT32_MAX),
        NUMBER(PeerQuery, labels, 1),
        NUMBER(PeerQuery, lock_start, 1),
        NUMBER(PeerQuery, left_usec, UINT64_MAX),
        TEXT(PeerQuery, target),
};
static const Layout query_layout = LAYOUT(query_fields);

/* The following tables have our value at the index of its number on the wire. */
static const uint32_t wire_jobs[] = {
        [2] = WORKER_JOB_RESOLVE, [4] = WORKER_JOB_LIST, [11] = WORKER_JOB_ABSENCE
};

static uint32_t wire_number(const uint32_t *table, size_t n, uint32_t value) {
        uint32_t number = 0;

        while (number < n && table[number] != value)
                number++;
        assert(number < n);
        return number;
}
#define WIRE_NUMBER(table, value) wire_number(table, ELEMENTSOF(table), value)

void message_put_query(PeerMessage *m, const PeerQuery *query) {
        PeerQuery sent = *query;

        sent.kind = WIRE_NUMBER(wire_jobs, query->kind);
        message_put(m, &query_layout, &sent);
}

bool message_get_query(PeerMessage *m, PeerQuery *ret) {
        PeerQuery query = {};

        if (!message_get(m, &query_layout, &query) || query.kind >= ELEMENTSOF(wire_jobs) ||
                wire_jobs[query.kind] == 0)
                return false;
        query.kind = wire_jobs[query.kind];
        *ret = query;
        return true;
}

static const Field forwarded_request_fields[] = {
        NUMBER(ForwardedRequest, lease.incarnation, UINT64_MAX),
        NUMBER(ForwardedRequest, lease.written_usec, UINT64_MAX),
        NUMBER(ForwardedRequest, lease.left_usec, UINT64_MAX),
        NUMBER(ForwardedRequest, granted, 1),
        BYTES(ForwardedRequest, request.id),
        BYTES(ForwardedRequest, request.idempotency_key),
        NUMBER(ForwardedRequest, request.received_usec, UINT64_MAX),
        NUMBER(ForwardedRequest, request.action, _ACTION_MAX - 1),
        NUMBER(ForwardedRequest, request.exclusive, 1),
        TEXT(ForwardedRequest, request.uuid),
        TEXT(ForwardedRequest, request.requester.transport),
        TEXT(ForwardedRequest, request.requester.source),
        NUMBER(ForwardedRequest, request.requester.family, UINT16_MAX),
        BYTES(ForwardedRequest, request.requester.address),
        NUMBER(ForwardedRequest, request.requester.interface, UINT32_MAX),
        NUMBER(ForwardedRequest, request.requester.cid, UINT32_MAX),
        TEXT(ForwardedRequest, request.requester.key),
        TEXT(ForwardedRequest, request.requester.key_file),
        TEXT(ForwardedRequest, request.requester.protocol),
        TEXT(ForwardedRequest, request.requester.uuid),
        TEXT(ForwardedRequest, request.requester.name),
        TEXT(ForwardedRequest, request.requester.labels),
        TEXT(ForwardedRequest, request.requester.port),
        TEXT(ForwardedRequest, request.requester.likely_uuid),
        TEXT(ForwardedRequest, request.requester.unused),
};
const Layout forwarded_request_layout = LAYOUT(forwarded_request_fields);

static const Field record_fields[] = {
        TEXT(WorkerRecord, name),
        TEXT(WorkerRecord, uuid),
        NUMBER(WorkerRecord, state, UINT8_MAX),
        NUMBER(WorkerRecord, transient, 1),
        NUMBER(WorkerRecord, ungated, 1),
        NUMBER(WorkerRecord, saved, 1),
};
static const Layout record_layout = LAYOUT(record_fields);

static constexpr WorkerState STATE_LABELS =
        UINT8_MAX; /* the record's name has the labels of the domain before it */

enum {
        RECORDS_MAX = 2 * WORKER_DOMAINS_MAX,
        DOMAINS_PER_MESSAGE = 128,
};

static_assert(DOMAINS_PER_MESSAGE * (offsetof(WorkerRecord, macs) + 16) + 1024 < LINK_MESSAGE_MAX,
        "they fit with the longest names and labels");

void message_put_record(PeerMessage *m, const WorkerRecord *record) {
        message_put(m, &record_layout, record);
}

bool message_get_record(PeerMessage *m, WorkerRecord *ret) {
        WorkerRecord record = {};

        if (!message_get(m, &record_layout, &record))
                return false;
        *ret = record;
        return true;
}

size_t message_put_records(PeerMessage *m, const WorkerRecord *records, size_t n) {
        size_t n_taken = n < DOMAINS_PER_MESSAGE ? n : DOMAINS_PER_MESSAGE;

        for (size_t i = 0; i < n_taken; i++) {
                message_put_record(m, &records[i]);
                if (!records[i].labels[0])
                        continue;
                WorkerRecord labels = { .state = STATE_LABELS };
                COPY_STRING(labels.name, records[i].labels);
                message_put_record(m, &labels);
        }
        return n_taken;
}

static bool add_labels(PeerList *list, const char *labels) {
        if (list->n == 0 || list->records[list->n - 1].labels[0] || strlen(labels) >= WORKER_LABELS_SIZE)
                return false;
        COPY_STRING(list->records[list->n - 1].labels, labels);
        return true;
}

static bool add_domain(PeerList *list, const WorkerRecord *record) {
        WorkerRecord *records = array_grow(list->records, list->n, sizeof(*records));

        if (!records)
                return false;
        list->records = records;
        records[list->n++] = *record;
        return true;
}

bool message_get_records(PeerMessage *m, PeerList *list) {
        while (!message_is_read(m)) {
                WorkerRecord record;

                if (!message_get_record(m, &record) || ++list->n_received > RECORDS_MAX)
                        return false;
                if (record.state == STATE_LABELS ? !add_labels(list, record.name)
                                                 : !add_domain(list, &record))
                        return false;
        }
        return true;
}

static const uint32_t wire_results[] = { WORKER_FAILED, WORKER_UNREACHABLE, WORKER_OK, WORKER_NOT_FOUND,
        WORKER_AMBIGUOUS, WORKER_FOUND, WORKER_OFF_PROVEN, WORKER_ALREADY_OFF, WORKER_ALREADY_FENCED,
        WORKER_ON, WORKER_ALREADY_ON, WORKER_REBOOTED, WORKER_OFF_START_FAILED, WORKER_CANCELLED,
        WORKER_UNFINISHED };
static const uint32_t wire_powers[] = { POWER_UNKNOWN, POWER_ON, POWER_OFF, POWER_NOT_HERE };
static const uint32_t wire_migrations[] = { WORKER_MIGRATION_NONE, WORKER_MIGRATION_RECENT,
        WORKER_MIGRATION_OLD };

static_assert(ELEMENTSOF(wire_results) == _WORKER_RESULT_MAX &&
                      ELEMENTSOF(wire_migrations) == _WORKER_MIGRATION_MAX,
        "a new value needs a number that all peers know");

/* The wire has one form for the results of all jobs. */
typedef struct WireResult {
        uint32_t result, power, n_records, migration;
        char name[WORKER_NAME_SIZE], uuid[WORKER_UUID_SIZE], labels[WORKER_LABELS_SIZE];
        char word[WORKER_PROOF_SIZE]; /* ACT: the proof. RESOLVE: one of the following, or "" */
        char message[WORKER_MESSAGE_SIZE];
} WireResult;

#define WORD_SAVED     "managed-save"
#define WORD_EXECUTING "executing"

static const Field result_fields[] = {
        NUMBER(WireResult, result, ELEMENTSOF(wire_results) - 1),
        NUMBER(WireResult, power, ELEMENTSOF(wire_powers) - 1),
        NUMBER(WireResult, n_records, RECORDS_MAX),
        NUMBER(WireResult, migration, ELEMENTSOF(wire_migrations) - 1),
        TEXT(WireResult, name),
        TEXT(WireResult, uuid),
        TEXT(WireResult, labels),
        TEXT(WireResult, word),
        TEXT(WireResult, message),
};
static const Layout result_layout = LAYOUT(result_fields);

enum { MACS_MAX = 4096 }; /* of one host; further ones are left out */

static void put_macs(PeerMessage *m, const WorkerRecord *records, size_t n) {
        PeerMessage value;
        size_t n_macs = 0;

        value.n = 0;
        value.bad = false;
        for (size_t i = 0; i < n; i++)
                for (size_t k = 0;
                        k < WORKER_MACS_MAX && !mac_is_zero(&records[i].macs[k]) && n_macs++ < MACS_MAX;
                        k++) {
                        put_number(&value, i, 2);
                        put_bytes(&value, &records[i].macs[k], ETH_ALEN);
                }
        if (n_macs > 0)
                message_put_extension(m, PEER_TAG_MACS, value.bytes, (uint16_t) value.n);
}

void message_get_macs(PeerMessage *m, PeerList *list) {
        PeerMessage value;

        (void) open_extension(m, PEER_TAG_MACS, &value);
        while (!message_is_read(&value)) {
                size_t i = get_number(&value, 2), k = 0;
                struct ether_addr mac = {};

                get_bytes(&value, &mac, sizeof(mac));
                if (value.bad || i >= list->n)
                        return;
                while (k < WORKER_MACS_MAX - 1 && !mac_is_zero(&list->records[i].macs[k]))
                        k++;
                list->records[i].macs[k] = mac;
        }
}

void message_put_result(PeerMessage *m, const WorkerEvent *result, const WorkerRecord *records) {
        const ResolveReport report = result->job == WORKER_JOB_RESOLVE ? result->resolve : (ResolveReport){};
        WireResult wire = { .result = WIRE_NUMBER(wire_results, result->result),
                .power = WIRE_NUMBER(wire_powers, result->power) };

        for (size_t i = 0; i < result->n_records; i++)
                wire.n_records += records[i].labels[0] ? 2 : 1;
        COPY_STRING(wire.name, result->name);
        COPY_STRING(wire.uuid, result->uuid);
        COPY_STRING(wire.labels, result->labels);
        COPY_STRING(wire.message, result->message);
        if (result->job == WORKER_JOB_ACT) {
                wire.migration = WIRE_NUMBER(wire_migrations, result->act.migration);
                COPY_STRING(wire.word, result->act.proof);
        }
        if (report.may_have_twin)
                wire.migration = WIRE_NUMBER(wire_migrations, WORKER_MIGRATION_RECENT);
        if (report.is_saved)
                COPY_STRING(wire.word, WORD_SAVED);
        else if (report.is_executing)
                COPY_STRING(wire.word, WORD_EXECUTING);
        message_put(m, &result_layout, &wire);
        put_macs(m, records, result->n_records);
        if (report.started_msec > 0 &&
                (result->result == WORKER_FOUND || result->result == WORKER_NOT_FOUND))
                message_put_extension(
                        m, PEER_TAG_STARTED, &(uint32_t){ htole32(report.started_msec) }, sizeof(uint32_t));
}

static ResolveReport read_resolve_report(PeerMessage *m, const WireResult *wire) {
        uint32_t msec = 0;

        return (ResolveReport){
                .started_msec = message_get_extension(m, PEER_TAG_STARTED, &msec, sizeof(msec)) > 0
                                        ? le32toh(msec)
                                        : 0,
                .is_executing = wire_powers[wire->power] == POWER_ON && streq(wire->word, WORD_EXECUTING),
                .may_have_twin = wire_migrations[wire->migration] != WORKER_MIGRATION_NONE,
                .is_saved = streq(wire->word, WORD_SAVED),
        };
}

bool message_get_result(PeerMessage *m, WorkerJobKind job, const PeerList *list, WorkerEvent *ret) {
        WireResult wire = {};

        if (!message_get(m, &result_layout, &wire) || wire.n_records != list->n_received)
                return false;
        WorkerEvent result = { .kind = WORKER_EVENT_RESULT,
                .job = job,
                .result = wire_results[wire.result],
                .n_records = list->n,
                .power = wire_powers[wire.power] };
        COPY_STRING(result.name, wire.name);
        COPY_STRING(result.uuid, wire.uuid);
        COPY_STRING(result.labels, wire.labels);
        COPY_STRING(result.message, wire.message);
        if (job == WORKER_JOB_ACT) {
                result.act.migration = wire_migrations[wire.migration];
                COPY_STRING(result.act.proof, wire.word);
        } else if (job == WORKER_JOB_RESOLVE)
                result.resolve = read_resolve_report(m, &wire);
        *ret = result;
        return true;
}

static const Field declaration_part_fields[] = {
        NUMBER(DeclarationPart, epoch, INT64_MAX),
        NUMBER(DeclarationPart, serial, INT64_MAX),
        NUMBER(DeclarationPart, size, DECLARATION_SIZE_MAX),
        NUMBER(DeclarationPart, offset, DECLARATION_SIZE_MAX),
        TEXT(DeclarationPart, text),
};
const Layout declaration_part_layout = LAYOUT(declaration_part_fields);

static const Field check_fields[] = { NUMBER(PeerCheck, timeout_usec, UINT64_MAX) };
const Layout check_layout = LAYOUT(check_fields);

static const Field verdict_fields[] = { TEXT(HostVerdict, text) };
const Layout verdict_layout = LAYOUT(verdict_fields);

static const Field report_fields[] = {
        NUMBER(HostReport, gate_open, 1),
        NUMBER(HostReport, wants_reply, 1),
        NUMBER(HostReport, generation, UINT64_MAX),
        NUMBER(HostReport, n, NODES_MAX),
        NUMBER(HostReport, fenced.n, FENCED_MAX + 1),
        NUMBER(HostReport, wants_declaration, 1),
        NUMBER(HostReport, fenced_unknown, 1),
        NUMBER(HostReport, fenced_serial, UINT64_MAX),
        NUMBER(HostReport, fenced_cleared, UINT64_MAX),
};
static const Layout report_layout = LAYOUT(report_fields);

static const Field host_fields[] = {
        NUMBER(HostRecord, node, UINT32_MAX),
        NUMBER(HostRecord, gate, GATE_HOOK),
        NUMBER(HostRecord, epoch, INT64_MAX),
        NUMBER(HostRecord, boot, UINT64_MAX),
        NUMBER(HostRecord, version, INT32_MAX),
        NUMBER(HostRecord, evidence, EVIDENCE_POWERED_OFF),
        NUMBER(HostRecord, lasting, 1),
        NUMBER(HostRecord, until_usec, INT64_MAX / 2),
        NUMBER(HostRecord, serial, INT64_MAX),
        NUMBER(HostRecord, digest, UINT64_MAX),
};
static const Layout host_layout = LAYOUT(host_fields);

static const Field u32_fields[] = { { FIELD_NUMBER, 0, sizeof(uint32_t), UINT32_MAX } };
static const Layout u32_layout = LAYOUT(u32_fields);

void message_put_report(PeerMessage *m, const HostReport *report) {
        message_put(m, &report_layout, report);
        message_put(m, &host_layout, &report->own);
        for (size_t i = 0; i < report->n; i++)
                message_put(m, &host_layout, &report->peers[i]);
        for (size_t i = 0; i < report->fenced.n && i < FENCED_MAX; i++)
                message_put(m, &u32_layout, &report->fenced.hashes[i]);
}

bool message_get_report(PeerMessage *m, HostReport *ret) {
        bool valid = message_get(m, &report_layout, ret) && message_get(m, &host_layout, &ret->own);

        for (size_t i = 0; valid && i < ret->n; i++)
                valid = message_get(m, &host_layout, &ret->peers[i]);
        for (size_t i = 0; valid && i < ret->fenced.n && i < FENCED_MAX; i++)
                valid = message_get(m, &u32_layout, &ret->fenced.hashes[i]);
        return valid;
}

static const Field view_fields[] = { NUMBER(PowerView, n, NODES_MAX) };
static const Layout view_layout = LAYOUT(view_fields);

void message_put_view(PeerMessage *m, const PowerView *view) {
        message_put(m, &view_layout, view);
        for (size_t i = 0; i < view->n; i++) {
                message_put(m, &u32_layout, &view->hosts[i].node);
                message_put(m, &u32_layout, &view->hosts[i].flags);
        }
}

bool message_get_view(PeerMessage *m, PowerView *ret) {
        bool valid = message_get(m, &view_layout, ret);

        for (size_t i = 0; valid && i < ret->n; i++)
                valid = message_get(m, &u32_layout, &ret->hosts[i].node) &&
                        message_get(m, &u32_layout, &ret->hosts[i].flags);
        return valid;
}

/* Digests */

enum { COUNT_SIZE = 2, NAME_SIZE = 4, DIGEST_SIZE = 8, ENTRY_SIZE = NAME_SIZE + DIGEST_SIZE };

static_assert(
        (POLICY_GROUPS_MAX + KEY_DIGESTS_MAX) * ENTRY_SIZE + 2 * sizeof(WorkerEvent) < LINK_MESSAGE_MAX,
        "they fit into a RESULT");

void message_put_digests(PeerMessage *m, uint16_t tag, const Digest *list, size_t n) {
        put_number(m, tag, 2);
        put_number(m, COUNT_SIZE + n * ENTRY_SIZE, 2);
        put_number(m, n, COUNT_SIZE);
        for (size_t i = 0; i < n; i++) {
                put_number(m, list[i].name, NAME_SIZE);
                put_number(m, list[i].digest, DIGEST_SIZE);
        }
}

void group_digests_put(PeerMessage *m, const Policy *p) {
        size_t n = policy_n_groups(p);
        _cleanup_free_ GroupSummary *groups = policy_summarize(p);
        _cleanup_free_ Digest *list = calloc(n + 1, sizeof(*list));

        if (!groups || !list)
                return;
        for (size_t i = 0; i < n; i++)
                list[i] = (Digest){ group_name_hash(groups[i].name), groups[i].digest };
        message_put_digests(m, PEER_TAG_GROUPS, list, n);
}

static int compare_digests(const void *a, const void *b) {
        const Digest *x = a, *y = b;

        return (x->name > y->name) - (x->name < y->name);
}

void message_get_digests(PeerMessage *m, uint16_t tag, Digests *digests) {
        uint8_t count[COUNT_SIZE];

        free(TAKE(*digests, (Digests){}).list);
        if (message_get_extension(m, tag, count, sizeof(count)) <= 0)
                return;
        size_t n = le_read(count, sizeof(count)), size = COUNT_SIZE + n * ENTRY_SIZE;
        _cleanup_free_ Digest *list = calloc(n + 1, sizeof(*list));
        _cleanup_free_ uint8_t *value = malloc(size);
        if (!list || !value || message_get_extension(m, tag, value, size) <= 0)
                return;
        for (size_t i = 0; i < n; i++) {
                const uint8_t *entry = value + COUNT_SIZE + i * ENTRY_SIZE;

                list[i] = (Digest){ (uint32_t) le_read(entry, NAME_SIZE),
                        le_read(entry + NAME_SIZE, DIGEST_SIZE) };
        }
        qsort(list, n, sizeof(*list), compare_digests);
        *digests = (Digests){ TAKE(list, NULL), n };
}

const GroupDigest *group_digests_find(const Digests *digests, const char *group) {
        const Digest key = { .name = group_name_hash(group) };

        return digests->list ? bsearch(&key, digests->list, digests->n, sizeof(key), compare_digests) : NULL;
}
