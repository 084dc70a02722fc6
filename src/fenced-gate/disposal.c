/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "disposal.h"

#include "basic/file-io.h"
#include "basic/log.h"
#include "basic/wait.h"
#include "basic/xml.h"
#include "qemu/domain-files.h"
#include "qemu/procfs.h"

#include <limits.h>
#include <poll.h>
#include <sys/inotify.h>

#define SNAPSHOT_DIR "/var/lib/libvirt/qemu/snapshot"
/* libvirt dates a snapshot when its creation begins, rounded down to a second, and writes the files when it ends. */
#define CREATION_USEC (10 * USEC_PER_SEC)

static void snapshot_freep(virDomainSnapshotPtr *snapshot) {
        if (*snapshot)
                (void) virDomainSnapshotFree(*snapshot);
}

typedef enum SnapshotKind {
        SNAPSHOT_OTHER = 0, /* new and external, or unreadable */
        SNAPSHOT_NEW_INTERNAL,
        SNAPSHOT_OLD,
} SnapshotKind;

static SnapshotKind classify_snapshot(virDomainSnapshotPtr snapshot, uint64_t accepted_usec) {
        _cleanup_free_ char *xml = snapshot ? virDomainSnapshotGetXMLDesc(snapshot, 0) : NULL;
        _cleanup_(xmlFreeDocp) xmlDocPtr doc = xml ? xml_parse(xml, strlen(xml)) : NULL;
        xmlNodePtr top = doc ? xmlDocGetRootElement(doc) : NULL;
        _cleanup_(xmlFreep) xmlChar *seconds =
                top ? xmlNodeGetContent(xml_child(top, "creationTime")) : NULL;

        if (!seconds)
                return SNAPSHOT_OTHER;
        uint64_t created_usec = strtoull((const char *) seconds, NULL, 10) * USEC_PER_SEC;
        /* The creation of an external snapshot must not pass for a revert to it, even if the kill has crossed it. */
        if (xml_first(top, "disks/disk[@snapshot = 'external']", ""))
                return created_usec + CREATION_USEC <= accepted_usec ? SNAPSHOT_OLD : SNAPSHOT_OTHER;
        return created_usec <= accepted_usec ? SNAPSHOT_OLD : SNAPSHOT_NEW_INTERNAL;
}

/* A revert rewrites the definition and the file of its snapshot, from which the later snapshots descend. libvirt keeps no better trace. The
 * creation of an external snapshot rewrites both too, but leaves that snapshot. */
bool disposal_finds_revert(virConnectPtr connection, const HeldStart *held) {
        char directory[PATH_MAX];
        SnapshotKind kind;

        if (held->kind != HELD_RESTART || !stored_definition_has_changed(held->name, held->accepted_usec))
                return false;
        _cleanup_domain_ virDomainPtr domain = virDomainLookupByUUIDString(connection, held->uuid);
        _cleanup_(snapshot_freep) virDomainSnapshotPtr snapshot =
                domain ? virDomainSnapshotCurrent(domain, 0) : NULL;
        while ((kind = classify_snapshot(snapshot, held->accepted_usec)) == SNAPSHOT_NEW_INTERNAL)
                (void) virDomainSnapshotFree(TAKE(snapshot, virDomainSnapshotGetParent(snapshot, 0)));
        if (kind != SNAPSHOT_OLD)
                return false;
        (void) snprintf(directory, sizeof(directory), SNAPSHOT_DIR "/%s", held->name);
        uint64_t written_usec = domain_file_time(directory, virDomainSnapshotGetName(snapshot));
        return written_usec >= held->accepted_usec && written_usec != UINT64_MAX;
}

/* libvirt rewrites a definition by a rename, which is no IN_DELETE. */
UndefineWatch undefine_watch_begin(const HeldStart *held) {
        UndefineWatch watch = { held->kind == HELD_RESTART ? inotify_init1(IN_NONBLOCK | IN_CLOEXEC) : -1 };

        COPY_STRING(watch.name, held->name);
        if (watch.fd >= 0)
                (void) inotify_add_watch(watch.fd, LIBVIRT_DEFINITION_DIR, IN_DELETE);
        return watch;
}

void undefine_watch_done(UndefineWatch *watch) {
        watch->fd = safe_close(watch->fd);
}

bool undefine_watch_has_fired(UndefineWatch *watch, const HeldStart *held) {
        char file[DOMAIN_NAME_SIZE + sizeof(".xml")];
        union {
                struct inotify_event event;
                char bytes[4096];
        } buffer;
        ssize_t n;

        (void) snprintf(file, sizeof(file), "%s.xml", watch->name);
        while (watch->fd >= 0 && (n = read(watch->fd, &buffer, sizeof(buffer))) > 0)
                for (const char *p = buffer.bytes; p < buffer.bytes + n;) {
                        const struct inotify_event *event = (const void *) p;

                        if (event->len > 0 && streq(event->name, file))
                                watch->has_fired = true;
                        p += sizeof(*event) + event->len;
                }
        return watch->has_fired && streq(watch->name, held->name);
}

static InstanceFate destroy_instance(virConnectPtr connection, const HeldStart *held, int pidfd) {
        _cleanup_domain_ virDomainPtr domain = virDomainLookupByUUIDString(connection, held->uuid);

        /* The lookup may have waited, and a later instance is not ours. */
        if (process_exits_within(pidfd, 0))
                return FATE_EXITED;
        log_notice("Domain %s was undefined during its restart. Destroying it.", held->name);
        if (domain && virDomainDestroy(domain) >= 0)
                return FATE_DELETED;
        log_warning("Failed to destroy domain %s: %s", held->name, virGetLastErrorMessage());
        return FATE_RUNS;
}

InstanceFate disposal_await(
        virConnectPtr connection, const HeldStart *held, UndefineWatch *watch, int pidfd, uint64_t usec) {
        struct pollfd fds[] = { { pidfd, POLLIN }, { watch->fd, POLLIN } };
        uint64_t end_usec = now_monotonic() + usec;

        for (;;) {
                if (undefine_watch_has_fired(watch, held))
                        return destroy_instance(connection, held, pidfd);
                if (process_exits_within(pidfd, 0))
                        return FATE_EXITED;
                if (now_monotonic() >= end_usec)
                        return FATE_RUNS;
                (void) poll_until(fds, ELEMENTSOF(fds), end_usec);
        }
}
