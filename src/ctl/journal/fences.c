/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "journal/fences.h"
#include "audit/audit.h"
#include "util/output.h"

#define RECENT_USEC (3600 * USEC_PER_SEC)

/* A refused request may come from anybody, and a multicast request also reaches the hosts that do not have its target. */
bool fence_attempt_of(const HistoryRecord *record, FenceAttempt *ret) {
        if (history_record_may_repeat(record) || !record->result[0] || streq(record->result, "repeated") ||
                (streq(record->result, "cancelled") && record->duration_usec < FENCE_TIMEOUT_MIN_USEC))
                return false;
        *ret = (FenceAttempt){ .usec = record->usec,
                .began_usec = record->usec - min_usec(record->duration_usec, record->usec),
                .has_failed = !history_record_confirms_off(record) };
        COPY_STRING(ret->requester, record->source);
        COPY_STRING(ret->requester_uuid, record->source_uuid);
        COPY_STRING(ret->target, record->target);
        COPY_STRING(ret->target_uuid, record->target_uuid);
        return true;
}

/* Refused requests have no decision that is listed here, so a flood of them costs no time. */
FenceAttempt *history_read_attempts(History *h, uint64_t now_usec, size_t *ret_n) {
#define FENCES "FENCE_ACTION=off", "FENCE_ACTION=reboot"
        static const char *const matches[] = { FENCES, "FENCE_DECISION=allow", "FENCE_DECISION=deny", "+",
                FENCES, "FENCE_RESULT=cancelled", NULL };
#undef FENCES
        FenceAttempt *list = NULL, attempt;
        HistoryRecord record;
        size_t n = 0;

        for (bool is_selected = h && history_select(h, matches) >= 0;
                is_selected && n < FENCE_ATTEMPTS_MAX && history_previous(h, &record) > 0 &&
                record.usec + RECENT_USEC >= now_usec;)
                if (fence_attempt_of(&record, &attempt)) {
                        list = must(array_grow(list, n, sizeof(*list)));
                        list[n++] = attempt;
                }
        *ret_n = n;
        return list;
}

/* A slow restart begins before its request is recorded as off-proven, so the time of the record would not do. */
uint64_t history_last_left_off(History *h, const char *uuid) {
        _cleanup_free_ char *target = text_format("FENCE_TARGET_UUID=%s", uuid);
        const char *const matches[] = { target, ("MESSAGE_ID=" MESSAGE_ID_DONE), "FENCE_RESULT=off-proven",
                "FENCE_RESULT=already-off", "FENCE_RESULT=off-start-failed", NULL };
        HistoryRecord record;

        if (!h || history_select(h, matches) < 0)
                return 0;
        /* The host of the guest knows how a forwarded reboot has ended, and by its clock the start may precede this host's record. */
        while (history_previous(h, &record) > 0)
                if (!history_record_is_interim(&record) || !streq(record.backend, "host"))
                        return record.usec - min_usec(record.duration_usec, record.usec);
        return 0;
}

/* An address or a subnet may use any key, so every request over the network counts for it. */
uint64_t history_sources_last_asked(History *h, const GroupFile *group, const char *action) {
        const ConfWords *sources = &group->words[GROUP_SOURCES];
        uint64_t last_usec = 0;

        for (size_t i = 0; h && i < sources->n; i++) {
                const char *word = sources->list[i].text;
                _cleanup_free_ char *key = starts_with(word, "key:")
                                                   ? text_format("FENCE_KEY=%s", word + strlen("key:"))
                                                   : NULL;
                uint64_t usec = history_time_of_last(
                        h, key ? (const char *const[]){ "FENCE_DECISION=allow", key, action, NULL }
                               : (const char *const[]){ "FENCE_DECISION=allow", "FENCE_LISTENER=tcp",
                                         "FENCE_LISTENER=multicast", "FENCE_LISTENER=vsock", action, NULL });

                last_usec = usec > last_usec ? usec : last_usec;
        }
        return last_usec;
}
