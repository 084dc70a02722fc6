/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "journal/history-json.h"

const char *const record_array_names[_RECORD_KIND_MAX] = {
        [RECORD_REQUEST] = "records",
        [RECORD_HOST_POWER] = "host_power",
        [RECORD_HOST_EVENT] = "host_events",
};

void history_record_put(json_object *document, const HistoryRecord *r, const char *recorder) {
        RecordKind kind = history_record_kind(r);
        json_object *o = put_object(json_object_object_get(document, record_array_names[kind]), NULL);

        put_time(o, "time", r->usec);
        put_number(o, "time_usec", (int64_t) r->usec);
        for (const HistoryField *f = history_fields; f->size > 0; f++) {
                const char *value = (const char *) r + f->offset;

                if (*value || f->empty_in & 1U << kind)
                        put_string(o, f->json_key, value);
                else if (f->null_in & 1U << kind)
                        put_null(o, f->json_key);
        }
        if (kind == RECORD_REQUEST && !*r->source)
                put_string(o, "requester", r->source_uuid);
        if (kind == RECORD_REQUEST && !*r->target)
                put_string(o, "target", r->target_uuid);
        if (r->duration_usec > 0)
                put_number(o, "duration_usec", (int64_t) r->duration_usec);
        else if (kind == RECORD_REQUEST)
                put_null(o, "duration_usec");
        put_string(o, "recorded_on", recorder);
}

void history_record_parse(json_object *entry, HistoryRecord *ret) {
        *ret = (HistoryRecord){ .usec = get_number(entry, "time_usec"),
                .duration_usec = get_number(entry, "duration_usec") };
        for (const HistoryField *f = history_fields; f->size > 0; f++)
                copy_string_sized((char *) ret + f->offset, f->size, get_string(entry, f->json_key));
}
