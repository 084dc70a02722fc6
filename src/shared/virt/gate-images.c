/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "gate-images.h"

#include "file-io.h"
#include "node-number.h"
#include "text-file.h"

#include <inttypes.h>
#include <limits.h>
#include <sys/stat.h>

static const char *file_of(const char *directory, const char *name, char ret[static PATH_MAX]) {
        (void) snprintf(ret, PATH_MAX, "%s/%s" IMAGE_SUFFIX, directory, name);
        return ret;
}

static bool may_have_file(const char *directory, const char *name) {
        char path[PATH_MAX];

        return access(file_of(directory, name, path), F_OK) == 0 || errno != ENOENT;
}

bool fence_list_read(const char *path, FenceList *ret) {
        struct stat st;

        *ret = (FenceList){};
        if (lstat(path, &st) >= 0)
                (void) snprintf(ret->id, sizeof(ret->id), "%" PRIu64 " %" PRIu64, (uint64_t) st.st_ino,
                        timespec_usec(&st.st_mtim));
        int r = text_file_read(path, &ret->text);
        ret->all = r < 0 ? r != -ENOENT : text_has_line(ret->text, "fenced ", "all");
        return r != -ENOENT;
}

void fence_list_done(FenceList *list) {
        free(TAKE(list->text, NULL));
}

static bool has_booted_since(const FenceList *list, const char *name) {
        char path[PATH_MAX], id[sizeof(list->id)];

        return read_file_string(AT_FDCWD, file_of(GATE_BOOTED_DIR, name, path), 0, id, sizeof(id)) > 0 &&
               strcmp(id, list->id) == 0;
}

bool fence_list_has(const FenceList *list, const char *name, const GateDomain *domain) {
        const char *text = list->text ?: "";
        char hash[16];

        (void) snprintf(hash, sizeof(hash), "%u", node_number(domain->uuid));
        /* Any hash may be that of a domain whose UUID is unknown. */
        bool listed = (domain->fenceable && (list->all || (!domain->uuid[0] && strstr(text, "fenced ")))) ||
                      (domain->uuid[0] && text_has_line(text, "fenced ", hash));
        return listed && !has_booted_since(list, name);
}

bool image_may_exist(const char *name) {
        return may_have_file(LIBVIRT_SAVE_DIR, name);
}

int image_mark_outdated(const char *name) {
        char path[PATH_MAX];

        return gate_marker_create(file_of(GATE_OUTDATED_DIR, name, path), true);
}

void image_unmark(const char *name) {
        char path[PATH_MAX];

        (void) unlink(file_of(GATE_OUTDATED_DIR, name, path));
}

bool image_is_marked(const char *name) {
        return may_have_file(GATE_OUTDATED_DIR, name);
}

static bool is_listed(const char *path, const char *name, const GateDomain *domain) {
        _cleanup_(fence_list_done) FenceList list = {};

        return fence_list_read(path, &list) && fence_list_has(&list, name, domain);
}

/* In this order, because fenced-gate writes what comes later before it removes what comes earlier. */
bool image_is_outdated(const char *name, const GateDomain *domain) {
        return (domain->fenceable && gate_lifting_is_unnoticed()) ||
               is_listed(GATE_DIR "/" GATE_PERMIT, name, domain) ||
               is_listed(GATE_DIR "/" GATE_FENCED, name, domain) || image_is_marked(name);
}

void image_record_boot(const char *name) {
        _cleanup_(fence_list_done) FenceList list = {};
        char path[PATH_MAX];

        if (fence_list_read(GATE_DIR "/" GATE_FENCED, &list))
                (void) text_file_write(file_of(GATE_BOOTED_DIR, name, path), list.id, false);
        image_unmark(name);
}
