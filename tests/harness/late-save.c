/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Preloaded into libvirtd 9.0, delays the calls of one save so that it completes after a destroy has returned:
 *
 *   1. The save waits for its image to be flushed, with the domain unlocked. It creates FLUSHING.
 *   2. The destroy kills QEMU, and briefly unlocks the domain, which still counts as active.
 *   3. The save finds the domain active, completes the image, and waits for the job that the destroy holds.
 *   4. The destroy returns. The save is not scheduled until GO exists, and only then reports its image.
 *
 * Only a save that begins while ARMED exists is delayed. */

#ifndef _GNU_SOURCE
#define _GNU_SOURCE
#endif
#include <dlfcn.h>
#include <fcntl.h>
#include <poll.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <unistd.h>

#define ARMED    "/run/late-save.armed"
#define FLUSHING "/run/late-save.flushing"
#define WRITTEN  "/run/late-save.written"
#define GO       "/run/late-save.go"

#define REAL(function) ((typeof(&(function))) dlsym(RTLD_NEXT, #function))

int virDomainObjBeginAsyncJob(void *domain, int job, int operation, unsigned long flags);
int virDomainObjBeginNestedJob(void *domain, int job);
int virFileWrapperFdClose(void *wrapper);
int virProcessKillPainfullyDelay(pid_t pid, bool force, unsigned delay, bool group);
void virObjectLock(void *object);

enum { IDLE, IS_FLUSHING, DESTROY_UNLOCKED, IS_WRITTEN };

static atomic_int step;
static void *_Atomic saved_domain;
static _Thread_local bool saves, destroys;

static void touch(const char *path) {
        (void) close(open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0644));
}

static void wait_for_step(int wanted) {
        while (step < wanted)
                (void) poll(NULL, 0, 5);
}

int virDomainObjBeginAsyncJob(void *domain, int job, int operation, unsigned long flags) {
        saves = unlink(ARMED) == 0;
        if (saves) {
                saved_domain = domain;
                step = IDLE;
        }
        return REAL(virDomainObjBeginAsyncJob)(domain, job, operation, flags);
}

int virFileWrapperFdClose(void *wrapper) {
        int r = REAL(virFileWrapperFdClose)(wrapper);

        if (saves && step == IDLE) {
                step = IS_FLUSHING;
                touch(FLUSHING);
                wait_for_step(DESTROY_UNLOCKED);
        }
        return r;
}

int virProcessKillPainfullyDelay(pid_t pid, bool force, unsigned delay, bool group) {
        destroys = step == IS_FLUSHING;
        return REAL(virProcessKillPainfullyDelay)(pid, force, delay, group);
}

void virObjectLock(void *object) {
        if (destroys && object == saved_domain) {
                destroys = false;
                step = DESTROY_UNLOCKED;
                wait_for_step(IS_WRITTEN);
        }
        REAL(virObjectLock)(object);
}

int virDomainObjBeginNestedJob(void *domain, int job) {
        if (saves && step == DESTROY_UNLOCKED) {
                void (*unlock)(void *) = dlsym(RTLD_DEFAULT, "virObjectUnlock");

                saves = false;
                unlock(domain);
                touch(WRITTEN);
                step = IS_WRITTEN;
                while (access(GO, F_OK) < 0)
                        (void) poll(NULL, 0, 5);
                virObjectLock(domain);
        }
        return REAL(virDomainObjBeginNestedJob)(domain, job);
}
