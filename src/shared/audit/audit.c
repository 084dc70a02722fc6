/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "audit/audit.h"
#include "basic/log.h"
#include "protocol/wire.h"

#include <linux/sockios.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>

enum {
        MESSAGE_MAX = 1024 + AUDIT_REASON_MAX,
        NAME_MAX_SIZE = 32, /* of "FENCE_DURATION_USEC=" and the like */
        REASON_SIZE = 96,
        SEND_BUFFER = 8 * 1024 * 1024, /* for bursts; the kernel may cap it */
        LOSSY_SEND_BUFFER = 32 * 1024, /* 40 to 90 records */
};

/* Rate limit state for one reason. */
typedef struct ReasonLimit {
        char reason[REASON_SIZE];
        uint64_t since_usec;
        unsigned n;
        uint64_t suppressed;
} ReasonLimit;

struct Audit {
        AuditSink sink;
        void *userdata;
        Journal *journal; /* NULL: the caller gave a sink */
        uint64_t lost;
        ReasonLimit limits[AUDIT_REASONS_MAX + 1]; /* the first is for all other reasons */
};

/* A record under construction. */
typedef struct JournalFields {
        struct iovec iov[JOURNAL_FIELDS_MAX];
        int n;
        size_t used;
        char text[JOURNAL_FIELDS_MAX * (NAME_MAX_SIZE + AUDIT_VALUE_MAX) + 2 * AUDIT_REASON_MAX +
                  MESSAGE_MAX];
} JournalFields;

static const struct {
        const char *message_id;
        int priority, priority_of_power_change;
        const char *word;
        const char *before_duration; /* NULL: the duration does not matter */
} kinds[_AUDIT_KIND_MAX] = {
        [AUDIT_DONE] = { MESSAGE_ID_DONE, LOG_INFO, LOG_NOTICE, "done", "in" },
        [AUDIT_FAILED] = { MESSAGE_ID_FAILED, LOG_ERR, LOG_ERR, "failed", "after" },
        [AUDIT_DENIED] = { MESSAGE_ID_DENIED, LOG_WARNING, LOG_WARNING, "denied", NULL },
        [AUDIT_REFUSED] = { MESSAGE_ID_REFUSED, LOG_WARNING, LOG_WARNING, "refused", NULL },
        [AUDIT_CANCELLED] = { MESSAGE_ID_CANCELLED, LOG_WARNING, LOG_WARNING, "cancelled", "after" },
        [AUDIT_STORM] = { MESSAGE_ID_STORM, LOG_CRIT, LOG_CRIT, "throttled", NULL },
        [AUDIT_HOST_POWER] = { MESSAGE_ID_HOST_POWER, LOG_WARNING, LOG_WARNING },
        [AUDIT_HOST_EVENT] = { MESSAGE_ID_HOST_EVENT, LOG_NOTICE, LOG_NOTICE },
};

int audit_new(AuditSink sink, void *userdata, Audit **ret) {
        _cleanup_(audit_freep) Audit *a = calloc(1, sizeof(*a));

        if (!a)
                return -ENOMEM;
        int r = sink ? 0 : journal_new(JOURNAL_SOCKET_PATH, &a->journal);
        if (r < 0)
                return r;
        a->sink = sink ? sink : journal_send;
        a->userdata = sink ? userdata : a->journal;
        *ret = TAKE(a, NULL);
        return 0;
}

Audit *audit_free(Audit *a) {
        if (a)
                a->journal = journal_free(a->journal);
        free(a);
        return NULL;
}

static bool is_given(const char *s) {
        return s && *s;
}

/* Appends, truncating if necessary. */
_printf_(3, 4) static void append(char *s, size_t size, const char *format, ...) {
        size_t n = strlen(s);
        va_list ap;

        va_start(ap, format);
        (void) vsnprintf(s + n, size - n, format, ap);
        va_end(ap);
}

static void add_field(JournalFields *f, const char *name, const char *value, size_t maximum) {
        char *field = f->text + f->used;
        size_t n_name = strlen(name) + 1, n = n_name + strnlen(value, maximum);

        memcpy(field, name, n_name - 1);
        field[n_name - 1] = '=';
        memcpy(field + n_name, value, n - n_name);
        utf8_make_printable(field + n_name, n - n_name);
        f->iov[f->n++] = (struct iovec){ .iov_base = field, .iov_len = n };
        f->used += n;
}

static void add_text(JournalFields *f, const char *name, const char *value) {
        if (is_given(value))
                add_field(f, name, value, AUDIT_VALUE_MAX);
}

static void add_number(JournalFields *f, const char *name, uint64_t value) {
        char text[24];

        (void) snprintf(text, sizeof(text), "%llu", (unsigned long long) value);
        if (value > 0)
                add_field(f, name, text, sizeof(text));
}

void audit_id_text(const uint8_t id[static 16], char ret[static AUDIT_ID_SIZE]) {
        for (size_t i = 0; i < 16; i++)
                (void) snprintf(ret + 2 * i, 3, "%02x", id[i]);
}

bool audit_id_is_null(const uint8_t id[static 16]) {
        static const uint8_t none[16] = {};

        return memcmp(id, none, sizeof(none)) == 0;
}

static void add_request_id(JournalFields *f, const uint8_t id[static 16]) {
        char text[AUDIT_ID_SIZE];

        audit_id_text(id, text);
        if (!audit_id_is_null(id))
                add_field(f, "FENCE_REQUEST_ID", text, sizeof(text));
}

static void append_part(char *s, const char **separator, const char *label, const char *value) {
        if (!is_given(value))
                return;
        append(s, MESSAGE_MAX, "%s%s%.*s", *separator, label, AUDIT_VALUE_MAX, value);
        *separator = ", ";
}

/* "192.168.122.11 (key default, tcp) off web2: off-proven in 0.31 s" */
static void compose_message(
        const AuditRecord *r, uint64_t suppressed, uint64_t lost, char ret[static MESSAGE_MAX]) {
        bool known = is_given(r->source_uuid), executed = r->kind == AUDIT_DONE || r->kind == AUDIT_FAILED;
        const char *separator = "";

        *ret = '\0';
        append_part(ret, &separator, "",
                known                 ? r->source_uuid
                : is_given(r->source) ? r->source
                                      : "unknown client");
        separator = " (";
        append_part(ret, &separator, "key ", r->key);
        append_part(ret, &separator, "", known ? r->source : NULL);
        append_part(ret, &separator, "", r->listener);
        if (*separator == ',')
                append(ret, MESSAGE_MAX, ")");
        separator = " ";
        append_part(ret, &separator, "", r->action);
        separator = " ";
        append_part(ret, &separator, "", is_given(r->target) ? r->target : r->target_uuid);
        separator = ": ";
        append_part(ret, &separator, "", executed && is_given(r->result) ? r->result : kinds[r->kind].word);
        if (r->duration_usec > 0 && kinds[r->kind].before_duration)
                append(ret, MESSAGE_MAX, " %s %llu.%02llu s", kinds[r->kind].before_duration,
                        (unsigned long long) (r->duration_usec / USEC_PER_SEC),
                        (unsigned long long) (r->duration_usec % USEC_PER_SEC / 10000));
        if (r->kind != AUDIT_DONE && is_given(r->reason))
                append(ret, MESSAGE_MAX, ": %.*s", AUDIT_REASON_MAX, r->reason);
        if (suppressed > 0)
                append(ret, MESSAGE_MAX, "; %llu similar records suppressed",
                        (unsigned long long) suppressed);
        if (lost > 0)
                append(ret, MESSAGE_MAX, "; %llu earlier records were lost", (unsigned long long) lost);
}

/* "Powered off kvm2 with fence_ipmilan, for the request of 192.168.122.11 to fence web2" */
static void compose_host_power(const AuditRecord *r, char ret[static MESSAGE_MAX]) {
        (void) snprintf(ret, MESSAGE_MAX, "%.*s", AUDIT_REASON_MAX, r->reason);
        if (is_given(r->target))
                append(ret, MESSAGE_MAX, ", for the request of %s to fence %s",
                        is_given(r->source) ? r->source : "a guest", r->target);
        else
                append(ret, MESSAGE_MAX, ", for a test by the operator");
}

/* "kvm2: confirm-off by alice: done: Its guests count as off" */
static void compose_host_event(const AuditRecord *r, char ret[static MESSAGE_MAX]) {
        const char *separator = " by ";

        (void) snprintf(ret, MESSAGE_MAX, "%.*s: %s", AUDIT_VALUE_MAX, r->host, r->action);
        append_part(ret, &separator, "", r->user);
        append(ret, MESSAGE_MAX, ": %s: %.*s", r->result, AUDIT_REASON_MAX, r->reason);
}

static void fill_fields(const AuditRecord *r, uint64_t suppressed, uint64_t lost, JournalFields *f) {
        char message[MESSAGE_MAX], priority[2] = "";
        Action action;
        bool power = is_given(r->action) && action_from_string(r->action, &action) == 0 &&
                     action_changes_power(action);

        if (r->kind == AUDIT_HOST_POWER)
                compose_host_power(r, message);
        else if (r->kind == AUDIT_HOST_EVENT)
                compose_host_event(r, message);
        else
                compose_message(r, suppressed, lost, message);
        priority[0] =
                (char) ('0' + (power ? kinds[r->kind].priority_of_power_change : kinds[r->kind].priority));
        f->n = 0;
        f->used = 0;
        add_field(f, "MESSAGE", message, MESSAGE_MAX);
        add_text(f, "MESSAGE_ID", kinds[r->kind].message_id);
        add_field(f, "PRIORITY", priority, sizeof(priority) - 1);
        add_text(f, "SYSLOG_IDENTIFIER", "fence-virt");
        add_request_id(f, r->request_id);
        add_text(f, "FENCE_LISTENER", r->listener);
        add_text(f, "FENCE_SOURCE", r->source);
        add_text(f, "FENCE_SOURCE_UUID", r->source_uuid);
        add_text(f, "FENCE_SOURCE_PORT", r->source_port);
        add_text(f, "FENCE_KEY", r->key);
        add_text(f, "FENCE_KEY_FILE", r->key_file);
        add_text(f, "FENCE_PROTOCOL", r->protocol);
        add_text(f, "FENCE_ACTION", r->action);
        add_text(f, "FENCE_TARGET", r->target);
        add_text(f, "FENCE_TARGET_UUID", r->target_uuid);
        add_text(f, "FENCE_DECISION", r->decision);
        if (is_given(r->reason))
                add_field(f, "FENCE_REASON", r->reason, AUDIT_REASON_MAX);
        if (is_given(r->summary))
                add_field(f, "FENCE_SUMMARY", r->summary, AUDIT_REASON_MAX);
        add_text(f, "FENCE_CAUSE", fence_cause_names[r->cause]);
        add_text(f, "FENCE_RESULT", r->result);
        add_text(f, "FENCE_INTERIM", r->interim);
        add_text(f, "FENCE_BACKEND", r->backend);
        add_text(f, "FENCE_PROOF", r->proof);
        add_text(f, "FENCE_HOST", r->host);
        add_text(f, "FENCE_AGENT", r->agent);
        add_text(f, "FENCE_USER", r->user);
        add_number(f, "FENCE_DURATION_USEC", r->duration_usec);
        add_number(f, "FENCE_SUPPRESSED", suppressed);
        add_number(f, "FENCE_LOST", lost);
}

/* Each reason gets its own rate limit while slots are free; the rest share the first slot. */
static ReasonLimit *limit_of(Audit *a, const char *reason, uint64_t now_usec) {
        ReasonLimit *unused = NULL;
        char key[REASON_SIZE];

        COPY_STRING(key, is_given(reason) ? reason : "");
        for (size_t i = 1; i < ELEMENTSOF(a->limits); i++) {
                ReasonLimit *l = a->limits + i;

                if (l->n > 0 && streq(l->reason, key))
                        return l;
                if (l->n == 0 || (l->suppressed == 0 && now_usec - l->since_usec >= AUDIT_INTERVAL_USEC))
                        unused = l;
        }
        if (!unused)
                return a->limits;
        *unused = (ReasonLimit){ .since_usec = now_usec };
        memcpy(unused->reason, key, sizeof(key));
        return unused;
}

static bool limit_admit(ReasonLimit *l, uint64_t now_usec) {
        if (now_usec - l->since_usec >= AUDIT_INTERVAL_USEC) {
                l->since_usec = now_usec;
                l->n = 0;
        }
        if (l->n >= AUDIT_BURST) {
                l->suppressed++;
                return false;
        }
        l->n++;
        return true;
}

void audit_write(Audit *a, const AuditRecord *record, uint64_t now_usec) {
        ReasonLimit *limit = record->kind == AUDIT_REFUSED || record->unproven
                                     ? limit_of(a, record->reason, now_usec)
                                     : NULL;
        JournalFields f;

        if (limit && !limit_admit(limit, now_usec))
                return;
        fill_fields(record, limit ? limit->suppressed : 0, a->lost, &f);
        int r = a->sink(f.iov, f.n, a->userdata);
        if (r < 0) {
                if (a->lost++ == 0)
                        log_warning_errno(r,
                                "Cannot write an audit record: %m; the next record will count the lost ones");
                return;
        }
        a->lost = 0;
        if (limit)
                limit->suppressed = 0;
}

struct Journal {
        int fd;
        bool stuck; /* journald did not read the last record in time */
        struct sockaddr_un address;
};

static int journal_open(const char *socket_path, int flags, int buffer, Journal **ret) {
        static const struct timeval send_timeout = { .tv_usec = JOURNAL_TIMEOUT_USEC };
        _cleanup_(journal_freep) Journal *j = NULL;

        if (strlen(socket_path) >= sizeof(j->address.sun_path))
                return -ENAMETOOLONG;
        j = calloc(1, sizeof(*j));
        if (!j)
                return -ENOMEM;
        j->address.sun_family = AF_UNIX;
        memcpy(j->address.sun_path, socket_path, strlen(socket_path));
        j->fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | flags, 0);
        if (j->fd < 0 ||
                setsockopt(j->fd, SOL_SOCKET, SO_SNDTIMEO, &send_timeout, sizeof(send_timeout)) < 0 ||
                setsockopt(j->fd, SOL_SOCKET, SO_SNDBUF, &buffer, sizeof(buffer)) < 0)
                return -errno;
        *ret = TAKE(j, NULL);
        return 0;
}

int journal_new(const char *socket_path, Journal **ret) {
        return journal_open(socket_path, 0, SEND_BUFFER, ret);
}

int journal_new_lossy(const char *socket_path, Journal **ret) {
        return journal_open(socket_path, SOCK_NONBLOCK, LOSSY_SEND_BUFFER, ret);
}

Journal *journal_free(Journal *j) {
        if (j)
                j->fd = safe_close(j->fd);
        free(j);
        return NULL;
}

bool journal_has_unread(const Journal *j) {
        int size = 0;

        return ioctl(j->fd, SIOCOUTQ, &size) < 0 || size > 0;
}

/* The socket is not connected, because a restarted journald has a new one. */
int journal_send(const struct iovec *fields, int n, void *userdata) {
        static char line_end[] = "\n";
        Journal *j = userdata;
        struct iovec lines[2 * JOURNAL_FIELDS_MAX];
        struct msghdr message = {
                .msg_name = &j->address,
                .msg_namelen = sizeof(j->address),
                .msg_iov = lines,
        };
        ssize_t k;

        if (n < 1 || n > JOURNAL_FIELDS_MAX)
                return -EINVAL;
        for (int i = 0; i < n; i++) {
                if (memchr(fields[i].iov_base, '\n', fields[i].iov_len))
                        return -EINVAL;
                lines[2 * i] = fields[i];
                lines[2 * i + 1] = (struct iovec){ .iov_base = line_end, .iov_len = 1 };
        }
        message.msg_iovlen = 2 * (size_t) n;
        do
                k = sendmsg(j->fd, &message, MSG_NOSIGNAL | (j->stuck ? MSG_DONTWAIT : 0));
        while (k < 0 && errno == EINTR);
        j->stuck = k < 0 && errno == EAGAIN;
        return k < 0 ? -errno : 0;
}
