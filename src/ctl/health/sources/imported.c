/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* What a host has taken over from fence_virtd, and whether that still runs. */

#include "health/sources/imported.h"
#include "basic/file-io.h"
#include "conf/conf.h"
#include "health/sources/sources.h"
#include "health/sources/unit-query.h"
#include "protocol/auth.h"
#include "qemu/procfs.h"
#include "state/directories.h"
#include "util/imported-files.h"

#include <openssl/crypto.h>
#include <sys/stat.h>
#include <systemd/sd-login.h>

static void read_dropins(ImportFacts *imported) {
        for (UnitId transport = 0; transport < _UNIT_TRANSPORT_MAX; transport++) {
                _cleanup_free_ char *path = text_format(UNIT_DROPIN, transport_names[transport], "socket"),
                                    *text = NULL;

                imported->has_dropin[transport] = access(path, F_OK) == 0;
                if (!imported->has_dropin[transport] ||
                        read_file_alloc(AT_FDCWD, path, CONF_FILE_MAX, &text) < 0)
                        continue;
                imported->has_old_dropin[transport] = starts_with(text, OLD_SWAP_LINES);
                if (transport_has_port(transport) && starts_with(text, SWAP_LINES_WITH_KEY))
                        imported->uses_key = true;
        }
        imported->lacks_local_dropin =
                !path_may_exist(LOCAL_LISTENER_DROPIN) || !path_may_exist(LOCAL_CALLBACK_DROPIN);
}

typedef struct KeyBytes {
        uint8_t data[AUTH_KEY_MAX];
        ssize_t size; /* negative if the file cannot be read */
} KeyBytes;

static void key_bytes_done(KeyBytes *key) {
        OPENSSL_cleanse(key, sizeof(*key));
}

static void read_key_bytes(const char *path, KeyBytes *key) {
        _cleanup_close_ int fd = open_readonly(AT_FDCWD, path, 0);

        key->size = fd < 0 ? fd : pread(fd, key->data, sizeof(key->data), 0);
}

static bool key_bytes_equal(const KeyBytes *a, const KeyBytes *b) {
        return a->size == b->size && CRYPTO_memcmp(a->data, b->data, (size_t) a->size) == 0;
}

/* An older file differs if a drop-in takes the credential from another place, which a restart would not change. */
static bool is_newer_than_executor(sd_bus *bus, const char *path) {
        time_t started =
                (time_t) (unit_query_time(bus, EXECUTOR_UNIT, "ActiveEnterTimestamp") / USEC_PER_SEC);
        struct stat file, entry;

        if (stat(path, &file) < 0 || lstat(path, &entry) < 0)
                return false;
        return file.st_ctime >= started || entry.st_ctime >= started;
}

/* userdata: the name of one more key that does not count. */
static int refuse_guest_key(const char *path, const char *name, void *userdata) {
        return streq(name, "amqp") || streq(name, userdata) ? 0 : -EEXIST;
}

static MissingKey examine_missing_key(bool is_loaded) {
        char generated[] = "default", legacy[] = "fence_xvm";

        /* "key rotate" has it moved there. */
        if (path_may_exist(KEYS_DIR "/fence_xvm.key"))
                return MISSING_KEY_HARMLESS;
        /* A key that the executor ignores has no such copy. */
        if (is_loaded && access(LAST_GOOD_CONF_DIR "/keys/fence_xvm.key", F_OK) == 0)
                return MISSING_KEY_LOADED;
        if (conf_each_file(KEYS_DIR, ".key", refuse_guest_key, generated) < 0 ||
                conf_each_file(LOADED_KEYS_DIR, ".key", refuse_guest_key, legacy) < 0)
                return MISSING_KEY_HARMLESS;
        return MISSING_KEY_NO_OTHER;
}

static void read_key(Gathering *g) {
        static const KeyBytes no_key = { LEGACY_KEY_NONE, sizeof(LEGACY_KEY_NONE) - 1 };
        _cleanup_(key_bytes_done) KeyBytes loaded = {}, current = {};
        ImportFacts *imported = &g->facts.imported;

        read_key_bytes(LEGACY_KEY_PATH, &current);
        read_key_bytes(LOADED_KEY_PATH, &loaded);
        if (current.size == -ENOENT && loaded.size >= 0 && facts_have_answer(&g->facts))
                imported->missing_key = examine_missing_key(!key_bytes_equal(&loaded, &no_key));
        if (current.size <= 0)
                return;
        imported->key_size = (size_t) current.size;
        if (!facts_have_answer(&g->facts) || loaded.size < 0 || key_bytes_equal(&loaded, &current))
                return;
        imported->has_loaded_no_key = key_bytes_equal(&loaded, &no_key);
        imported->has_new_key = is_newer_than_executor(g->bus, LEGACY_KEY_PATH);
}

static bool is_fence_virtd(pid_t pid, const char *own_network) {
        _cleanup_free_ char *comm = text_format("/proc/%d/comm", (int) pid),
                            *link = text_format("/proc/%d/ns/net", (int) pid);
        char name[32], network[64] = "";

        if (read_file_string(AT_FDCWD, comm, 0, name, sizeof(name)) < 0 || !streq(name, "fence_virtd\n"))
                return false;
        return readlink(link, network, sizeof(network) - 1) > 0 && streq(network, own_network);
}

/* Reads the whole process table. One in another network namespace takes no port of ours. */
void imported_find_fence_virtd(ImportFacts *imported) {
        _cleanup_(closedirp) DIR *processes = opendir("/proc");
        char network[64] = "";
        pid_t pid;

        if (!processes || readlink("/proc/self/ns/net", network, sizeof(network) - 1) < 0)
                return;
        while ((imported->fence_virtd == 0 || imported->fence_virtd_has_unit) &&
                process_next(processes, &pid) > 0) {
                _cleanup_free_ char *unit = NULL;

                if (!is_fence_virtd(pid, network))
                        continue;
                imported->fence_virtd = pid;
                imported->fence_virtd_has_unit =
                        sd_pid_get_unit(pid, &unit) >= 0 && streq(unit, "fence_virtd.service");
        }
}

void gather_fence_virtd(Gathering *g) {
        imported_find_fence_virtd(&g->facts.imported);
}

void gather_imported(Gathering *g) {
        read_dropins(&g->facts.imported);
        read_key(g);
        if (facts_have_failed_port(&g->facts))
                gather_fence_virtd(g);
}
