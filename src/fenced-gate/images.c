/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "images.h"

#include "basic/file-io.h"
#include "basic/log.h"
#include "qemu/domain-files.h"

#include <limits.h>
#include <stdio.h>
#include <sys/wait.h>

/* A reboot on another host waits three seconds for the image to go. */
enum { FIRST_ATTEMPT_SEC = 2, RETRY_SEC = 10 };

/* Also the exit status of the child. */
typedef enum Removal { REMOVAL_UNANSWERED = 0, REMOVAL_FAILED, REMOVAL_DONE } Removal;

typedef struct Sweep {
        const Gate *gate;
        const FenceList *list;
        bool unanswered; /* libvirt is not asked about the remaining domains */
} Sweep;

/* A mount may be missing until libvirt has started, and our sandbox hides some link targets. */
static bool is_plainly_absent(const char *name) {
        return access(LIBVIRT_STATUS_DIR "/autostarted", F_OK) == 0 && access(LIBVIRT_SAVE_DIR, F_OK) == 0 &&
               !image_may_exist(name);
}

/* libvirt reports a cached flag, but restores whatever file it finds. */
static bool has_image(virDomainPtr domain, const char *image) {
        if (access(image, F_OK) == 0)
                return true;
        return !(errno == ENOENT && access(LIBVIRT_SAVE_DIR, F_OK) == 0) &&
               virDomainHasManagedSaveImage(domain, 0) != 0;
}

static bool keep_data(const char *image, const char *aside) {
        return link(image, aside) >= 0 || (errno == EEXIST && unlink(aside) >= 0 && link(image, aside) >= 0);
}

/* The peers discard their record of the fence next. */
static void sync_directory(void) {
        _cleanup_close_ int dir = open(LIBVIRT_SAVE_DIR, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

        if (dir < 0 || fsync(dir) < 0)
                sync();
}

/* Only libvirt removes the file: it holds the domain's lock for that, so no restore has the image open. */
static Removal remove_image(const char *name) {
        _cleanup_(virConnectClosep) virConnectPtr connection = virConnectOpen("qemu:///system");
        _cleanup_domain_ virDomainPtr domain = connection ? virDomainLookupByName(connection, name) : NULL;
        char image[PATH_MAX], aside[PATH_MAX];

        if (!domain && (!connection || virGetLastErrorCode() != VIR_ERR_NO_DOMAIN))
                return REMOVAL_UNANSWERED;
        if (!domain)
                return image_may_exist(name) ? REMOVAL_FAILED : REMOVAL_DONE;
        (void) snprintf(image, sizeof(image), LIBVIRT_SAVE_DIR "/%s" IMAGE_SUFFIX, name);
        (void) snprintf(aside, sizeof(aside), LIBVIRT_SAVE_DIR "/%s.fenced", name);
        if (!has_image(domain, image))
                return REMOVAL_DONE;
        bool kept = keep_data(image, aside);
        /* A worker may remove it first. */
        if (virDomainManagedSaveRemove(domain, 0) < 0 && has_image(domain, image))
                return REMOVAL_FAILED;
        log_warning(
                "%s may have been reported as fenced, so it will boot instead of resuming. Its managed save image %s%s.",
                name, kept ? "is now " : "was removed", kept ? aside : "");
        sync_directory();
        return REMOVAL_DONE;
}

/* In a child, because neither libvirt's calls nor the storage have a timeout. */
static Removal remove_within(const char *name, unsigned seconds, bool ask_libvirt) {
        pid_t child = fork();
        int status;

        if (child == 0) {
                (void) alarm(seconds);
                _exit(is_plainly_absent(name) ? REMOVAL_DONE
                        : ask_libvirt         ? (int) remove_image(name)
                                              : REMOVAL_UNANSWERED);
        }
        if (child < 0 || waitpid(child, &status, 0) < 0 || !WIFEXITED(status))
                return REMOVAL_UNANSWERED;
        return (Removal) WEXITSTATUS(status);
}

static int set_aside(const char *name, int fd, void *userdata) {
        Sweep *sweep = userdata;
        _cleanup_free_ char *xml = NULL;
        size_t size = 0;

        (void) domain_file_read(fd, &xml, &size);
        const GateDomain domain = gate_match(sweep->gate, name, xml ?: "", size);
        if (!fence_list_has(sweep->list, name, &domain))
                return 0;
        Removal removal = remove_within(name, FIRST_ATTEMPT_SEC, !sweep->unanswered);
        if (removal == REMOVAL_DONE) {
                image_unmark(name);
                return 0;
        }
        if (removal == REMOVAL_FAILED)
                log_error(
                        "Failed to set aside the managed save image of %s, which must not be restored. Run: virsh managedsave-remove %s",
                        name, name);
        else if (!TAKE(sweep->unanswered, true))
                log_notice(
                        "libvirt does not answer. Outdated managed save images are set aside once it does, and not restored until then.");
        int r = image_mark_outdated(name);
        return r < 0 ? log_error_errno(
                               r, "Failed to mark the image of %s in " GATE_OUTDATED_DIR ": %m", name)
                     : 0;
}

int images_set_aside(const Gate *gate, const FenceList *list) {
        Sweep sweep = { gate, list };

        return domain_files_each(LIBVIRT_DEFINITION_DIR, set_aside, &sweep);
}

static Removal retry(const char *name) {
        Removal removal = remove_within(name, RETRY_SEC, true);

        if (removal == REMOVAL_DONE)
                image_unmark(name);
        return removal;
}

bool images_retry(const char *name) {
        return retry(name) == REMOVAL_DONE;
}

bool images_retry_all(void) {
        _cleanup_(closedirp) DIR *dir = opendir(GATE_OUTDATED_DIR);
        struct dirent *entry;

        while (dir && (entry = readdir(dir))) {
                char *suffix = strrchr(entry->d_name, '.');

                if (!suffix || !streq(suffix, IMAGE_SUFFIX))
                        continue;
                *suffix = '\0';
                if (image_is_marked(entry->d_name) && retry(entry->d_name) == REMOVAL_UNANSWERED)
                        return false;
        }
        return true;
}
