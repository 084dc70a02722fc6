/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* The main process of fence-virt-start.service. It never asks libvirt: it keeps a child for each domain that has a record (start.h), and one
 * for the images that are still to be set aside. */

#include "basic/file-io.h"
#include "basic/log.h"
#include "basic/wait.h"
#include "gate/held-start.h"
#include "images.h"
#include "protocol/wire.h"
#include "qemu/qemu-conf.h"
#include "start.h"
#include "state/files.h"
#include "verbs.h"

#include <poll.h>
#include <signal.h>
#include <sys/inotify.h>
#include <sys/signalfd.h>
#include <sys/wait.h>

/* After a boot, only so many automatic starts begin in this time, unless they end sooner. They would take all threads of libvirtd. */
#define BURST_USEC (2 * USEC_PER_SEC)
enum { BURST_MAX = 4 };
/* Further automatic starts wait for one of these to end. TasksMax= leaves room for the starts of requests. */
enum { AUTOMATIC_MAX = 256 };
/* After a child has crashed, or libvirt has not answered about an image. */
#define RETRY_USEC  (2 * USEC_PER_SEC)
#define SETTLE_USEC (30 * USEC_PER_SEC)
#define POLL_USEC   (200 * USEC_PER_MSEC)

typedef struct Child {
        char uuid[DOMAIN_UUID_SIZE]; /* "" for the images */
        bool is_automatic;
        pid_t pid; /* 0: it has failed */
        uint64_t since_usec;
} Child;

typedef struct Starters {
        Child *children;
        size_t n;
        bool has_records; /* in this round */
        bool gate_is_closed;
        uint64_t delay_usec; /* between automatic starts, or 0 */
        uint64_t due_usec; /* when one of them was last seen under way */
        uint64_t marks_usec; /* the time of DIR_OUTDATED when its last child began */
} Starters;

static Child *find_child(const Starters *s, const char *uuid) {
        for (size_t i = 0; i < s->n; i++)
                if (streq(s->children[i].uuid, uuid))
                        return &s->children[i];
        return NULL;
}

static void spawn(Starters *s, const char *uuid, bool is_automatic) {
        Child *children = array_grow(s->children, s->n, sizeof(*children));

        if (!children)
                return;
        s->children = children;
        pid_t pid = fork();
        if (pid == 0) {
                if (uuid[0])
                        (void) start_serve_domain(uuid);
                _exit(uuid[0] || images_retry_all() ? EXIT_SUCCESS : EXIT_FAILURE);
        }
        if (pid < 0)
                log_warning_errno(errno, "Failed to create a process, retrying: %m");
        children[s->n] = (Child){ "", is_automatic, pid > 0 ? pid : 0, now_monotonic() };
        COPY_STRING(children[s->n].uuid, uuid);
        s->n++;
}

static void reap(Starters *s) {
        size_t n = 0;

        for (size_t i = 0; i < s->n; i++) {
                Child child = s->children[i];
                int status = 0;

                if (child.pid > 0 && waitpid(child.pid, &status, WNOHANG) > 0) {
                        if (status == 0)
                                continue;
                        child.pid = 0;
                        child.since_usec = now_monotonic();
                }
                if (child.pid > 0 || now_monotonic() < child.since_usec + RETRY_USEC)
                        s->children[n++] = child;
                else if (!child.uuid[0])
                        s->marks_usec = 0;
        }
        s->n = n;
}

static bool has_room_for_automatic(const Starters *s) {
        size_t n = 0, n_recent = 0;

        for (const Child *child = s->children; child && child < s->children + s->n; child++) {
                n += child->is_automatic;
                n_recent += child->is_automatic && now_monotonic() < child->since_usec + BURST_USEC;
        }
        if (s->due_usec != 0 && now_monotonic() < s->due_usec + s->delay_usec)
                return false;
        return !s->gate_is_closed && n < AUTOMATIC_MAX && n_recent < BURST_MAX;
}

static bool is_due(const HeldStart *held) {
        StartCause cause = held_report_read(held).progress.cause;

        return held_is_automatic(held) &&
               (start_cause_class(cause) == START_WAITS_BRIEFLY || cause == START_CAUSE_GATE_CLOSED);
}

/* The delay counts from the end of a start, since all of them may have to wait for libvirt first. */
static void note_under_way(const HeldStart *held, void *userdata) {
        Starters *s = userdata;

        if (find_child(s, held->uuid) && is_due(held))
                s->due_usec = now_monotonic();
}

static void serve(const HeldStart *held, void *userdata) {
        Starters *s = userdata;

        s->has_records = true;
        if (find_child(s, held->uuid) || (held_is_automatic(held) && !has_room_for_automatic(s)))
                return;
        spawn(s, held->uuid, held_is_automatic(held));
        if (held_is_automatic(held))
                s->due_usec = now_monotonic();
}

static uint64_t read_delay(void) {
        _cleanup_free_ char *text = NULL;

        return qemu_conf_read(&text) < 0 ? 0 : qemu_conf_number(text, "auto_start_delay", 0) * USEC_PER_MSEC;
}

/* A standby record does not count. */
static bool has_files(StateDir dir) {
        _cleanup_listing_ StateListing listing = state_list(dir);

        for (const char *name; (name = state_next(&listing));)
                if (dir != DIR_HELD || wire_is_uuid(name))
                        return true;
        return false;
}

static void serve_images(Starters *s) {
        _cleanup_close_ int dir = state_dir_open(DIR_OUTDATED);
        uint64_t usec = dir < 0 ? 0 : file_time(dir, ".");

        if (usec == s->marks_usec || find_child(s, ""))
                return;
        s->marks_usec = usec;
        if (has_files(DIR_OUTDATED))
                spawn(s, "", false);
}

/* Both descriptors only shorten the wait. */
static void await_event(int records, int exits) {
        struct pollfd fds[] = { { records, POLLIN }, { exits, POLLIN } };
        char events[4096];

        (void) poll_until(fds, ELEMENTSOF(fds), now_monotonic() + POLL_USEC);
        for (size_t i = 0; i < ELEMENTSOF(fds); i++)
                while (read(fds[i].fd, events, sizeof(events)) > 0)
                        continue;
}

void gate_start_held(void) {
        Starters s = { .delay_usec = read_delay() };
        sigset_t signals;

        (void) sigemptyset(&signals);
        (void) sigaddset(&signals, SIGCHLD);
        (void) sigprocmask(SIG_BLOCK, &signals, NULL);
        _cleanup_close_ int records = inotify_init1(IN_NONBLOCK | IN_CLOEXEC),
                            exits = signalfd(-1, &signals, SFD_NONBLOCK | SFD_CLOEXEC);
        (void) inotify_add_watch(records, state_dir_path(DIR_HELD), IN_CLOSE_WRITE | IN_MOVED_TO);
        (void) libvirt_initialize();
        state_remove_strays(DIR_HELD, wire_is_uuid);
        for (;; await_event(records, exits)) {
                reap(&s);
                s.has_records = false;
                s.gate_is_closed = !gate_is_open() && gate_is_enforced();
                if (s.delay_usec > 0)
                        held_each(note_under_way, &s);
                held_each(serve, &s);
                serve_images(&s);
                if (!s.has_records && s.n == 0)
                        break;
        }
        free(s.children);
}

bool gate_has_unfinished_work(void) {
        return has_files(DIR_HELD) || has_files(DIR_HELD_STORED) || has_files(DIR_OUTDATED);
}

static void note_if_due(const HeldStart *held, void *userdata) {
        if (is_due(held))
                *(bool *) userdata = true;
}

void gate_await_automatic_starts(void) {
        uint64_t deadline_usec = now_monotonic() + SETTLE_USEC;

        for (bool has_due = true; TAKE(has_due, false) && wait_interval(POLL_USEC, deadline_usec);)
                held_each(note_if_due, &has_due);
}
