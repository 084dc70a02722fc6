/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Reads the node list and the key settings from corosync.conf. */

#include "conf/conf.h"
#include "state/directories.h"

#define COROSYNC_CONF          "/etc/corosync/corosync.conf"
#define COROSYNC_KEY           "/etc/corosync/authkey"
#define COROSYNC_KEY_COPY_NAME "corosync.authkey" /* which the executor can read */
#define COROSYNC_KEY_COPY      PREPARED_DIR "/" COROSYNC_KEY_COPY_NAME
/* Where "fence-virtctl connect --remove" leaves the file on the removed host. */
#define COROSYNC_CONF_REMOVED COROSYNC_CONF ".removed"

enum {
        NODES_MAX = 32,
        NODE_NAME_SIZE = 64,
        NODE_LINKS_MAX = 8,
        COROSYNC_LINE_SIZE = 1024,
        COROSYNC_PORT = 5405
};

typedef struct Node {
        uint32_t id;
        char name[NODE_NAME_SIZE]; /* without name:, its first address */
        char addresses[NODE_LINKS_MAX][NODE_NAME_SIZE];
} Node;

/* Which address corosync takes for a name that has both kinds: ip_version of the totem section. */
typedef enum IpVersion { IP_VERSION_6_4 = 0, IP_VERSION_4_6, IP_VERSION_4, IP_VERSION_6 } IpVersion;

typedef struct Nodes {
        size_t n;
        Node list[NODES_MAX];
        const char *
                objection; /* static: what corosync accepts in the file, but the hosts cannot work with; or NULL */
        unsigned port; /* of the only link; 0 if there are several, or it does not use unicast UDP */
        IpVersion ip_version;
} Nodes;

/* keyfile: and key: of the totem section, or "". */
typedef struct CorosyncKey {
        char file[COROSYNC_LINE_SIZE], text[COROSYNC_LINE_SIZE];
} CorosyncKey;

/* The outputs must be zeroed. ret_key may be NULL. Fails with -EBADMSG and *ret_error. */
int nodes_read(const char *path, Nodes *ret, CorosyncKey *ret_key, ConfError *ret_error);

/* The same for the file's contents, without I/O. Returns NULL, or an error message for line *ret_line. */
const char *nodes_parse(const char *text, Nodes *ret, CorosyncKey *ret_key, unsigned *ret_line);

/* Returns the ID of the node with this name, address or ID, or 0. */
uint32_t nodes_find(const Nodes *all, const char *text);
/* NULL if there is no node with this ID. */
const Node *nodes_get(const Nodes *nodes, uint32_t id);
/* Of the addresses of a name, corosync takes the first with the highest rank. 0: it takes none of this family. */
unsigned nodes_rank_family(const Nodes *nodes, int family);
/* Accepts "2" and "node 2". 0 for anything else. */
uint32_t node_id_parse(const char *text);
/* True if the name needs no quoting in a shell command. */
bool node_name_is_plain(const char *name);
