/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "libvirt-fixture.h"

#include "basic/child.h"
#include "basic/log.h"
#include "qemu/change.h"

#include <stdio.h>

#define URI "test:///default" /* all connections of a process share its state */

FakeLibvirt libvirt;
static virConnectPtr connection;
static virDomainPtr web;
static pid_t qemu;

virConnectPtr real_open(const char *uri) __asm__("__real_virConnectOpen");
virConnectPtr fake_open(const char *uri) __asm__("__wrap_virConnectOpen");
virConnectPtr fake_open_auth(const char *uri, virConnectAuthPtr auth, unsigned flags) __asm__(
        "__wrap_virConnectOpenAuth");
int fake_version(virConnectPtr c, unsigned long *ret) __asm__("__wrap_virConnectGetLibVersion");
int real_create(virDomainPtr domain) __asm__("__real_virDomainCreate");
int fake_create(virDomainPtr domain) __asm__("__wrap_virDomainCreate");

virConnectPtr fake_open(const char *uri) {
        return streq(uri, "qemu:///system") ? real_open(URI) : NULL;
}

virConnectPtr fake_open_auth(const char *uri, virConnectAuthPtr auth, unsigned flags) {
        return fake_open(uri);
}

int fake_version(virConnectPtr c, unsigned long *ret) {
        *ret = libvirt.version;
        return 0;
}

static void launch_qemu(void) {
        int ready[2];
        char byte;

        cr_assert_eq(pipe2(ready, O_CLOEXEC), 0);
        qemu = child_fork(ready[1]);
        if (qemu == 0) {
                int fd = open(LIBVIRT_STATUS_DIR "/web.pid", O_WRONLY | O_CREAT | O_CLOEXEC, 0644);

                if (fcntl(fd, F_SETLK, &(struct flock){ .l_type = F_WRLCK }) == 0 &&
                        dprintf(fd, "%d", (int) getpid()) > 0 && write(ready[1], "", 1) == 1)
                        (void) pause();
                _exit(EXIT_FAILURE);
        }
        safe_close(ready[1]);
        cr_assert_eq(read(ready[0], &byte, 1), 1);
        safe_close(ready[0]);
        put_status("start");
        libvirt.n_launches++;
}

/* The wrapper hides every other failure from libvirt. */
static bool hook_admits(const char *operation) {
        if (libvirt.before_hook)
                libvirt.before_hook(operation);
        int status = hook_call(operation, "begin").status;
        return status != HOOK_LOCKED && status != HOOK_REFUSED;
}

int fake_create(virDomainPtr domain) {
        libvirt.n_attempts++;
        if (!hook_admits("prepare") || !hook_admits("start")) {
                (void) hook_call("stopped", "end");
                (void) hook_call("release", "end");
                return virDomainSuspend(domain); /* fails for a stopped domain, and so leaves an error */
        }
        launch_qemu();
        cr_expect_eq(hook_call("started", "begin").status, 0);
        return real_create(domain);
}

bool libvirt_start(void) {
        return fake_create(web) >= 0;
}

void libvirt_set_autostart(void) {
        cr_assert_eq(virDomainSetAutostart(web, 1), 0);
}

void libvirt_set_up(void) {
        host_set_up();
        log_set_max_level(-1);
        libvirt.version = 11003000;
        cr_assert_geq(libvirt_initialize(), 0);
        connection = real_open(URI);
        web = virDomainDefineXML(connection, WEB_XML);
        cr_assert(web);
}

void libvirt_tear_down(void) {
        if (qemu > 0)
                child_kill(qemu);
        (void) virDomainFree(web);
        (void) virConnectClose(connection);
        host_tear_down();
}
