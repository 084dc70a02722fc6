/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "journal/history-record.h"

#include <stddef.h>

#define FIELD(name, ...) { offsetof(HistoryRecord, name), __VA_ARGS__ },
const HistoryField history_fields[] = { HISTORY_FIELDS(FIELD){} };

RecordKind history_record_kind(const HistoryRecord *r) {
        if (!r->host[0])
                return RECORD_REQUEST;
        return streq(r->action, "host-off") || streq(r->action, "host-on") ? RECORD_HOST_POWER
                                                                           : RECORD_HOST_EVENT;
}

bool history_record_is_fence(const HistoryRecord *r) {
        return streq(r->result, "off-proven") || streq(r->result, "rebooted") ||
               streq(r->result, "off-start-failed");
}

bool history_record_is_interim(const HistoryRecord *r) {
        return streq(r->action, "reboot") && streq(r->result, "off-proven") && !streq(r->interim, "no");
}

bool history_record_confirms_off(const HistoryRecord *r) {
        return !r->host[0] && (history_record_is_fence(r) || streq(r->result, "already-off") ||
                                      streq(r->result, "already-fenced"));
}

bool history_record_may_repeat(const HistoryRecord *r) {
        return streq(r->decision, "refuse") ||
               (streq(r->transport, "multicast") &&
                       (streq(r->decision, "deny") || streq(r->result, "not-found")));
}
