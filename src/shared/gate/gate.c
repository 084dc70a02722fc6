/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "gate/gate.h"

#include "basic/file-io.h"
#include "basic/hash.h"
#include "basic/log.h"
#include "basic/text-file.h"
#include "basic/xml.h"
#include "policy/settings.h"
#include "protocol/wire.h"
#include "qemu/labels-xml.h"

#include <fcntl.h>
#include <inttypes.h>
#include <libgen.h>
#include <limits.h>
#include <sys/stat.h>

#define DOMAIN "(/domain|/domstatus/domain)"

static bool socket_is_enabled(void) {
        return path_may_exist(CLUSTER_ENABLED_PATH) || path_may_exist(AMQP_ENABLED_PATH);
}

/* False if there is no valid list. */
static bool load_stored(Gate *gate) {
        _cleanup_free_ char *declaration = NULL, *old_list = NULL;
        bool is_valid = false;

        if (text_file_read(STATE_DIR "/" GATE_DECLARATION, &declaration) >= 0) {
                is_valid = declaration_parse(declaration, &gate->declaration) >= 0;
                gate->digest = declaration_digest(declaration);
        }
        if (text_file_read(STATE_DIR "/" GATE_FENCEABLE, &old_list) >= 0)
                (void) policy_parse_fenceable(old_list, &gate->old_list);
        return is_valid || gate->old_list;
}

/* Without a stored list, one invalid group must not let the members of the others pass. */
static void load_lists(Gate *gate, Rules *rules) {
        InvalidGroups invalid = load_stored(gate) ? INVALID_GROUPS_FAIL : INVALID_GROUPS_SKIP;

        /* The executor reports the mistakes in these files. */
        int level = log_mute_warnings();
        (void) rules_load(CONFDIR, invalid, rules, &(ConfError){});
        log_set_max_level(level);
        gate->groups = TAKE(rules->policy, NULL);
}

void gate_load_lists(Gate *ret) {
        _cleanup_(rules_done) Rules rules = {};

        *ret = (Gate){};
        load_lists(ret, &rules);
}

bool gate_load(Gate *ret) {
        _cleanup_(rules_done) Rules rules = {};

        *ret = (Gate){};
        if (!socket_is_enabled())
                return false;
        load_lists(ret, &rules);
        if (ret->old_list || path_may_exist(STATE_DIR "/" GATE_DECLARATION))
                return true;
        /* This host is new or reinstalled, so its peers may treat it as down. Nothing would open the gate of one without peers. */
        return rules.settings && settings_may_have_peers(rules.settings, "") &&
               access(EXEC_RUN_DIR "/" OLD_INVENTORY_NAME, F_OK) < 0;
}

void gate_done(Gate *gate) {
        declaration_done(&gate->declaration);
        gate->groups = policy_unref(gate->groups);
        gate->old_list = policy_unref(gate->old_list);
}

bool gate_is_open(void) {
        return access(GATE_DIR "/" GATE_OPEN, F_OK) == 0;
}

/* True if the socket was disabled while the gate was closed, and the executor has yet to write GATE_FENCED for that. */
static bool gate_lifting_is_unnoticed(void) {
        return access(GATE_DIR "/" GATE_REASON, F_OK) == 0 && !gate_is_open() && !socket_is_enabled();
}

/* Creates an empty file, and its directory if necessary. Returns 0 or a negative errno. */
static int gate_marker_create(const char *path, bool durable) {
        _cleanup_free_ char *copy = strdup(path);

        if (!copy)
                return -ENOMEM;
        const char *directory = dirname(copy);
        (void) mkdir(directory, 0755);
        _cleanup_close_ int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0644);
        if (fd < 0)
                return -errno;
        if (!durable)
                return 0;
        _cleanup_close_ int dir = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
        return dir < 0 || fsync(fd) < 0 || fsync(dir) < 0 ? -errno : 0;
}

GateDomain gate_match(const Gate *gate, const char *name, const char *xml, size_t size) {
        _cleanup_(xmlFreeDocp) xmlDocPtr doc = xml_parse(xml, size);
        xmlNodePtr root = doc ? xmlDocGetRootElement(doc) : NULL;
        _cleanup_nodes_ xmlXPathObjectPtr found =
                xml_select(root, "translate(normalize-space(" DOMAIN "/uuid), 'ABCDEF', 'abcdef')", "");
        const char *uuid = found ? (const char *) found->stringval : NULL;
        char labels[LABELS_SIZE];
        GateDomain d = {};

        /* Invalid XML gives no flaw: the executor may have read the labels, and told the peers that the domain is held. */
        labels_from_domain(xml_first(root, DOMAIN, ""), labels);
        if (uuid && wire_is_uuid(uuid))
                memcpy(d.uuid, uuid, sizeof(d.uuid));
        const PolicyDomain domain = { name, d.uuid, labels };
        d.fenceable = declaration_lists(&gate->declaration, d.uuid, name) ||
                      (gate->groups && policy_is_fenceable(gate->groups, &domain)) ||
                      (gate->old_list && policy_is_fenceable(gate->old_list, &domain));
        return d;
}

/* See "Files" in docs/host-states.md. */
enum { INVENTORY_FLAG_RUNNING = 1 << 1 };

static const char *held_path(const char *directory, const char *uuid, char ret[static PATH_MAX]) {
        (void) snprintf(ret, PATH_MAX, "%s/%s", directory, uuid);
        return ret;
}

int held_add(const char *uuid, bool once) {
        char path[PATH_MAX];

        if (!uuid[0])
                return -EINVAL;
        /* Without a sync, which would delay the boot. An orderly shutdown keeps the file. */
        int r = once ? gate_marker_create(held_path(GATE_HELD_ONCE_DIR, uuid, path), false) : 0;
        return r < 0 ? r : gate_marker_create(held_path(GATE_HELD_DIR, uuid, path), false);
}

void held_remove(const char *uuid) {
        char path[PATH_MAX];

        (void) unlink(held_path(GATE_HELD_DIR, uuid, path));
        (void) unlink(held_path(GATE_HELD_ONCE_DIR, uuid, path));
}

bool held_is_once(const char *uuid) {
        char path[PATH_MAX];

        return access(held_path(GATE_HELD_ONCE_DIR, uuid, path), F_OK) == 0;
}

bool held_exists(const char *uuid) {
        char path[PATH_MAX];

        return access(held_path(GATE_HELD_DIR, uuid, path), F_OK) == 0 || held_is_once(uuid);
}

bool gate_is_overridden(void) {
        char text[sizeof(GATE_OVERRIDDEN)];

        return read_file_string(AT_FDCWD, GATE_DIR "/" GATE_OPEN, O_NOFOLLOW, text, sizeof(text)) > 0 &&
               streq(text, GATE_OVERRIDDEN);
}

typedef struct RunningDomain {
        const char *uuid, *name;
        uint64_t node;
} RunningDomain;

/* False unless the line is that of a running domain. */
static bool parse_running(char *line, RunningDomain *d) {
        d->uuid = strsep(&line, " ");
        char *numbers = strsep(&line, "\t");
        uint64_t seen, flags;

        (void) strsep(&line, "\t"); /* the labels */
        d->name = line;
        return line && text_take_number(&numbers, UINT64_MAX, &seen) &&
               text_take_number(&numbers, UINT32_MAX, &flags) &&
               text_take_number(&numbers, UINT32_MAX, &d->node) && flags & INVENTORY_FLAG_RUNNING;
}

static bool line_runs_elsewhere(char *line, const char *uuid, const char *name) {
        RunningDomain d;

        return parse_running(line, &d) && d.node != 0 && d.node != UINT32_MAX &&
               (uuid_equal(d.uuid, uuid) || streq(d.name, name));
}

bool inventory_text_runs_elsewhere(const char *text, const char *uuid, const char *name) {
        _cleanup_free_ char *copy = strdup(text);

        for (char *rest = copy; rest;)
                if (line_runs_elsewhere(strsep(&rest, "\n"), uuid, name))
                        return true;
        return !copy;
}

static bool read_inventory(char **ret) {
        return text_file_read(EXEC_RUN_DIR "/inventory.pending", ret) >= 0 ||
               text_file_read(STATE_DIR "/inventory", ret) >= 0;
}

bool held_was_seen_elsewhere(const char *uuid, const char *name) {
        _cleanup_free_ char *text = NULL;

        return read_inventory(&text) && inventory_text_runs_elsewhere(text, uuid, name);
}

int inventory_count_running(uint32_t node) {
        _cleanup_free_ char *text = NULL;
        char word[16];
        int n = 0;

        if (node == 0 || !read_inventory(&text))
                return -ENODATA;
        (void) snprintf(word, sizeof(word), " %u ", node);
        for (char *rest = text, *line; (line = strsep(&rest, "\n"));) {
                RunningDomain d;

                if (starts_with(line, "complete ") && strstr(line, word))
                        return n;
                n += parse_running(line, &d) && d.node == node;
        }
        return -ENODATA;
}

static const char *image_path(const char *directory, const char *name, char ret[static PATH_MAX]) {
        (void) snprintf(ret, PATH_MAX, "%s/%s" IMAGE_SUFFIX, directory, name);
        return ret;
}

static bool may_have_file(const char *directory, const char *name) {
        char path[PATH_MAX];

        return access(image_path(directory, name, path), F_OK) == 0 || errno != ENOENT;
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

        return read_file_string(AT_FDCWD, image_path(GATE_BOOTED_DIR, name, path), 0, id, sizeof(id)) > 0 &&
               streq(id, list->id);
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

        return gate_marker_create(image_path(GATE_OUTDATED_DIR, name, path), true);
}

void image_unmark(const char *name) {
        char path[PATH_MAX];

        (void) unlink(image_path(GATE_OUTDATED_DIR, name, path));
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
                (void) text_file_write(image_path(GATE_BOOTED_DIR, name, path), list.id, false);
        image_unmark(name);
}
