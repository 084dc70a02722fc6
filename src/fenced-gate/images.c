/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "images.h"

#include "basic/child.h"
#include "basic/file-io.h"
#include "basic/log.h"
#include "qemu/domain-files.h"
#include "state/files.h"

#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>

/* A reboot on another host waits three seconds for the image to go. */
#define FIRST_ATTEMPT_USEC (2 * USEC_PER_SEC)
#define RETRY_USEC         (10 * USEC_PER_SEC)

typedef enum Removal { REMOVAL_UNANSWERED = 0, REMOVAL_FAILED, REMOVAL_DONE } Removal;

typedef enum RemovalScope {
        SCOPE_OUTDATED_FILE = 0,
        SCOPE_OUTDATED, /* also libvirt's flag, if the file is gone */
        SCOPE_ANY,
} RemovalScope;

typedef struct Sweep {
        const FenceList *list;
        bool unanswered; /* libvirt is not asked about the remaining domains */
} Sweep;

/* A mount may be missing until libvirt has started, and our sandbox hides some link targets. */
static bool directory_is_libvirts(void) {
        return access(LIBVIRT_STATUS_DIR "/autostarted", F_OK) == 0 && access(LIBVIRT_SAVE_DIR, F_OK) == 0;
}

static GateDomain read_definition(const char *name, int fd) {
        _cleanup_free_ char *xml = NULL;
        size_t size = 0;

        if (fd >= 0)
                (void) domain_file_read(fd, &xml, &size);
        return gate_match(&(Gate){}, name, xml ?: "", size);
}

static bool is_outdated(const char *name) {
        _cleanup_close_ int fd = domain_file_open(LIBVIRT_DEFINITION_DIR, name, ".xml");
        const GateDomain domain = read_definition(name, fd);

        return image_state(name, &domain) == IMAGE_OUTDATED;
}

/* A link lets libvirt remove the file, which it does with the domain's lock, so that no restore has it open. */
static int keep_data(const char *image, const char *aside) {
        if (link(image, aside) >= 0 || (errno == EEXIST && unlink(aside) >= 0 && link(image, aside) >= 0))
                return 0;
        return rename(image, aside) < 0 ? -errno : 0;
}

/* libvirt caches whether there is an image, and forgets that only when it removes a file. It ignores an empty one. */
static bool remove_through_libvirt(virDomainPtr domain, const char *image) {
        if (access(image, F_OK) < 0 && virDomainHasManagedSaveImage(domain, 0) == 0)
                return true;
        safe_close(open(image, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
        return virDomainManagedSaveRemove(domain, 0) >= 0 ||
               (access(image, F_OK) < 0 && virDomainHasManagedSaveImage(domain, 0) == 0);
}

/* A fence is reported next. */
static void sync_images(void) {
        _cleanup_close_ int dir = open(LIBVIRT_SAVE_DIR, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

        if (dir < 0 || fsync(dir) < 0)
                sync();
}

/* The only function that takes an image away. */
static Removal set_aside(const char *name, RemovalScope scope) {
        _cleanup_(virConnectClosep) virConnectPtr connection = virConnectOpen("qemu:///system");
        _cleanup_domain_ virDomainPtr domain = connection ? virDomainLookupByName(connection, name) : NULL;
        char image[PATH_MAX], aside[PATH_MAX];
        struct stat st;

        if (!domain && (!connection || virGetLastErrorCode() != VIR_ERR_NO_DOMAIN))
                return REMOVAL_UNANSWERED;
        if (!domain)
                return image_may_exist(name) ? REMOVAL_FAILED : REMOVAL_DONE;
        /* libvirt would delete a file that this process cannot see. */
        if (access(LIBVIRT_SAVE_DIR, F_OK) < 0)
                return virDomainHasManagedSaveImage(domain, 0) == 0 ? REMOVAL_DONE : REMOVAL_FAILED;
        (void) snprintf(image, sizeof(image), LIBVIRT_SAVE_DIR "/%s" IMAGE_SUFFIX, name);
        (void) snprintf(aside, sizeof(aside), LIBVIRT_SAVE_DIR "/%s.fenced", name);
        bool has_data = stat(image, &st) < 0 ? errno != ENOENT : st.st_size > 0;
        if (has_data && scope != SCOPE_ANY && !is_outdated(name))
                return REMOVAL_DONE;
        /* A save is about to write to the file. */
        if (!has_data && scope != SCOPE_ANY && virDomainIsActive(domain) != 0)
                return REMOVAL_DONE;
        int r = has_data ? keep_data(image, aside) : 0;
        if (r < 0 && r != -ENOENT) {
                log_error_errno(r, "Failed to keep the managed save image of %s as %s: %m", name, aside);
                return REMOVAL_FAILED;
        }
        if (!remove_through_libvirt(domain, image))
                return REMOVAL_FAILED;
        if (has_data && r >= 0) {
                log_warning(
                        "%s will boot instead of resuming. Its managed save image is now %s.", name, aside);
                sync_images();
        }
        return REMOVAL_DONE;
}

static bool needs_libvirt(const char *name, RemovalScope scope) {
        if (scope == SCOPE_ANY || is_outdated(name)) {
                image_mark_if_ahead(name);
                return true;
        }
        if (image_may_exist(name))
                return false;
        /* Before libvirt has started, it has no flag. If the image appears later, the hook refuses it. */
        return scope == SCOPE_OUTDATED && directory_is_libvirts();
}

typedef struct RemovalJob {
        const char *name;
        RemovalScope scope;
        bool ask_libvirt;
} RemovalJob;

static void remove_in_child(const void *userdata, size_t index, void *result) {
        const RemovalJob *job = userdata;
        Removal *removal = result;

        if (!needs_libvirt(job->name, job->scope))
                *removal = REMOVAL_DONE;
        else if (job->ask_libvirt)
                *removal = set_aside(job->name, job->scope);
}

/* In a child, because neither libvirt's calls nor the storage have a timeout. */
static Removal remove_within(const char *name, RemovalScope scope, uint64_t usec, bool ask_libvirt) {
        const RemovalJob job = { name, scope, ask_libvirt };
        Removal removal;
        const ChildCall call = { remove_in_child, &job, sizeof(removal), now_monotonic() + usec };

        if (child_call(&call, &removal) < 0)
                return REMOVAL_UNANSWERED;
        if (removal == REMOVAL_DONE)
                image_unmark(name);
        else if (removal == REMOVAL_FAILED)
                log_error(
                        "Failed to set aside the managed save image of %s, which must not be restored. Check " LIBVIRT_SAVE_DIR
                        ", or delete the image: virsh managedsave-remove %s",
                        name, name);
        return removal;
}

/* Leaves an image for which libvirt does not answer to fence-virt-start.service. */
static Removal sweep_one(Sweep *sweep, const char *name, RemovalScope scope) {
        bool is_awaited = scope == SCOPE_ANY;
        Removal removal = remove_within(
                name, scope, is_awaited ? RETRY_USEC : FIRST_ATTEMPT_USEC, is_awaited || !sweep->unanswered);

        if (removal == REMOVAL_UNANSWERED && !TAKE(sweep->unanswered, true))
                log_notice(
                        "libvirt does not answer. Outdated managed save images are set aside once it does, and not restored until then.");
        if (removal == REMOVAL_UNANSWERED || (removal == REMOVAL_FAILED && is_awaited))
                (void) image_mark_outdated(name);
        return removal;
}

static int on_definition(const char *name, int fd, void *userdata) {
        Sweep *sweep = userdata;
        const GateDomain domain = read_definition(name, fd);

        if (fence_list_has(sweep->list, &domain))
                (void) sweep_one(sweep, name, SCOPE_OUTDATED);
        return 0;
}

int images_apply_list(const FenceList *list) {
        int r = fence_list_store(list);

        if (r < 0)
                return log_error_errno(r, "Failed to write to " FENCE_TIMES_DIR ": %m");
        (void) domain_files_each(LIBVIRT_DEFINITION_DIR, on_definition, &(Sweep){ list });
        return 0;
}

static int run_job(Sweep *sweep, const ImageJob *job) {
        int r = fence_time_store(job->uuid, job->usec);

        if (r < 0)
                return log_error_errno(r, "Failed to write to " FENCE_TIMES_DIR ": %m");
        RemovalScope scope = job->kind == IMAGE_JOB_DISCARD ? SCOPE_ANY : SCOPE_OUTDATED_FILE;
        image_job_finish(job, !job->name[0] || sweep_one(sweep, job->name, scope) == REMOVAL_DONE);
        return 0;
}

int images_run_jobs(void) {
        state_remove_strays(DIR_IMAGE_JOBS, wire_is_uuid);
        _cleanup_listing_ StateListing listing = state_list(DIR_IMAGE_JOBS);
        Sweep sweep = {};
        ImageJob job;
        int r = 0;

        for (const char *file; (file = state_next(&listing));)
                if (image_job_read(file, &job))
                        r = run_job(&sweep, &job) ?: r;
        return r;
}

bool images_set_aside(const char *name, bool discard) {
        return remove_within(name, discard ? SCOPE_ANY : SCOPE_OUTDATED_FILE, RETRY_USEC, true) ==
               REMOVAL_DONE;
}

bool images_retry_all(void) {
        _cleanup_listing_ StateListing listing = state_list(DIR_OUTDATED);

        for (const char *file; (file = state_next(&listing));) {
                const char *suffix = strrchr(file, '.');
                char name[DOMAIN_NAME_SIZE];

                if (!suffix || !streq(suffix, IMAGE_SUFFIX))
                        continue;
                (void) snprintf(name, sizeof(name), "%.*s", (int) (suffix - file), file);
                if (remove_within(name, SCOPE_OUTDATED, RETRY_USEC, true) == REMOVAL_UNANSWERED)
                        return false;
        }
        return true;
}
