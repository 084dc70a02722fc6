/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "libvirt/silence.h"

#include "basic/file-io.h"
#include "basic/hash.h"
#include "basic/names.h"
#include "basic/wait.h"
#include "gate/held-start.h"
#include "gate/start-lock.h"
#include "intent-file.h"
#include "libvirt/call-limit.h"
#include "libvirt/reports.h"
#include "protocol/wire.h"
#include "qemu/domain-lock.h"
#include "qemu/hook-state.h"
#include "state/files.h"

#include <stdio.h>

/* Each fact is the time of a file. */
#define ANY_CALL    "any"
#define CONNECTING  "daemon"
#define HOOK        "hook" /* exists from a call that was cut off until no hook runs */
#define RECENT_USEC (5 * USEC_PER_SEC)

/* Domains share the files, so that their number is limited. */
enum { DOMAIN_FILES_MAX = 1024, FILE_SIZE = 16 };
#define HOOK_POLL_USEC (20 * USEC_PER_MSEC)

static const char *file_of(const char *domain, char ret[static FILE_SIZE]) {
        (void) snprintf(ret, FILE_SIZE, "%u", node_number(domain) % DOMAIN_FILES_MAX);
        return ret;
}

static bool is_recent(const char *file) {
        uint64_t usec = state_time(DIR_SILENT, file), now = clock_usec(CLOCK_REALTIME);

        return usec <= now && now - usec < RECENT_USEC;
}

bool silence_is_recent(void) {
        return is_recent(ANY_CALL);
}

bool silence_was_about(const char *domain) {
        return domain[0] && is_recent(file_of(domain, (char[FILE_SIZE]){}));
}

void silence_record(const char *domain) {
        /* If this were renewed, a libvirt that is merely slow would never get the full time again. */
        if (!silence_is_recent())
                (void) state_touch(DIR_SILENT, ANY_CALL, 0);
        if (domain[0])
                (void) state_touch(DIR_SILENT, file_of(domain, (char[FILE_SIZE]){}), 0);
}

void silence_suspect_hook(void) {
        (void) state_touch(DIR_SILENT, HOOK, 0);
}

/* The process table is read only for a domain that we have killed. */
static bool may_be_released(const char *name) {
        const QemuDomain qemu = qemu_domain(name, "");
        _cleanup_close_ int pid_file = name[0] ? qemu_pid_file_open(&qemu, &(pid_t){ 0 }) : -EINVAL;

        return pid_file == -ENOENT && intent_has_ended(name);
}

/* Spares most calls the search of the process table. */
static bool any_hook_may_hang(void) {
        _cleanup_listing_ StateListing leases = state_list(DIR_LEASES);
        const QemuDomain any = qemu_domain("", "");

        if (state_next(&leases))
                return true;
        if (!state_exists(DIR_SILENT, HOOK))
                return false;
        if (qemu_waits_for_hook(&any, HOOKS_ALL))
                return true;
        (void) state_remove(DIR_SILENT, HOOK);
        return false;
}

/* A hook's arguments have only the name. reads_files: worth a call to fenced-change. Leaves *name if the UUID is unknown. */
static void find_name(
        Libvirt *libvirt, const char *uuid, bool reads_files, char name[static DOMAIN_NAME_SIZE]) {
        _cleanup_(reports_done) Reports domains = {};
        const HeldStart held = state_exists(DIR_HELD, uuid) ? held_read(uuid) : (HeldStart){};
        IntentRecord last;

        intent_log_peek(uuid, &last);
        const char *known = held.name[0] ? held.name : last.request.name;
        if (!known[0] && reads_files && reports_read(libvirt, uuid, READ_DEFINITIONS, &domains) >= 0 &&
                reports_find(&domains, uuid))
                known = reports_find(&domains, uuid)->report.name;
        if (known[0])
                (void) snprintf(name, DOMAIN_NAME_SIZE, "%s", known);
}

static void await_named_hook(Libvirt *libvirt, const char *domain) {
        bool is_suspected = any_hook_may_hang();
        char name[DOMAIN_NAME_SIZE];

        COPY_STRING(name, domain);
        if (wire_is_uuid(domain))
                find_name(libvirt, domain, is_suspected && state_exists(DIR_SILENT, HOOK), name);
        if (!is_suspected && !may_be_released(name))
                return;
        const QemuDomain qemu = qemu_domain(name, "");
        while (!call_limit_is_exceeded() && qemu_waits_for_hook(&qemu, HOOKS_ALL))
                sleep_usec(HOOK_POLL_USEC);
}

/* A script that ends in "exec" has lost its arguments. But our hook runs after it, and so shows whose "release" has not ended. */
static void await_release(const char *domain) {
        while (!call_limit_is_exceeded() && hook_sees_cleanup_of(domain) && qemu_daemon_has_child())
                sleep_usec(HOOK_POLL_USEC);
}

void silence_await_hook(Libvirt *libvirt, const char *domain) {
        if (libvirt->proof_method != PROOF_BY_PIDFD)
                return;
        await_named_hook(libvirt, domain);
        await_release(domain);
}

bool silence_is_total(const Libvirt *libvirt) {
        Libvirt probe = { .uri = libvirt->uri, .change_fd = -1, .opener_fd = -1 };

        if (libvirt->is_unreachable || is_recent(CONNECTING))
                return true;
        call_limit_begin(CALL_LIMIT_USEC, UINT64_MAX);
        bool connects = libvirt_connect(&probe, &(Job){ .fd = -1 }) >= 0;
        call_limit_end();
        libvirt_disconnect(&probe);
        safe_close(probe.change_fd);
        if (!connects)
                (void) state_touch(DIR_SILENT, CONNECTING, 0);
        return !connects;
}
