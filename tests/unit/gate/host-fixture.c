/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "host-fixture.h"

#include "basic/subprocess.h"
#include "gate/gate.h"
#include "qemu/domain-files.h"
#include "scratch.h"

#include <limits.h>
#include <sched.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/wait.h>

static const char *const replaced[] = { "/etc", "/run", "/var/lib", "/var/log" };
static int hook_program = -1; /* the build may be in one of those */

void put_directory(const char *path) {
        char prefix[PATH_MAX];

        for (const char *end = path; *end;) {
                end = strchrnul(end + 1, '/');
                (void) snprintf(prefix, sizeof(prefix), "%.*s", (int) (end - path), path);
                cr_assert(mkdir(prefix, 0755) == 0 || errno == EEXIST, "%s", prefix);
        }
}

void put_file(const char *path, const char *text) {
        char parent[PATH_MAX];

        (void) snprintf(parent, sizeof(parent), "%.*s", (int) (strrchr(path, '/') - path), path);
        put_directory(parent);
        cr_assert_eq(write_file_atomic(path, &(FileContents){ .bytes = text, .size = strlen(text) }), 0,
                "%s", path);
}

void host_set_up(void) {
        cr_assert_eq(geteuid(), 0, "this test needs a mount namespace: run it as root");
        cr_assert(starts_with(CONFDIR, "/etc/"), "this test would write to " CONFDIR);
        hook_program = open(HOOK_PROGRAM, O_PATH | O_CLOEXEC);
        cr_assert_geq(hook_program, 0);
        scratch_set_up();
        cr_assert_eq(unshare(CLONE_NEWNS), 0, "%s", strerror(errno));
        cr_assert_eq(mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL), 0);
        for (size_t i = 0; i < ELEMENTSOF(replaced); i++) {
                const char *source = scratch_path(replaced[i] + 1);

                put_directory(source);
                cr_assert_eq(mount(source, replaced[i], NULL, MS_BIND, NULL), 0, "%s", replaced[i]);
        }
        for (StateDir dir = DIR_NONE + 1; dir < _STATE_DIR_MAX; dir++) {
                state_dir_relocate(dir, NULL);
                if (state_dir_rules(dir)->creator != MADE_BY_WRITER)
                        put_directory(state_dir_path(dir));
        }
        put_directory(LIBVIRT_STATUS_DIR);
        put_directory(LIBVIRT_SAVE_DIR);
        put_file(LIBVIRT_DEFINITION_DIR "/web.xml", WEB_XML);
        put_file(HOOK_SCRIPT_PATH, "");
}

void host_tear_down(void) {
        scratch_tear_down();
}

void put_status(const char *job) {
        char xml[500];

        (void) snprintf(xml, sizeof(xml),
                "<domstatus state='running' reason='booted' pid='1'><job type='none' async='%s'/><devices/>" WEB_XML
                "</domstatus>",
                job);
        put_file(LIBVIRT_STATUS_DIR "/web.xml", xml);
}

void host_connect(const char *member) {
        char text[200];

        put_file(CLUSTER_ENABLED_PATH, "");
        (void) snprintf(text, sizeof(text), "fence-virt declaration 1\nname %s\nend\n", member);
        cr_assert_eq(state_write(DIR_EXEC_STATE, GATE_DECLARATION, text, STATE_NO_SYNC), 0);
}

HookResult hook_call(const char *operation, const char *suboperation) {
        _cleanup_close_ int input = memfd_create("input", MFD_CLOEXEC),
                            errors = memfd_create("errors", MFD_CLOEXEC);
        HookResult result = {};
        char program[32];
        pid_t pid;

        (void) snprintf(program, sizeof(program), "/proc/self/fd/%d", SPAWN_FDS - 1);
        cr_assert_eq(pwrite(input, WEB_XML, strlen(WEB_XML), 0), (ssize_t) strlen(WEB_XML));
        cr_assert_eq(
                subprocess_spawn((const char *const[]){ program, "web", operation, suboperation, "-", NULL },
                        environ, (const int[]){ input, errors, errors, hook_program }, SPAWN_UNBLOCKED,
                        &pid),
                0);
        cr_assert(waitpid(pid, &result.status, 0) == pid && WIFEXITED(result.status), "%s", operation);
        result.status = WEXITSTATUS(result.status);
        cr_assert_geq(pread(errors, result.errors, sizeof(result.errors) - 1, 0), 0);
        return result;
}

HeldStart open_reboot(void) {
        return (HeldStart){ HELD_RESTART, WEB_UUID, "web", now_boottime(), clock_usec(CLOCK_REALTIME),
                PERMIT_KILL, now_boottime() + 60 * USEC_PER_SEC };
}
