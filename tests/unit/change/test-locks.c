/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The test's own process stands in for a neighbour's QEMU. A descriptor in transit stands in for a request, which keeps its file open too. */

#include "locks.h"

#include "scratch.h"

#include <sys/prctl.h>
#include <sys/socket.h>

static RecordedDisk disk = { .key.qemu_pid = 7 };
static int image;

static void set_up(void) {
        struct stat st;

        scratch_set_up();
        cr_assert_eq(chdir(scratch), 0);
        COPY_STRING(disk.place, "image");
        image = open(disk.place, O_RDONLY | O_CREAT | O_CLOEXEC, 0600);
        cr_assert(fstat(image, &st) == 0 && prctl(PR_SET_NAME, "qemu-system") == 0);
        disk.device = st.st_dev;
}

TestSuite(locks, .init = set_up, .fini = scratch_tear_down, .timeout = 60);

static int open_locked(const char *path) {
        int fd = open(path, O_RDONLY | O_CREAT | O_CLOEXEC, 0600);

        cr_assert_eq(
                fcntl(fd, F_OFD_SETLK, &(struct flock){ .l_type = F_RDLCK, .l_start = 100, .l_len = 2 }), 0);
        return fd;
}

/* Closing the result ends the request. */
static int leave_request(const char *path) {
        _cleanup_close_ int fd = open_locked(path);
        alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof(fd))] = {};
        struct msghdr message = { .msg_control = control, .msg_controllen = sizeof(control) };
        struct cmsghdr *head = CMSG_FIRSTHDR(&message);
        int pair[2];

        *head = (struct cmsghdr){ CMSG_LEN(sizeof(fd)), SOL_SOCKET, SCM_RIGHTS };
        memcpy(CMSG_DATA(head), &fd, sizeof(fd));
        cr_assert(socketpair(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0, pair) == 0 &&
                  sendmsg(pair[0], &message, 0) == 0);
        close(pair[0]);
        return pair[1];
}

Test(locks, a_request_keeps_the_lock_until_it_ends) {
        int request = leave_request(disk.place);

        cr_expect_not(locks_left_file(&disk, image));
        close(request);
        cr_expect(locks_left_file(&disk, image));
}

Test(locks, a_neighbour_neither_hides_a_request_nor_stands_for_one) {
        _cleanup_close_ int neighbour = open_locked(disk.place);
        [[maybe_unused]] _cleanup_close_ int copy = dup(neighbour);
        int request = leave_request(disk.place);

        cr_expect_not(locks_left_file(&disk, image));
        close(request);
        cr_expect(locks_left_file(&disk, image));
}

Test(locks, a_guest_that_has_not_exited_is_not_its_own_neighbour) {
        [[maybe_unused]] _cleanup_close_ int own = open_locked(disk.place);

        disk.key.qemu_pid = getpid();
        cr_expect_not(locks_left_file(&disk, image));
}

Test(locks, a_device_is_free_once_no_node_of_the_guest_or_the_host_is_locked) {
        const InstanceIds guest = { .private_dev = disk.device };
        int request = leave_request("node");

        cr_expect_not(locks_left_device(&disk, &guest));
        cr_expect(locks_left_device(&disk, &(InstanceIds){ .private_dev = ~disk.device }), "another guest");
        close(request);
        request = leave_request(disk.place);
        cr_expect_not(
                locks_left_device(&disk, &(InstanceIds){ .private_dev = ~disk.device }), "the host's node");
        cr_expect_not(locks_left_device(&disk, &(InstanceIds){}), "its /dev is unknown");
        close(request);
}
