/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Decides whether fenced-gate may start a held domain (HOST_START): looks for another instance by UUID and by name, then takes the
 * start lock on the hosts that have answered. No domain waits for another. */

#include "backends/absence.h"
#include "basic/ellipsize.h"
#include "gate/start-lock.h"
#include "peers/hosts-private.h"
#include "protocol/wire.h"

#include <inttypes.h>

#define STEP_USEC (3 * USEC_PER_SEC) /* for the lookups, and for the lock */
#define KEEP_USEC USEC_PER_SEC /* a result that was not fetched by then is outdated */
enum { PERMISSIONS_MAX = 512 };
#define ANYWAY "To start it regardless, use virsh start, or virsh create if it is transient."

/* A lookup of the name or the UUID on one peer. */
typedef struct Search {
        StartPermission *permission;
        Task *task;
        size_t peer; /* in StartPermission.peers */
} Search;

struct StartPermission {
        StartPermission *next;
        Dispatcher *dispatcher;
        const Hosts *hosts;
        char domain[256]; /* as in the command */
        int64_t accepted_usec; /* its record (CLOCK_BOOTTIME); may be before the boot, and so negative */
        FenceRequest request; /* only the name and the UUID */
        Backends peers; /* those that are not down, with a reference each */
        Backends answering; /* those to be locked */
        bool silent[BACKENDS_MAX];
        Search searches[2 * BACKENDS_MAX];
        size_t n_searches, n_pending;
        LockSet set;
        Absence *absence;
        uint64_t expiry_usec;
        int error; /* EAGAIN until it is decided */
        uint64_t decided_usec;
        char text[WORKER_MESSAGE_SIZE + 512];
};

/* Returns the next one. */
static StartPermission *permission_free(StartPermission *p) {
        StartPermission *next = p->next;

        absence_free(p->absence);
        for (size_t i = 0; i < p->n_searches; i++)
                (void) task_cancel(p->searches[i].task);
        for (size_t i = 0; i < p->peers.n; i++)
                backend_unref(p->peers.list[i]);
        free(p);
        return next;
}

StartPermission *start_permission_free(StartPermission *p) {
        while (p)
                p = permission_free(p);
        return NULL;
}

static void permission_decide(StartPermission *p, int error) {
        p->error = error;
        p->decided_usec = now_monotonic();
}

static void refuse_as_started(StartPermission *p, const Backend *peer) {
        ellipsize(p->text, sizeof(p->text), "it has been started on %s since. " ANYWAY, peer->address);
        permission_decide(p, EEXIST);
}

/* For a host that is down by now, or that has answered before that start. */
static const Backend *find_reported_start(const StartPermission *p) {
        const Inventory *inventory = &p->dispatcher->inventory;

        for (size_t i = 0; inventory->backends && i < inventory->backends->n; i++) {
                const Backend *b = inventory->backends->list[i];

                if (b->type->is_peer &&
                        inventory_has_started(inventory, b->node, &p->request, p->accepted_usec))
                        return b;
        }
        return NULL;
}

static void on_locked(const char *why, void *userdata) {
        StartPermission *p = userdata;

        p->absence = NULL;
        /* A peer answers the lookup, an administrator starts and stops the domain there, and the peer grants the lock. Only its report of
         * that start, which precedes the grant, keeps us from undoing the stop. */
        const Backend *starter = why ? NULL : find_reported_start(p);
        if (starter) {
                refuse_as_started(p, starter);
                return;
        }
        /* The lock has brought the peers' reports. A record in them may cancel the start. */
        if (!why && fence_records_are_pending(&p->hosts->states)) {
                COPY_STRING(p->text,
                        "fence-virt-gate.service has yet to apply the fence records of another host.");
                permission_decide(p, EBUSY);
                return;
        }
        if (why)
                ellipsize(p->text, sizeof(p->text), "the start lock was not granted: %s. " ANYWAY, why);
        else
                (void) snprintf(p->text, sizeof(p->text), "%" PRIu64, p->expiry_usec);
        permission_decide(p, why ? EBUSY : 0);
}

static bool is_ruled_out(const StartPermission *p, const Backend *peer) {
        return peer->off && hosts_down_covers(p->hosts, peer->node, p->request.uuid);
}

static bool holds_back(StartPermission *p, const Backend *silent) {
        Listed listed = inventory_listed_on_silent(&p->dispatcher->inventory, silent->node, &p->request);

        if (listed < LISTED_UNKNOWN)
                return false;
        ellipsize(p->text, sizeof(p->text), "%s does not answer, and %s. %s. " ANYWAY, silent->address,
                listed == LISTED_UNKNOWN ? "its domains are unknown" : "has this domain too",
                silent->unresponsive ? silent->remedy : "Check libvirt there");
        return true;
}

static void take_lock(StartPermission *p) {
        const Backend *starter = find_reported_start(p);

        if (starter) {
                refuse_as_started(p, starter);
                return;
        }
        for (size_t i = 0; i < p->peers.n; i++) {
                Backend *peer = p->peers.list[i];

                if (!p->silent[i])
                        p->answering.list[p->answering.n++] = peer;
                else if (!is_ruled_out(p, peer) && holds_back(p, peer)) {
                        permission_decide(p, EBUSY);
                        return;
                }
        }
        p->expiry_usec = now_boottime() + START_LOCK_USEC;
        const AbsenceRequest lock = { .uuids = p->set.uuids,
                .n_uuids = p->set.n,
                .deadline_usec = now_monotonic() + STEP_USEC,
                .lock_start = true,
                .needs_reply = true,
                .done = on_locked,
                .userdata = p };
        int r = absence_new(&p->answering, &lock, &p->absence);
        if (r == -EOPNOTSUPP) /* there is no lock that could expire */
                p->expiry_usec = 0;
        if (r < 0)
                on_locked(r == -EOPNOTSUPP ? NULL : "too many requests", p);
}

static void add_uuid(LockSet *set, const char *uuid) {
        for (size_t i = 0; i < set->n; i++)
                if (uuid_equal(set->uuids[i], uuid))
                        return;
        if (set->n < ELEMENTSOF(set->uuids) && wire_is_uuid(uuid))
                memcpy(set->uuids[set->n++], uuid, sizeof(set->uuids[0]));
}

static void on_answer(Task *t, const WorkerEvent *event, const WorkerRecord *records, void *userdata) {
        Search *search = userdata;
        StartPermission *p = search->permission;

        search->task = NULL;
        if (p->error != EAGAIN)
                return;
        if (event->result == WORKER_AMBIGUOUS ||
                (event->result == WORKER_FOUND && event->power == POWER_ON)) {
                ellipsize(p->text, sizeof(p->text), "%s %s. " ANYWAY,
                        event->result == WORKER_FOUND ? "it is running or saved on"
                                                      : "several domains match on",
                        t->backend->address);
                permission_decide(p, EEXIST);
                return;
        }
        if (event->resolve.started_msec > 0 &&
                (int64_t) now_boottime() - (int64_t) (event->resolve.started_msec * USEC_PER_MSEC) >
                        p->accepted_usec) {
                refuse_as_started(p, t->backend);
                return;
        }
        /* That host would refuse the lock, and each attempt would lock the domain out of all others. */
        if (event->result == WORKER_FOUND && event->resolve.is_saved) {
                ellipsize(p->text, sizeof(p->text),
                        "it is saved on %s. Start it there, or run there: virsh managedsave-remove %s",
                        t->backend->address, event->uuid);
                permission_decide(p, EBUSY);
                return;
        }
        if (event->result == WORKER_FOUND)
                add_uuid(&p->set, event->uuid);
        else if (event->result != WORKER_NOT_FOUND || t->backend->off)
                p->silent[search->peer] = true;
        if (--p->n_pending == 0)
                take_lock(p);
}

static void search_peer(StartPermission *p, size_t peer, const char *target) {
        static const TaskHandler handler = { .done = on_answer };
        const TaskRequest request = {
                .kind = WORKER_JOB_RESOLVE, .target = target, .deadline_usec = now_monotonic() + STEP_USEC
        };
        Search *search = &p->searches[p->n_searches++];

        *search = (Search){ .permission = p, .peer = peer };
        if (task_new(p->peers.list[peer], &request, &handler, search, &search->task) < 0)
                p->silent[peer] = true;
        else
                p->n_pending++;
}

static void permission_begin(StartPermission *p, const Hosts *hosts, const HostCommand *command) {
        Dispatcher *dispatcher = hosts->dispatcher;
        const Backends *where = dispatcher->inventory.backends;

        p->dispatcher = dispatcher;
        p->hosts = hosts;
        p->error = EAGAIN;
        p->accepted_usec = (int64_t) now_boottime() - (int64_t) (command->flags * USEC_PER_MSEC);
        COPY_STRING(p->domain, command->name);
        memcpy(p->request.uuid, command->name, WIRE_UUID_SIZE);
        COPY_STRING(p->request.name, command->name + WIRE_UUID_SIZE + 1);
        p->set = inventory_lock_set(&dispatcher->inventory, &p->request);
        for (size_t i = 0; where && i < where->n; i++) {
                Backend *peer = where->list[i];

                if (!peer->type->is_peer || peer->type->supported_jobs == 0 || is_ruled_out(p, peer))
                        continue;
                p->peers.list[p->peers.n] = backend_ref(peer);
                search_peer(p, p->peers.n, p->request.uuid);
                search_peer(p, p->peers.n++, p->request.name);
        }
        if (p->n_pending == 0)
                take_lock(p);
}

/* Drops the outdated results on the way. Returns the end of the list if the domain has no entry, or NULL if that is full. */
static StartPermission **find_permission(StartPermission **list, const char *domain) {
        for (size_t n = 0; *list;)
                if ((*list)->error != EAGAIN && now_monotonic() > (*list)->decided_usec + KEEP_USEC)
                        *list = permission_free(*list);
                else if (streq((*list)->domain, domain))
                        break;
                else if (++n >= PERMISSIONS_MAX)
                        return NULL;
                else
                        list = &(*list)->next;
        return list;
}

int start_permission_poll(Hosts *hosts, const HostCommand *command, FILE *reply) {
        if (strcspn(command->name, " ") != WIRE_UUID_SIZE || strlen(command->name) <= WIRE_UUID_SIZE + 1) {
                (void) fputs("Expected a UUID and a name.", reply);
                return EINVAL;
        }
        StartPermission **place = find_permission(&hosts->start_permission, command->name);
        if (place && !*place && (*place = calloc(1, sizeof(**place))))
                permission_begin(*place, hosts, command);
        int error = place && *place ? (*place)->error : EAGAIN;
        if (error == EAGAIN)
                (void) fputs("waiting for the other hosts.", reply);
        else {
                (void) fputs((*place)->text, reply);
                *place = permission_free(*place);
        }
        return error;
}
