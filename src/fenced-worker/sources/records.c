/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "sources/records.h"

#include "basic/names.h"
#include "gate/held-start.h"
#include "gate/start-lock.h"
#include "qemu/domain-lock.h"
#include "qemu/hook-state.h"
#include "sources/libvirt.h"
#include "state/files.h"

#include <stdio.h>

/* Like migration_state_read(), but ignores stale markers, and is MIGRATION_UNKNOWN where our hook does not run. */
static MigrationState libvirt_migration_state(const Libvirt *libvirt, const char *uuid, uint64_t *ret_usec) {
        MigrationState state = MIGRATION_UNKNOWN;

        *ret_usec = 0;
        if (libvirt->proof_method == PROOF_BY_PIDFD)
                state = migration_state_read(uuid, ret_usec);
        if (state == MIGRATION_OTHER_HOST && stale_marker_is_recorded(uuid))
                state = *ret_usec > 0 ? MIGRATION_STOPPED_HERE : MIGRATION_UNKNOWN;
        return state;
}

static bool is_recent(const Observer *o, uint64_t usec) {
        uint64_t within_usec = o->job->input.ended_here_usec;

        return usec > 0 && within_usec > 0 && usec + within_usec >= now_boottime();
}

void observe_markers(Observer *o) {
        uint64_t stopped_usec = 0;
        MigrationState state = libvirt_migration_state(o->libvirt, o->uuid, &stopped_usec);

        o->facts.markers = (MarkerFacts){ .state = state,
                .hook_is_active = hook_report_read(DIR_HOOK_RUN).state == HOOK_ACTIVE,
                .has_stopped_recently = is_recent(o, stopped_usec),
                .has_stayed_here = !migration_state_has_migrated(o->uuid),
                .is_accounted = !migration_state_is_unaccounted(o->uuid) };
}

uint64_t markers_find_stop(const Observer *o) {
        uint64_t usec = 0;

        return libvirt_migration_state(o->libvirt, o->uuid, &usec) == MIGRATION_STOPPED_HERE ? usec : 0;
}

bool markers_say_stopped_within(const Observer *o, uint64_t usec) {
        uint64_t stopped_usec = markers_find_stop(o);

        return stopped_usec > 0 && now_boottime() - stopped_usec < usec;
}

/* The site's hooks may run before ours. */
void observe_starts(Observer *o) {
        const QemuDomain qemu = observer_qemu(o);
        bool is_starting = qemu_waits_for_hook(&qemu, HOOKS_BEFORE_START) ||
                           state_time(DIR_HOOK_RUN, hook_job_file(o->uuid).name) != 0 ||
                           start_lease_read(DIR_LEASES, o->uuid).is_held;

        o->facts.start = is_starting ? PRESENCE_YES : PRESENCE_NO;
}

/* Only the intent log still knows the name, UUID and labels of a transient domain that was killed. */
static void read_last_operation(Observer *o, IntentRecord *ret) {
        if (o->facts.libvirt.lookup == LOOKUP_FOUND || o->facts.definition == LOOKUP_FOUND) {
                intent_log_peek(o->uuid, ret);
                return;
        }
        IntentRecord last;
        if (!intent_find_killed(o->libvirt->uri, o->text, &last) ||
                observer_finds_renamed(o, last.request.uuid))
                return;
        *ret = last;
        COPY_STRING(o->name, ret->request.name);
        COPY_STRING(o->uuid, ret->request.uuid);
        memcpy(o->labels, ret->labels, sizeof(o->labels));
}

static LastInstance judge_last_instance(const Observer *o, const IntentRecord *last) {
        if (!intent_may_be_last(last, o->libvirt->uri) ||
                (o->site.method == PROOF_BY_PIDFD &&
                        held_has_instance_since(o->uuid, o->name, last->dead_usec)))
                return LAST_INSTANCE_UNKNOWN;
        if (!last->was_transient)
                return LAST_INSTANCE_KILLED;
        return last->only_here ? LAST_INSTANCE_KEPT_LOCAL : LAST_INSTANCE_KEPT;
}

uint64_t intent_find_stop(const Observer *o) {
        IntentRecord last;

        intent_log_peek(o->uuid, &last);
        /* libvirtd may hang for long. The hook knows of any later start, if it has seen the last one. */
        bool is_last = held_instance_age(o->uuid, o->name) != UINT64_MAX
                               ? !held_has_instance_since(o->uuid, o->name, last.dead_usec)
                               : intent_may_be_last(&last, o->libvirt->uri);
        return is_last ? last.dead_usec : 0;
}

void observe_intent(Observer *o) {
        const char *uri = o->libvirt->uri;
        IntentRecord last = {};

        if (o->intent)
                last = *o->intent;
        else
                read_last_operation(o, &last);
        /* OnlyHost=yes may have been withdrawn since the kill. */
        if (last.has_local_disks == PRESENCE_NO && !o->site.is_only_host)
                last.only_here = false;
        if (intent_was_killed(&last, uri))
                o->facts.intent.operation = last.only_here ? LAST_OPERATION_LOCAL_KILL : LAST_OPERATION_KILL;
        else if (intent_is_unfinished(&last, uri))
                o->facts.intent.operation = LAST_OPERATION_UNFINISHED;
        o->facts.intent.last_instance = judge_last_instance(o, &last);
        if (!last.started && last.dead_usec > last.run.started_usec && is_recent(o, last.dead_usec))
                o->facts.intent.recent_pid = last.run.pid;
}
