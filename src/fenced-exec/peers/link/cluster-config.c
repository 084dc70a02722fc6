/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "peers/link/cluster-config.h"

#include "basic/file-io.h"
#include "basic/hash.h"
#include "basic/log.h"
#include "basic/names.h"
#include "gate/gate.h"
#include "peers/states/host-states.h"
#include "state/files.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <systemd/sd-id128.h>

const ClusterKind cluster_corosync = { .nodes = COROSYNC_CONF,
        .key = COROSYNC_KEY,
        .common = COROSYNC_KEY " (without that file, the same keyfile: or key:)" };
const ClusterKind cluster_amqp = {
        .nodes = "[Amqp] Hosts=", .key = AMQP_KEY, .common = AMQP_KEY ", the same [Amqp] Hosts="
};

/* corosync's key, which also authenticates peer messages. */

#define KEY_IS_MISSING \
        "Backend=cluster needs this key; make it with corosync-keygen, copy it to every host, and reload fence-virt-exec.service"

#define KEY_HAS_WRONG_SIZE \
        "corosync's key must have 16 to 4096 bytes; make one with corosync-keygen, and copy it to every host"

typedef struct OriginalKey {
        CorosyncKey conf;
        uint8_t bytes[AUTH_KEY_MAX + 1];
        size_t size;
} OriginalKey;

static void original_key_done(OriginalKey *key) {
        explicit_bzero(key, sizeof(*key));
}

static int read_original_key(OriginalKey *key, ConfError *ret_error) {
        Nodes nodes = {};

        if (access(COROSYNC_KEY, F_OK) < 0)
                (void) nodes_read(COROSYNC_CONF, &nodes, &key->conf, ret_error);
        if (!key->conf.file[0] && key->conf.text[0]) {
                key->size = strlen(key->conf.text);
                memcpy(key->bytes, key->conf.text, key->size);
                return 0;
        }
        const char *path = key->conf.file[0] ? key->conf.file : COROSYNC_KEY;
        ssize_t n = read_file(AT_FDCWD, path, 0, key->bytes, sizeof(key->bytes));
        if (n <= 0)
                return conf_refuse(ret_error, path, 0, KEY_IS_MISSING);
        key->size = (size_t) n;
        return 0;
}

int cluster_key_check(ConfError *ret_error) {
        _cleanup_(original_key_done) OriginalKey key = {};
        int r = read_original_key(&key, ret_error);

        if (r < 0 || (key.size >= AUTH_KEY_MIN && key.size <= AUTH_KEY_MAX))
                return r;
        return conf_refuse(ret_error,
                key.conf.file[0]   ? key.conf.file
                : key.conf.text[0] ? COROSYNC_CONF
                                   : COROSYNC_KEY,
                0, KEY_HAS_WRONG_SIZE);
}

int cluster_key_copy(void) {
        _cleanup_(original_key_done) OriginalKey key = {};

        if (read_original_key(&key, &(ConfError){}) < 0)
                return 0;
        int r = state_write_bytes(DIR_PREPARED, COROSYNC_KEY_COPY_NAME,
                &(FileContents){ .bytes = key.bytes, .size = key.size }, 0);
        return r < 0 ? log_error_errno(r, "Failed to write " COROSYNC_KEY_COPY ": %m") : 0;
}

/* The credential dates from the start of the service, so it only stands in for a missing copy. */
static int open_key(const char *credentials) {
        char path[PATH_MAX], text[sizeof("none")];
        int fd = state_open(DIR_PREPARED, COROSYNC_KEY_COPY_NAME, O_RDONLY);

        if (fd >= 0)
                return fd;
        (void) snprintf(path, sizeof(path), "%s/corosync.authkey", credentials);
        /* The unit sets the credential to "none" if the file does not exist. */
        if (read_file(AT_FDCWD, path, 0, text, sizeof(text)) == (ssize_t) strlen("none"))
                return -1;
        return open(path, O_RDONLY | O_CLOEXEC);
}

static int cluster_key_load(const char *credentials, AuthKey **ret, ConfError *ret_error) {
        _cleanup_close_ int fd = open_key(credentials);
        unsigned warnings;

        if (fd < 0)
                return conf_refuse(ret_error, COROSYNC_KEY, 0, KEY_IS_MISSING);
        struct stat st;
        bool has_wrong_size =
                fstat(fd, &st) >= 0 && (st.st_size < AUTH_KEY_MIN || st.st_size > AUTH_KEY_MAX);
        int r = has_wrong_size ? -EMSGSIZE
                               : auth_key_load_fd(fd, S_IWGRP | S_IXGRP | S_IRWXO, ret, &warnings);
        if (r >= 0 || r == -ENOMEM)
                return r;
        return conf_refuse(ret_error, COROSYNC_KEY, 0, "%s",
                r == -EMSGSIZE ? KEY_HAS_WRONG_SIZE : auth_key_error_hint(r));
}

/* The hosts */

/* Derives an application-specific host ID, because the machine ID itself is confidential (machine-id(5)). */
static int identify_this_host(Cluster *c, ConfError *ret_error) {
        sd_id128_t ours, id;

        int r = sd_id128_from_string(HOST_ID_APPLICATION, &ours);
        if (r >= 0)
                r = sd_id128_get_machine_app_specific(ours, &id);
        if (r < 0) {
                errno = -r;
                return conf_refuse(
                        ret_error, "/etc/machine-id", 0, "a backend with several hosts needs this file: %m");
        }
        memcpy(c->me.bytes, id.bytes, sizeof(c->me.bytes));
        c->system = own_uuid_load();
        /* The sandbox hides the kernel's boot_id file. */
        if (sd_id128_from_string(getenv("BOOT_ID") ? getenv("BOOT_ID") : "", &id) >= 0)
                c->boot = id.qwords[0];
        return 0;
}

/* Stored host states can be those of a cluster that has shrunk to one node. Such a host has no peer left that it could overlook. */
static bool has_shrunk_to_one(void) {
        _cleanup_free_ char *text = NULL;
        HostStates s;

        return (state_read(DIR_EXEC_RUN, GATE_HOST_STATES, &text) >= 0 ||
                       state_read(DIR_EXEC_STATE, GATE_HOST_STATES, &text) >= 0) &&
               host_states_parse(text, &s) >= 0 && s.n == 0 && !s.is_new;
}

int cluster_load(const char *path, const char *credentials, Cluster **ret, ConfError *ret_error) {
        _cleanup_(cluster_freep) Cluster *c = calloc(1, sizeof(*c));

        if (!c)
                return -ENOMEM;
        int r = nodes_read(path, &c->nodes, NULL, ret_error);
        if (r < 0)
                return r;
        /* The distribution's example file has one node, and an upgrade can put it back. */
        if (c->nodes.n == 0 || (c->nodes.n == 1 && !has_shrunk_to_one()))
                return conf_refuse(ret_error, path, 0,
                        "Backend=cluster needs a nodelist with several nodes. Restore the file, and restart corosync if it has loaded this one. Or run fence-virtctl connect with all hosts. Only if all others are gone for good, run: systemctl disable --now fence-virt-cluster.socket");
        c->kind = &cluster_corosync;
        r = identify_this_host(c, ret_error);
        if (r < 0)
                return r;
        r = credentials ? cluster_key_load(credentials, &c->key, ret_error) : 0;
        if (r < 0)
                return r;
        *ret = TAKE(c, NULL);
        return 0;
}

static int compare_names(const void *a, const void *b) {
        return strcmp(((const Node *) a)->name, ((const Node *) b)->name);
}

static int take_names(char *const *names, Nodes *ret, ConfError *ret_error) {
        for (size_t i = 0; names && names[i]; i++) {
                Node *n = &ret->list[ret->n];

                if (ret->n == NODES_MAX || strlen(names[i]) >= sizeof(n->name))
                        return conf_refuse(ret_error, cluster_amqp.nodes, 0,
                                "takes up to %d names of up to %zu characters", NODES_MAX,
                                sizeof(n->name) - 1);
                n->id = node_number(names[i]);
                COPY_STRING(n->name, names[i]);
                for (size_t k = 0; k < ret->n; k++)
                        if (ret->list[k].id == n->id)
                                return conf_refuse(ret_error, cluster_amqp.nodes, 0,
                                        "%s and %s are the same host; give each host a unique name",
                                        ret->list[k].name, n->name);
                ret->n++;
        }
        if (ret->n < 2)
                return conf_refuse(ret_error, cluster_amqp.nodes, 0,
                        "Backend=amqp needs the names of all hosts on which guests may run. In fence-virt.conf, "
                        "list their hostnames in Hosts= of the [Amqp] section");
        qsort(ret->list, ret->n, sizeof(*ret->list), compare_names);
        return 0;
}

/* The message key also depends on the host names: a host that is unaware of a peer would report its guests as off. */
static int make_key(const AuthKey *key, const Nodes *nodes, AuthKey **ret) {
        char names[NODES_MAX][sizeof(nodes->list->name)] = {};
        uint8_t secret[64];

        for (size_t i = 0; i < nodes->n; i++)
                COPY_STRING(names[i], nodes->list[i].name);
        auth_peer_mac(key, names, sizeof(names), secret);
        int r = auth_key_new(secret, sizeof(secret), ret, &(unsigned){ 0 });
        explicit_bzero(secret, sizeof(secret));
        return r;
}

int cluster_load_amqp(char *const *names, const AuthKey *key, Cluster **ret, ConfError *ret_error) {
        _cleanup_(cluster_freep) Cluster *c = calloc(1, sizeof(*c));

        if (!c)
                return -ENOMEM;
        c->kind = &cluster_amqp;
        int r = take_names(names, &c->nodes, ret_error);
        if (r < 0)
                return r;
        r = identify_this_host(c, ret_error);
        if (r < 0)
                return r;
        if (!key)
                return conf_refuse(ret_error, AMQP_KEY, 0,
                        "Backend=amqp needs this key; make it with fence-virt-keygen, and copy it to every host");
        if (auth_key_size(key) < AUTH_KEY_MIN)
                return conf_refuse(ret_error, AMQP_KEY, 0,
                        "this key needs at least %d bytes; make one with fence-virt-keygen, and copy it to every host",
                        AUTH_KEY_MIN);
        r = make_key(key, &c->nodes, &c->key);
        if (r < 0)
                return r;
        *ret = TAKE(c, NULL);
        return 0;
}

Cluster *cluster_without_nodes(const ClusterKind *kind, const char *credentials) {
        Cluster *c = calloc(1, sizeof(*c));
        ConfError ignored;

        if (!c)
                return NULL;
        c->kind = kind;
        if (identify_this_host(c, &ignored) >= 0 && kind == &cluster_corosync && credentials)
                (void) cluster_key_load(credentials, &c->key, &ignored);
        return c;
}

bool cluster_has_same_link(const Cluster *a, const Cluster *b) {
        if (a->kind != b->kind || !a->key != !b->key)
                return false;
        /* With AMQP, a peer with another list must be cut off at once; see make_key(). */
        return a->kind != &cluster_amqp || memcmp(a->nodes.list, b->nodes.list, sizeof(a->nodes.list)) == 0;
}

Cluster *cluster_free(Cluster *c) {
        if (c)
                auth_key_free(c->key);
        free(c);
        return NULL;
}
