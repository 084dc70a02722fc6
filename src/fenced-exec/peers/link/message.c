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
static const Field claim_fields[] = {
        TEXT(NodeClaim, node),
        NUMBER(NodeClaim, requester.family, UINT16_MAX),
        BYTES(NodeClaim, requester.address),
        NUMBER(NodeClaim, requester.cid, UINT32_MAX),
        TEXT(NodeClaim, requester.key),
        TEXT(NodeClaim, requester.uuid),
        TEXT(NodeClaim, requester.name),
        TEXT(NodeClaim, requester.labels),
};
static const Layout claim_layout = LAYOUT(claim_fields);

void message_put_claim(PeerMessage *m, const NodeClaim *claim) {
        if (!claim->node[0])
                return;
        PeerMessage value = {};
        message_put(&value, &claim_layout, claim);
        message_put_extension(m, PEER_TAG_NODE, value.bytes, (uint16_t) value.n);
}

int message_get_claim(PeerMessage *m, NodeClaim *ret) {
        NodeClaim claim = {};
        Extent extent = {};
        int r = find_extension(m, PEER_TAG_NODE, &extent);

        if (r <= 0)
                return r;
        PeerMessage value = {};
        put_bytes(&value, m->bytes + extent.at, extent.size);
        if (!message_get(&value, &claim_layout, &claim))
                return -EBADMSG;
        *ret = claim;
        return 1;
}

void message_put_started(PeerMessage *m, uint32_t msec) {
        if (msec > 0)
                message_put_extension(m, PEER_TAG_STARTED, &(uint32_t){ htole32(msec) }, sizeof(msec));
}

uint32_t message_get_started(PeerMessage *m) {
        uint32_t msec = 0;

        return message_get_extension(m, PEER_TAG_STARTED, &msec, sizeof(msec)) > 0 ? le32toh(msec) : 0;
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
        NUMBER(PeerQuery, kind, _WORKER_JOB_MAX - 1),
        NUMBER(PeerQuery, labels, 1),
        NUMBER(PeerQuery, lock_start, 1),
        NUMBER(PeerQuery, left_usec, UINT64_MAX),
        TEXT(PeerQuery, target),
};
const Layout query_layout = LAYOUT(query_fields);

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
        TEXT(ForwardedRequest, request.requester.filter),
};
const Layout forwarded_request_layout = LAYOUT(forwarded_request_fields);

static const Field event_fields[] = {
        NUMBER(WorkerEvent, result, _WORKER_RESULT_MAX - 1),
        NUMBER(WorkerEvent, power, POWER_NOT_HERE),
        NUMBER(WorkerEvent, n_records, WORKER_RECORDS_MAX),
        NUMBER(WorkerEvent, migration, _WORKER_MIGRATION_MAX - 1),
        TEXT(WorkerEvent, name),
        TEXT(WorkerEvent, uuid),
        TEXT(WorkerEvent, labels),
        TEXT(WorkerEvent, proof),
        TEXT(WorkerEvent, message),
};
const Layout event_layout = LAYOUT(event_fields);

static const Field record_fields[] = {
        TEXT(WorkerRecord, name),
        TEXT(WorkerRecord, uuid),
        NUMBER(WorkerRecord, state, UINT8_MAX),
        NUMBER(WorkerRecord, transient, 1),
        NUMBER(WorkerRecord, ungated, 1),
        NUMBER(WorkerRecord, saved, 1),
};
const Layout record_layout = LAYOUT(record_fields);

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
