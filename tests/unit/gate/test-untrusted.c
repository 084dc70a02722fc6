/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Plants something under every name in tests/data/vectors/state-names, in each directory that a service can write, and runs the code that root
 * runs there. Nothing outside may be opened or changed, and nothing may hang. tests/lab/untrusted-state does the same with the installed
 * programs and real users. */

#include "libvirt-fixture.h"

#include "basic/text-file.h"
#include "gate/inventory-text.h"
#include "gate/saved-image.h"
#include "gate/start-lock.h"
#include "ipc/host-command.h"
#include "state/paths.h"
#include "verbs.h"

#include <ftw.h>
#include <limits.h>
#include <sys/inotify.h>

#define OUTSIDE "/var/lib/outside"
#define ODD     "a b\n'\"$(x)\\n\033[0m\377-*"

enum { SERVICE_UID = 12345 };

typedef enum Plant {
        PLANT_LINK = 1, /* to a file */
        PLANT_DIRECTORY_LINK,
        PLANT_DANGLING_LINK,
        PLANT_FIFO,
        PLANT_OVERSIZED,
        PLANT_ODD_NAME,
        PLANT_DIRECTORY,
} Plant;

static char *names;
static int outside_events = -1;

static void each_name(const char *directory, void (*visit)(const char *path, Plant plant), Plant plant) {
        _cleanup_free_ char *copy = strdup(names);
        char path[PATH_MAX];

        for (char *rest = copy, *name; (name = strsep(&rest, "\n")) && name[0];) {
                const char *uuid = strstr(name, "UUID");

                if (uuid)
                        (void) snprintf(path, sizeof(path), "%s/%.*s" WEB_UUID "%s", directory,
                                (int) (uuid - name), name, uuid + strlen("UUID"));
                else
                        (void) snprintf(path, sizeof(path), "%s/%s", directory, name);
                visit(path, plant);
        }
}

static void put_bystander(const char *path, Plant plant) {
        put_file(path, "1");
}

static void set_up(void) {
        cr_assert_eq(text_file_read(VECTORS_DIR "/state-names", &names), 0);
        libvirt_set_up();
        each_name(OUTSIDE, put_bystander, 0);
        put_file(OUTSIDE "/fence-virt.conf", "");
        outside_events = inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
        cr_assert_geq(inotify_add_watch(outside_events, OUTSIDE, IN_ALL_EVENTS), 0);
        /* The last valid configuration is read only then. */
        put_file(CONFDIR "/fence-virt.conf", "invalid");
}

static void tear_down(void) {
        free(names);
        libvirt_tear_down();
}

TestSuite(untrusted, .init = set_up, .fini = tear_down, .timeout = 100);

static void put_link(const char *target, const char *path) {
        cr_assert(symlink(target, path) == 0 && lchown(path, SERVICE_UID, SERVICE_UID) == 0, "%s", path);
}

static void plant_one(const char *path, Plant plant) {
        char other[PATH_MAX + sizeof(ODD)];

        (void) unlink(path);
        switch (plant) {
        case PLANT_LINK:
                put_link(OUTSIDE "/hosts", path);
                break;
        case PLANT_DIRECTORY_LINK:
                put_link(OUTSIDE, path);
                break;
        case PLANT_DANGLING_LINK:
                put_link(OUTSIDE "/new", path);
                break;
        case PLANT_FIFO:
                cr_assert_eq(mkfifo(path, 0666), 0);
                break;
        case PLANT_OVERSIZED:
                put_file(path, "restart web\n");
                cr_assert_eq(truncate(path, (off_t) 1 << 40), 0);
                break;
        case PLANT_ODD_NAME:
                (void) snprintf(other, sizeof(other), "%s" ODD, path);
                put_file(other, ODD);
                break;
        case PLANT_DIRECTORY:
                put_directory(path);
                (void) snprintf(other, sizeof(other), "%s/link", path);
                put_link(OUTSIDE, other);
                break;
        }
}

static void ignore_dropped(const DroppedStart *dropped, void *userdata) {}

static void read_key(const char *path, Plant plant) {
        _cleanup_free_ char *text = NULL;

        (void) state_read_path(path, 4096, &text);
}

/* All but the starter, which may rightly wait for ever: the planted files can close the gate. */
static void run_readers(void) {
        static const char *const hooks[][2] = { { "start", "-" }, { "prepare", "begin" },
                { "start", "begin" }, { "migrate", "begin" }, { "started", "begin" }, { "stopped", "end" },
                { "release", "end" } };
        _cleanup_(gate_done) Gate gate = {};

        (void) gate_load(&gate);
        (void) gate_is_only_host();
        (void) gate_is_overridden();
        (void) held_was_seen_elsewhere(WEB_UUID, "web");
        (void) inventory_count_running(2);
        (void) doubt_covers(WEB_UUID, 1);
        (void) held_read(WEB_UUID);
        (void) host_command(&(HostCommand){ HOST_SETTLED }, 0, &(HostReply){});
        dropped_each(ignore_dropped, NULL);
        each_name(KEYS_DIR, read_key, 0);
        /* With a lease, the hook reads the record and the renewal, too. */
        int lease = start_lease_begin(DIR_LEASES, WEB_UUID, 1);
        for (size_t i = 0; i < ELEMENTSOF(hooks); i++)
                (void) hook_call(hooks[i][0], hooks[i][1]);
        start_lease_end(DIR_LEASES, WEB_UUID, lease);
        (void) gate_doubt_images();
        (void) gate_open(false);
        (void) gate_open(true);
}

static void expect_untouched(const char *place) {
        union {
                struct inotify_event event;
                char bytes[sizeof(struct inotify_event) + NAME_MAX + 1];
        } first = {};

        cr_assert_lt(read(outside_events, &first, sizeof(first)), 0, "through %s: event 0x%x for \"%s\"",
                place, first.event.mask, first.event.name);
}

static int remove_below(const char *path, const struct stat *st, int type, struct FTW *walk) {
        return walk->level == 0 ? 0 : remove(path);
}

static void clear(StateDir dir) {
        cr_assert_eq(nftw(state_dir_path(dir), remove_below, 8, FTW_DEPTH | FTW_PHYS), 0);
}

static void prepare_host(void) {
        host_connect("web");
        cr_assert_eq(
                state_touch(DIR_HOOK_RUN, "waited", 0), 0); /* so that the hook does not wait for the gate */
        put_status("none");
        put_file(LIBVIRT_SAVE_DIR "/web.save", "memory");
}

/* What was planted must not keep the starter from ending, nor from making the next restart. */
static void expect_restart(void) {
        const HeldStart held = open_reboot();

        cr_assert(unlink(CLUSTER_ENABLED_PATH) == 0 && unlink(LIBVIRT_STATUS_DIR "/web.xml") == 0);
        (void) unlink(LIBVIRT_SAVE_DIR "/web.save");
        cr_assert_eq(held_remove(WEB_UUID), 0);
        start_lock_remove(WEB_UUID, UINT64_MAX);
        cr_assert_eq(held_add(&held), 0);
        gate_start_held();
        cr_expect(held_has_instance_since(WEB_UUID, "web", held.id));
        cr_expect_not(gate_has_unfinished_work());
        expect_untouched("the starter");
}

static void plant_in(StateDir dir, Plant plant) {
        put_directory(state_dir_path(dir));
        clear(dir);
        each_name(state_dir_path(dir), plant_one, plant);
}

static void try_each_directory(Plant plant) {
        for (StateDir dir = DIR_NONE + 1; dir < _STATE_DIR_MAX; dir++) {
                const StateDirRules *rules = state_dir_rules(dir);

                if (!state_dir_is_untrusted(dir) || !((rules->readers | rules->writers) & BY_ROOT))
                        continue;
                prepare_host();
                plant_in(dir, plant);
                run_readers();
                expect_untouched(rules->path);
                clear(dir);
        }
        prepare_host();
        for (StateDir dir = DIR_NONE + 1; dir < _STATE_DIR_MAX; dir++)
                if (state_dir_is_untrusted(dir))
                        plant_in(dir, plant);
        expect_restart();
}

Test(untrusted, a_link_to_a_file_is_not_followed) {
        try_each_directory(PLANT_LINK);
}

Test(untrusted, a_link_to_a_directory_is_not_followed) {
        try_each_directory(PLANT_DIRECTORY_LINK);
}

Test(untrusted, nothing_is_created_through_a_dangling_link) {
        try_each_directory(PLANT_DANGLING_LINK);
}

Test(untrusted, a_fifo_blocks_nothing) {
        try_each_directory(PLANT_FIFO);
}

Test(untrusted, an_oversized_file_is_not_read) {
        try_each_directory(PLANT_OVERSIZED);
}

Test(untrusted, an_odd_name_is_ignored) {
        try_each_directory(PLANT_ODD_NAME);
}

Test(untrusted, a_directory_is_not_entered) {
        try_each_directory(PLANT_DIRECTORY);
}

Test(untrusted, a_link_in_place_of_a_directory_is_not_followed) {
        for (StateDir dir = DIR_NONE + 1; dir < _STATE_DIR_MAX; dir++) {
                if (!state_dir_is_untrusted(state_dir_rules(dir)->parent))
                        continue;
                (void) rmdir(state_dir_path(dir));
                put_link(OUTSIDE, state_dir_path(dir));
        }
        prepare_host();
        cr_expect_eq(image_state("web", &(GateDomain){ WEB_UUID }), IMAGE_CURRENT, "that is no fence");
        run_readers();
        expect_untouched("a directory");
        expect_restart();
}

Test(untrusted, control_the_test_notices_a_reader_that_follows_a_link) {
        char byte, event[sizeof(struct inotify_event) + NAME_MAX + 1];

        plant_in(DIR_GATE, PLANT_LINK);
        cr_expect_eq(read_file(AT_FDCWD, GATE_DIR "/" GATE_REASON, 0, &byte, 1), 1);
        cr_expect_gt(read(outside_events, event, sizeof(event)), 0);
}
