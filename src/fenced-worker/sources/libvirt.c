/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "sources/libvirt.h"

#include "libvirt/event-loop.h"
#include "libvirt/lookup.h"
#include "libvirt/silence.h"
#include "protocol/wire.h"

#include <stdio.h>

/* The share of KILL_BUDGET_USEC for a job query, if libvirt's status file can replace it. */
#define JOB_QUERY_USEC (150 * USEC_PER_MSEC)

static Condition condition_of_running(int reason) {
        switch (reason) {
        case VIR_DOMAIN_RUNNING_UNKNOWN:
        case VIR_DOMAIN_RUNNING_BOOTED:
        case VIR_DOMAIN_RUNNING_MIGRATED:
        case VIR_DOMAIN_RUNNING_RESTORED:
        case VIR_DOMAIN_RUNNING_FROM_SNAPSHOT:
        case VIR_DOMAIN_RUNNING_UNPAUSED:
        case VIR_DOMAIN_RUNNING_SAVE_CANCELED:
        case VIR_DOMAIN_RUNNING_WAKEUP:
        case VIR_DOMAIN_RUNNING_CRASHED:
                return CONDITION_RUNNING;
        case VIR_DOMAIN_RUNNING_MIGRATION_CANCELED:
                return CONDITION_RUNNING_CANCELLED;
        case VIR_DOMAIN_RUNNING_POSTCOPY:
                return CONDITION_RUNNING_POST_COPY;
        case VIR_DOMAIN_RUNNING_POSTCOPY_FAILED:
                return CONDITION_RUNNING_POST_COPY_FAILED;
        default:
                return CONDITION_RUNNING_OTHER;
        }
}

static Condition condition_of_paused(int reason) {
        switch (reason) {
        case VIR_DOMAIN_PAUSED_UNKNOWN:
        case VIR_DOMAIN_PAUSED_USER:
        case VIR_DOMAIN_PAUSED_DUMP:
        case VIR_DOMAIN_PAUSED_IOERROR:
        case VIR_DOMAIN_PAUSED_WATCHDOG:
        case VIR_DOMAIN_PAUSED_FROM_SNAPSHOT:
        case VIR_DOMAIN_PAUSED_SHUTTING_DOWN:
        case VIR_DOMAIN_PAUSED_SNAPSHOT:
        case VIR_DOMAIN_PAUSED_CRASHED:
                return CONDITION_PAUSED;
        case VIR_DOMAIN_PAUSED_STARTING_UP:
                return CONDITION_PAUSED_STARTING;
        case VIR_DOMAIN_PAUSED_SAVE:
                return CONDITION_PAUSED_SAVE;
        case VIR_DOMAIN_PAUSED_MIGRATION:
                return CONDITION_PAUSED_MIGRATION;
        case VIR_DOMAIN_PAUSED_POSTCOPY:
                return CONDITION_PAUSED_POST_COPY;
        case VIR_DOMAIN_PAUSED_POSTCOPY_FAILED:
                return CONDITION_PAUSED_POST_COPY_FAILED;
        default:
                return CONDITION_PAUSED_OTHER;
        }
}

/* In every state but "shut off" a process exists, or may exist. */
Condition condition_of_state(int state, int reason) {
        switch (state) {
        case VIR_DOMAIN_SHUTOFF:
                return reason == VIR_DOMAIN_SHUTOFF_MIGRATED ? CONDITION_SHUT_OFF_MIGRATED
                       : reason == VIR_DOMAIN_SHUTOFF_SAVED  ? CONDITION_SHUT_OFF_SAVED
                                                             : CONDITION_SHUT_OFF;
        case VIR_DOMAIN_RUNNING:
                return condition_of_running(reason);
        case VIR_DOMAIN_PAUSED:
                return condition_of_paused(reason);
        case VIR_DOMAIN_SHUTDOWN:
        case VIR_DOMAIN_CRASHED:
        case VIR_DOMAIN_PMSUSPENDED:
                return CONDITION_HALTED;
        default:
                return CONDITION_ACTIVE_OTHER;
        }
}

static int on_lifecycle(
        virConnectPtr connection, virDomainPtr domain, int event, int detail, void *userdata) {
        Observer *o = userdata;
        Events *events = &o->facts.events;

        o->got_event = true;
        switch (event) {
        case VIR_DOMAIN_EVENT_SUSPENDED:
                events->has_paused = true;
                events->has_sent_memory |= detail == VIR_DOMAIN_EVENT_SUSPENDED_MIGRATED ||
                                           detail == VIR_DOMAIN_EVENT_SUSPENDED_POSTCOPY ||
                                           detail == VIR_DOMAIN_EVENT_SUSPENDED_POSTCOPY_FAILED;
                break;
        case VIR_DOMAIN_EVENT_PMSUSPENDED:
        case VIR_DOMAIN_EVENT_CRASHED:
                events->has_paused = true;
                break;
        case VIR_DOMAIN_EVENT_RESUMED:
                events->has_resumed_after_sending |= TAKE(events->has_sent_memory, false);
                break;
        case VIR_DOMAIN_EVENT_STOPPED:
                events->has_sent_memory |= detail == VIR_DOMAIN_EVENT_STOPPED_MIGRATED;
                events->has_stopped = true;
                o->got_saved_event |= detail == VIR_DOMAIN_EVENT_STOPPED_SAVED;
                break;
        default:
                break;
        }
        return 0;
}

void observer_drop_domain(Observer *o) {
        if (o->watch >= 0 && o->libvirt->connection)
                (void) virConnectDomainEventDeregisterAny(o->libvirt->connection, o->watch);
        o->watch = -1;
        if (o->domain)
                (void) virDomainFree(TAKE(o->domain, NULL));
}

/* After a call has failed. */
static Lookup lookup_of_error(Observer *o, const char *what) {
        if (libvirt_error_code() == VIR_ERR_NO_DOMAIN)
                return LOOKUP_NOT_FOUND;
        (void) snprintf(o->error, sizeof(o->error), "%s: %s", what, libvirt_error());
        return LOOKUP_ERROR;
}

static Lookup look_up(Observer *o, virDomainPtr (*lookup)(virConnectPtr, const char *), virDomainPtr *ret) {
        silence_await_hook(o->libvirt, o->text);
        *ret = lookup(o->libvirt->connection, o->text);
        return *ret ? LOOKUP_FOUND : lookup_of_error(o, "Cannot look up the domain");
}

bool observer_finds_renamed(const Observer *o, const char *uuid) {
        if (o->facts.libvirt.lookup != LOOKUP_NOT_FOUND || wire_is_uuid(o->text))
                return false;
        silence_await_hook(o->libvirt, uuid);
        _cleanup_domain_ virDomainPtr domain =
                o->libvirt->connection ? virDomainLookupByUUIDString(o->libvirt->connection, uuid) : NULL;
        return domain && !streq(virDomainGetName(domain), o->text);
}

static Lookup find_domain(Observer *o) {
        _cleanup_domain_ virDomainPtr namesake = NULL;
        char uuid[VIR_UUID_STRING_BUFLEN] = "";

        if (o->subject != SUBJECT_NAME_OR_UUID || !wire_is_uuid(o->text))
                return look_up(o,
                        o->subject == SUBJECT_UUID ? virDomainLookupByUUIDString : virDomainLookupByName,
                        &o->domain);
        if (look_up(o, virDomainLookupByName, &namesake) == LOOKUP_ERROR)
                return LOOKUP_ERROR;
        Lookup lookup = look_up(o, virDomainLookupByUUIDString, &o->domain);
        if (!namesake || lookup == LOOKUP_ERROR)
                return lookup;
        if (lookup == LOOKUP_NOT_FOUND)
                return LOOKUP_UUID_AS_NAME;
        (void) virDomainGetUUIDString(namesake, uuid);
        return uuid_equal(uuid, o->text) ? LOOKUP_FOUND : LOOKUP_AMBIGUOUS;
}

/* Events are watched before the state is read, so that no change after that is missed. */
static Lookup take_domain(Observer *o) {
        const char *name = virDomainGetName(o->domain);

        if (!name || strlen(name) >= sizeof(o->name) || virDomainGetUUIDString(o->domain, o->uuid) < 0) {
                COPY_STRING(o->error, "The domain's name is too long");
                return LOOKUP_ERROR;
        }
        COPY_STRING(o->name, name);
        libvirt_labels(o->job, o->domain, o->labels);
        if (o->intent) {
                /* libvirt casts it back. Compilers accept a cast from this one type to any function. */
                void (*callback)(void) = (void (*)(void)) on_lifecycle;

                o->watch = virConnectDomainEventRegisterAny(o->libvirt->connection, o->domain,
                        VIR_DOMAIN_EVENT_ID_LIFECYCLE, VIR_DOMAIN_EVENT_CALLBACK(callback), o, NULL);
                o->facts.events.are_unsupported = o->watch < 0;
        }
        return LOOKUP_FOUND;
}

static Lookup read_condition(Observer *o) {
        int reason = 0, is_active = 1;

        if (virDomainGetState(o->domain, &o->state, &reason, 0) < 0)
                return lookup_of_error(o, "Cannot get the domain's state");
        /* Some drivers keep a process for the post-mortem, and some do not. */
        if (o->state == VIR_DOMAIN_NOSTATE || o->state == VIR_DOMAIN_CRASHED)
                is_active = virDomainIsActive(o->domain);
        o->facts.libvirt.condition = is_active == 1   ? condition_of_state(o->state, reason)
                                     : is_active == 0 ? CONDITION_SHUT_OFF
                                                      : CONDITION_UNKNOWN;
        return LOOKUP_FOUND;
}

void observe_libvirt(Observer *o) {
        Lookup lookup = LOOKUP_FOUND;

        if (!o->libvirt->connection)
                return;
        bool is_new = !o->domain || !o->name[0]; /* the caller may have found it */
        if (!o->domain)
                lookup = find_domain(o);
        if (is_new && lookup == LOOKUP_FOUND)
                lookup = take_domain(o);
        o->facts.libvirt.lookup = lookup == LOOKUP_FOUND ? read_condition(o) : lookup;
}

static MigrationJob job_of_answer(const LibvirtCall *answer) {
        if (answer->value >= 0)
                return answer->value == VIR_DOMAIN_JOB_OPERATION_MIGRATION_OUT ? MIGRATION_JOB_OUT
                                                                               : MIGRATION_JOB_NONE;
        switch (answer->error) {
        /* only an incoming migration gives this error, immediately even if QEMU hangs */
        case VIR_ERR_OPERATION_UNSUPPORTED:
                return MIGRATION_JOB_IN;
        case VIR_ERR_NO_SUPPORT: /* a driver without migration */
                return MIGRATION_JOB_NONE;
        case VIR_ERR_OPERATION_INVALID: /* it is not running */
        case VIR_ERR_NO_DOMAIN:
                return MIGRATION_JOB_ENDED;
        default:
                return MIGRATION_JOB_UNKNOWN;
        }
}

/* The query is not repeated while it blocks. */
void observe_job(Observer *o) {
        Libvirt *libvirt = o->libvirt;

        if (timed_call_wait(libvirt->job_query, 0))
                libvirt->job_query = timed_call_free(libvirt->job_query); /* the answer is outdated */
        if (libvirt->job_query || !o->domain)
                return;
        libvirt->job_query = timed_call_start(call_get_job_operation,
                &(LibvirtCall){ .domain = o->domain, .read_only = libvirt->is_read_only });
        const LibvirtCall *answer = timed_call_wait(
                libvirt->job_query, o->site.method == PROOF_BY_PIDFD ? now_monotonic() + JOB_QUERY_USEC
                                                                     : libvirt->budget_end_usec);
        if (answer)
                o->facts.job = job_of_answer(answer);
}

void observe_monitor(Observer *o) {
        Libvirt *libvirt = o->libvirt;

        if (libvirt->job_query)
                o->facts.monitor_answers = timed_call_wait(libvirt->job_query, libvirt->budget_end_usec)
                                                   ? PRESENCE_YES
                                                   : PRESENCE_NO;
}

/* This query needs no job. */
void observe_last_job(Observer *o) {
        LibvirtCall query = { .domain = o->domain,
                .flags = VIR_DOMAIN_JOB_STATS_COMPLETED | VIR_DOMAIN_JOB_STATS_KEEP_COMPLETED };
        int operation = o->domain ? call_get_job_operation(&query) : -1;

        if (operation >= 0)
                o->facts.last_job_was_out =
                        operation == VIR_DOMAIN_JOB_OPERATION_MIGRATION_OUT ? PRESENCE_YES : PRESENCE_NO;
}

static Presence presence_of_answer(int r) {
        return r < 0 ? PRESENCE_UNKNOWN : r > 0 ? PRESENCE_YES : PRESENCE_NO;
}

void observe_image(Observer *o) {
        if (!o->domain)
                return;
        o->facts.image = presence_of_answer(virDomainHasManagedSaveImage(o->domain, 0));
        if (o->facts.image == PRESENCE_UNKNOWN &&
                (libvirt_error_code() == VIR_ERR_NO_SUPPORT ||
                        lookup_of_error(o, "Cannot query managed save") == LOOKUP_NOT_FOUND))
                o->facts.image = PRESENCE_NO;
}

void observe_persistence(Observer *o) {
        if (o->domain)
                o->facts.is_persistent = presence_of_answer(virDomainIsPersistent(o->domain));
        else if (o->reported)
                o->facts.is_persistent = o->reported->report.is_persistent ? PRESENCE_YES : PRESENCE_NO;
}

void observe_daemon(Observer *o) {
        o->facts.daemon_answers = silence_is_total(o->libvirt) ? PRESENCE_NO : PRESENCE_YES;
}
