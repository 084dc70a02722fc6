/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "journal/history-json.h"

const char *const record_array_names[_RECORD_KIND_MAX] = {
        [RECORD_REQUEST] = "records",
        [RECORD_HOST_POWER] = "host_power",
        [RECORD_HOST_EVENT] = "host_events",
};

RecordKind history_record_kind(const HistoryRecord *r) {
        if (!r->host[0])
                return RECORD_REQUEST;
        return streq(r->action, "host-off") || streq(r->action, "host-on") ? RECORD_HOST_POWER
                                                                           : RECORD_HOST_EVENT;
}

static void put_request(json_object *o, const HistoryRecord *r) {
        put_string(o, "id", r->id);
        put_string(o, "requester", *r->source ? r->source : r->source_uuid);
        put_string(o, "requester_uuid", or_null(r->source_uuid));
        put_string(o, "key", or_null(r->key));
        put_string(o, "target", *r->target ? r->target : r->target_uuid);
        put_string(o, "target_uuid", or_null(r->target_uuid));
        put_string(o, "decision", r->decision);
        put_string(o, "proof", or_null(r->proof));
        put_string(o, "transport", r->transport);
        if (r->duration_usec > 0)
                put_number(o, "duration_usec", (int64_t) r->duration_usec);
        else
                put_null(o, "duration_usec");
}

static void put_host_power(json_object *o, const HistoryRecord *r) {
        put_string(o, "host", r->host);
        put_string(o, "agent", r->agent);
        put_string(o, "id", or_null(r->id));
        put_string(o, "requester", or_null(r->source));
        put_string(o, "target", or_null(r->target));
}

static void put_host_event(json_object *o, const HistoryRecord *r) {
        put_string(o, "host", r->host);
        put_string(o, "user", or_null(r->user));
}

void history_record_put(json_object *document, const HistoryRecord *r, const char *recorder) {
        static void (*const put_fields[_RECORD_KIND_MAX])(
                json_object * o, const HistoryRecord *r) = { [RECORD_REQUEST] = put_request,
                [RECORD_HOST_POWER] = put_host_power,
                [RECORD_HOST_EVENT] = put_host_event };
        RecordKind kind = history_record_kind(r);
        json_object *o = put_object(json_object_object_get(document, record_array_names[kind]), NULL);

        put_time(o, "time", r->usec);
        put_number(o, "time_usec", (int64_t) r->usec);
        put_string(o, "action", r->action);
        put_string(o, "result", r->result);
        put_string(o, "reason", r->reason);
        put_fields[kind](o, r);
        put_string(o, "recorded_on", recorder);
}

void history_record_parse(json_object *entry, HistoryRecord *ret) {
        /* Before release 0.7.0, there were only seconds. */
        *ret = (HistoryRecord){ .usec = get_number(entry, "time_usec")
                                                ?: get_number(entry, "time") * USEC_PER_SEC,
                .duration_usec = get_number(entry, "duration_usec") };
        const struct {
                const char *key;
                char *field;
        } texts[] = { { "id", ret->id }, { "transport", ret->transport }, { "requester", ret->source },
                { "requester_uuid", ret->source_uuid }, { "key", ret->key }, { "action", ret->action },
                { "target", ret->target }, { "target_uuid", ret->target_uuid },
                { "decision", ret->decision }, { "result", ret->result }, { "reason", ret->reason },
                { "proof", ret->proof }, { "host", ret->host }, { "agent", ret->agent },
                { "user", ret->user } };

        for (size_t i = 0; i < ELEMENTSOF(texts); i++)
                copy_string_sized(texts[i].field, HISTORY_FIELD_SIZE, get_string(entry, texts[i].key));
}
