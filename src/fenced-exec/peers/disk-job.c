/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "peers/disk-job.h"

#include "file-io.h"
#include "gate.h"
#include "hook-state.h"
#include "text-file.h"

#include <glob.h>
#include <signal.h>
#include <string.h>
#include <sys/file.h>
#include <sys/prctl.h>

#define LOCK_NAME "disk.lock"

Path path_join(const char *directory, const char *name) {
        Path p;

        (void) snprintf(p.text, sizeof(p.text), "%s/%s", directory, name);
        return p;
}

Path declaration_path(const HostsPaths *paths, uint32_t node) {
        Path p;

        (void) snprintf(p.text, sizeof(p.text), "%s/" GATE_DECLARATION ".%u", paths->state_dir, node);
        return p;
}

void disk_job_done(DiskJob *job) {
        free(job->states);
        *job = (DiskJob){};
}

static int write_if_changed(const char *path, const char *text) {
        _cleanup_free_ char *old = NULL;

        return text_file_read(path, &old) >= 0 && strcmp(old, text) == 0 ? 0
                                                                         : text_file_write(path, text, true);
}

static int write_declaration(const HostsPaths *paths, const char *text) {
        int r = write_if_changed(path_join(paths->state_dir, GATE_DECLARATION).text, text);

        if (r >= 0)
                (void) unlink(path_join(paths->state_dir, GATE_FENCEABLE).text);
        return r;
}

static bool has_copy(const HostsPaths *paths, const DiskJob *job, const char *path) {
        for (size_t i = 0; i < job->n_copies; i++)
                if (job->copies[i].text &&
                        strcmp(declaration_path(paths, job->copies[i].node).text, path) == 0)
                        return true;
        return false;
}

static int write_copies(const HostsPaths *paths, const DiskJob *job) {
        glob_t found = {};
        int r = 0;

        (void) glob(path_join(paths->state_dir, GATE_DECLARATION ".[0-9]*").text, GLOB_NOSORT, NULL, &found);
        for (size_t i = 0; i < found.gl_pathc; i++)
                if (!has_copy(paths, job, found.gl_pathv[i]))
                        (void) unlink(found.gl_pathv[i]);
        globfree(&found);
        for (const DeclarationCopy *copy = job->copies; copy < job->copies + job->n_copies; copy++) {
                int k = copy->text ? write_if_changed(declaration_path(paths, copy->node).text, copy->text)
                                   : 0;

                r = r < 0 ? r : k;
        }
        return r;
}

static int copy_inventory(const HostsPaths *paths) {
        const Path path = path_join(paths->state_dir, INVENTORY_NAME);
        _cleanup_free_ char *text = NULL;
        int r = text_file_read(path_join(paths->run_dir, PENDING_INVENTORY_NAME).text, &text);

        if (r >= 0)
                r = text_file_write(path.text, text, false);
        /* An outdated list could lack a domain. Without a list, an unresponsive peer vetoes every domain. */
        if (r < 0)
                (void) unlink(path.text);
        return r;
}

/* Without the lock file, /run is full or broken, and writing is still better than not. */
static int take_lock(const HostsPaths *paths) {
        int fd = open(
                path_join(paths->run_dir, LOCK_NAME).text, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);

        if (fd >= 0)
                (void) TEMP_FAILURE_RETRY(flock(fd, LOCK_EX));
        return fd;
}

DiskResult disk_job_run(const HostsPaths *paths, const DiskJob *job) {
        int lock = take_lock(paths);
        DiskResult result = { .gate = { .enabled = access(paths->enabled, F_OK) == 0,
                                      .has_hook = hook_report_read(paths->hook).state == HOOK_ACTIVE } };

        if (job->states)
                result.states =
                        text_file_write(path_join(paths->state_dir, STATES_NAME).text, job->states, true);
        if (job->declaration)
                result.declaration = write_declaration(paths, job->declaration);
        result.gate.has_declaration = access(path_join(paths->state_dir, GATE_DECLARATION).text, F_OK) == 0;
        if (job->has_copies)
                result.copies = write_copies(paths, job);
        if (job->inventory)
                result.inventory = copy_inventory(paths);
        safe_close(lock);
        return result;
}

static int run_child(const HostsPaths *paths, const DiskJob *job, pid_t parent, int fd) {
        if (prctl(PR_SET_PDEATHSIG, SIGKILL) < 0 || getppid() != parent || dup2(fd, STDOUT_FILENO) < 0)
                return -ECHILD;
        /* A stalled child must not keep the connections of guests and workers open. */
        closefrom(STDERR_FILENO + 1);

        const DiskResult result = disk_job_run(paths, job);
        return write_all(STDOUT_FILENO, &result, sizeof(result));
}

/* No exec: the parent would wait for it, and it reads from disk. */
int disk_job_fork(const HostsPaths *paths, const DiskJob *job, pid_t *ret_pid) {
        pid_t parent = getpid();
        int fds[2];

        if (pipe2(fds, O_CLOEXEC) < 0)
                return -errno;
        _cleanup_close_ int reading = fds[0], writing = fds[1];
        pid_t pid = fork();
        if (pid < 0)
                return -errno;
        if (pid == 0)
                _exit(run_child(paths, job, parent, writing) < 0 ? EXIT_FAILURE : EXIT_SUCCESS);
        *ret_pid = pid;
        return TAKE(reading, -1);
}

bool disk_job_receive(int fd, DiskResult *ret) {
        DiskResult result;

        if (read_all(fd, &result, sizeof(result)) != sizeof(result))
                return false;
        *ret = result;
        return true;
}
