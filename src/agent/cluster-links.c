/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "cluster-links.h"
#include "basic/file-io.h"
#include "basic/text-file.h"
#include "conf/corosync-conf.h"

#include <assert.h>
#include <glob.h>
#include <stdio.h>

#include <linux/if.h>

#define COROSYNC_PID_FILE "/var/run/corosync.pid"
#define RING_FILES        "/var/lib/corosync/ringid_*"
#define BLANKS            " \t\r"

enum { SOCKETS_MAX = 1024, HOSTS_SIZE_MAX = 1 << 20, HEX_WORD_LENGTH = 8 };

static_assert((int) PEERS_MAX >= (int) NODES_MAX, "every node may be a peer");

typedef struct Inodes {
        unsigned long list[SOCKETS_MAX];
        size_t n;
} Inodes;

/* The file outlasts a crash, and another process may have that PID by now. */
static int open_corosync_fds(void) {
        char text[32], path[64];

        (void) read_file_string(AT_FDCWD, COROSYNC_PID_FILE, 0, text, sizeof(text));
        (void) snprintf(path, sizeof(path), "/proc/%lu", strtoul(text, NULL, 10));
        _cleanup_close_ int process = open_readonly(AT_FDCWD, path, O_DIRECTORY);
        if (process < 0)
                return process;
        (void) read_file_string(process, "comm", 0, text, sizeof(text));
        return streq(text, "corosync\n") ? open_readonly(process, "fd", O_DIRECTORY) : -ESRCH;
}

bool cluster_is_running(void) {
        _cleanup_close_ int fd = open_corosync_fds();

        return fd >= 0;
}

/* corosync writes that file for each membership. Others are left from earlier node IDs. */
Membership cluster_membership(void) {
        _cleanup_(globfree) glob_t files = {};
        uint64_t newest_usec = 0, now_usec = clock_usec(CLOCK_REALTIME);

        (void) glob(RING_FILES, GLOB_NOSORT, NULL, &files);
        for (size_t i = 0; i < files.gl_pathc; i++) {
                uint64_t usec = file_time(AT_FDCWD, files.gl_pathv[i]);

                if (usec > newest_usec && usec != UINT64_MAX)
                        newest_usec = usec;
        }
        return (Membership){ newest_usec,
                newest_usec > 0 && newest_usec < now_usec ? now_usec - newest_usec : 0 };
}

static bool read_corosync_sockets(Inodes *sockets) {
        static const char prefix[] = "socket:[";
        _cleanup_close_ int fd = open_corosync_fds();
        _cleanup_(closedirp) DIR *fds = fd < 0 ? NULL : fdopendir(fd);

        if (!fds)
                return false;
        fd = -1;
        for (const struct dirent *entry; (entry = readdir(fds));) {
                char target[64] = "";

                if (readlinkat(dirfd(fds), entry->d_name, target, sizeof(target) - 1) < 0 ||
                        !starts_with(target, prefix))
                        continue;
                if (sockets->n == SOCKETS_MAX)
                        return false;
                sockets->list[sockets->n++] = strtoul(target + strlen(prefix), NULL, 10);
        }
        return true;
}

static bool has_inode(const Inodes *sockets, unsigned long inode) {
        for (size_t i = 0; i < sockets->n; i++)
                if (sockets->list[i] == inode)
                        return true;
        return false;
}

/* The kernel prints an address as words of 32 bits, each in the byte order of the processor. */
bool udp_socket_parse(const char *line, Address *ret_address, unsigned long *ret_inode) {
        char hex[4 * HEX_WORD_LENGTH + 1], port[5], inode[21];
        Address a = {};

        if (sscanf(line, " %*[0-9]: %32[0-9A-F]:%4[0-9A-F] %*s %*s %*s %*s %*s %*s %*s %20[0-9]", hex, port,
                    inode) != 3)
                return false;
        bool is_ipv4 = strlen(hex) == HEX_WORD_LENGTH;
        if (!is_ipv4 && strlen(hex) != sizeof(hex) - 1)
                return false;
        uint32_t *words = is_ipv4 ? &a.ipv4.sin_addr.s_addr : a.ipv6.sin6_addr.s6_addr32;
        for (size_t i = strlen(hex) / HEX_WORD_LENGTH; i-- > 0; hex[i * HEX_WORD_LENGTH] = '\0')
                words[i] = (uint32_t) strtoul(hex + i * HEX_WORD_LENGTH, NULL, 16);
        a.any.sa_family = is_ipv4 ? AF_INET : AF_INET6;
        address_set_port(&a, (uint16_t) strtoul(port, NULL, 16));
        *ret_address = a;
        *ret_inode = strtoul(inode, NULL, 10);
        return true;
}

/* The transport udp also has a socket on its multicast address. */
static bool is_own_address(const Address *a) {
        if (a->any.sa_family == AF_INET)
                return a->ipv4.sin_addr.s_addr != INADDR_ANY &&
                       !IN_MULTICAST(ntohl(a->ipv4.sin_addr.s_addr));
        return !IN6_IS_ADDR_UNSPECIFIED(&a->ipv6.sin6_addr) && !IN6_IS_ADDR_MULTICAST(&a->ipv6.sin6_addr);
}

/* udpu sends from further sockets on the same address, whose ports are ephemeral, and so higher. */
static bool add_link(NetworkFacts *f, const Address *address) {
        for (ClusterLink *link = f->links; link < f->links + f->n_links; link++) {
                if (!address_equal(&link->address, address))
                        continue;
                if (address_port(address) < address_port(&link->address))
                        link->address = *address;
                return true;
        }
        if (f->n_links == CLUSTER_LINKS_MAX)
                return false;
        f->links[f->n_links++] = (ClusterLink){ .address = *address };
        return true;
}

/* A kernel without IPv6 lacks that table. */
static bool add_links(NetworkFacts *f, const char *table, const Inodes *sockets) {
        _cleanup_(fclosep) FILE *file = fopen(table, "re");
        char line[256];

        if (!file)
                return errno == ENOENT;
        while (fgets(line, sizeof(line), file)) {
                unsigned long inode;
                Address address;

                if (udp_socket_parse(line, &address, &inode) && has_inode(sockets, inode) &&
                        is_own_address(&address) && !add_link(f, &address))
                        return false;
        }
        return !ferror(file);
}

/* Several interfaces may have one address. */
static void find_interface(ClusterLink *link, const struct ifaddrs *all) {
        link->fault = LINK_ADDRESS_GONE;
        for (const struct ifaddrs *i = all; i && link->fault != LINK_NO_FAULT; i = i->ifa_next) {
                Address a = {};

                if (!i->ifa_addr || i->ifa_addr->sa_family != link->address.any.sa_family)
                        continue;
                memcpy(&a, i->ifa_addr, i->ifa_addr->sa_family == AF_INET ? sizeof(a.ipv4) : sizeof(a.ipv6));
                /* The loopback device has all of its network. */
                bool is_loopback =
                        a.any.sa_family == AF_INET && i->ifa_flags & IFF_LOOPBACK &&
                        ntohl(link->address.ipv4.sin_addr.s_addr) >> IN_CLASSA_NSHIFT == IN_LOOPBACKNET;
                if (!is_loopback && !address_equal(&a, &link->address))
                        continue;
                COPY_STRING(link->interface, i->ifa_name);
                link->fault = i->ifa_flags & IFF_LOWER_UP ? LINK_NO_FAULT : LINK_NO_CARRIER;
        }
}

size_t cluster_count_nodes(void) {
        Nodes nodes = {};

        return nodes_read(COROSYNC_CONF, &nodes, NULL, &(ConfError){}) < 0 ? 0 : nodes.n;
}

/* A cluster of one node may be meant to run there, as in Debian's default configuration. */
static bool has_fallen_back(const Address *a) {
        return (a->any.sa_family == AF_INET ? a->ipv4.sin_addr.s_addr == htonl(INADDR_LOOPBACK)
                                            : IN6_IS_ADDR_LOOPBACK(&a->ipv6.sin6_addr)) &&
               cluster_count_nodes() > 1;
}

void cluster_links_read(NetworkFacts *f, const struct ifaddrs *interfaces) {
        Inodes sockets = {};

        if (!read_corosync_sockets(&sockets) || !add_links(f, "/proc/self/net/udp", &sockets) ||
                !add_links(f, "/proc/self/net/udp6", &sockets))
                f->n_links = 0;
        for (ClusterLink *link = f->links; link < f->links + f->n_links; link++) {
                find_interface(link, interfaces);
                if (has_fallen_back(&link->address))
                        link->fault = LINK_ON_LOCALHOST;
        }
}

/* --- the other nodes --- */

static bool line_has_name(char *line, const char *name, int family, Address *ret) {
        char *rest = NULL;
        const char *number = strtok_r(line, BLANKS, &rest);

        for (const char *word; number && (word = strtok_r(NULL, BLANKS, &rest));)
                if (strcasecmp(word, name) == 0)
                        return address_parse(number, ret) && ret->any.sa_family == family;
        return false;
}

bool hosts_find(const char *text, const char *name, int family, Address *ret) {
        _cleanup_free_ char *copy = strdup(text);
        Address a;

        for (char *rest = copy, *line; (line = strsep(&rest, "\n"));)
                if (line_has_name(strsep(&line, "#"), name, family, &a)) {
                        *ret = a;
                        return true;
                }
        return false;
}

/* 0 unless this node has that address on the link with this number. */
static size_t find_peers(const Nodes *nodes, size_t number, const char *hosts, const Address *own,
        Address ret[static PEERS_MAX]) {
        size_t n = 0;

        for (const Node *node = nodes->list; node < nodes->list + nodes->n; node++) {
                const char *name = node->addresses[number];

                if (!address_parse(name, &ret[n]) && !hosts_find(hosts, name, own->any.sa_family, &ret[n]))
                        return 0;
                address_set_port(&ret[n], address_port(own));
                n += !address_equal(&ret[n], own);
        }
        return n < nodes->n ? n : 0;
}

size_t cluster_link_peers(const ClusterLink *link, Address ret[static PEERS_MAX]) {
        _cleanup_free_ char *hosts = NULL;
        Nodes nodes = {};
        size_t n = 0;

        if (nodes_read(COROSYNC_CONF, &nodes, NULL, &(ConfError){}) < 0)
                return 0;
        (void) read_file_alloc(AT_FDCWD, "/etc/hosts", HOSTS_SIZE_MAX, &hosts);
        for (size_t number = 0; number < NODE_LINKS_MAX && n == 0; number++)
                n = find_peers(&nodes, number, hosts ?: "", &link->address, ret);
        return n;
}
