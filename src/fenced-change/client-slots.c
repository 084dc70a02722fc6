/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Everybody on the host may connect to libvirt's sockets. libvirt accepts at most 20 connections
 * that have not authenticated, and 5000 that have. Then nobody can connect until some of them
 * leave, not even root. Restarting libvirt does not help, because the next ones already wait in the
 * sockets' queues. The administration socket is for root only, and has places of its own. */

#include "client-slots.h"

#include "change-protocol.h"
#include "log.h"
#include "names.h"

#include <libvirt/libvirt-admin.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>

enum { LOOK_AGAIN_MS = 100, HANGS_SEC = 10, USERS_MAX = 256 };

#define ADMIN_SERVER "admin"

typedef struct Crowd {
        const char *uri;
        virAdmConnectPtr connection;
        virAdmServerPtr server;
        unsigned strangers_max; /* the administrator's limit, while we have raised it. Else 0 */
        unsigned long long seen; /* the newest connection at the last look */
        unsigned n_ended;
} Crowd;

static char *admin_uri(const DaemonUri *u) {
        char path[DAEMON_SOCKET_SIZE], *suffix, *r;

        daemon_uri_socket(u, path);
        suffix = strrchr(path, '-');
        if (!suffix || strcmp(suffix, "-sock") != 0)
                return NULL;
        *suffix = '\0';
        return asprintf(&r, "libvirtd:///system?socket=%s-admin-sock", path) < 0 ? NULL : r;
}

/* The server for domains, not the one for administration. */
static virAdmServerPtr find_server(virAdmConnectPtr c) {
        virAdmServerPtr *servers = NULL, found = NULL;
        int n = virAdmConnectListServers(c, &servers, 0);

        for (int i = 0; i < n; i++)
                if (!found && strcmp(virAdmServerGetName(servers[i]), ADMIN_SERVER) != 0)
                        found = servers[i];
                else
                        (void) virAdmServerFree(servers[i]);
        free(servers);
        return found;
}

typedef struct Places {
        unsigned max, taken;
        unsigned strangers_max, strangers; /* not authenticated */
} Places;

static bool count_places(virAdmServerPtr server, Places *ret) {
        virTypedParameterPtr p = NULL;
        int n = 0;

        if (virAdmServerGetClientLimits(server, &p, &n, 0) < 0)
                return false;
        (void) virTypedParamsGetUInt(p, n, VIR_SERVER_CLIENTS_MAX, &ret->max);
        (void) virTypedParamsGetUInt(p, n, VIR_SERVER_CLIENTS_CURRENT, &ret->taken);
        (void) virTypedParamsGetUInt(p, n, VIR_SERVER_CLIENTS_UNAUTH_MAX, &ret->strangers_max);
        (void) virTypedParamsGetUInt(p, n, VIR_SERVER_CLIENTS_UNAUTH_CURRENT, &ret->strangers);
        virTypedParamsFree(p, n);
        return true;
}

static bool let_in(virAdmServerPtr server, unsigned strangers_max) {
        virTypedParameterPtr p = NULL;
        int n = 0, size = 0, r;

        r = virTypedParamsAddUInt(&p, &n, &size, VIR_SERVER_CLIENTS_UNAUTH_MAX, strangers_max);
        if (r >= 0)
                r = virAdmServerSetClientLimits(server, p, n, 0);
        virTypedParamsFree(p, n);
        return r >= 0;
}

/* -1: libvirt does not know, because the client has sent nothing yet. */
static int user_of(virAdmClientPtr client) {
        virTypedParameterPtr p = NULL;
        int n = 0, uid = 0;
        const char *name = NULL;

        if (virAdmClientGetInfo(client, &p, &n, 0) < 0)
                return -1;
        (void) virTypedParamsGetInt(p, n, VIR_CLIENT_INFO_UNIX_USER_ID, &uid);
        (void) virTypedParamsGetString(p, n, VIR_CLIENT_INFO_UNIX_USER_NAME, &name);
        if (name && strcmp(name, EXEC_USER) == 0)
                uid = 0; /* our workers stay, as root does */
        virTypedParamsFree(p, n);
        return uid;
}

typedef struct User {
        int uid;
        unsigned n;
} User;

/* The user with most connections. 0 if only root has any. */
static int greediest(const int *uids, int n) {
        User users[USERS_MAX] = {}, *most = users; /* the first is root, without connections */

        for (int i = 0; i < n; i++) {
                User *u = users + 1;

                while (u < users + USERS_MAX && u->n > 0 && u->uid != uids[i])
                        u++;
                if (uids[i] <= 0 || u == users + USERS_MAX)
                        continue;
                u->uid = uids[i];
                if (++u->n > most->n)
                        most = u;
        }
        return most->uid;
}

/* Ends connections that have been silent since the last look: genuine clients speak at once. If
 * `full`, also ends all connections of the greediest user. */
static void thin_out(Crowd *c, bool full) {
        virAdmClientPtr *clients = NULL;
        int n = virAdmServerListClients(c->server, &clients, 0), uid;
        _cleanup_free_ int *uids = n > 0 ? calloc((size_t) n, sizeof(*uids)) : NULL;

        for (int i = 0; uids && i < n; i++)
                uids[i] = user_of(clients[i]);
        uid = full && uids ? greediest(uids, n) : 0;
        for (int i = 0; uids && i < n; i++)
                if (uids[i] < 0 ? virAdmClientGetID(clients[i]) <= c->seen : uid > 0 && uids[i] == uid)
                        c->n_ended += virAdmClientClose(clients[i], 0) >= 0;
        for (int i = 0; i < n; i++)
                (void) virAdmClientFree(clients[i]);
        free(clients);
}

static void note_newest(Crowd *c) {
        virAdmClientPtr *clients = NULL;
        int n = virAdmServerListClients(c->server, &clients, 0);

        for (int i = 0; i < n; i++) {
                unsigned long long id = virAdmClientGetID(clients[i]);

                c->seen = id > c->seen ? id : c->seen;
                (void) virAdmClientFree(clients[i]);
        }
        free(clients);
}

static void leave(Crowd *c) {
        if (c->server)
                (void) virAdmServerFree(TAKE(c->server, NULL));
        if (c->connection)
                (void) virAdmConnectClose(TAKE(c->connection, NULL));
}

/* Connects again if libvirt was restarted. It then numbers its clients from the beginning. */
static bool enter(Crowd *c) {
        if (c->server && virAdmConnectIsAlive(c->connection) == 1)
                return true;
        leave(c);
        c->strangers_max = 0;
        c->seen = 0;
        c->connection = virAdmConnectOpen(c->uri, 0);
        c->server = c->connection ? find_server(c->connection) : NULL;
        return c->server;
}

/* True when there was no room, and something was done about it. */
static bool make_room(Crowd *c) {
        Places p = {};

        if (!enter(c) || !count_places(c->server, &p))
                return false;
        if (p.strangers_max > 0 && p.strangers >= p.strangers_max && p.strangers_max < p.max) {
                if (let_in(c->server, p.max))
                        c->strangers_max = p.strangers_max;
        } else if (p.taken >= p.max)
                thin_out(c, true);
        else
                return false;
        return true;
}

/* Ends silent connections that were let in, and restores the administrator's limit. */
static void put_in_order(Crowd *c) {
        if (c->strangers_max == 0 || !enter(c) || c->strangers_max == 0)
                return;
        thin_out(c, false);
        (void) let_in(c->server, c->strangers_max);
}

void client_slots_keep_free(const DaemonUri *uri, int fd, IpcFraming framing) {
        _cleanup_free_ char *admin = admin_uri(uri);
        struct pollfd hang_up = { .fd = fd, .events = POLLIN };
        Crowd c = { .uri = admin };

        if (!admin)
                return;
        do {
                (void) alarm(HANGS_SEC); /* ends this process if libvirt does not answer */
                if (make_room(&c))
                        (void) ipc_send(fd, framing, IPC_CHANGE_REPLY, &(ChangeReply){}, sizeof(ChangeReply),
                                MSG_DONTWAIT);
                if (c.strangers_max > 0)
                        note_newest(&c);
        } while (poll(&hang_up, 1, LOOK_AGAIN_MS) == 0);
        put_in_order(&c);
        if (c.strangers_max > 0 || c.n_ended > 0)
                log_warning("libvirt had no room for new connections. Ended %u connections", c.n_ended);
        leave(&c);
}
