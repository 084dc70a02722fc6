/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Numbers all moves, and keeps them within the limits of a scenario. */

#include "world.h"

#include <assert.h>

/* A move is its list and its row. */
enum { ROWS_MAX = 32 };
static const Move *const lists[] = { worker_moves, libvirt_moves, migration_moves, fault_moves };

static const Move *move_of(uint8_t move) {
        return &lists[move / ROWS_MAX][move % ROWS_MAX];
}

MoveKind move_kind(uint8_t move) {
        return move_of(move)->kind;
}

static bool loses_only_record(unsigned faults) {
        return faults & FAULTS_OF_LOG && faults & (FAULT_CLIENT | FAULT_FINISH);
}

static bool is_allowed(const Run *run, const Move *move) {
        const World *w = &run->world;

        switch (move->kind) {
        case MOVE_WORKER:
                return w->worker.question != QUESTION_NONE;
        case MOVE_OPERATION:
                return w->n_operations < run->scenario->n_operations;
        case MOVE_FAULT:
                return w->n_faults < run->scenario->n_faults &&
                       !loses_only_record(w->faults | move->fault) &&
                       !(run->scenario->spared_faults & move->fault) &&
                       (!(w->faults & move->fault) || move->fault == FAULT_WORKER);
        case MOVE_REQUEST:
                return w->n_requests < run->scenario->n_requests && w->worker.question == QUESTION_NONE;
        default:
                return true;
        }
}

size_t moves_list(const Run *run, uint8_t ret[static MOVES_MAX]) {
        size_t n = 0;

        for (size_t list = 0; list < ELEMENTSOF(lists); list++)
                for (size_t row = 0; lists[list][row].make; row++)
                        if (is_allowed(run, &lists[list][row])) {
                                assert(row < ROWS_MAX && n < MOVES_MAX);
                                ret[n++] = (uint8_t) (list * ROWS_MAX + row);
                        }
        return n;
}

/* States that differ only in what can no longer matter become one. */
static void forget_past(Run *run) {
        static const unsigned lasting = FAULT_STATUS_STALE | FAULT_STATUS_UNREADABLE | FAULT_LOG_STALE |
                                        FAULT_LOG_UNREADABLE | FAULT_STUCK_HELPER | FAULT_STUCK_QEMU |
                                        FAULT_DESTROY | FAULT_MONITOR | FAULT_WRITE;
        World *w = &run->world;

        if (w->n_faults < run->scenario->n_faults)
                return;
        w->worker.stored = (StoredProgress){};
        if (run->scenario->checks_only_safety)
                w->faults &= lasting;
}

bool move_make(Run *run, uint8_t move) {
        const Move *row = move_of(move);
        World *w = &run->world;

        if (!row->make(run))
                return false;
        if (run->trace && row->text)
                (void) fprintf(run->trace, "  %s\n", row->text);
        w->n_operations += row->kind == MOVE_OPERATION;
        w->n_faults += row->kind == MOVE_FAULT;
        w->n_requests += row->kind == MOVE_REQUEST;
        w->faults |= row->fault;
        check_move(run);
        forget_past(run);
        return true;
}

bool move_make_any(Run *run, MoveKind kind) {
        for (size_t list = 0; list < ELEMENTSOF(lists); list++)
                for (size_t row = 0; lists[list][row].make; row++)
                        if (lists[list][row].kind == kind &&
                                move_make(run, (uint8_t) (list * ROWS_MAX + row)))
                                return true;
        return false;
}

static void complete(Run *run, const char *text) {
        for (size_t list = 0; list < ELEMENTSOF(lists); list++)
                for (const Move *move = lists[list]; move->make; move++)
                        if (move->kind == MOVE_OPERATION && streq(move->text, text) && move->make(run)) {
                                while (move_make_any(run, MOVE_CAUSED) || move_make_any(run, MOVE_DUE))
                                        ;
                                return;
                        }
        abort();
}

void run_begin(Run *run) {
        static const char *const operations[_BEGINNING_MAX] = { [BEGINNING_PAUSED] = "virsh suspend",
                [BEGINNING_STOPPED] = "virsh destroy",
                [BEGINNING_SAVED] = "virsh managedsave",
                [BEGINNING_DEPARTED] = "virsh migrate" };
        const char *operation = operations[run->scenario->beginning];
        FILE *trace = TAKE(run->trace, NULL);

        memset(&run->world, 0, sizeof(run->world));
        run->world.records.hook_is_active = true;
        run->world.domain.has_no_devices = run->scenario->has_no_devices;
        complete(run, "virsh start");
        if (operation)
                complete(run, operation);
        run->trace = trace;
        if (trace)
                (void) fprintf(trace, "  a %s domain, after %s\n",
                        run->scenario->is_transient ? "transient" : "persistent",
                        operation ?: "virsh start");
}
